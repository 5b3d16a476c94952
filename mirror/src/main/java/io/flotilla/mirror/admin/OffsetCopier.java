package io.flotilla.mirror.admin;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.CopyOffsets;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import io.flotilla.proto.v1.ListGroupsRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the source's groups. It reads this cluster's offsets first, then the source's, then the end offsets.
 * The coordinator relies on that order to tell a reset in the source from an outdated copy.
 */
final class OffsetCopier {
    private static final int GROUPS_PER_CALL = 100;
    private static final int OFFSETS_PER_CALL = 200;
    private static final Offset NONE = new Offset(-1, "");

    private final Task task;
    private final TargetCluster local;
    private final SourceCluster source;
    private final Findings findings;
    private final Selection selection;
    private final Set<String> allTopics;
    private final Map<String, TopicImage> topics;
    private final List<CopyOffsets.Builder> changes = new ArrayList<>();
    private final Set<String> changedTopics = new HashSet<>();

    /** The source's groups that have offsets of the topics. */
    private final Set<String> readers = new HashSet<>();

    private record Offset(long offset, String metadata) {}

    OffsetCopier(TopicCopier pass, Set<String> names) {
        this.task = pass.task();
        this.local = pass.local();
        this.source = pass.source();
        this.findings = pass.findings();
        this.selection = Selection.of(pass.mirror().settings());
        Map<String, TopicImage> all = local.topics(pass.mirror());
        this.allTopics = all.keySet();
        this.topics = Maps.filterKeys(all, names::contains);
    }

    /** @param release also lets the copies expire that the source no longer has, which reads every group here */
    void copy(boolean release) {
        var listing = source.admin().listGroups();
        // The groups of the other coordinators are still copied.
        findings.attempt("the source's groups", () -> source.get(listing.all()));
        copy(
                source.get(listing.valid()),
                release && source.get(listing.errors()).isEmpty(),
                null);
    }

    /** The copy before a promotion. Reports each group whose offsets in the source can still change. */
    void copyFinal(Findings active) {
        List<GroupListing> groups = source.groups(group -> true);
        copy(groups, false, active);
        List<GroupListing> running = groups.stream()
                .filter(group -> group.groupState()
                        .filter(state -> state == GroupState.EMPTY || state == GroupState.DEAD)
                        .isEmpty())
                .toList();
        // A group may not have committed yet, and Kafka before 2.6 lists no states.
        List<String> consumers = running.stream()
                .filter(group ->
                        group.protocol().equals("consumer") || group.protocol().isEmpty())
                .map(GroupListing::groupId)
                .filter(selection::group)
                .toList();
        source.get(source.admin().describeConsumerGroups(consumers).all()).forEach((id, group) -> {
            if (group.members().isEmpty()
                    && running.stream().allMatch(listed -> listed.groupState().isEmpty())) {
                readers.remove(id);
            } else if (group.members().stream()
                    .flatMap(member -> member.assignment().topicPartitions().stream())
                    .anyMatch(this::isCopied)) {
                readers.add(id);
            }
        });
        running.stream()
                .map(GroupListing::groupId)
                .filter(readers::contains)
                .forEach(id -> active.blocking(
                        "group " + id,
                        "it still has members in the source",
                        "stop them and wait until the group is empty, or exclude it with --groups"));
    }

    /** @param active receives the groups with pending commits; null not to look for them */
    private void copy(Collection<GroupListing> listed, boolean release, @Nullable Findings active) {
        Set<String> consumers = new TreeSet<>();
        Set<String> shares = new TreeSet<>();
        Set<String> retaining = new TreeSet<>(); // a queue's group is part of the queue, whatever the pattern says
        topics.values().forEach(topic -> retaining.addAll(Queues.retainingGroups(topic.configs())));
        for (GroupListing group : listed) {
            if (selection.group(group.groupId()) || retaining.contains(group.groupId())) {
                (group.type().equals(Optional.of(GroupType.SHARE)) ? shares : consumers).add(group.groupId());
            }
        }
        Set<String> groups = new TreeSet<>(consumers);
        if (release) {
            task.await(local.groups().listGroups(ListGroupsRequest.getDefaultInstance(), task.caller()))
                    .getGroupsList()
                    .forEach(group -> groups.add(group.getGroup()));
        }
        for (List<String> some : Iterables.partition(groups, GROUPS_PER_CALL)) {
            compareConsumers(some, consumers, release, active);
            store();
        }
        for (List<String> some : Iterables.partition(Sets.union(shares, retaining), GROUPS_PER_CALL)) {
            compareShares(some, shares, retaining);
            store();
        }
    }

