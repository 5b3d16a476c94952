package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.LogDirDescription.Scrub;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One replica's records are altered but have valid CRCs, so only comparing replicas can detect it (R19). */
@Tag("process")
@Tag("ci")
class DivergentReplicaTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int VALUE_CHARS = 1_000;
    /** Enough for three segments. */
    private static final int RECORDS = 2_600;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3,
            Map.of(
                    "log.segment.bytes", "1048576",
                    "log.scrub.interval.ms", "1000",
                    "log.scrub.bytes.per.second", "50000000"));

    @Test
    void divergentFollowerIsQuarantinedAndReplicatedAgain() {
        CLUSTER.createTopic("follower", 1, 3);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "follower").valuesOf(VALUE_CHARS)) {
            load.awaitMore(RECORDS);
            load.valuesOf(1).atMost(250);
            PartitionDescription before = CLUSTER.awaitLeader("follower", 0);
            int divergent = otherThanLeader(before);
            long damaged = scrub(divergent).damagedLogs();
            alterFirstSegment(divergent, "follower");
            awaitQuarantined(divergent, "follower");
            CLUSTER.awaitFullIsr();
            load.awaitMore(200);
            load.verify().assertIntact();
            assertThat(CLUSTER.awaitLeader("follower", 0).leaderEpoch()).isEqualTo(before.leaderEpoch());
            CLUSTER.node(divergent).awaitOutput("a majority of the replicas holds other records");
            assertThat(scrub(divergent).damagedLogs()).isEqualTo(damaged + 1);
            assertThat(scrub(before.leader()).differentLogs()).isPositive();
        }
        assertThat(CLUSTER.awaitEqualReplicas("follower")).hasSize(3);
        assertLogDirsCommandShowsScrubResults();
    }

    @Test
    void divergentLeaderResignsAndIsRepaired() {
        CLUSTER.createTopic("leader", 1, 3);
        try (AckedLoad load = AckedLoad.on(CLUSTER, "leader").valuesOf(VALUE_CHARS)) {
            load.awaitMore(RECORDS);
            load.valuesOf(1).atMost(250);
            PartitionDescription before = CLUSTER.awaitLeader("leader", 0);
            alterFirstSegment(before.leader(), "leader");
            CLUSTER.awaitRepaired("leader", before);
            load.awaitMore(200);
            load.verify().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas("leader")).hasSize(3);
    }

    @Test
    void divergenceBetweenOnlyTwoReplicasIsReportedButNotRepaired() {
        CLUSTER.createTopic("pair", 1, 2);
        PartitionDescription before;
        try (AckedLoad load = AckedLoad.on(CLUSTER, "pair").valuesOf(VALUE_CHARS)) {
            load.awaitMore(RECORDS);
            load.end();
            before = CLUSTER.awaitLeader("pair", 0);
        }
        long different = scrub(before.leader()).differentLogs();
        alterFirstSegment(otherThanLeader(before), "pair");
        Await.until(
                "two passes have found the difference",
                TIMEOUT,
                () -> scrub(before.leader()).differentLogs() >= different + 2);
        CLUSTER.node(before.leader()).awaitOutput("no majority of the 2 replicas agrees");
        for (int replica : before.replicas()) {
            assertThat(Segments.folders(CLUSTER.node(replica), "pair-0")).hasSize(1);
        }
        assertThat(CLUSTER.partition("pair", 0).isr()).hasSize(2);
        CLUSTER.admin().deleteTopics(List.of("pair"));
    }

    private static int otherThanLeader(PartitionDescription led) {
        return led.replicas().stream()
                .filter(replica -> replica != led.leader())
                .findFirst()
                .orElseThrow();
    }

    private static void alterFirstSegment(int broker, String topic) {
        List<Path> segments = Segments.of(CLUSTER.node(broker), topic + "-0");
        assertThat(segments).hasSizeGreaterThan(1);
        Segments.alterRecords(segments.get(0));
    }

    private static void awaitQuarantined(int broker, String topic) {
        Await.until(
                "broker " + broker + " quarantines its log of " + topic + "-0",
                TIMEOUT,
                () -> Segments.folders(CLUSTER.node(broker), topic + "-0").stream()
                        .anyMatch(name -> name.endsWith(".damaged-1")));
    }

    private static Scrub scrub(int broker) {
        return CLUSTER.admin()
                .describeLogDirs(List.of(broker), List.of())
                .get(0)
                .dirs()
                .get(0)
                .scrub();
    }

    private static void assertLogDirsCommandShowsScrubResults() {
        Command table = Command.run("log-dirs", "--describe", "--bootstrap-server", CLUSTER.client(1));
        assertThat(table.output()).contains("LastScrub", "ComparedBytes", "DamagedLogs", "DifferentLogs", "Progress");
        Command json =
                Command.run("log-dirs", "--describe", "--bootstrap-server", CLUSTER.client(1), "--output", "json");
        assertThat(json.code()).isZero();
        assertThat(json.output()).contains("\"scrub\"", "\"lastEnd\" : \"20", "\"differentLogs\"", "\"comparedBytes\"");
    }
}
