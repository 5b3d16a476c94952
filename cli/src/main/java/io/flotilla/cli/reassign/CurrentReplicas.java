package io.flotilla.cli.reassign;

import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Computes each partition's replica list, preferred leader first. */
final class CurrentReplicas {
    private CurrentReplicas() {}

    /** The current replicas. During a reassignment, they include both old and new ones. */
    static Map<TopicPartition, List<Integer>> of(Map<String, TopicDescription> topics) {
        Map<TopicPartition, List<Integer>> replicas = new TreeMap<>();
        topics.values()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> replicas.put(
                                new TopicPartition(topic.name(), partition.partition()), partition.replicas())));
        return replicas;
    }

    /** The replicas once ongoing reassignments complete. A new plan must start from these. */
    static Map<TopicPartition, List<Integer>> afterMoves(
            Map<TopicPartition, List<Integer>> present, Collection<PartitionReassignment> moves) {
        Map<TopicPartition, List<Integer>> replicas = new TreeMap<>(present);
        moves.forEach(move -> replicas.computeIfPresent(move.partition(), (any, union) -> move.target()));
        return replicas;
    }

    /** The replicas before ongoing reassignments started, for a rollback. */
    static Map<TopicPartition, List<Integer>> beforeMoves(
            Map<TopicPartition, List<Integer>> present, Collection<PartitionReassignment> moves) {
        Map<TopicPartition, List<Integer>> replicas = new TreeMap<>(present);
        moves.forEach(move -> replicas.computeIfPresent(
                move.partition(),
                (any, union) -> move.replicas().stream()
                        .filter(broker -> !move.adding().contains(broker))
                        .toList()));
        return replicas;
    }
}
