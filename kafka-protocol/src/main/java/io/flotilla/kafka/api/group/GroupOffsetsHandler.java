package io.flotilla.kafka.api.group;

import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.NamedTopic;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.kafka.api.handler.ByTopic;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Handles OffsetCommit, OffsetFetch and OffsetDelete. Kafka and gRPC clients share the same committed offsets. */
public record GroupOffsetsHandler(KafkaContext context) {
    private static final short MEMBER_EPOCH_VERSION = 9;
    private static final short GROUP_ERROR_VERSION = 2;
    private static final short BATCHED_VERSION = 8;
    private static final short TOPIC_ID_VERSION = 10;

    public CompletableFuture<OffsetCommitResponseData> commit(KafkaRequest request, CallContext caller) {
        OffsetCommitRequestData body = request.body(OffsetCommitRequestData.class);
        var response = new OffsetCommitResponseData();
        List<OffsetCommit.Entry> offsets = new ArrayList<>();
        List<OffsetCommitResponsePartition> pending = new ArrayList<>();
        for (OffsetCommitRequestTopic topic : body.topics()) {
            var results = new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            NamedTopic named = topic(topic.name(), topic.topicId(), request.version());
            response.topics().add(results);
            for (OffsetCommitRequestPartition partition : topic.partitions()) {
                var result = new OffsetCommitResponsePartition().setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                pending.add(result);
                offsets.add(offset(
                                named,
                                partition.partitionIndex(),
                                partition.committedOffset(),
                                partition.committedLeaderEpoch(),
                                partition.committedMetadata())
                        .withRetentionMs(Math.max(0, body.retentionTimeMs())));
            }
        }
        return Chunks.run(
                        offsets,
                        GroupSettings.OFFSETS_PER_CALL_MAX,
                        chunk -> commit(body, request.version(), chunk, caller))
                .thenApply(errors -> {
                    for (int i = 0; i < errors.size(); i++) {
                        pending.get(i).setErrorCode(errors.get(i).code());
                    }
                    return response;
                });
    }

    /** From version 10 on, a request has topic ids and no names. */
    private static NamedTopic topic(String name, Uuid id, short version) {
        return new NamedTopic(name, version >= TOPIC_ID_VERSION ? Optional.of(TopicIds.of(id)) : Optional.empty());
    }

    public static OffsetCommit.Entry offset(
            NamedTopic topic, int partition, long offset, int epoch, @Nullable String metadata) {
        return new OffsetCommit.Entry(
                topic,
                partition,
                OptionalLong.of(offset),
                epoch < 0 ? OptionalInt.empty() : OptionalInt.of(epoch),
                Objects.requireNonNullElse(metadata, ""));
    }

    private CompletionStage<List<Errors>> commit(
            OffsetCommitRequestData body, short version, List<OffsetCommit.Entry> offsets, CallContext caller) {
        var commit = OffsetCommit.ofKafka(
                body.groupId(),
                body.generationIdOrMemberEpoch() < 0 ? "" : body.memberId(), // a consumer keeps its id after leaving
                Optional.ofNullable(body.groupInstanceId()),
                body.generationIdOrMemberEpoch(),
                offsets);
        return context.groups()
                .commit(version < MEMBER_EPOCH_VERSION ? commit.asClassicOnly() : commit, null, caller)
                .handle((results, failure) -> failure != null
                        ? Collections.nCopies(offsets.size(), commitError(KafkaErrors.of(failure), commit, version))
                        : results.stream()
                                .map(result -> result.error()
                                        .map(error -> commitError(error, commit, version))
                                        .orElse(Errors.NONE))
                                .toList());
    }

