package io.flotilla.chaos.fault;

import io.flotilla.chaos.fault.Target.Victim;
import io.flotilla.client.Admin;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Moves all replicas of the topic off a node and back, so that it copies the logs from their start. */
public record Reassignment(Target target) implements Fault {
    @Override
    public void run(Nemesis nemesis) throws IOException, InterruptedException {
        Victim victim = nemesis.find(target);
        Map<TopicPartition, List<Integer>> original = assignment(nemesis);
        Map<TopicPartition, List<Integer>> drained = new TreeMap<>(original);
        drained.replaceAll((partition, replicas) ->
                replicas.stream().filter(id -> id != victim.node()).toList());
        nemesis.inject(
                victim.fault("reassignment"),
                () -> reassign(nemesis, drained),
                nemesis::awaitFailover,
                () -> reassign(nemesis, original));
    }

    private static void reassign(Nemesis nemesis, Map<TopicPartition, List<Integer>> replicas)
            throws IOException, InterruptedException {
        Admin admin = nemesis.scene().admin();
        admin.alterPartitionReassignments(replicas).forEach(OperationResult::orThrow);
        nemesis.await(() -> admin.listPartitionReassignments().isEmpty()
                        && assignment(nemesis).equals(replicas)
                ? ""
                : "the reassignment to " + replicas + " is incomplete");
    }

    private static Map<TopicPartition, List<Integer>> assignment(Nemesis nemesis) {
        return nemesis.partitions().stream()
                .collect(Collectors.toMap(
                        partition -> new TopicPartition(nemesis.scene().topic(), partition.partition()),
                        PartitionDescription::replicas));
    }
}
