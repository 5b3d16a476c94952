package io.flotilla.cli.reassign;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.balance.Assignment;
import io.flotilla.model.balance.BalancePlan;
import io.flotilla.model.balance.BalancePlanner;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Runs the {@link BalancePlanner} on the assignments that a tool has read. */
final class ReplicaPlan {
    private final Map<Integer, String> racks;
    private final Set<Integer> eligible;

    /** @param racks the rack of each eligible broker; empty if it has none */
    ReplicaPlan(Map<Integer, String> racks) {
        this(racks, racks.keySet());
    }

    /** @param eligible the brokers that may get replicas */
    ReplicaPlan(Map<Integer, String> racks, Set<Integer> eligible) {
        this.racks = racks;
        this.eligible = new TreeSet<>(eligible);
    }

    /**
     * Balances all replicas and preferred leaders across the eligible brokers.
     *
     * @param present the replicas of each partition, preferred leader first
     * @return the target replicas of every partition, including unchanged ones
     */
    Map<TopicPartition, List<Integer>> spread(Map<TopicPartition, List<Integer>> present) throws CommandFailure {
        Map<TopicPartition, List<Integer>> plan = new TreeMap<>(present);
        plan.putAll(rebalance(brokersOutside(eligible, present), present, Set.of()));
        return plan;
    }

    /** The brokers that have replicas, except the given ones. */
    static Set<Integer> brokersOutside(Set<Integer> brokers, Map<TopicPartition, List<Integer>> present) {
        Set<Integer> others = new TreeSet<>();
        present.values().forEach(others::addAll);
        others.removeAll(brokers);
        return others;
    }

    /** Balances the eligible brokers, drains the leaving ones, and returns only the partitions that change. */
    Map<TopicPartition, List<Integer>> rebalance(
            Set<Integer> leaving, Map<TopicPartition, List<Integer>> present, Set<TopicPartition> pinned)
            throws CommandFailure {
        return targets(planner(leaving, present, pinned).rebalance());
    }

    /** Moves all replicas off a broker, and returns only the partitions that change. */
    Map<TopicPartition, List<Integer>> drain(int broker, Map<TopicPartition, List<Integer>> present)
            throws CommandFailure {
        return targets(planner(Set.of(broker), present, Set.of()).drain());
    }

    private BalancePlanner planner(
            Set<Integer> leaving, Map<TopicPartition, List<Integer>> present, Set<TopicPartition> pinned) {
        List<Assignment> assignments = new ArrayList<>();
        new TreeMap<>(present)
                .forEach((partition, replicas) -> assignments.add(new Assignment(
                        partition.topic(), partition.partition(), replicas, pinned.contains(partition))));
        return new BalancePlanner(racks, eligible, leaving, assignments);
    }

    private Map<TopicPartition, List<Integer>> targets(BalancePlan plan) throws CommandFailure {
        if (!plan.stranded().isEmpty()) {
            Assignment first = plan.stranded().get(0);
            throw new CommandFailure(
                    "partition " + partition(first) + " has " + first.replicas().size()
                            + " replicas, but only " + eligible.size() + " brokers are eligible: " + eligible
                            + "; add, start or uncordon a broker, or lower the replication factor");
        }
        Map<TopicPartition, List<Integer>> targets = new TreeMap<>();
        plan.moves().forEach(move -> targets.put(partition(move.from()), move.target()));
        return targets;
    }

    private static TopicPartition partition(Assignment assignment) {
        return new TopicPartition(assignment.topic(), assignment.partition());
    }
}
