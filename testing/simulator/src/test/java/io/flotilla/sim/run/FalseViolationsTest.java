package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.client.SimulatedConsumer;
import io.flotilla.sim.client.SimulatedProducer;
import io.flotilla.sim.node.Drive;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The simulator's own bookkeeping must not blame the product for the effects of injected faults. */
class FalseViolationsTest {
    private final QuietCluster quiet = new QuietCluster();
    private final Cluster cluster = quiet.cluster;
    private final PartitionId partition = cluster.partitions().get(0);
    private final Counts counts = new Counts(cluster.losses());

    @Test
    void latestOffsetIsNotCheckedIfTheHistoryWasResetDuringTheQuery() {
        new SimulatedConsumer(quiet.clients(counts), 100);
        ReplicaView replica = cluster.replicas(partition).get(0);
        quiet.run(10, () -> cluster.histories().reset(replica, 0));
        assertThat(counts.all()).isEmpty();
        quiet.run(10, () -> {});
        assertThat(counts.of("ends told")).isPositive();
    }

    @Test
    void restoredCopyOfADiskBringsItsCorruptionBack() {
        new SimulatedProducer(quiet.clients(counts), 100);
        quiet.run(3, () -> {});
        cluster.machines().get(0).shutDown();
        quiet.run(5, () -> {});
        Drive drive = cluster.machines().get(0).drives().get(0);
        assertThat(drive.flipBit(partition, new Random(1))).isTrue();
        Drive.Copy copy = drive.backup();
        drive.replace(Optional.empty());
        assertThat(drive.corrupted()).isEmpty();
        drive.replace(Optional.of(copy));
        assertThat(drive.corrupted()).containsExactly(partition);
    }

    @Test
    void allNodesAreHealedWhileATopicsDeletionIsInFlight() {
        assertThat(healedCounts()).contains(2);
        quiet.operator.recreate("t", 0);
        assertThat(healedCounts()).containsOnly(3);
    }

    private List<Integer> healedCounts() {
        var healed = new HealedNodes(cluster, 1, quiet.operator.isRecreating());
        var random = new Random(1);
        return Stream.generate(() -> healed.drawn(random).size()).limit(30).toList();
    }
}
