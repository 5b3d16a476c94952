package io.flotilla.broker.request.api.admin;

import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.LogDestination;
import io.flotilla.proto.internal.v1.MoveLogsRequest;
import io.flotilla.proto.internal.v1.MoveLogsResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.v1.AlterReplicaLogDirsRequest;
import io.flotilla.proto.v1.AlterReplicaLogDirsResponse;
import io.flotilla.proto.v1.ReplicaLogDir;
import io.flotilla.proto.v1.ReplicaLogDirResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Handles AlterReplicaLogDirs by forwarding each move to the replica's broker. Thread-safe. */
final class AlterReplicaLogDirsHandler {
    private static final int REPLICAS_MAX = 10_000;

    private final GrpcPeerClient peers;
    private final Supplier<MetadataImage> image;

    AlterReplicaLogDirsHandler(GrpcPeerClient peers, Supplier<MetadataImage> image) {
        this.peers = peers;
        this.image = image;
    }

    /** Errors, including unreachable brokers, are reported per replica. */
    CompletionStage<AlterReplicaLogDirsResponse> alter(AlterReplicaLogDirsRequest request, CallContext caller) {
        int count = request.getReplicasCount();
        if (count < 1 || count > REPLICAS_MAX) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST, count + " replicas in one call; send 1 to " + REPLICAS_MAX)
                    .exception());
        }
        MetadataImage now = image.get();
        List<@Nullable FlotillaError> errors = new ArrayList<>(Collections.nCopies(count, null));
        Map<Integer, BrokerRequest> shares = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            ReplicaLogDir entry = request.getReplicas(i);
            PartitionId partition = partition(entry, now);
            if (partition == null) {
                errors.set(i, unknown(entry));
            } else {
                shares.computeIfAbsent(entry.getBrokerId(), broker -> new BrokerRequest())
                        .add(i, partition, entry.getPath());
            }
        }
        long timeoutMs = peers.remainingMs(caller);
        List<CompletableFuture<Void>> responses = new ArrayList<>();
        shares.forEach((broker, share) -> responses.add(peers.method(ReplicationServiceGrpc.getMoveLogsMethod())
                .call(broker, share.params.build(), timeoutMs)
                .handle((response, failure) -> share.take(response, failure, errors))));
        return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
                .thenApply(done -> response(request, errors));
    }

    /** The request to one broker, and the indexes of its entries in the client's request. */
    private static final class BrokerRequest {
        private final List<Integer> places = new ArrayList<>();
        private final MoveLogsRequest.Builder params = MoveLogsRequest.newBuilder();

        void add(int place, PartitionId partition, String path) {
            places.add(place);
            params.addLogs(LogDestination.newBuilder()
                    .setTopicId(Ids.bytes(partition.topic()))
                    .setPartition(partition.partition())
                    .setPath(path));
        }

        @Nullable
        Void take(
                @Nullable MoveLogsResponse response,
                @Nullable Throwable failure,
                List<@Nullable FlotillaError> errors) {
            synchronized (errors) {
                for (int i = 0; i < places.size(); i++) {
                    if (failure != null) {
                        errors.set(places.get(i), StatusErrors.ofFailure(failure));
                    } else if (response != null && response.getResults(i).hasError()) {
                        errors.set(
                                places.get(i),
                                Errors.ofMessage(response.getResults(i).getError()));
                    }
                }
            }
            return null;
        }
    }

    private static @Nullable PartitionId partition(ReplicaLogDir entry, MetadataImage image) {
        TopicImage topic = image.topics().named(entry.getTopic()).orElse(null);
        return topic == null || topic.partition(entry.getPartition()).isEmpty()
                ? null
                : new PartitionId(topic.id(), entry.getPartition());
    }

    private static FlotillaError unknown(ReplicaLogDir entry) {
        return FlotillaError.notApplied(
                ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                "there is no partition " + entry.getPartition() + " of topic " + entry.getTopic());
    }

    private static AlterReplicaLogDirsResponse response(
            AlterReplicaLogDirsRequest request, List<@Nullable FlotillaError> errors) {
        AlterReplicaLogDirsResponse.Builder response = AlterReplicaLogDirsResponse.newBuilder();
        for (int i = 0; i < errors.size(); i++) {
            ReplicaLogDir entry = request.getReplicas(i);
            ReplicaLogDirResult.Builder result = ReplicaLogDirResult.newBuilder()
                    .setTopic(entry.getTopic())
                    .setPartition(entry.getPartition())
                    .setBrokerId(entry.getBrokerId());
            FlotillaError error = errors.get(i);
            if (error != null) {
                result.setError(Errors.toMessage(error));
            }
            response.addResults(result);
        }
        return response.build();
    }
}
