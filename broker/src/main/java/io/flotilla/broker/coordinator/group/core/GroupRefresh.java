package io.flotilla.broker.coordinator.group.core;

import io.flotilla.model.id.TopicId;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;

/** Brings a group up to date after it is loaded from the log or after topic metadata changes. Stateless. */
final class GroupRefresh {
    private GroupRefresh() {}

    /** Starts sessions for a loaded group's members, and completes changes that the log has only in part. */
    static void run(Group group, GroupContext context, DecisionBuilder builder, EventTime now) {
        Membership membership = new Membership(context, builder, now);
        group.members().forEach((memberId, member) -> membership.restoreSession(group, memberId, member));
        for (String memberId : List.copyOf(group.targets().keySet())) {
            if (group.member(memberId) == null) {
                builder.add(new StateChange.Target(group.name(), memberId, null));
            }
        }
        context.groups().usage().onLoad(group, partitionsInUse(group, context));
        SortedSet<TopicId> committed = group.topicsWithOffsets();
        group.pending().partitions().forEach(partition -> committed.add(partition.topic()));
        committed.stream()
                .filter(topic -> !context.topics().has(topic))
                .forEach(topic -> CommittedOffsets.deleteTopicOffsets(group, topic, builder));
        NewPartitionOffsets.onLoad(group, context, builder, now);
        if (group.hasMembers() && group.epoch() != group.assignmentEpoch()) {
            context.sessions().targetsDueAt(group.name(), now.nanos());
        } else {
            maybeScheduleAssignment(group, context, builder, now);
        }
    }

    /**
     * Bumps the group epoch and schedules a new target assignment if the current one does not match the subscriptions.
     */
    static void maybeScheduleAssignment(Group group, GroupContext context, DecisionBuilder builder, EventTime now) {
        if (group.hasMembers()
                && group.epoch() == group.assignmentEpoch()
                && !TargetAssignments.cover(group, context)) {
            builder.add(new StateChange.Header(
                    group.name(), Objects.requireNonNull(group.header()).nextEpoch()));
            context.sessions().targetsDueAt(group.name(), now.nanos());
        }
    }

    /** The partitions to charge to the quota. Also counts offsets, since targets are incomplete mid-rebalance. */
    private static int partitionsInUse(Group group, GroupContext context) {
        int targeted = group.targets().values().stream()
                .mapToInt(target -> target.all().size())
                .sum();
        int subscribed = TargetAssignments.subscribedPartitions(group.subscriptions(), context);
        return Math.max(targeted, Math.min(subscribed, group.offsets().size()));
    }
}
