package io.flotilla.system.replication;

import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A single node loses no acknowledged record when it is killed. */
@Tag("process")
@Tag("ci")
@Tag("smoke")
class SingleNodeTest {
    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1);

    @Test
    void acknowledgedRecordsSurviveAKillOfTheOnlyNode() {
        CLUSTER.createTopic("single", 2, 1);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "single")) {
            load.awaitMore(2_000);
            load.during(CLUSTER.node(1)::kill);
            CLUSTER.node(1).start();
            load.awaitMore(2_000);
            load.verify().assertNoFailures().assertIntact();
        }
    }
}
