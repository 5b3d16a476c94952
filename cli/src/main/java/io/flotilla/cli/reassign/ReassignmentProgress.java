package io.flotilla.cli.reassign;

import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicPartition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A snapshot of a reassignment plan's progress. */
final class ReassignmentProgress {
    private final Map<TopicPartition, List<Integer>> targets;
    private final Map<TopicPartition, List<Integer>> present;
    private final Map<TopicPartition, PartitionReassignment> moves = new TreeMap<>();

    /**
     * @param targets the plan
     * @param present the current replicas, including both old and new ones during a reassignment
     * @param moves all ongoing reassignments, including those outside the plan; must be fetched before {@code present}
     */
    ReassignmentProgress(
            Map<TopicPartition, List<Integer>> targets,
            Map<TopicPartition, List<Integer>> present,
            Collection<PartitionReassignment> moves) {
        this.targets = targets;
        this.present = present;
        moves.forEach(move -> this.moves.put(move.partition(), move));
    }

    /** The partition's replicas once its reassignment, if any, has completed; null if it does not exist. */
    @Nullable
    List<Integer> assignment(TopicPartition partition) {
        PartitionReassignment move = moves.get(partition);
        return move == null ? present.get(partition) : move.target();
    }

    /** The number of partitions that match their target. */
    int done() {
        return (int) targets.keySet().stream().filter(this::isDone).count();
    }

    /** The number of partitions that are being reassigned to their target. */
    int moving() {
        return (int) targets.entrySet().stream()
                .filter(target -> isMovingTo(target.getKey(), target.getValue()))
                .count();
    }

    /** The number of the plan's partitions that are being reassigned to any target. */
    int underWay() {
        return (int) targets.keySet().stream().filter(moves::containsKey).count();
    }

    /**
     * The partitions that will not reach their target: their reassignment was changed or cancelled, or they were
     * deleted.
     */
    List<TopicPartition> offTarget() {
        return targets.entrySet().stream()
                .filter(target -> !isDone(target.getKey()) && !isMovingTo(target.getKey(), target.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The plan's brokers that no longer need a throttle, because none of their new replicas is still catching up. */
    Set<Integer> settledBrokers() {
        Set<Integer> brokers = new TreeSet<>();
        targets.values().forEach(brokers::addAll);
        moves.values()
                .forEach(move -> move.adding().stream()
                        .filter(broker -> !move.isr().contains(broker))
                        .forEach(brokers::remove));
        return brokers;
    }

    /** Describes one partition's progress. */
    String state(TopicPartition partition) {
        PartitionReassignment move = moves.get(partition);
        List<Integer> replicas = present.get(partition);
        if (move == null) {
            return replicas == null
                    ? "there is no such partition"
                    : isDone(partition) ? "done" : "not being moved; its replicas are " + replicas;
        }
        long wanted = move.adding().stream().filter(move.target()::contains).count();
        long came = move.adding().stream()
                .filter(move.target()::contains)
                .filter(move.isr()::contains)
                .count();
        return "moving to " + move.target() + "; " + came + " of " + wanted + " new replicas are in sync";
    }

    private boolean isDone(TopicPartition partition) {
        List<Integer> target = targets.get(partition);
        return target != null && !moves.containsKey(partition) && target.equals(present.get(partition));
    }

    private boolean isMovingTo(TopicPartition partition, List<Integer> target) {
        PartitionReassignment move = moves.get(partition);
        return move != null && move.target().equals(target);
    }
}
