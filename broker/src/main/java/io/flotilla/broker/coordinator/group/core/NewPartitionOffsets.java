package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Commits offset 0 for partitions that are created while a group consumes their topic. Otherwise
 * {@code auto.offset.reset=latest} skips what is produced before a member looks up the log end (the loss described in
 * KIP-1327). The offset precedes the assignment in the log, so every owner of the partition finds it. Stateless.
 */
final class NewPartitionOffsets {
    private NewPartitionOffsets() {}

    /** Handles the partitions that exist now and did not in {@code before}. */
    static void onTopicsChanged(
            Group group, GroupTopics before, GroupContext context, DecisionBuilder builder, EventTime now) {
        commitFrom(topic -> partitionCount(before, topic), group, context, builder, now);
    }

    /**
     * Handles partitions created while the group had no coordinator. A complete target assignment shows which
     * partitions existed before; without one, nothing is committed.
     */
    static void onLoad(Group group, GroupContext context, DecisionBuilder builder, EventTime now) {
        if (!group.hasMembers() || group.epoch() != group.assignmentEpoch()) {
            return;
        }
        Map<TopicId, Integer> known = new TreeMap<>();
        Stream.concat(
                        group.targets().values().stream(),
                        group.members().values().stream().map(StoredMember::held))
                .flatMap(partitions -> partitions.all().stream())
                .forEach(partition -> known.merge(partition.topic(), partition.partition() + 1, Math::max));
        commitFrom(topic -> known.getOrDefault(topic, 0), group, context, builder, now);
    }

    private static void commitFrom(
            ToIntFunction<TopicId> firstNew,
            Group group,
            GroupContext context,
            DecisionBuilder builder,
            EventTime now) {
        StoredOffset start = new StoredOffset(0, OptionalInt.empty(), "", now.wallMs(), 0);
        for (TopicId topic : consumedTopics(group, context)) {
            if (context.topics().withId(topic).filter(TopicImage::isRestoring).isPresent()) {
                continue; // offset 0 would take the place of the checkpoint's
            }
            int count = partitionCount(context.topics(), topic);
            for (int number = firstNew.applyAsInt(topic); number < count; number++) {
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
    }

    /** The subscribed topics or, if all members have left, the topics they committed offsets for. */
    private static Set<TopicId> consumedTopics(Group group, GroupContext context) {
        Set<TopicId> topics = new TreeSet<>();
        if (group.hasMembers()) {
            group.subscriptions()
                    .forEach(subscription -> topics.addAll(context.patterns().resolve(subscription)));
        } else if (group.header() != null && group.storedGeneration() == null) {
            group.offsets().keySet().forEach(partition -> topics.add(partition.topic()));
        }
        return topics;
    }

    private static int partitionCount(GroupTopics topics, TopicId id) {
        return topics.withId(id).map(topic -> topic.partitions().size()).orElse(0);
    }
}
