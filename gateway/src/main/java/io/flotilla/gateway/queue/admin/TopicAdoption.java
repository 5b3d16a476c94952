package io.flotilla.gateway.queue.admin;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListedGroup;
import io.flotilla.proto.v1.ListedShareGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The steps of a {@link QueueCreation} for a job or dead-letter topic that exists, and is not the queue's yet. The
 * topic keeps its retention, since it may have readers that no coordinator knows. It gets no size limit, which it might
 * already exceed.
 */
record TopicAdoption(QueueCall call, GroupApi groups, CreateQueueRequest request, TopicImage topic) {
    private static final int CONCURRENT_GROUPS = 100;

    boolean isOfDeadLetters() {
        return topic.name().equals(call.deadLetters());
    }

    /** Throws if the metadata alone rules the adoption out. */
    void checkMetadata() {
        if (call.image().isInternalTopic(topic.name())) {
            throw QueueCall.error(
                    ErrorCode.TOPIC_ALREADY_EXISTS,
                    "topic '" + topic.name() + "' is internal; give the queue another name");
        } else if (!request.getAdopt() && !topic.autoCreated()) {
            throw needsConsent("exists, and is not a queue");
        }
        if (isOfDeadLetters()) {
            checkNoOtherOwners();
        }
        topic.requireWritable();
        call.require(AclOperation.ALTER_CONFIGS, Resource.topic(topic.name()));
        int partitions = topic.partitions().size();
        int replicas = QueueAdminApi.replicationFactor(topic);
        if ((request.getPartitions() != 0 && request.getPartitions() < partitions)
                || (request.getReplicationFactor() != 0 && request.getReplicationFactor() != replicas)) {
            throw QueueCall.error(
                    ErrorCode.TOPIC_ALREADY_EXISTS,
                    "topic '" + topic.name() + "' has " + partitions + " partitions and replication factor " + replicas
                            + ", and adoption can only add partitions; omit the setting that differs");
        } else if (request.getPartitions() > partitions) {
            call.require(AclOperation.ALTER, Resource.topic(topic.name()));
        }
        TopicConfigKey policy = TopicConfigKey.CLEANUP_POLICY;
        QueueConfigs.check(
                topic.name(),
                request.getSource(),
                policy.key(),
                request.getConfigsOrDefault(policy.key(), policy.valueIn(topic.effectiveConfigs())));
    }

    /** The queue would redrive another group's dead letters as its own jobs, and delete the topic with itself. */
    private void checkNoOtherOwners() {
        for (String group : Queues.retainingGroups(topic.configs())) {
            if (!group.equals(topic.name())) {
                throw usedBy("is retained for", group);
            }
        }
        call.image().groupConfigs().forEach((group, configs) -> {
            if (!group.equals(call.name()) && topic.name().equals(configs.get(QueueConfigs.DEAD_LETTER_TOPIC))) {
                throw usedBy("has the dead letters of", group);
            }
        });
    }

    /** Changes nothing. The consent to adopt a queue's topic does not cover the readers of its dead-letter topic. */
    CompletableFuture<Void> check() {
        checkMetadata();
        return call.alterConfigs(List.of(alteration()), true)
                .thenCompose(
                        valid -> request.getAdopt() && !isOfDeadLetters() ? QueueCall.done() : checkNoOtherReaders());
    }

    /** The change of the configs comes last, because it makes the topic a queue. */
    CompletableFuture<Void> apply() {
        return (request.getPartitions() > topic.partitions().size()
                        ? call.addPartitions(request.getPartitions())
                        : QueueCall.done())
                .thenCompose(grown -> call.alterConfigs(List.of(alteration()), false));
    }

    private ConfigAlteration alteration() {
        Map<String, String> configs = new TreeMap<>();
        List<String> retaining = new ArrayList<>(Queues.retainingGroups(topic.configs()));
        retaining.add(topic.name());
        configs.put(TopicConfigKey.RETENTION_SHARE_GROUPS.key(), String.join(",", retaining));
        configs.putAll(Maps.filterKeys(request.getConfigsMap(), key -> !QueueConfigs.isOfGroup(key)));
        configs.entrySet().removeAll(topic.configs().entrySet()); // some are fixed at creation
        var alteration = QueueCall.alteration(ConfigResourceType.CONFIG_RESOURCE_TYPE_TOPIC, topic.name());
        configs.forEach(
                (key, value) -> alteration.addChangesBuilder().setKey(key).setValue(value));
        return alteration.build();
    }