    private void compareConsumers(List<String> groups, Set<String> listed, boolean release, @Nullable Findings active) {
        var here = task.await(local.groups()
                .describeGroups(
                        DescribeGroupsRequest.newBuilder().addAllGroups(groups).build(), task.caller()));
        var specs = Maps.toMap(Iterables.filter(groups, listed::contains), group -> new ListConsumerGroupOffsetsSpec());
        var there = source.admin().listConsumerGroupOffsets(specs);
        var settled = active != null
                ? source.admin()
                        .listConsumerGroupOffsets(specs, new ListConsumerGroupOffsetsOptions().requireStable(true))
                : there;
        here.getGroupsList()
                .forEach(group -> findings.attempt("group " + group.getGroup(), () -> {
                    String id = group.getGroup();
                    Map<TopicPartition, Offset> previous = new HashMap<>();
                    group.getOffsetsList()
                            .forEach(each -> previous.put(
                                    new TopicPartition(each.getTopic().getName(), each.getPartition()),
                                    new Offset(each.getOffset(), each.getMetadata())));
                    Map<TopicPartition, Offset> wanted = listed.contains(id) ? read(there, id) : new HashMap<>();
                    if (active != null
                            && listed.contains(id)
                            && !wanted.equals(read(settled, id))) { // Kafka's client omits an unstable offset
                        active.blocking(
                                "group " + id,
                                "it has a pending commit in the source",
                                "stop the application, and let its transaction end");
                    }
                    if (!wanted.isEmpty()) {
                        readers.add(id);
                        if (group.hasError()
                                && Errors.ofMessage(group.getError()).code().mayPass()) {
                            throw Errors.ofMessage(group.getError()).exception();
                        }
                    }
                    if (release) {
                        previous.keySet().stream()
                                .filter(this::isCopied)
                                .forEach(partition -> wanted.putIfAbsent(partition, NONE));
                    }
                    addChanges(id, false, previous, wanted);
                }));
    }

    private Map<TopicPartition, Offset> read(ListConsumerGroupOffsetsResult result, String group) {
        Map<TopicPartition, Offset> offsets = new HashMap<>();
        source.get(result.partitionsToOffsetAndMetadata(group)).forEach((partition, offset) -> {
            if (offset != null && isCopied(partition)) {
                offsets.put(partition, new Offset(offset.offset(), offset.metadata()));
            }
        });
        return offsets;
    }

    private void compareShares(List<String> groups, Set<String> listed, Set<String> retaining) {
        var there = source.admin()
                .listShareGroupOffsets(Maps.toMap(
                        Iterables.filter(groups, listed::contains), group -> new ListShareGroupOffsetsSpec()));
        source.configs(ConfigResource.Type.GROUP, groups)
                .forEach((id, configs) -> findings.attempt("group " + id, () -> {
                    Map<TopicPartition, Offset> wanted = new HashMap<>();
                    if (listed.contains(id)) {
                        source.get(there.partitionsToOffsetInfo(id)).forEach((partition, start) -> {
                            if (start != null && start.startOffset() >= 0 && isCopied(partition)) {
                                wanted.put(partition, new Offset(start.startOffset(), ""));
                            }
                        });
                    }
                    if (wanted.isEmpty() && !retaining.contains(id)) {
                        return;
                    }
                    readers.add(id);
                    Map<TopicPartition, Offset> previous = startOffsets(id);
                    if (wanted.entrySet()
                            .removeIf(start -> start.getValue().offset()
                                    < previous.getOrDefault(start.getKey(), NONE)
                                            .offset())) {
                        findings.note(
                                "group " + id,
                                "it is further here than in the source, and is not moved back",
                                "reset it here to deliver those records again");
                    }
                    addChanges(id, true, previous, wanted);
                    if (previous.keySet().stream().allMatch(this::isCopied)) { // else the group is in use here
                        configure(id, ConfigMapping.shareGroup(id, source.get(configs), allTopics, findings));
                    }
                }));
    }

