package io.flotilla.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicPartition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A plan made during a reassignment starts from its target, not from the union of old and new replicas. */
class CurrentReplicasTest {
    private static final TopicPartition MOVING = new TopicPartition("orders", 0);
    private static final TopicPartition STILL = new TopicPartition("orders", 1);
    private static final Map<TopicPartition, List<Integer>> PRESENT =
            Map.of(MOVING, List.of(1, 2, 3, 4), STILL, List.of(2, 1, 3));
    private static final List<PartitionReassignment> MOVES = List.of(new PartitionReassignment(
            MOVING, List.of(1, 2, 3, 4), List.of(1, 2, 4), List.of(4), List.of(3), List.of(1, 2, 3), 1));

    @Test
    void aSecondDrainKeepsTheReplicationFactor() throws CommandFailure {
        Map<TopicPartition, List<Integer>> wanted = CurrentReplicas.afterMoves(PRESENT, MOVES);

        assertThat(wanted).containsEntry(MOVING, List.of(1, 2, 4)).containsEntry(STILL, List.of(2, 1, 3));
        assertThat(new ReplicaPlan(Map.of(1, "", 2, "", 4, "", 5, "")).drain(3, wanted))
                .containsOnlyKeys(STILL)
                .allSatisfy((partition, replicas) -> assertThat(replicas).hasSize(3));
    }

    @Test
    void rollbackUsesReplicasFromBeforeTheReassignment() {
        assertThat(CurrentReplicas.beforeMoves(PRESENT, MOVES))
                .containsEntry(MOVING, List.of(1, 2, 3))
                .containsEntry(STILL, List.of(2, 1, 3));
    }
}
