package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.data.OffsetsApi;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.LagQuery;
import io.flotilla.proto.internal.v1.LagResult;
import io.flotilla.proto.internal.v1.MeasureLagRequest;
import io.flotilla.proto.internal.v1.MeasureLagResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.v1.PartitionLag;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Requests lag from partition leaders, with up to 10,000 offsets per request. Thread-safe. */
public final class PartitionLagClient {
    private static final long TIMEOUT_MS = 3_000;

    private final GrpcPeerClient peers;
    private final InFlightCalls inFlight;

    public PartitionLagClient(GrpcPeerClient peers, InFlightCalls inFlight) {
        this.peers = peers;
        this.inFlight = inFlight;
    }

    /** A partition, and the offset of the next record to read from it. */
    public record PartitionOffset(PartitionId partition, long offset) implements Comparable<PartitionOffset> {
        @Override
        public int compareTo(PartitionOffset other) {
            int byPartition = partition.compareTo(other.partition);
            return byPartition == 0 ? Long.compare(offset, other.offset) : byPartition;
        }
    }

    /** Whether the partition exists, with or without a leader. */
    boolean partitionExists(PartitionOffset offset) {
        return peers.image().get().topics().partition(offset.partition()).isPresent();
    }

    /** Like {@link #measure}, with the results as the API reports them. */
    public CompletableFuture<Map<PartitionOffset, PartitionLag>> of(Collection<PartitionOffset> offsets) {
        return measure(offsets).thenApply(results -> {
            Map<PartitionOffset, PartitionLag> found = new TreeMap<>();
            results.forEach((at, result) -> found.put(at, lag(result, at.offset())));
            return found;
        });
    }

    static PartitionLag lag(LagResult result, long offset) {
        return PartitionLag.newBuilder()
                .setLogEndOffset(result.getLogEndOffset())
                .setRecords(Math.max(0, result.getLogEndOffset() - offset))
                .setDeletedRecords(Math.max(0, Math.min(result.getLogStartOffset(), result.getLogEndOffset()) - offset))
                .setAgeMs(result.getAgeMs())
                .build();
    }

    /** Never fails: partitions without a responsive leader are omitted. Asks again if a leader moves. */
    public CompletableFuture<Map<PartitionOffset, LagResult>> measure(Collection<PartitionOffset> offsets) {
        MetadataImage now = peers.image().get();
        Map<Integer, List<PartitionOffset>> byLeader = new TreeMap<>();
        for (PartitionOffset offset : new TreeSet<>(offsets)) {
            now.topics()
                    .partition(offset.partition())
                    .filter(PartitionState::hasLeader)
                    .ifPresent(state -> byLeader.computeIfAbsent(state.leader(), any -> new ArrayList<>())
                            .add(offset));
        }
        List<CompletableFuture<Map<PartitionOffset, LagResult>>> calls = new ArrayList<>();
        byLeader.forEach((leader, all) -> {
            for (int from = 0; from < all.size(); from += OffsetsApi.QUERIES_MAX) {
                List<PartitionOffset> some = all.subList(from, Math.min(all.size(), from + OffsetsApi.QUERIES_MAX));
                var target = new InFlightCalls.Target(
                        leader,
                        some.stream().map(PartitionOffset::partition).distinct().toList());
                calls.add(inFlight.failOnMove(target, send(leader, some))
                        .thenApply(response -> lags(some, response.getResultsList()))
                        .exceptionallyCompose(
                                failure -> target.hasMoved(peers.image().get())
                                        ? measure(some)
                                        : CompletableFuture.completedFuture(Map.of())));
            }
        });
        return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).thenApply(done -> {
            Map<PartitionOffset, LagResult> found = new TreeMap<>();
            calls.forEach(call -> found.putAll(call.join()));
            return found;
        });
    }

    private CompletableFuture<MeasureLagResponse> send(int leader, List<PartitionOffset> offsets) {
        MeasureLagRequest.Builder request = MeasureLagRequest.newBuilder();
        offsets.forEach(offset -> request.addQueries(LagQuery.newBuilder()
                .setTopicId(Ids.bytes(offset.partition().topic()))
                .setPartition(offset.partition().partition())
                .setOffset(offset.offset())));
        return peers.method(ReplicationServiceGrpc.getMeasureLagMethod()).call(leader, request.build(), TIMEOUT_MS);
    }

    private static Map<PartitionOffset, LagResult> lags(List<PartitionOffset> offsets, List<LagResult> results) {
        Map<PartitionOffset, LagResult> found = new TreeMap<>();
        for (int i = 0; i < Math.min(offsets.size(), results.size()); i++) {
            LagResult result = results.get(i);
            if (!result.hasError()) {
                found.put(offsets.get(i), result);
            }
        }
        return found;
    }
}
