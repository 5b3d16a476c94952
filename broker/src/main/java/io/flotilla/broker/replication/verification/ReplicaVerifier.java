package io.flotilla.broker.replication.verification;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.ReplicaDigest;
import io.flotilla.proto.v1.VerifyReplicasRequest;
import io.flotilla.proto.v1.VerifyReplicasResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Handles VerifyReplicas: collects each replica's digest of their common committed range. Thread-safe. */
public record ReplicaVerifier(
        GrpcPeerClient peers,
        Supplier<MetadataImage> image,
        Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> shareCoordinator) {
    private static final long LOG_START = -1;
    private static final long HIGH_WATERMARK = -1;

    /** Fails if the topic or a partition does not exist. If a replica cannot be read, its digest holds the error. */
    public CompletionStage<VerifyReplicasResponse> compare(VerifyReplicasRequest request, CallContext caller) {
        MetadataImage now = image.get();
        TopicImage topic = now.topics().named(request.getTopic()).orElse(null);
        if (topic == null) {
            return unknown("topic " + request.getTopic() + " does not exist");
        }
        List<Integer> partitions = request.getPartitionsCount() > 0
                ? request.getPartitionsList()
                : IntStream.range(0, topic.partitions().size()).boxed().toList();
        var digests =
                new ComparableDigests(new DigestCollector(peers, GrpcPeerClient.callerCancelled()), shareCoordinator);
        List<CompletableFuture<List<ReplicaDigest>>> comparisons = new ArrayList<>();
        for (int number : partitions) {
            PartitionState state = topic.partition(number).orElse(null);
            if (state == null) {
                return unknown("topic " + topic.name() + " has partitions 0 to "
                        + (topic.partitions().size() - 1) + ", not " + number);
            }
            DigestReplicaRequest params = DigestReplicaRequest.newBuilder()
                    .setTopicId(Ids.bytes(topic.id()))
                    .setPartition(number)
                    .setStartOffset(request.getStartOffsetsOrDefault(number, LOG_START))
                    .setEndOffset(HIGH_WATERMARK)
                    .setBytesMax(request.getPartitionBytesMax())
                    .build();
            comparisons.add(digests.of(state.replicaIds(), params, Queues.retainingGroups(topic.configs()), caller)
                    .thenApply(responses -> responses.stream()
                            .map(result -> view(number, result))
                            .toList()));
        }
        return CompletableFutures.allAsList(comparisons).thenApply(found -> {
            VerifyReplicasResponse.Builder response = VerifyReplicasResponse.newBuilder();
            found.forEach(response::addAllDigests);
            return response.build();
        });
    }

    private static ReplicaDigest view(int partition, DigestCollector.BrokerDigest result) {
        DigestReplicaResponse digest = result.digest();
        ReplicaDigest.Builder view = ReplicaDigest.newBuilder()
                .setPartition(partition)
                .setBrokerId(result.brokerId())
                .setStartOffset(digest.getStartOffset())
                .setEndOffset(digest.getEndOffset())
                .setBatches(digest.getBatches())
                .setBytes(digest.getBytes())
                .setSha256(digest.getSha256())
                .setMore(digest.getMore());
        if (digest.hasError()) {
            view.setError(digest.getError());
        }
        return view.build();
    }

    private static <T> CompletionStage<T> unknown(String message) {
        return CompletableFuture.failedFuture(FlotillaError.notApplied(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message)
                .exception());
    }
}
