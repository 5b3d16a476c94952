package io.flotilla.gateway.queue.admin;

import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.PurgeRecords;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.v1.PurgeQueueRequest;
import io.flotilla.proto.v1.PurgeQueueResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One request to purge a queue's jobs, including those in its source, or its dead letters. */
record QueuePurge(QueueCall call, PurgeQueueRequest request) {

    CompletableFuture<PurgeQueueResponse> start() {
        String target = request.getDeadLetters() ? call.deadLetters() : call.name();
        call.require(AclOperation.READ, Resource.topic(target), Resource.group(target));
        return call.topic().thenCompose(jobs -> {
            TopicImage topic = request.getDeadLetters() ? call.requireDeadLetterTopic() : jobs;
            Optional<TopicImage> source = call.sourceTopic().filter(found -> !request.getDeadLetters());
            source.ifPresent(found -> call.require(AclOperation.READ, Resource.topic(found.name())));
            return findEnds(topic, source)
                    .thenCompose(ends -> purge(topic, ends.getEndOffsetsList())
                            .thenCompose(own -> QueueCall.partlyApplied(
                                            source.map(found -> purge(found, ends.getSourceEndOffsetsList()))
                                                    .orElseGet(() -> CompletableFuture.completedFuture(0L)))
                                    .thenApply(
                                            bound -> ends.setPurged(own + bound).build())));
        });
    }

    private CompletableFuture<PurgeQueueResponse.Builder> findEnds(TopicImage topic, Optional<TopicImage> source) {
        topic.requireWritable();
        source.ifPresent(TopicImage::requireWritable);
        var own = call.endOffsets(topic, request.getEndOffsetsList(), request.getTopicId())
                .thenApply(ends -> PurgeQueueResponse.newBuilder()
                        .addAllEndOffsets(ends)
                        .setTopicId(topic.id().toString()));
        return source.map(found -> own.thenCombine(
                        call.endOffsets(found, request.getSourceEndOffsetsList(), request.getSourceTopicId()),
                        (response, ends) -> response.addAllSourceEndOffsets(ends)
                                .setSourceTopicId(found.id().toString())))
                .orElse(own);
    }

    /** Purges the partitions that have an end offset, with which a retry at a leader spares newer jobs. */
    private CompletableFuture<Long> purge(TopicImage topic, List<Long> ends) {
        List<PartitionId> partitions = QueueCall.partitions(topic).subList(0, request.getDryRun() ? 0 : ends.size());
        var purged = QueueCall.forEach(partitions, id -> {
            var purge = ShareRequest.newBuilder()
                    .setGroup(call.groupOf(topic))
                    .setPurge(PurgeRecords.newBuilder()
                            .setPartition(ShareGroups.message(id))
                            .setEndOffset(ends.get(id.partition())));
            return call.retry(
                    "the leader of partition " + topic.name() + "-" + id.partition(),
                    () -> call.shares().router().toLeader(id, purge.build()));
        });
        return QueueCall.partlyApplied(purged)
                .thenApply(responses -> responses.stream()
                        .mapToLong(response -> response.getPurged().getCount())
                        .sum());
    }
}
