package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.QuorumAdmin.Patience;
import io.flotilla.client.QuorumDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Under load, first one and then two of three controllers lose their disks. */
@Tag("process")
@Tag("ci")
class QuorumRepairTest {
    private static final int RECORDS = 500;
    private static final int STARTUP_FAILURE = 1;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofRoles(3, 2);

    @Test
    void aVoterThatLostItsDiskIsReplacedThenALostMajorityIsRecovered() throws IOException {
        CLUSTER.createTopic("carried", 2, 2);
        CLUSTER.awaitVotersInSync();
        try (AckedLoad load = AckedLoad.on(CLUSTER, "carried")) {
            load.awaitMore(RECORDS);
            replaceTheDiskOf(3);
            load.awaitMore(RECORDS);
            loseAllBut(3);
            load.awaitMore(RECORDS);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas("carried")).hasSize(4);
    }

    private static void replaceTheDiskOf(int id) throws IOException {
        CLUSTER.node(id).kill();
        wipeMetadata(id);
        assertDoesNotBootstrapAgain(id);
        NodeProcess joining = CLUSTER.joining(id);
        joining.start();
        assertThat(joining.awaitExit(TIMEOUT)).isEqualTo(STARTUP_FAILURE);
        assertThat(joining.output()).contains("is still a voter", "remove-controller --controller-id " + id);

        CLUSTER.admin().quorum().removeController(id, Patience.of(TIMEOUT));
        joining.start();
        add(id);
        assertThat(voters()).containsExactly(1, 2, 3);
    }

    /** The wiped node is still configured as an initial voter, but must not bootstrap a quorum again. */
    private static void assertDoesNotBootstrapAgain(int id) {
        Map<String, String> properties = CLUSTER.node(id).properties();
        properties.put("controller.quorum.bootstrap.servers", CLUSTER.internal(1) + "," + CLUSTER.internal(2));
        try (NodeProcess founder = new NodeProcess(CLUSTER.folder().resolve("founder-again"), properties)) {
            founder.start();
            assertThat(founder.awaitExit(TIMEOUT)).isEqualTo(STARTUP_FAILURE);
            assertThat(founder.output())
                    .contains("has been part of this cluster", "remove-controller --controller-id " + id);
        }
    }

    private static void loseAllBut(int survivor) throws IOException {
        CLUSTER.createTopic("before-the-loss", 1, 2);
        CLUSTER.awaitVotersInSync();
        Path directory = Path.of(CLUSTER.node(survivor).property("metadata.log.dir"));
        assertThat(recover(directory).output()).contains("in use by another process");
        for (int id : List.of(1, 2, 3)) {
            CLUSTER.node(id).kill();
        }
        for (int id : List.of(1, 2)) {
            wipeMetadata(id);
        }

        Command found = recover(directory);
        assertThat(found.code()).as(found.output()).isZero();
        assertThat(found.output()).contains("LastIndex:", "Nothing was changed");
        Command recovered = recover(directory, "--accept-data-loss");
        assertThat(recovered.code()).as(recovered.output()).isZero();
        assertThat(recovered.output()).contains("is the only voter of a new quorum");
        assertThat(directory.resolve("raft.before-recovery-1")).isDirectory();
        assertThat(recover(directory, "--accept-data-loss").output()).contains("raft.before-recovery-2");

        CLUSTER.node(survivor).start();
        CLUSTER.createTopic("after-the-loss", 1, 2);
        assertThat(CLUSTER.admin().listTopics()).contains("carried", "before-the-loss", "after-the-loss");
        assertThat(voters()).containsExactly(survivor);
        for (int id : List.of(1, 2)) {
            CLUSTER.joining(id).start();
            add(id);
        }
        assertThat(voters()).containsExactly(1, 2, 3);
        CLUSTER.awaitFullIsr();
        CLUSTER.node(4).awaitOutput("has a new history");
    }

    private static Command recover(Path directory, String... more) {
        List<String> args =
                new ArrayList<>(List.of("metadata-quorum", "recover", "--metadata-dir", directory.toString()));
        args.addAll(List.of(more));
        return Command.run(args.toArray(String[]::new));
    }

    private static void wipeMetadata(int id) throws IOException {
        Path home = Path.of(CLUSTER.node(id).property("metadata.log.dir"));
        try (Stream<Path> files = Files.walk(home)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private static void add(int id) {
        Await.until(
                "node " + id + " is added",
                TIMEOUT,
                () -> CLUSTER.admin()
                        .quorum()
                        .addController(id, CLUSTER.internal(id), Patience.of(TIMEOUT))
                        .voters()
                        .contains(id));
    }

    private static List<Integer> voters() {
        return CLUSTER.admin().describeQuorum().voters().stream()
                .map(QuorumDescription.Node::id)
                .sorted()
                .toList();
    }
}
