package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.LogDirDescription;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Replicas move between the log directories of a broker while a producer writes to them. */
@Tag("process")
class LogDirMovesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final String TOPIC = "moving";
    private static final int VALUE_CHARS = 8_000;
    /** The number of 8 KB records written before the first move. */
    private static final int RECORDS = Integer.getInteger("flotilla.process.moves.records", 2_000);
    /** The produce rate during the moves, low enough to keep the final replica comparison short. */
    private static final int RECORDS_PER_SECOND = 250;
    /** A throttle in bytes per second that leaves time to kill the broker during the move. */
    private static final String THROTTLE = "100000";

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodesWithLogDirs(3, 2);

    private final Path plan = CLUSTER.folder().resolve("plan.json");

    @Test
    void leaderAndFollowerReplicasMoveUnderLoadAndResumeAfterAKill() throws IOException {
        CLUSTER.createTopic(TOPIC, 1, 3);
        CLUSTER.awaitFullIsr();
        try (AckedLoad load = AckedLoad.on(CLUSTER, TOPIC).valuesOf(VALUE_CHARS)) {
            load.awaitMore(RECORDS);
            load.valuesOf(1).atMost(RECORDS_PER_SECOND);
            PartitionDescription before = CLUSTER.partition(TOPIC, 0);
            int leader = before.leader();
            Path target = otherDir(leader);
            reassign("--execute", leader, target);
            awaitMoved(leader, target);
            load.awaitMore(500);
            assertThat(CLUSTER.partition(TOPIC, 0).leaderEpoch())
                    .as("the leader epoch is unchanged")
                    .isEqualTo(before.leaderEpoch());

            int follower = before.replicas().stream()
                    .filter(id -> id != leader)
                    .findFirst()
                    .orElseThrow();
            target = otherDir(follower);
            Command begun = reassign("--execute", follower, target, "--replica-alter-log-dirs-throttle", THROTTLE);
            assertThat(begun.code()).as(begun.output()).isZero();
            Await.until("the copy has started", TIMEOUT, () -> bytesCopied(follower) > 200_000);
            Command moving = reassign("--verify", follower, target);
            assertThat(moving.code()).isOne();
            assertThat(moving.output()).contains("is moving from", "offsets behind");
            assertThat(Command.run("reassign-partitions", "--list", "--bootstrap-server", CLUSTER.client(leader))
                            .output())
                    .contains("FutureLogDir", target.toString());

            load.during(CLUSTER.node(follower)::kill);
            load.awaitMore(500);
            CLUSTER.node(follower).start();
            CLUSTER.awaitFullIsr();
            assertThat(dirOf(follower))
                    .as("the replica is still in the source directory")
                    .isNotEqualTo(target);
            removeThrottle(follower);
            awaitMoved(follower, target);
            load.awaitMore(500);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.awaitEqualReplicas(TOPIC)).hasSize(3);
    }

    /** Runs reassign-partitions with a plan that names this log directory for one broker, and "any" for the others. */
    private Command reassign(String action, int broker, Path dir, String... more) throws IOException {
        List<Integer> replicas = CLUSTER.partition(TOPIC, 0).replicas();
        List<String> dirs = replicas.stream()
                .map(id -> id == broker ? "\"" + dir + "\"" : "\"any\"")
                .toList();
        Files.writeString(
                plan,
                "{\"version\": 1, \"partitions\": [{\"topic\": \"" + TOPIC + "\", \"partition\": 0, \"replicas\": "
                        + replicas + ", \"log_dirs\": " + dirs + "}]}");
        List<String> words = new ArrayList<>(List.of(
                "reassign-partitions",
                action,
                "--bootstrap-server",
                CLUSTER.client(CLUSTER.partition(TOPIC, 0).leader()),
                "--reassignment-json-file",
                plan.toString()));
        words.addAll(List.of(more));
        return Command.run(words.toArray(String[]::new));
    }

    private void awaitMoved(int broker, Path dir) throws IOException {
        Await.until("the replica is in " + dir, TIMEOUT, () -> dirOf(broker).equals(dir));
        Command verified = reassign("--verify", broker, dir);
        assertThat(verified.code()).as(verified.output()).isZero();
    }

    private static void removeThrottle(int broker) {
        CLUSTER.admin()
                .alterConfigs(Map.of(
                        ConfigResource.broker(broker),
                        List.of(ConfigChange.delete("replica.alter.log.dirs.io.max.bytes.per.second"))))
                .forEach(OperationResult::orThrow);
    }

    private static List<LogDirDescription> dirs(int broker) {
        return CLUSTER.admin()
                .logDirs()
                .describe(List.of(broker), List.of(TOPIC))
                .get(0)
                .dirs();
    }

    private static Path dirOf(int broker) {
        return dirs(broker).stream()
                .filter(dir -> dir.replicas().stream().anyMatch(log -> !log.future()))
                .map(dir -> Path.of(dir.path()))
                .findFirst()
                .orElseThrow();
    }

    private static Path otherDir(int broker) {
        Path present = dirOf(broker);
        return CLUSTER.node(broker).logDirs().stream()
                .filter(dir -> !dir.equals(present))
                .findFirst()
                .orElseThrow();
    }

    private static long bytesCopied(int broker) {
        return dirs(broker).stream()
                .flatMap(dir -> dir.replicas().stream())
                .filter(LogDirDescription.ReplicaDescription::future)
                .mapToLong(LogDirDescription.ReplicaDescription::sizeBytes)
                .sum();
    }
}