    private static Errors commitError(FlotillaError error, OffsetCommit commit, short version) {
        return switch (error.code()) {
            case STALE_MEMBER_EPOCH, FENCED_MEMBER_EPOCH ->
                version >= MEMBER_EPOCH_VERSION ? Errors.STALE_MEMBER_EPOCH : Errors.ILLEGAL_GENERATION;
            case GROUP_ID_NOT_FOUND ->
                version < MEMBER_EPOCH_VERSION && commit.memberEpoch() >= 0
                        ? Errors.ILLEGAL_GENERATION
                        : Errors.GROUP_ID_NOT_FOUND;
            case UNKNOWN_TOPIC_ID -> Errors.UNKNOWN_TOPIC_ID;
            default -> KafkaErrors.ofCoordinator(error);
        };
    }

    public CompletableFuture<OffsetDeleteResponseData> delete(KafkaRequest request, CallContext caller) {
        OffsetDeleteRequestData body = request.body(OffsetDeleteRequestData.class);
        List<NamedPartitions> named = body.topics().stream()
                .map(topic -> new NamedPartitions(
                        new NamedTopic(topic.name(), Optional.empty()),
                        topic.partitions().stream()
                                .map(OffsetDeleteRequestPartition::partitionIndex)
                                .distinct()
                                .toList()))
                .toList();
        return context.groups().deleteOffsets(body.groupId(), named, caller).thenApply(results -> {
            var response = new OffsetDeleteResponseData();
            ByTopic.of(results, result -> result.topic().name()).forEach((name, partitions) -> {
                var topic = new OffsetDeleteResponseTopic().setName(name);
                response.topics().add(topic);
                for (OffsetResult result : partitions) {
                    Errors error =
                            result.error().map(KafkaErrors::ofCoordinator).orElse(Errors.NONE);
                    topic.partitions()
                            .add(new OffsetDeleteResponsePartition()
                                    .setPartitionIndex(result.partition())
                                    .setErrorCode(error.code()));
                }
            });
            return response;
        });
    }

    public CompletableFuture<OffsetFetchResponseData> fetch(KafkaRequest request, CallContext caller) {
        OffsetFetchRequestData body = request.body(OffsetFetchRequestData.class);
        if (request.version() >= BATCHED_VERSION) {
            Map<String, CompletableFuture<OffsetFetchResponseGroup>> groups = new LinkedHashMap<>();
            body.groups()
                    .forEach(group -> groups.computeIfAbsent(
                            group.groupId(), id -> fetch(group, request.version(), body.requireStable(), caller)));
            return CompletableFutures.allAsList(List.copyOf(groups.values()))
                    .thenApply(found -> new OffsetFetchResponseData().setGroups(found));
        }
        var group = new OffsetFetchRequestGroup().setGroupId(body.groupId()).setTopics(null);
        if (body.topics() != null) {
            group.setTopics(body.topics().stream()
                    .map(topic -> new OffsetFetchRequestTopics()
                            .setName(topic.name())
                            .setPartitionIndexes(topic.partitionIndexes()))
                    .toList());
        }
        return fetch(group, request.version(), body.requireStable(), caller).thenApply(GroupOffsetsHandler::unbatched);
    }

    private CompletableFuture<OffsetFetchResponseGroup> fetch(
            OffsetFetchRequestGroup group, short version, boolean requireStable, CallContext caller) {
        var topics = new FetchedTopics();
        List<NamedPartitions> wanted = new ArrayList<>();
        boolean all = group.topics() == null;
        for (OffsetFetchRequestTopics topic : all ? List.<OffsetFetchRequestTopics>of() : group.topics()) {
            NamedTopic named = topic(topic.name(), topic.topicId(), version);
            Errors error = fetchError(named, caller);
            topic.partitionIndexes()
                    .forEach(partition -> topics.entry(named, partition).setErrorCode(error.code()));
            if (error == Errors.NONE) {
                wanted.add(new NamedPartitions(named, topic.partitionIndexes()));
            }
        }
        return context.groups()
                .fetchStoredOffsets(
                        group.groupId(),
                        all ? Optional.empty() : Optional.of(wanted),
                        Objects.requireNonNullElse(group.memberId(), ""),
                        group.memberEpoch(),
                        requireStable,
                        caller)
                .handle((found, failure) -> {
                    var response = new OffsetFetchResponseGroup().setGroupId(group.groupId());
                    if (failure != null) {
                        response.setErrorCode(KafkaErrors.ofOffsetFetch(KafkaErrors.of(failure))
                                .code());
                    } else {
                        found.forEach(offset -> topics.add(offset, version));
                    }
                    return failure != null && version >= GROUP_ERROR_VERSION
                            ? response
                            : response.setTopics(topics.toResponse());
                });
    }