    /** How the adopted queue differs from a new one. */
    List<String> warnings(StoredShareGroup group) {
        List<String> warnings = new ArrayList<>();
        if (isOfDeadLetters()) {
            warnings.add("the records of topic '" + topic.name() + "' are now dead letters, even those that were"
                    + " redriven before; the topic keeps its retention, which flotilla configs --alter changes");
        }
        if (group.getPartitionsList().stream()
                .anyMatch(each -> each.getNext().getOffset() > each.getScanned().getDepth())) {
            long dropped = group.getPartitionsList().stream()
                    .mapToLong(each -> each.getScanned().getDropped())
                    .sum();
            warnings.add("share group '" + topic.name() + "' keeps its progress, so the records that it has finished"
                    + " or skipped are not delivered again"
                    + (dropped == 0
                            ? ""
                            : "; it has dropped " + dropped + " failed jobs, which another group can still read"));
        }
        String limit = TopicConfigKey.PARTITION_MAX_BYTES.key();
        if (!isOfDeadLetters()
                && !request.containsConfigs(limit)
                && !topic.configs().containsKey(limit)) {
            warnings.add("the topic has no size limit, and now keeps every unfinished job; " + limit
                    + " limits it, but deletes finished jobs even if other groups have not read them");
        }
        return warnings;
    }

    /** A topic that other groups read may not hold jobs. Includes the groups that the caller cannot see. */
    private CompletableFuture<Void> checkNoOtherReaders() {
        CallContext broker =
                CallContext.internal("queue-adoption").until(call.caller().deadlineNanos());
        return CompletableFuture.allOf(
                call.retry("the coordinators of consumer groups", () -> checkAllConsumerGroups(broker)),
                call.retry("the coordinators of share groups", () -> checkAllShareGroups(broker)));
    }

    private CompletableFuture<Boolean> checkAllConsumerGroups(CallContext broker) {
        return groups.listGroups(ListGroupsRequest.getDefaultInstance(), broker)
                .toCompletableFuture()
                .thenCompose(listed -> {
                    listed.getErrorsList().forEach(QueueCall::throwIfSet);
                    return inChunks(
                            Lists.transform(listed.getGroupsList(), ListedGroup::getGroup),
                            some -> checkConsumerGroups(some, broker));
                });
    }

    private CompletableFuture<Boolean> checkAllShareGroups(CallContext broker) {
        return call.shares().list(broker).thenCompose(listed -> {
            listed.getErrorsList().forEach(QueueCall::throwIfSet);
            return inChunks(
                    Lists.transform(listed.getGroupsList(), ListedShareGroup::getGroup), this::checkShareGroups);
        });
    }

    private static CompletableFuture<Boolean> inChunks(
            List<String> names, Function<List<String>, CompletionStage<Void>> check) {
        CompletableFuture<Void> checked = QueueCall.done();
        for (List<String> some : Lists.partition(names, CONCURRENT_GROUPS)) {
            checked = checked.thenCompose(previous -> check.apply(some));
        }
        return checked.thenApply(all -> true);
    }

    private CompletionStage<Void> checkConsumerGroups(List<String> names, CallContext broker) {
        return groups.describeGroups(
                        DescribeGroupsRequest.newBuilder().addAllGroups(names).build(), broker)
                .thenAccept(described -> {
                    for (GroupDescription group : described.getGroupsList()) {
                        if (group.getError().getCode() != ErrorCode.GROUP_ID_NOT_FOUND.number()) {
                            QueueCall.throwIfSet(group.getError());
                        }
                        if (group.getOffsetsList().stream()
                                        .anyMatch(offset ->
                                                offset.getTopic().getName().equals(topic.name()))
                                || group.getMembersList().stream()
                                        .anyMatch(member -> member.getSubscription()
                                                .getTopicsList()
                                                .contains(topic.name()))) {
                            throw usedBy("is read by", group.getGroup());
                        }
                    }
                });
    }

    private CompletionStage<Void> checkShareGroups(List<String> names) {
        return CompletableFuture.allOf(names.stream()
                .filter(group -> !group.equals(topic.name()))
                .map(group -> call.startOffsets(group).thenAccept(starts -> {
                    if (starts.keySet().stream().anyMatch(id -> id.topic().equals(topic.id()))) {
                        throw usedBy("is read by", group);
                    }
                }))
                .toArray(CompletableFuture<?>[]::new));
    }

    private FlotillaException usedBy(String use, String group) {
        String reason = "exists, and " + use + " "
                + (call.allows(AclOperation.DESCRIBE, Resource.group(group))
                        ? "group '" + group + "'"
                        : "another group");
        return isOfDeadLetters()
                ? QueueCall.error(
                        ErrorCode.TOPIC_ALREADY_EXISTS,
                        "topic '" + topic.name() + "' " + reason + ", so the queue could delete records that the group"
                                + " needs; remove the group's offsets or the config that links it to the topic, or"
                                + " give the queue another name")
                : needsConsent(reason);
    }

    private FlotillaException needsConsent(String reason) {
        return QueueCall.error(
                ErrorCode.TOPIC_ALREADY_EXISTS,
                "topic '" + topic.name() + "' " + reason + "; turn its records into jobs with flotilla queues --create"
                        + " --adopt (adopt in the API), or give the queue another name");
    }
}
