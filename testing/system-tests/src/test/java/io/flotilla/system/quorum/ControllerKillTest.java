package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kills a node that is both the partition leader and the active controller. */
@Tag("process")
@Tag("ci")
class ControllerKillTest {
    private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3);

    @Test
    void leaderAndControllerBothFailOverWithoutLoss() {
        var before = CLUSTER.admin().describeQuorum();
        int victim = before.leaderId();
        List<Integer> replicas = Stream.concat(
                        Stream.of(victim), IntStream.rangeClosed(1, 3).boxed().filter(id -> id != victim))
                .toList();
        CLUSTER.createTopic(new NewTopic("both", 0, 0, Map.of(), Map.of(0, replicas)));
        PartitionDescription led = CLUSTER.awaitLeader("both", 0);
        assertThat(led.leader()).isEqualTo(victim);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "both")) {
            load.awaitMore(2_000);
            load.during(CLUSTER.node(victim)::kill);
            load.awaitMore(2_000);
            Await.until("another controller is active", FAILOVER_TIMEOUT, () -> {
                var now = CLUSTER.admin().describeQuorum();
                return now.leaderId() != victim && now.leaderEpoch() > before.leaderEpoch();
            });
            CLUSTER.awaitOtherLeader("both", led);
            CLUSTER.node(victim).start();
            CLUSTER.awaitFullIsr();
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas("both")).hasSize(3);
    }
}