    /** As in Kafka, an unknown id is an error, and an unknown name is not. */
    private Errors fetchError(NamedTopic topic, CallContext caller) {
        Optional<String> name = topic.id().isEmpty()
                ? Optional.of(topic.name())
                : context.image().topics().withId(topic.id().get()).map(TopicImage::name);
        if (name.isEmpty()) {
            return Errors.UNKNOWN_TOPIC_ID;
        }
        return context.authorizer()
                        .check(caller, AclOperation.DESCRIBE, Resource.topic(name.get()))
                        .isPresent()
                ? Errors.TOPIC_AUTHORIZATION_FAILED
                : Errors.NONE;
    }

    /** The topics of one group's OffsetFetch response, keyed by name or by id, depending on the request version. */
    private static final class FetchedTopics {
        private final Map<NamedTopic, SortedMap<Integer, OffsetFetchResponsePartitions>> topics = new LinkedHashMap<>();

        /** Returns the partition's entry, creating it with offset -1 if it is absent. */
        OffsetFetchResponsePartitions entry(NamedTopic topic, int partition) {
            return topics.computeIfAbsent(topic, absent -> new TreeMap<>())
                    .computeIfAbsent(
                            partition,
                            index -> new OffsetFetchResponsePartitions()
                                    .setPartitionIndex(index)
                                    .setCommittedOffset(-1));
        }

        void add(FetchedOffset offset, short version) {
            String name = version >= TOPIC_ID_VERSION ? "" : offset.topic();
            entry(topic(name, TopicIds.toUuid(offset.id()), version), offset.partition())
                    .setCommittedOffset(offset.offset())
                    .setCommittedLeaderEpoch(offset.leaderEpoch().orElse(-1))
                    .setMetadata(offset.metadata())
                    .setErrorCode((offset.isUnstable() ? Errors.UNSTABLE_OFFSET_COMMIT : Errors.NONE).code());
        }

        List<OffsetFetchResponseTopics> toResponse() {
            List<OffsetFetchResponseTopics> response = new ArrayList<>();
            topics.forEach((topic, partitions) -> response.add(new OffsetFetchResponseTopics()
                    .setName(topic.name())
                    .setTopicId(topic.id().map(TopicIds::toUuid).orElse(Uuid.ZERO_UUID))
                    .setPartitions(List.copyOf(partitions.values()))));
            // As in Kafka, the topics that were rejected come last.
            response.sort(Comparator.comparing(topic -> topic.partitions().stream()
                    .anyMatch(partition -> partition.errorCode() == Errors.UNKNOWN_TOPIC_ID.code()
                            || partition.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code())));
            return response;
        }
    }

    /** Version 1 can report the group's error only on each partition. */
    private static OffsetFetchResponseData unbatched(OffsetFetchResponseGroup group) {
        var response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
        for (OffsetFetchResponseTopics topic : group.topics()) {
            response.topics()
                    .add(new OffsetFetchResponseTopic()
                            .setName(topic.name())
                            .setPartitions(topic.partitions().stream()
                                    .map(partition -> new OffsetFetchResponsePartition()
                                            .setPartitionIndex(partition.partitionIndex())
                                            .setCommittedOffset(partition.committedOffset())
                                            .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                                            .setMetadata(partition.metadata())
                                            .setErrorCode(
                                                    group.errorCode() == Errors.NONE.code()
                                                            ? partition.errorCode()
                                                            : group.errorCode()))
                                    .toList()));
        }
        return response;
    }
}