    private Map<TopicPartition, Offset> startOffsets(String group) {
        Map<TopicPartition, Offset> offsets = new HashMap<>();
        try {
            task.await(local.shares()
                            .describeStored(
                                    DescribeShareGroupRequest.newBuilder()
                                            .setGroup(group)
                                            .build(),
                                    task.caller()))
                    .getPartitionsList()
                    .forEach(each -> offsets.put(
                            new TopicPartition(each.getTopic(), each.getPartition()),
                            new Offset(each.getStartOffset(), "")));
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.GROUP_ID_NOT_FOUND) {
                throw e;
            }
        }
        return offsets;
    }

    private void configure(String group, Map<String, String> configs) {
        Map<String, String> current = local.image().groupOverrides(group);
        var request = AlterConfigsRequest.newBuilder();
        var alteration = request.addAlterationsBuilder();
        alteration
                .getResourceBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(group);
        for (GroupConfigKey key : GroupConfigKey.values()) {
            if (!Objects.equals(configs.get(key.key()), current.get(key.key()))) {
                var change = alteration.addChangesBuilder().setKey(key.key());
                Optional.ofNullable(configs.get(key.key())).ifPresent(change::setValue);
            }
        }
        if (alteration.getChangesCount() > 0) {
            var result = task.await(local.admin().alterConfigs(request.build(), task.caller()))
                    .getResults(0);
            if (result.hasError()) {
                findings.note("group " + group, result.getError().getMessage(), "set its configs after the promotion");
            }
        }
    }

    /** The source's offsets of a stopped partition may refer to other records. */
    private boolean isCopied(TopicPartition partition) {
        TopicImage topic = topics.get(partition.topic());
        return topic != null
                && topic.partition(partition.partition()).isPresent()
                && !topic.mirror().orElseThrow().stopped().containsKey(partition.partition());
    }

    private void addChanges(
            String group, boolean share, Map<TopicPartition, Offset> previous, Map<TopicPartition, Offset> wanted) {
        for (var some :
                Iterables.partition(Sets.difference(wanted.entrySet(), previous.entrySet()), OFFSETS_PER_CALL)) {
            var change = CopyOffsets.newBuilder().setGroup(group).setShare(share);
            some.forEach(entry -> change.addOffsetsBuilder()
                    .setTopicId(Ids.bytes(
                            Objects.requireNonNull(topics.get(entry.getKey().topic()))
                                    .id()))
                    .setPartition(entry.getKey().partition())
                    .setOffset(entry.getValue().offset())
                    .setMetadata(entry.getValue().metadata())
                    .setPreviousOffset(
                            previous.getOrDefault(entry.getKey(), NONE).offset()));
            changes.add(change);
            some.forEach(entry -> changedTopics.add(entry.getKey().topic()));
        }
    }

    /** The offsets were read by topic name, so those of a topic that was re-created meanwhile are not ours. */
    private void requireSameTopics() {
        Map<String, TopicDescription> originals = source.describe(changedTopics);
        for (String name : changedTopics) {
            if (!TopicCopier.isCopyOf(topics.get(name), originals.get(name))) {
                throw SourceErrors.exception("the source deleted topic " + name + " while its offsets were read");
            }
        }
        changedTopics.clear();
    }

    private void store() {
        requireSameTopics();
        Map<PartitionId, Long> ends = local.ends(
                task,
                changes.stream()
                        .flatMap(change -> change.getOffsetsList().stream())
                        .map(OffsetCopier::partition));
        changes.forEach(change -> clamp(change, ends));
        changes.removeIf(change -> change.getOffsetsCount() == 0);
        for (var some : Iterables.partition(changes, GROUPS_PER_CALL)) {
            Map<CopyOffsets, CompletableFuture<?>> calls =
                    Maps.toMap(Iterables.transform(some, CopyOffsets.Builder::build), local::store);
            calls.forEach(this::awaitStored);
        }
        changes.clear();
    }

    private void clamp(CopyOffsets.Builder change, Map<PartitionId, Long> ends) {
        List<CopiedOffset> offsets = List.copyOf(change.getOffsetsList());
        change.clearOffsets();
        for (CopiedOffset offset : offsets) {
            Long end = ends.get(partition(offset));
            if (end != null && (offset.getOffset() <= end || end > offset.getPreviousOffset())) {
                change.addOffsets(offset.toBuilder().setOffset(Math.min(end, offset.getOffset())));
            }
        }
        if (!offsets.stream().map(OffsetCopier::partition).allMatch(ends::containsKey)) {
            findings.blocking(
                    "group " + change.getGroup(), "one of its partitions has no leader here", "the mirror retries");
        }
    }

    private void awaitStored(CopyOffsets change, CompletableFuture<?> call) {
        try {
            task.await(call);
        } catch (FlotillaException e) {
            String resource = "group " + change.getGroup();
            if (e.error().code() != ErrorCode.NON_EMPTY_GROUP) {
                findings.blocking(resource, e.error().message(), "if that persists, exclude the group with --groups");
            } else if (change.getOffsetsList().stream().anyMatch(each -> each.getPreviousOffset() < 0)) {
                findings.blocking(
                        resource,
                        "it has members here, and lacks offsets that the source has",
                        "stop those members until the offsets are copied");
            } else if (change.getOffsetsList().stream().anyMatch(each -> each.getOffset() > each.getPreviousOffset())) {
                findings.note(
                        resource,
                        "it has members here, so the source's later offsets are not copied",
                        "stop those members, or they read the records again");
            }
        }
    }

    private static PartitionId partition(CopiedOffset offset) {
        return new PartitionId(Ids.topic(offset.getTopicId()), offset.getPartition());
    }
}
