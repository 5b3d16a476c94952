package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node of version 0.2.0 dies for good before the cluster is upgraded. */
@Tag("process")
class RetiredBrokerUpgradeTest {
    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3, Map.of("min.insync.replicas", "1")).running(Release.SECOND);

    @Test
    void itIsDecommissionedAndNeitherBlocksTheFeatureLevelNorLeavesAnAlert() {
        CLUSTER.createTopic("orders", 3, 2);
        CLUSTER.awaitVotersInSync();
        CLUSTER.node(3).kill();
        Await.until(
                "broker 3 is fenced",
                Duration.ofMinutes(1),
                () -> CLUSTER.admin().describeCluster().brokers().get(2).fenced());
        CLUSTER.upgradeAll(NodeProcess.distribution());

        try (AckedLoad load = AckedLoad.on(CLUSTER, "orders").atMost(250)) {
            InProcessCommand heldBack = upgradeFeatures();
            assertThat(heldBack.output()).contains("runs at feature level " + FeatureRange.SECURITY, "brokers [3]");
            assertThat(heldBack.code()).isEqualTo(1);

            assertThat(decommission().output()).contains("broker 3 is drained", "flotilla features --upgrade");
            InProcessCommand upgraded = upgradeFeatures();
            assertThat(upgraded.output()).contains("runs at feature level " + FeatureRange.CURRENT.max());
            assertThat(upgraded.code()).isZero();
            assertThat(decommission().output()).contains("broker 3 is unregistered");

            assertThat(CLUSTER.admin().describeQuorum().voters()).hasSize(2);
            int controller = CLUSTER.admin().describeQuorum().leaderId();
            Awaitility.await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                Scrape metrics = Scrape.of(CLUSTER.http(controller));
                assertThat(List.of(
                                "fenced_broker_count",
                                "global_under_replicated_partitions",
                                "offline_partitions_count"))
                        .allMatch(name -> metrics.value("flotilla_" + name) == 0);
            });
            load.awaitMore(100);
            load.verify().assertNoFailures().assertIntact();
        }
    }

    private static InProcessCommand upgradeFeatures() {
        return InProcessCommand.run("features", CLUSTER.client(1), "--upgrade");
    }

    private static InProcessCommand decommission() {
        return InProcessCommand.run("brokers", CLUSTER.client(1), "--decommission", "3");
    }
}
