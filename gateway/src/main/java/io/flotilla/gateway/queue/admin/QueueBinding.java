package io.flotilla.gateway.queue.admin;

import com.google.common.collect.Streams;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.ShareGroupConfig;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.CreateQueueRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The steps of a {@link QueueCreation} for a queue with a source. The queue's group reads the source in place. Its own
 * topic takes the redriven jobs, so that they reach no other reader of the source.
 */
record QueueBinding(QueueCall call, CreateQueueRequest request) {

    /** Moves the source and the filter into the configs. Throws if the request is invalid. */
    static CreateQueueRequest normalize(CreateQueueRequest request) {
        if (request.getSource().isEmpty()) {
            if (!request.getFilter().isEmpty() || request.getFromBeginning()) {
                throw QueueCall.error(
                        ErrorCode.INVALID_REQUEST, "a filter and from_beginning need a source; name the topic");
            }
            return request;
        }
        QueueConfigs.check(
                request.getName(),
                request.getSource(),
                QueueConfigs.SOURCE,
                request.getConfigsOrDefault(QueueConfigs.SOURCE, request.getSource()));
        var bound = request.toBuilder().putConfigs(QueueConfigs.SOURCE, request.getSource());
        if (request.containsConfigs(QueueConfigs.FILTER) && !request.getFilter().isEmpty()) {
            throw QueueCall.error(ErrorCode.INVALID_REQUEST, "the request has a filter and share.filter; omit one");
        } else if (!request.getFilter().isEmpty()) {
            bound.putConfigs(QueueConfigs.FILTER, request.getFilter());
        }
        return bound.build();
    }

    /** Throws if the metadata alone rules the binding out. */
    void checkMetadata(MetadataImage image) {
        FeatureRange.check("binding a queue to a topic needs", FeatureRange.BOUND_QUEUES, image.featureLevel())
                .ifPresent(error -> {
                    throw error.exception();
                });
        if (request.getSource().equals(call.name())) {
            throw QueueCall.error(
                    ErrorCode.INVALID_REQUEST,
                    "queue '" + call.name() + "' cannot be bound to its own topic; give the queue another name");
        }
        TopicImage source = source();
        if (!Queues.source(image, call.name()).equals(source.name())) { // on a standby, it may already exist
            source.requireWritable();
        }
        if (Queues.isQueue(source) && !Queues.source(image, source.name()).isEmpty()) {
            throw QueueCall.error(
                    ErrorCode.INVALID_REQUEST,
                    "'" + source.name() + "' is a bound queue, whose topic lacks most of its jobs; bind to its source");
        }
        String stored = image.shareGroupConfig(call.name()).filter();
        if (!stored.isEmpty()
                && !stored.equals(
                        request.getConfigsOrDefault(QueueConfigs.FILTER, "").trim())) {
            throw QueueCall.error(
                    ErrorCode.TOPIC_ALREADY_EXISTS,
                    "group '" + call.name() + "' exists with another filter, which flotilla configs --describe shows;"
                            + " give that one, and change it afterwards with flotilla queues --alter --filter");
        }
    }

    /** A group still gets the records that it has scanned, so it cannot gain a filter while some are unfinished. */
    void checkGroup(StoredShareGroup group) {
        long unfinished = group.getPartitionsList().stream()
                .mapToLong(partition -> partition.getScanned().getDepth())
                .sum();
        if (unfinished > 0
                && call.image().shareGroupConfig(call.name()).filter().isEmpty()
                && !request.getConfigsOrDefault(QueueConfigs.FILTER, "").isEmpty()) {
            throw QueueCall.error(
                    ErrorCode.TOPIC_ALREADY_EXISTS,
                    "share group '" + call.name() + "' has " + unfinished + " unfinished records that the filter would"
                            + " not apply to; give the queue another name, or omit the filter");
        }
    }

    private TopicImage source() {
        return call.image()
                .topics()
                .named(request.getSource())
                .orElseThrow(() -> QueueCall.error(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        TopicName.validate(request.getSource())
                                .orElse("there is no topic '" + request.getSource()
                                        + "' to bind the queue to; create it first")));
    }

    /** The queue's topics must take the source's largest records. */
    Map<String, String> inheritedConfigs() {
        Map<String, String> configs = new TreeMap<>(source().configs());
        configs.keySet().retainAll(List.of(TopicConfigKey.MAX_MESSAGE_BYTES.key()));
        return configs;
    }

