package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.PartitionReassignment;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Reassignment, partition creation and preferred leader election under load lose no acknowledged record. */
@Tag("process")
@Tag("ci")
class ReassignmentTest {
    private static final int NODES = 4;
    private static final int PARTITIONS = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(NODES);

    @Test
    void acknowledgedRecordsSurviveReassignmentAndPreferredElection() {
        create("moved");
        try (AckedLoad load = AckedLoad.on(CLUSTER, "moved")) {
            load.awaitMore(1_500);
            // Partition 0 loses its leader, partition 1 keeps it, and partition 2 shrinks to two replicas.
            move("moved", Map.of(0, List.of(4, 2, 3), 1, List.of(2, 4, 3), 2, List.of(3, 4)));
            awaitMoved("moved");
            load.awaitMore(1_500);
            CLUSTER.admin().electLeadersOfAll(ElectionKind.PREFERRED);
            for (int number = 0; number < PARTITIONS; number++) {
                int partition = number;
                Await.until("the preferred leader of partition " + number + " leads", TIMEOUT, () -> {
                    PartitionDescription now = CLUSTER.partition("moved", partition);
                    return now.leader() == now.replicas().get(0);
                });
            }
            load.awaitMore(1_500);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.partition("moved", 0).replicas()).containsExactly(4, 2, 3);
        assertThat(CLUSTER.partition("moved", 1).replicas()).containsExactly(2, 4, 3);
        assertThat(CLUSTER.partition("moved", 2).replicas()).containsExactly(3, 4);
        assertThat(CLUSTER.awaitEqualReplicas("moved")).hasSize(8);
    }

    @Test
    void throttledReassignmentCanBeCancelled() {
        create("kept");
        try (AckedLoad load = AckedLoad.on(CLUSTER, "kept")) {
            // Write more than fits in one fetch, so that the new replica cannot catch up before it is throttled.
            load.valuesOf(2_000).awaitMore(1_500);
            load.valuesOf(1);
            throttle(ConfigChange.set("follower.replication.throttled.rate", "1"));
            move("kept", Map.of(0, List.of(1, 2, 4)));
            load.awaitMore(500);
            assertThat(CLUSTER.admin().listPartitionReassignments())
                    .singleElement()
                    .extracting(PartitionReassignment::adding)
                    .isEqualTo(List.of(4));

            move("kept", Map.of(0, List.of()));
            awaitMoved("kept");
            assertThat(CLUSTER.partition("kept", 0).replicas()).containsExactly(1, 2, 3);

            move("kept", Map.of(0, List.of(1, 2, 4)));
            throttle(ConfigChange.delete("follower.replication.throttled.rate"));
            awaitMoved("kept");
            assertThat(CLUSTER.partition("kept", 0).replicas()).containsExactly(1, 2, 4);
            load.verify().assertIntact();
        }
    }

    @Test
    void partitionsAreAddedUnderLoad() {
        create("grown");
        try (AckedLoad load = AckedLoad.on(CLUSTER, "grown")) {
            load.awaitMore(500);
            CLUSTER.admin()
                    .createPartitions(List.of(new NewPartitions("grown", 2 * PARTITIONS)))
                    .forEach(OperationResult::orThrow);
            load.awaitMore(1_500);
            AckedLoad.Result result = load.verify();
            assertThat(result.failures()).isEmpty();
            assertThat(result.lost() + result.duplicated() + result.aborted()).isZero();
        }
        assertThat(CLUSTER.awaitEqualReplicas("grown")).hasSize(6 * PARTITIONS);
    }

    /** Creates the topic on nodes 1 to 3, each leading one partition. */
    private static void create(String topic) {
        CLUSTER.createTopic(new NewTopic(
                topic, 0, 0, Map.of(), Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2))));
        CLUSTER.awaitFullIsr();
    }

    private static void move(String topic, Map<Integer, List<Integer>> targets) {
        Map<TopicPartition, List<Integer>> named = new TreeMap<>();
        targets.forEach((number, target) -> named.put(new TopicPartition(topic, number), target));
        CLUSTER.admin().alterPartitionReassignments(named).forEach(OperationResult::orThrow);
    }

    private static void throttle(ConfigChange change) {
        CLUSTER.admin()
                .alterConfigs(Map.of(ConfigResource.broker(NODES), List.of(change)))
                .forEach(OperationResult::orThrow);
    }

    private static void awaitMoved(String topic) {
        Await.untilNoneMissing(
                TIMEOUT,
                () -> CLUSTER.admin().listPartitionReassignments().stream()
                        .filter(move -> move.partition().topic().equals(topic))
                        .map(PartitionReassignment::toString)
                        .findFirst()
                        .orElse(""));
    }
}
