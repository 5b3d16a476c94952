package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.v1.ProduceResponse;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node that cannot start reports the cause and the remedy, and a correct start afterwards finds the data intact. */
@Tag("process")
class BadStartTest {
    private static final String TOPIC = "kept";
    private static final int STARTUP_FAILURE = 1;
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    private static final Set<String> NO_LEADER_ERRORS = Set.of("LEADER_NOT_AVAILABLE", "NOT_LEADER_OR_FOLLOWER");

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1);

    @BeforeAll
    static void produceARecord() {
        CLUSTER.createTopic(TOPIC, 1, 1);
        CLUSTER.leader(TOPIC, 0);
        assertThat(produce("first").hasError()).isFalse();
    }

    @AfterEach
    void nodeStillServesItsData(TestInfo test) {
        if (!CLUSTER.node(1).isRunning()) {
            CLUSTER.node(1).start();
        }
        CLUSTER.awaitReady(1);
        CLUSTER.leader(TOPIC, 0);
        ProduceResponse acked = produce(test.getDisplayName());
        assertThat(acked.hasError()).as(acked.toString()).isFalse();
        try (StubClient stub = new StubClient(CLUSTER.client(1))) {
            assertThat(stub.fetch(TOPIC, 0).getBatches(0).getPayload().toStringUtf8())
                    .contains("first");
            assertThat(stub.fetch(TOPIC, acked.getBaseOffset())
                            .getBatches(0)
                            .getPayload()
                            .toStringUtf8())
                    .contains(test.getDisplayName());
        }
    }

    /** Retries until the partition has a leader, because a restarted node may still serve stale metadata. */
    private static ProduceResponse produce(String value) {
        AtomicReference<ProduceResponse> response = new AtomicReference<>();
        try (StubClient stub = new StubClient(CLUSTER.client(1))) {
            Await.until("the partition has a leader", START_TIMEOUT, () -> {
                response.set(stub.produce(StubClient.request(TOPIC, StubClient.batch(List.of(value)))));
                return !NO_LEADER_ERRORS.contains(response.get().getError().getReason());
            });
        }
        return response.get();
    }

    /** Starts a node with the running node's properties plus overrides, expects it to exit, and returns its output. */
    private static String failToStart(Map<String, String> changes) {
        Map<String, String> properties = CLUSTER.node(1).properties();
        properties.putAll(changes);
        Path folder = CLUSTER.folder().resolve("refused-" + System.identityHashCode(properties));
        try (NodeProcess node = new NodeProcess(folder, properties)) {
            node.start();
            assertThat(node.awaitExit(START_TIMEOUT)).as(node.output()).isEqualTo(STARTUP_FAILURE);
            assertThat(node.output()).doesNotContain("Exception");
            return node.output();
        }
    }

    private static String otherPath(String name) {
        return CLUSTER.folder().resolve(name).toString();
    }

    @Test
    void mistypedKeyGetsASuggestion() {
        assertThat(failToStart(Map.of("num.partition", "3")))
                .contains("unknown key num.partition: did you mean num.partitions?");
    }

    @Test
    void allConfigurationProblemsAreReportedTogether() {
        assertThat(failToStart(Map.of("zookeeper.connect", "localhost:2181", "num.partitions", "many")))
                .contains("2 problems", "zookeeper.connect", "controller.quorum", "num.partitions=many");
    }

    /** The node finds the invalid directory after loading its metadata, but must not become the active controller. */
    @Test
    void secondLogDirWithUnrelatedFilesStopsTheNodeBeforeItLeadsTheQuorum() throws IOException {
        Path foreign = Files.createDirectories(CLUSTER.folder().resolve("not-ours"));
        Files.writeString(foreign.resolve("thesis.txt"), "mine");
        CLUSTER.node(1).stop();
        assertThat(failToStart(Map.of("log.dirs", CLUSTER.node(1).property("log.dirs") + "," + foreign)))
                .contains("it is not a Flotilla log directory")
                .doesNotContain("active controller", "quorum cannot be joined");
        assertThat(foreign.resolve("thesis.txt")).hasContent("mine");
    }

    @Test
    void listenerPortInUseIsReported() {
        String listeners = CLUSTER.node(1).property("listeners");
        assertThat(failToStart(Map.of("log.dirs", otherPath("taken"), "controller.quorum.voters", freeVoter())))
                .contains("cannot bind 127.0.0.1:")
                .containsAnyOf(listeners
                        .replace("CLIENT://", "")
                        .replace("INTERNAL://", "")
                        .split(","));
    }

    @Test
    void raftPortInUseIsReported() {
        assertThat(failToStart(Map.of("log.dirs", otherPath("raft-taken"))))
                .contains("The Raft port", "cannot be bound");
    }

    private static String freeVoter() {
        return "1@127.0.0.1:" + FreePorts.take(1).get(0);
    }

    @Test
    void logDirInUseIsRejected() {
        assertThat(failToStart(Map.of()))
                .contains(CLUSTER.node(1).data().toString())
                .containsIgnoringCase("use");
    }

    @Test
    void fileInPlaceOfTheLogDirIsRejected() throws IOException {
        Path file = Files.writeString(Path.of(otherPath("a-file")), "somebody's");
        assertThat(failToStart(Map.of("log.dirs", file.toString()))).contains(file.toString(), "already exists");
        assertThat(file).hasContent("somebody's");
    }

    @Test
    void unwritableLogDirIsRejected() {
        assertThat(failToStart(Map.of("log.dirs", "/proc/flotilla"))).contains("/proc/flotilla");
    }

    @Test
    void logDirWithUnrelatedFilesIsRejected() throws IOException {
        Path foreign = Files.createDirectories(Path.of(otherPath("foreign")));
        Files.writeString(foreign.resolve("thesis.txt"), "somebody's");
        assertThat(failToStart(Map.of("log.dirs", foreign.toString(), "metadata.log.dir", otherPath("quorum"))))
                .contains("is not a Flotilla log directory", "thesis.txt");
        assertThat(foreign.resolve("thesis.txt")).hasContent("somebody's");
    }

    @Test
    void logDirOfAnotherClusterIsRejected() {
        CLUSTER.node(1).kill();
        assertThat(failToStart(Map.of("cluster.id", "another")))
                .contains("belongs to cluster", "another", "cluster.id");
    }

    @Test
    void logDirOfAnotherNodeIsRejected() {
        CLUSTER.node(1).kill();
        String voters = CLUSTER.node(1).property("controller.quorum.voters").replaceFirst("1@", "2@");
        assertThat(failToStart(Map.of("node.id", "2", "controller.quorum.voters", voters)))
                .contains("belongs to node", "node.id");
    }

    @Test
    void missingRaftLogStopsTheNode() throws IOException {
        CLUSTER.node(1).kill();
        Path raft = CLUSTER.node(1).data().resolve("__metadata").resolve("raft");
        Path away = CLUSTER.folder().resolve("raft-away");
        Files.move(raft, away);
        try {
            assertThat(failToStart(Map.of())).contains("holds none", "was lost, emptied or is not mounted");
        } finally {
            delete(raft);
            Files.move(away, raft);
        }
    }

    private static void delete(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (var files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    @Test
    void tornTailIsTruncatedAtStartup() throws IOException {
        ProduceResponse acked = produce("before the tear");
        CLUSTER.node(1).kill();
        Path segment = Segments.of(CLUSTER.node(1)).get(0);
        long whole = Files.size(segment);
        byte[] bytes = Files.readAllBytes(segment);
        // Simulates a torn write by appending a prefix of the segment's first batch.
        Files.write(segment, Arrays.copyOf(bytes, 60), StandardOpenOption.APPEND);
        CLUSTER.node(1).start();
        CLUSTER.awaitReady(1);
        CLUSTER.leader(TOPIC, 0);
        assertThat(Files.size(segment)).isEqualTo(whole);
        assertThat(produce("after the tear").getBaseOffset()).isEqualTo(acked.getLastOffset() + 1);
    }
}