    /**
     * Gives the group its place in each partition of the source, before the controller binds it: a bound group without
     * state would start at the beginning. Returns what the caller may not expect.
     */
    CompletableFuture<List<String>> start() {
        TopicImage source = source();
        return call.stored(call.name()).thenCompose(group -> {
            return (startsAtBeginning(source, group) ? call.logStarts(source) : stableEnds(source))
                    .thenCompose(starts -> call.createSharePartitions(source, starts)
                            .thenCompose(created -> call.source().isEmpty()
                                    ? CompletableFuture.completedFuture(warnings(source, group))
                                    : warningsOfExisting(starts)));
        });
    }

    /**
     * A group that has read the source, or that the source is retained for, keeps its backlog of unread partitions. The
     * exception is a binding that an interrupted deletion has left.
     */
    private boolean startsAtBeginning(TopicImage source, StoredShareGroup group) {
        String reset = call.image().shareGroupConfig(call.name()).offsetReset();
        boolean deleted = !call.source().isEmpty()
                && call.image().topics().named(call.name()).isEmpty();
        return request.getFromBeginning()
                || (Queues.retainingGroups(source.configs()).contains(call.name()) && !deleted)
                || (hasRead(source, group) && (group.getFromEarliest() || reset.equals("earliest")));
    }

    private CompletableFuture<List<String>> warningsOfExisting(Map<PartitionId, Long> logStarts) {
        if (!request.getFromBeginning()) {
            return CompletableFuture.completedFuture(List.of());
        }
        var export = ShareRequest.newBuilder().setExportState(ExportShareState.getDefaultInstance());
        return call.toCoordinator(call.name(), export).thenApply(response -> {
            boolean later = response.getExported().getSlicesList().stream()
                    .anyMatch(slice -> slice.getHead().getBaseOffset()
                            > logStarts.getOrDefault(ShareGroups.partitionId(slice.getFrom()), Long.MAX_VALUE));
            return later
                    ? List.of("it did not start at the beginning of topic '" + request.getSource()
                            + "', and keeps its position; to get the older records, create another queue")
                    : List.of();
        });
    }

    private static boolean hasRead(TopicImage source, StoredShareGroup group) {
        return group.getPartitionsList().stream()
                .anyMatch(
                        each -> ShareGroups.partitionId(each.getNext()).topic().equals(source.id()));
    }

    /** The records of an open transaction are written only when it commits, so they are jobs. */
    private CompletableFuture<Map<PartitionId, Long>> stableEnds(TopicImage source) {
        return call.logEnds(source).thenApply(logs -> {
            Map<PartitionId, Long> ends = new TreeMap<>();
            Streams.forEachPair(
                    QueueCall.partitions(source).stream(),
                    logs.stream(),
                    (id, log) -> ends.put(id, log.getStableEndOffset()));
            return ends;
        });
    }

    private List<String> warnings(TopicImage source, StoredShareGroup group) {
        List<String> warnings = new ArrayList<>();
        ShareGroupConfig config = call.image().shareGroupConfig(call.name());
        if (hasRead(source, group)) {
            warnings.add("share group '" + call.name() + "' keeps its progress in topic '" + source.name()
                    + "', so the records that it has finished or skipped are not delivered again");
        }
        if (hasRead(source, group) || !config.filter().isEmpty()) {
            warnings.add("its workers now need READ on topic '" + call.name() + "', which gets the redriven jobs;"
                    + " subscribe Kafka's consumers to it too, and let the others name only the queue");
        }
        if (!config.deadLetterTopic().isEmpty() && !config.deadLetterTopic().equals(call.deadLetters())) {
            warnings.add("its earlier dead letters stay in topic '" + config.deadLetterTopic() + "'; retry them with"
                    + " flotilla share-groups --redrive --republish --execute --group " + call.name() + " --topic "
                    + config.deadLetterTopic());
        }
        TopicConfigKey limit = TopicConfigKey.PARTITION_MAX_BYTES;
        if (Long.parseLong(limit.valueIn(source.effectiveConfigs())) >= 0) {
            warnings.add("topic '" + source.name() + "' has " + limit.key() + ", so this queue's backlog can fill it,"
                    + " and above half of that size it deletes what its queues have finished");
        }
        return warnings;
    }
}
