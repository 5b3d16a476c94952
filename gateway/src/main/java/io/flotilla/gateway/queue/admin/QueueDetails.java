package io.flotilla.gateway.queue.admin;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.share.ShareWorkers;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ListShareWorkers;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.DeadLetterId;
import io.flotilla.proto.v1.DescribeShareGroupResponse;
import io.flotilla.proto.v1.QueueWorker;
import io.flotilla.proto.v1.SharePartitionDescription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** The parts of a queue's description that take further requests. Checks no ACL. */
record QueueDetails(QueueCall call) {
    private static final int LETTERS_MAX = 10;
    private static final long TIMEOUT_MS = 2_000;

    /** Omits the workers that only a silent leader knows. */
    CompletableFuture<List<QueueWorker>> workers(TopicImage topic) {
        return workers(topic, (leader, failure) -> ShareResponse.getDefaultInstance());
    }

    /** Fails if a leader is silent. */
    CompletableFuture<List<QueueWorker>> allWorkers(TopicImage topic) {
        return workers(topic, (leader, failure) -> {
            throw QueueCall.error(
                    ErrorCode.LEADER_NOT_AVAILABLE,
                    "broker " + leader + " did not list the workers of queue '" + topic.name() + "' ("
                            + StatusErrors.ofFailure(failure).message() + "); retry");
        });
    }

    private CompletableFuture<List<QueueWorker>> workers(
            TopicImage topic, BiFunction<Integer, Throwable, ShareResponse> onFailure) {
        if (call.image().featureLevel() < FeatureRange.QUEUE_OPERATIONS) {
            return CompletableFuture.completedFuture(List.of());
        }
        var request = ShareRequest.newBuilder()
                .setGroup(topic.name())
                .setListWorkers(ListShareWorkers.getDefaultInstance())
                .build();
        return CompletableFutures.allAsList(Stream.concat(Stream.of(topic), call.sourceTopic().stream())
                        .flatMap(each -> each.partitions().stream())
                        .filter(PartitionState::hasLeader)
                        .map(PartitionState::leader)
                        .distinct()
                        .map(leader -> call.shares()
                                .router()
                                .method()
                                .call(leader, request, TIMEOUT_MS)
                                .exceptionally(failure -> onFailure.apply(leader, failure)))
                        .toList())
                .thenApply(responses -> ShareWorkers.merge(responses.stream()
                        .flatMap(response -> response.getWorkers().getWorkersList().stream())
                        .toList()));
    }

    /** @param group the description of the dead letters' group, as far as the caller may see it */
    CompletableFuture<List<DeadLetterId>> oldestLetters(DescribeShareGroupResponse group) {
        return group.getPartitionsList().stream()
                .filter(partition -> partition.getTopic().equals(call.deadLetters()) && partition.getDepth() > 0)
                .findFirst()
                .flatMap(first -> call.deadLetterTopic().map(topic -> oldestLetters(topic, first)))
                .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
    }

    private CompletableFuture<List<DeadLetterId>> oldestLetters(TopicImage topic, SharePartitionDescription partition) {
        var id = new PartitionId(topic.id(), partition.getPartition());
        return call.logStarts(topic)
                .thenCompose(starts ->
                        new QueueRecord(call, topic, id, starts.getOrDefault(id, 0L)).nextUnfinished(LETTERS_MAX))
                .thenApply(offsets -> offsets.stream()
                        .filter(offset -> offset < partition.getEndOffset())
                        .map(offset -> DeadLetterId.newBuilder()
                                .setPartition(id.partition())
                                .setOffset(offset)
                                .build())
                        .toList());
    }
}
