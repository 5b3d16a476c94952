package io.flotilla.broker.replication.verification;

import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.isr.DigestComparison;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.verification.DigestCollector.BrokerDigest;
import io.flotilla.broker.storage.scrub.ReplicaComparator;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CompareReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares each range that the scrubber reads on a leader with the in-sync replicas (docs/design/replication.md). A
 * replica declares itself corrupt only after its own comparison, so the leader asks divergent followers to run one.
 * Thread-safe.
 */
public final class ScrubVerifier implements ReplicaComparator {
    private static final Logger LOG = LoggerFactory.getLogger(ScrubVerifier.class);
    /** The timeout of one round of digest requests. A comparison takes at most two, and the scrubber waits for it. */
    private static final long TIMEOUT_MS = 15_000;

    private final int brokerId;
    private final DigestCollector digests;
    private final Supplier<MetadataImage> image;
    private final Function<PartitionId, Optional<Partition>> local;

    /** @param local looks up this broker's replicas */
    public ScrubVerifier(
            int brokerId,
            GrpcPeerClient peers,
            Supplier<MetadataImage> image,
            Function<PartitionId, Optional<Partition>> local) {
        this.brokerId = brokerId;
        this.digests = new DigestCollector(peers, () -> false);
        this.image = image;
        this.local = local;
    }

    private record OffsetRange(PartitionId partition, long startOffset, long endOffset) {}

    @Override
    public CompletableFuture<Comparison> compare(PartitionId partition, long startOffset, long endOffset) {
        PartitionState state = state(partition).orElse(null);
        return state == null || state.leader() != brokerId
                ? CompletableFuture.completedFuture(Comparison.NOTHING)
                : compare(new OffsetRange(partition, startOffset, endOffset), state);
    }

    /** Repeats the comparison after another broker reported this replica as divergent. */
    public void compareAgain(PartitionId partition, long startOffset, long endOffset) {
        state(partition).ifPresent(state -> compare(new OffsetRange(partition, startOffset, endOffset), state));
    }

    private Optional<PartitionState> state(PartitionId partition) {
        return image.get().topics().partition(partition);
    }

    /** Within a leader epoch, in-sync replicas must be identical below their high watermarks. */
    private CompletableFuture<Comparison> compare(OffsetRange piece, PartitionState state) {
        if (!state.hasLeader() || state.isr().size() < 2 || !state.isr().contains(brokerId)) {
            return CompletableFuture.completedFuture(Comparison.NOTHING);
        }
        DigestReplicaRequest params = DigestReplicaRequest.newBuilder()
                .setTopicId(Ids.bytes(piece.partition().topic()))
                .setPartition(piece.partition().partition())
                .setStartOffset(piece.startOffset())
                .setEndOffset(piece.endOffset())
                .setLeaderEpoch(state.leaderEpoch())
                .build();
        return digests.of(state.isr(), params, TIMEOUT_MS)
                .thenApply(responses -> evaluate(piece, state, responses))
                .exceptionally(failure -> {
                    LOG.warn("Failed to compare the replicas of partition {}", piece.partition(), failure);
                    return Comparison.NOTHING;
                });
    }

    private Comparison evaluate(OffsetRange piece, PartitionState state, List<BrokerDigest> responses) {
        List<BrokerDigest> read = responses.stream()
                .filter(response -> !response.digest().hasError())
                .toList();
        long bytes = read.stream()
                .mapToLong(response -> response.digest().getBytes())
                .sum();
        boolean comparable = read.size() > 1
                && DigestCollector.haveSameRange(read)
                && read.stream().map(BrokerDigest::digest).noneMatch(DigestReplicaResponse::getCleaned)
                && state(piece.partition())
                        .filter(now -> now.leaderEpoch() == state.leaderEpoch())
                        .isPresent();
        if (!comparable) {
            return new Comparison(Outcome.NOT_COMPARED, bytes);
        }
        SortedMap<Integer, String> copies = new TreeMap<>();
        read.forEach(response -> copies.put(
                response.brokerId(),
                HexFormat.of().formatHex(response.digest().getSha256().toByteArray())));
        DigestComparison digestComparison = DigestComparison.of(state.replicas().size(), copies);
        if (digestComparison.allMatch()) {
            return new Comparison(Outcome.ALIKE, bytes);
        }
        DigestReplicaResponse any = read.get(0).digest();
        handleMismatch(
                digestComparison, state, new OffsetRange(piece.partition(), any.getStartOffset(), any.getEndOffset()));
        return new Comparison(Outcome.DIFFERENT, bytes);
    }

    private void handleMismatch(DigestComparison digestComparison, PartitionState state, OffsetRange piece) {
        if (!digestComparison.hasMajority()) {
            LOG.error(
                    "Partition {}: the replicas on brokers {} hold different records from offset {} to"
                            + " {}, all in valid batches, and no majority of the {} replicas agrees. Nothing was"
                            + " changed: see 'Replicas differ without a majority' in docs/operate/recovery.md",
                    piece.partition(),
                    digestComparison.mismatched(),
                    piece.startOffset(),
                    piece.endOffset() - 1,
                    state.replicas().size());
            return;
        }
        LOG.error(
                "Partition {}: the replicas on brokers {} differ from the majority from offset {} to {},"
                        + " although their batches are valid; they will be marked corrupt and re-replicated",
                piece.partition(),
                digestComparison.mismatched(),
                piece.startOffset(),
                piece.endOffset() - 1);
        if (digestComparison.mustRefetch(brokerId, state.leader())) {
            LogCorruption found = new LogCorruption(
                    piece.startOffset(),
                    "up to offset " + (piece.endOffset() - 1) + " a majority of the replicas holds other records");
            local.apply(piece.partition()).ifPresent(replica -> replica.resignAsCorrupt(state.leaderEpoch(), found));
        }
        if (brokerId == state.leader()) {
            digestComparison.mismatched().stream()
                    .filter(broker -> broker != brokerId)
                    .forEach(broker -> requestComparison(broker, piece));
        }
    }

    /** Best effort: if the request is lost, the next scrub finds the same difference. */
    private void requestComparison(int broker, OffsetRange piece) {
        CompareReplicaRequest request = CompareReplicaRequest.newBuilder()
                .setTopicId(Ids.bytes(piece.partition().topic()))
                .setPartition(piece.partition().partition())
                .setStartOffset(piece.startOffset())
                .setEndOffset(piece.endOffset())
                .build();
        digests.peers()
                .method(ReplicationServiceGrpc.getCompareReplicaMethod())
                .call(broker, request, TIMEOUT_MS)
                .whenComplete((heard, failure) -> {
                    if (failure != null) {
                        LOG.warn("Failed to ask broker {} to verify partition {}", broker, piece.partition(), failure);
                    }
                });
    }
}
