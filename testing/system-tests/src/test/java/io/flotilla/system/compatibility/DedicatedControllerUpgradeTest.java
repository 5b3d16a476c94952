package io.flotilla.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.QuorumAdmin.Patience;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Release;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster of 1.0.0 with three controller-only nodes, of which one stops after the upgrade. */
@Tag("process")
class DedicatedControllerUpgradeTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(3, 1).running(Release.FIFTH);

    @Test
    void featureLevelIsRaisedOnlyOnceEveryControllerResponds() {
        int released = CLUSTER.admin().describeFeatures().level();
        CLUSTER.upgradeAll(NodeProcess.distribution());
        CLUSTER.awaitVotersInSync();
        CLUSTER.node(3).stop();
        assertRefused("controller 3 responds at none");
        assertThat(CLUSTER.admin().upgradeFeatures(released)).isEqualTo(released);

        Await.until(
                "node 3 is removed",
                TIMEOUT,
                () -> !CLUSTER.admin()
                        .quorum()
                        .removeController(3, Patience.of(TIMEOUT))
                        .voters()
                        .contains(3));
        Await.until(
                "the level is raised", TIMEOUT, () -> CLUSTER.admin().upgradeFeatures(0) == FeatureRange.CURRENT.max());
    }

    /** Retries, because a slow node gives another reason. */
    private static void assertRefused(String reason) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThatThrownBy(() -> CLUSTER.admin().upgradeFeatures(0))
                        .hasMessageContainingAll("FEATURE_UPDATE_FAILED", reason));
    }
}
