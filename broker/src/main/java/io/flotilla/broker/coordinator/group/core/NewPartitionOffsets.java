package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Commits offset 0 for partitions that are created while a group consumes their topic: it subscribes to the topic, or
 * has an offset in it. Otherwise {@code auto.offset.reset=latest} skips what is produced before a consumer looks up the
 * log end (the loss described in KIP-1327). Stateless.
 *
 * <p>A new coordinator tells which partitions are new from {@link Group#partitionCounts}. In every prefix of the log,
 * those include each existing topic that the group began to consume, and no new partition that still awaits its offset.
 * The partitions of a restored topic count from the end of its restore, when the checkpoint's offsets have arrived, and
 * get their log start offset instead of 0.
 *
 * <p>A client that resolves a pattern itself subscribes to a topic only minutes after its creation. Such a topic is
 * therefore new too, if the group has had members since before it was created.
 */
final class NewPartitionOffsets {
    private NewPartitionOffsets() {}

    /** Handles the partitions that exist now and did not in {@code before}. */
    static void onTopicsChanged(
            Group group, GroupTopics before, GroupContext context, DecisionBuilder builder, EventTime now) {
        commitFrom(before::completePartitionCount, group, context, builder, now);
    }

    /** Handles the partitions that were created while the group had no coordinator. */
    static void onLoad(Group group, GroupContext context, DecisionBuilder builder, EventTime now) {
        group.updateRunningSince(0);
        Map<TopicId, Integer> stored = group.partitionCounts();
        Map<TopicId, Integer> known = stored == null ? assignedCounts(group, context) : stored;
        commitFrom(topic -> known.getOrDefault(topic, 0), group, context, builder, now);
    }

    /** Without stored counts, only a complete target assignment shows that a partition is new. */
    private static Map<TopicId, Integer> assignedCounts(Group group, GroupContext context) {
        Map<TopicId, Integer> known = counts(consumedTopics(group, context), context);
        if (group.hasMembers() && group.epoch() == group.assignmentEpoch()) {
            known.keySet().removeAll(subscribedTopics(group, context));
            Stream.concat(
                            group.targets().values().stream(),
                            group.members().values().stream().map(StoredMember::held))
                    .flatMap(partitions -> partitions.all().stream())
                    .forEach(partition -> known.merge(partition.topic(), partition.partition() + 1, Math::max));
        }
        return known;
    }

    private static void commitFrom(
            ToIntFunction<TopicId> firstNew,
            Group group,
            GroupContext context,
            DecisionBuilder builder,
            EventTime now) {
        for (TopicId topic : consumedTopics(group, context)) {
            int first = firstNew.applyAsInt(topic);
            int count = context.topics().completePartitionCount(topic);
            if (first >= count || getsOffsetsElsewhere(group, topic, first, context)) {
                continue;
            }
            TopicImage image = context.topics().withId(topic).orElseThrow();
            for (int number = first; number < count; number++) {
                var start = new StoredOffset(image.initialOffset(number), OptionalInt.empty(), "", now.wallMs(), 0);
                PartitionId partition = new PartitionId(topic, number);
                long bytes = GroupUsage.offsetGrowth(group, partition, start.metadata());
                if (!group.offsets().containsKey(partition)
                        && context.groups()
                                .usage()
                                .checkOffsets(group.name(), bytes)
                                .isEmpty()) {
                    builder.add(new StateChange.Offset(group.name(), partition, start));
                }
            }
        }
        storeCounts(group, context, builder);
    }

    /** A mirror copies an idle group's offsets, and a restore leaves one with exactly those of the checkpoint. */
    private static boolean getsOffsetsElsewhere(Group group, TopicId id, int firstNew, GroupContext context) {
        TopicImage topic = context.topics().withId(id).orElseThrow();
        return (firstNew == 0
                        && topic.restore().isPresent()
                        && !subscribedTopics(group, context).contains(id))
                || (topic.isMirrored()
                        && !subscribedTopics(group, context).contains(id)
                        && group.offsetsOf(id).values().stream().allMatch(StoredOffset::copied));
    }

    /** Whether a change that is about to be applied can alter the topics that its group consumes. */
    static boolean mayChangeTopics(StateChange change, @Nullable Group group) {
        return switch (change) {
            case StateChange.Member member -> {
                StoredMember old = group == null ? null : group.member(member.memberId());
                StoredMember next = member.value();
                yield old == null
                        || next == null
                        || !old.config().subscription().equals(next.config().subscription());
            }
            case StateChange.Offset offset ->
                group == null
                        || offset.value() == null
                        || group.offsetsOf(offset.partition().topic()).isEmpty();
            default -> change instanceof StateChange.Classic;
        };
    }

    /**
     * Follows a decision that changed the topics that a group consumes. Added topics precede the decision's records,
     * and removed ones follow them, because a new coordinator takes a consumed topic without a count for a new one.
     */
    static void onConsumedTopicsChanged(
            Group group, GroupContext context, DecisionBuilder builder, @Nullable EventTime subscribedAt) {
        group.updateRunningSince(context.topics().revision());
        SortedMap<TopicId, Integer> stored = group.partitionCounts();
        SortedMap<TopicId, Integer> current = countsToStore(group, context);
        if (current != null) {
            SortedMap<TopicId, Integer> known = new TreeMap<>(current);
            if (subscribedAt != null) {
                known.keySet()
                        .removeIf(topic -> context.topics()
                                .recent()
                                .createdAfter(topic, group.runningSinceRevision(), subscribedAt.wallMs()));
            }
            known.putAll(stored == null ? Map.of() : stored);
            if (!known.equals(stored)) {
                builder.addFirst(new StateChange.PartitionCounts(group.name(), known));
            }
            if (subscribedAt != null && !known.keySet().containsAll(current.keySet())) {
                commitFrom(topic -> known.getOrDefault(topic, 0), group, context, builder, subscribedAt);
            }
        }
        store(current, group, builder);
    }

    /** Marks all partitions that exist now as known to the group. */
    static void storeCounts(Group group, GroupContext context, DecisionBuilder builder) {
        store(countsToStore(group, context), group, builder);
    }

    private static void store(@Nullable SortedMap<TopicId, Integer> counts, Group group, DecisionBuilder builder) {
        if (!Objects.equals(counts, group.partitionCounts())) {
            builder.add(new StateChange.PartitionCounts(group.name(), counts));
        }
    }

    /** Null if the group has neither subscriptions nor offsets, so that the counts do not keep it from deletion. */
    private static @Nullable SortedMap<TopicId, Integer> countsToStore(Group group, GroupContext context) {
        boolean consumes = !group.offsets().isEmpty()
                || group.hasMembers()
                || !group.classicSubscription().topics().isEmpty();
        return consumes && context.topics().featureLevel() >= FeatureRange.PARTITION_COUNTS
                ? counts(consumedTopics(group, context), context)
                : null;
    }

    private static SortedMap<TopicId, Integer> counts(Set<TopicId> topics, GroupContext context) {
        SortedMap<TopicId, Integer> counts = new TreeMap<>();
        topics.forEach(topic -> counts.put(topic, context.topics().completePartitionCount(topic)));
        return counts;
    }

    /** Offsets count even while there are members, because those that read the topic may be restarting. */
    private static Set<TopicId> consumedTopics(Group group, GroupContext context) {
        Set<TopicId> topics = subscribedTopics(group, context);
        topics.addAll(group.topicsWithOffsets());
        return topics;
    }

    private static Set<TopicId> subscribedTopics(Group group, GroupContext context) {
        Set<TopicId> topics = new TreeSet<>(context.patterns().resolve(group.classicSubscription()));
        group.subscriptions()
                .forEach(subscription -> topics.addAll(context.patterns().resolve(subscription)));
        return topics;
    }
}
