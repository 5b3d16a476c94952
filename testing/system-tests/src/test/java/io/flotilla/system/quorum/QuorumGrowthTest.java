package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.QuorumAdmin.Patience;
import io.flotilla.client.QuorumDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Under load, the quorum grows from one voter to five, then shrinks to three that exclude the initial voter. */
@Tag("process")
class QuorumGrowthTest {
    private static final int RECORDS = 500;
    private static final int FIRST_BROKER = 6;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofFounders(1, 5, 2);

    @Test
    void quorumGrowsAndShrinksUnderLoad() {
        CLUSTER.createTopic("carried", 2, 2);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "carried")) {
            load.awaitMore(RECORDS);
            add(2);
            add(3);
            CLUSTER.createTopic("of-three", 1, 2);
            add(4);
            add(5);
            assertThat(voters()).containsExactly(1, 2, 3, 4, 5);
            CLUSTER.createTopic("of-five", 1, 2);
            remove(1);
            remove(2);
            assertThat(voters()).containsExactly(3, 4, 5);
            CLUSTER.createTopic("of-three-others", 1, 2);

            // Restarted voters must recover the voter set from the Raft log, because their configuration lacks it.
            List.of(3, 4, 5).forEach(id -> CLUSTER.node(id).kill());
            List.of(3, 4, 5).forEach(id -> CLUSTER.node(id).start());
            CLUSTER.createTopic("after-a-restart", 1, 2);
            assertThat(voters()).containsExactly(3, 4, 5);

            int leader = leader();
            transferTo(voters().stream().filter(id -> id != leader).findFirst().orElseThrow());
            load.awaitMore(RECORDS);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.admin().listTopics())
                .contains("carried", "of-three", "of-five", "of-three-others", "after-a-restart");
    }

    private static List<Integer> voters() {
        return CLUSTER.admin().describeQuorum().voters().stream()
                .map(QuorumDescription.Node::id)
                .sorted()
                .toList();
    }

    private static int leader() {
        return CLUSTER.admin().describeQuorum().leaderId();
    }

    private static void add(int id) {
        CLUSTER.node(id).start();
        Await.until(
                "node " + id + " is added",
                TIMEOUT,
                () -> CLUSTER.admin()
                        .quorum()
                        .addController(id, CLUSTER.internal(id), Patience.of(TIMEOUT))
                        .voters()
                        .contains(id));
    }

    private static void remove(int id) {
        Await.until(
                "node " + id + " is removed",
                TIMEOUT,
                () -> !voters().contains(id)
                        || !CLUSTER.admin()
                                .quorum()
                                .removeController(id, Patience.of(TIMEOUT))
                                .voters()
                                .contains(id));
        assertThat(CLUSTER.node(id).awaitExit(TIMEOUT)).isZero();
        assertThat(CLUSTER.node(id).output()).contains("was removed from the metadata quorum");
    }

    private static void transferTo(int id) {
        Command moved = Command.run(
                "metadata-quorum", "transfer", "--bootstrap-server", CLUSTER.client(FIRST_BROKER), "--to", "" + id);
        assertThat(moved.code()).as(moved.output()).isZero();
        assertThat(moved.output()).contains("node " + id + " is the leader", "[3, 4, 5]");
        assertThat(leader()).isEqualTo(id);
    }
}
