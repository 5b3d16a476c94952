package io.flotilla.cli.reassign;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/** The brokers and assignments of a cluster at one moment, and the plans that follow from them. */
final class ClusterAssignments {
    private final List<BrokerDescription> brokers;
    private final List<PartitionReassignment> moves;

    /** During a reassignment, both the old and the new replicas. */
    private final Map<TopicPartition, List<Integer>> present;

    /** The replicas once the ongoing reassignments complete. */
    private final Map<TopicPartition, List<Integer>> assigned;

    private final Set<TopicPartition> offline = new TreeSet<>();
    private final Map<String, TopicId> topicIds = new TreeMap<>();

    ClusterAssignments(Admin admin) {
        this.brokers = admin.describeCluster().brokers();
        this.moves = admin.listPartitionReassignments();
        Map<String, TopicDescription> topics = admin.describeTopics();
        this.present = CurrentReplicas.of(topics);
        this.assigned = CurrentReplicas.afterMoves(present, moves);
        topics.forEach((name, topic) -> topicIds.put(name, topic.id()));
        topics.forEach((name, topic) -> topic.partitions().stream()
                .filter(partition -> partition.leader() < 0)
                .forEach(partition -> offline.add(new TopicPartition(name, partition.partition()))));
    }

    boolean isRegistered(int broker) {
        return brokers.stream().anyMatch(known -> known.id() == broker);
    }

    Map<String, TopicId> topicIds() {
        return topicIds;
    }

    Map<TopicPartition, List<Integer>> assigned() {
        return assigned;
    }

    /** The targets of all partitions that have a replica on the broker, including those that are already moving off. */
    Map<TopicPartition, List<Integer>> drain(int broker) throws CommandFailure {
        Map<TopicPartition, List<Integer>> plan = new TreeMap<>(assigned);
        plan.keySet()
                .removeIf(
                        partition -> !present.getOrDefault(partition, List.of()).contains(broker));
        plan.putAll(planner(id -> id != broker).drain(broker, assigned));
        return plan;
    }

    /** The replication factor to which brokers raise the internal topics. */
    int internalReplicationFactor() {
        return (int) brokers.stream()
                .filter(broker -> !broker.cordoned())
                .limit(MetadataImage.DEFAULT_REPLICATION_FACTOR_MAX)
                .count();
    }

    /** The targets of the partitions that do not have this many replicas yet, including those that are on their way. */
    Map<TopicPartition, List<Integer>> withReplicationFactor(Collection<TopicDescription> topics, int factor)
            throws CommandFailure {
        Set<Integer> eligible = eligible(id -> true);
        var planner = new ReplicaCountPlanner(racks(), eligible, assigned.values());
        Set<TopicPartition> moving =
                moves.stream().map(PartitionReassignment::partition).collect(Collectors.toSet());
        Map<TopicPartition, List<Integer>> plan = new TreeMap<>();
        for (TopicDescription topic : topics) {
            for (var state : topic.partitions()) {
                var partition = new TopicPartition(topic.name(), state.partition());
                List<Integer> target = planner.resize(
                        assigned.getOrDefault(partition, state.replicas()), state.isr(), state.leader(), factor);
                if (target.size() < factor) {
                    throw new CommandFailure("--replication-factor " + factor + ": partition " + partition
                            + " can have replicas on only " + target.size() + " brokers, " + target
                            + "; add, start or uncordon a broker");
                } else if (!target.equals(state.replicas()) || moving.contains(partition)) {
                    plan.put(partition, target);
                }
            }
        }
        requireLeaders(plan);
        return plan;
    }

    /** Throws if a partition of the plan has no leader, from which its new replicas could copy. */
    void requireLeaders(Map<TopicPartition, List<Integer>> plan) throws CommandFailure {
        for (TopicPartition partition : plan.keySet()) {
            if (offline.contains(partition)) {
                throw new CommandFailure(
                        "partition " + partition + " has no leader, so it cannot be copied; start the broker"
                                + " that has its last complete replica. If that is lost, run an unclean election"
                                + " or delete the topic");
            }
        }
    }

    /** The changes that balance the brokers that are not cordoned, and replace the replicas of unregistered ones. */
    Map<TopicPartition, List<Integer>> rebalance() throws CommandFailure {
        Set<Integer> registered = new TreeSet<>();
        for (BrokerDescription broker : brokers) {
            registered.add(broker.id());
            if (!broker.cordoned() && !isEligible(broker)) {
                throw new CommandFailure(
                        "broker " + broker.id() + " is not in service; start, cordon or decommission it");
            }
        }
        Set<TopicPartition> pinned = new TreeSet<>(offline);
        moves.forEach(move -> pinned.add(move.partition()));
        Set<Integer> down = new TreeSet<>(registered);
        down.removeAll(serving());
        assigned.forEach((partition, replicas) -> {
            if (!Collections.disjoint(replicas, down)) {
                pinned.add(partition);
            }
        });
        Map<TopicPartition, List<Integer>> plan =
                planner(id -> true).rebalance(ReplicaPlan.brokersOutside(registered, assigned), assigned, pinned);
        plan.keySet().removeAll(offline);
        return plan;
    }

    /** The targets of the ongoing reassignments that can complete, because all their brokers are in service. */
    Map<TopicPartition, List<Integer>> ongoing() {
        Map<TopicPartition, List<Integer>> targets = new TreeMap<>();
        Set<Integer> serving = serving();
        moves.stream()
                .filter(move -> serving.containsAll(move.target()))
                .forEach(move -> targets.put(move.partition(), move.target()));
        return targets;
    }

    private Set<Integer> serving() {
        return brokers.stream()
                .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                .map(BrokerDescription::id)
                .collect(Collectors.toSet());
    }

    private ReplicaPlan planner(IntPredicate included) {
        return new ReplicaPlan(racks(), eligible(included));
    }

    private Map<Integer, String> racks() {
        Map<Integer, String> racks = new TreeMap<>();
        brokers.forEach(broker -> racks.put(broker.id(), broker.rack()));
        return racks;
    }

    private Set<Integer> eligible(IntPredicate included) {
        return brokers.stream()
                .filter(broker -> included.test(broker.id()) && isEligible(broker))
                .map(BrokerDescription::id)
                .collect(Collectors.toSet());
    }

    private static boolean isEligible(BrokerDescription broker) {
        return !broker.fenced() && !broker.shuttingDown() && !broker.cordoned();
    }
}
