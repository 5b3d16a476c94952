package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Failover and controlled shutdown with three dedicated controllers and two dedicated brokers. */
@Tag("process")
class SplitRolesTest {
    private static final int RECORDS = 1_500;
    private static final int SIGTERM_EXIT = 143;
    private static final int FIRST_BROKER = 4;
    private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(60);

    /** By default acks=all would need both brokers, and the tests kill one. */
    private static final Map<String, String> ONE_REPLICA_IS_ENOUGH = Map.of("min.insync.replicas", "1");

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(3, 2);

    @Test
    void brokersAndVotersMatchTheConfiguredRoles() {
        assertThat(CLUSTER.admin().describeCluster().brokers())
                .extracting(broker -> broker.id())
                .containsExactly(4, 5);
        var quorum = CLUSTER.admin().describeQuorum();
        assertThat(quorum.leaderId()).isLessThan(FIRST_BROKER);
        assertThat(quorum.voters()).extracting(voter -> voter.id()).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void theOtherBrokerLeadsWhenTheLeaderIsKilled() {
        assertNoLossDuring("led", load -> {
            PartitionDescription before = CLUSTER.awaitLeader("led", 0);
            load.during(CLUSTER.node(before.leader())::kill);
            CLUSTER.awaitOtherLeader("led", before);
            load.awaitMore(RECORDS);
            CLUSTER.node(before.leader()).start();
        });
    }

    @Test
    void writesContinueWhenTheActiveControllerIsKilled() {
        assertNoLossDuring("decided", load -> {
            var before = CLUSTER.admin().describeQuorum();
            CLUSTER.node(before.leaderId()).kill();
            load.awaitMore(RECORDS);
            Await.until("another controller is active", FAILOVER_TIMEOUT, () -> {
                var now = CLUSTER.admin().describeQuorum();
                return now.leaderId() != before.leaderId() && now.leaderEpoch() > before.leaderEpoch();
            });
            CLUSTER.createTopic("decided-later", 1, 2);
            CLUSTER.node(before.leaderId()).start();
        });
    }

    @Test
    void activeControllerTransfersLeadershipOnShutdown() {
        assertNoLossDuring("passed", load -> {
            int active = CLUSTER.admin().describeQuorum().leaderId();
            NodeProcess node = CLUSTER.node(active);
            assertThat(node.stop()).isEqualTo(SIGTERM_EXIT);
            assertThat(node.output()).containsSubsequence("is the active controller now", "stopped");
            CLUSTER.createTopic("passed-later", 1, 2);
            node.start();
        });
    }

    @Test
    void brokerTransfersLeadershipOnShutdown() {
        assertNoLossDuring("handed", load -> {
            PartitionDescription before = CLUSTER.awaitLeader("handed", 0);
            NodeProcess node = CLUSTER.node(before.leader());
            load.during(() -> assertThat(node.stop()).isEqualTo(SIGTERM_EXIT));
            assertThat(node.output()).containsSubsequence("controlled shutdown succeeded", "stopped");
            CLUSTER.awaitOtherLeader("handed", before);
            load.awaitMore(RECORDS);
            node.start();
        });
    }

    private interface Fault {
        void inject(AckedLoad load);
    }

    /** Injects the fault under load, waits for a full ISR, and checks that every acknowledged record is stored. */
    private static void assertNoLossDuring(String topic, Fault fault) {
        CLUSTER.createTopic(new NewTopic(topic, 2, 2, ONE_REPLICA_IS_ENOUGH, Map.of()));
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitVotersInSync();
        try (AckedLoad load = AckedLoad.on(CLUSTER, topic)) {
            load.awaitMore(RECORDS);
            fault.inject(load);
            CLUSTER.awaitFullIsr();
            load.awaitMore(RECORDS);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas(topic)).hasSize(4);
    }
}
