package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest;
import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.MemberSpec;
import io.flotilla.broker.coordinator.group.core.assignor.AssignmentRequest.TopicSpec;
import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import io.flotilla.broker.coordinator.group.core.request.Subscription;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** Computes the target assignment of a group. Stateless. */
final class TargetAssignments {
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private TargetAssignments() {}

    /** Recomputes the group's target assignment if that is due, and reconciles its connected members. */
    static void assignIfDue(String name, DecisionBuilder builder, GroupContext context, EventTime now) {
        Group group = context.groups().named(name);
        if (context.sessions().takeTargetsDue(name, now.nanos()) && group != null && group.hasMembers()) {
            if (!context.groups().usage().admitAssignment(name, subscribedPartitions(group.subscriptions(), context))) {
                // The subscribed topics outgrew the quota. Members keep their partitions until there is room.
                context.sessions().targetsDueAt(name, now.nanos() + RETRY_NANOS);
                return;
            }
            compute(builder, group, context);
            Reconciliation.run(builder, group, context, now.nanos());
        }
    }

    /** Recomputes the target assignment of a non-empty group. The header record comes last and marks it as complete. */
    private static void compute(DecisionBuilder builder, Group group, GroupContext context) {
        AssignmentRequest request = request(group, context);
        Assignor assignor = selectAssignor(group, context);
        Map<String, Map<TopicId, SortedSet<Integer>>> assigned = assignor.assign(request);
        SortedMap<String, PartitionSet> targets = new TreeMap<>();
        SortedSet<PartitionId> given = new TreeSet<>();
        for (String memberId : request.members().keySet()) {
            PartitionSet target = partitions(assigned.getOrDefault(memberId, Collections.emptySortedMap()));
            int before = given.size();
            given.addAll(target.all());
            Invariant.check(
                    given.size() == before + target.all().size(),
                    "%s assigned a partition of group %s to two members",
                    assignor.name(),
                    group.name());
            targets.put(memberId, target);
        }
        Invariant.check(
                given.size()
                        == request.topics().values().stream()
                                .mapToInt(TopicSpec::partitions)
                                .sum(),
                "%s left partitions of group %s unassigned, or assigned unknown partitions",
                assignor.name(),
                group.name());
        targets.forEach((memberId, target) -> {
            if (!target.equals(group.target(memberId))) {
                builder.add(new StateChange.Target(group.name(), memberId, target.isEmpty() ? null : target));
            }
        });
        builder.add(new StateChange.Header(
                group.name(), Objects.requireNonNull(group.header()).assignedBy(assignor.name())));
    }

    /** Whether the target assignment contains all partitions of all subscribed topics, and no others. */
    static boolean cover(Group group, GroupContext context) {
        SortedMap<TopicId, Integer> counts = new TreeMap<>();
        for (PartitionSet target : group.targets().values()) {
            for (PartitionId partition : target.all()) {
                counts.merge(partition.topic(), 1, Integer::sum);
            }
        }
        SortedMap<TopicId, Integer> wanted = new TreeMap<>();
        for (StoredMember member : group.members().values()) {
            for (TopicId topic : context.patterns().resolve(member.config().subscription())) {
                wanted.computeIfAbsent(topic, id -> partitionCount(id, context));
            }
        }
        return counts.equals(wanted);
    }

    /** The total partition count of the topics that match at least one subscription. */
    static int subscribedPartitions(List<Subscription> subscriptions, GroupContext context) {
        SortedSet<TopicId> topics = new TreeSet<>();
        subscriptions.forEach(subscription -> topics.addAll(context.patterns().resolve(subscription)));
        return topics.stream().mapToInt(topic -> partitionCount(topic, context)).sum();
    }

    private static AssignmentRequest request(Group group, GroupContext context) {
        SortedMap<String, MemberSpec> members = new TreeMap<>();
        SortedMap<TopicId, TopicSpec> topics = new TreeMap<>();
        group.members().forEach((memberId, member) -> {
            SortedSet<TopicId> subscribed =
                    context.patterns().resolve(member.config().subscription());
            members.put(
                    memberId,
                    new MemberSpec(
                            member.config().instanceId().orElse(null),
                            member.config().rack().orElse(null),
                            subscribed,
                            group.target(memberId).byTopic()));
            subscribed.forEach(topic -> topics.computeIfAbsent(topic, id -> spec(id, context)));
        });
        return new AssignmentRequest(members, topics);
    }

    private static TopicSpec spec(TopicId id, GroupContext context) {
        TopicImage topic = context.topics().withId(id).orElseThrow();
        return new TopicSpec(topic.partitions().size(), context.topics().racksOf(topic));
    }

    private static int partitionCount(TopicId id, GroupContext context) {
        return context.topics().withId(id).orElseThrow().partitions().size();
    }

    /** The assignor that most members request. A tie goes to the one that is configured first. */
    private static Assignor selectAssignor(Group group, GroupContext context) {
        Assignor best = context.assignors().get(0);
        long bestVotes = 0;
        for (Assignor assignor : context.assignors()) {
            long votes = group.members().values().stream()
                    .filter(member -> member.config().assignor().equals(assignor.name()))
                    .count();
            if (votes > bestVotes) {
                best = assignor;
                bestVotes = votes;
            }
        }
        return best;
    }

    private static PartitionSet partitions(Map<TopicId, SortedSet<Integer>> byTopic) {
        SortedSet<PartitionId> partitions = new TreeSet<>();
        byTopic.forEach((topic, numbers) -> numbers.forEach(number -> partitions.add(new PartitionId(topic, number))));
        return PartitionSet.of(partitions);
    }
}
