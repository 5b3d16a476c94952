package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kills all nodes at once with SIGKILL while a producer sends.
 *
 * <p>For a long run: {@code -Dflotilla.process.all.kills=20}.
 */
@Tag("process")
@Tag("ci")
class AllNodesKillTest {
    private static final int KILLS = Integer.getInteger("flotilla.process.all.kills", 2);
    private static final int RECORDS_BETWEEN = 1_500;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3);

    @Test
    void acknowledgedRecordsSurviveAKillOfAllNodes() {
        CLUSTER.createTopic("all", 2, 3);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "all")) {
            for (int kill = 0; kill < KILLS; kill++) {
                load.awaitMore(RECORDS_BETWEEN);
                load.during(() -> CLUSTER.nodes().forEach(NodeProcess::sendKill));
                CLUSTER.nodes().forEach(NodeProcess::kill);
                CLUSTER.nodes().forEach(NodeProcess::start);
                CLUSTER.awaitFullIsr();
            }
            load.awaitMore(RECORDS_BETWEEN);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas("all")).hasSize(6);
    }
}
