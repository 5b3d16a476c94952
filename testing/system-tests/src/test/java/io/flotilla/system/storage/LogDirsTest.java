package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.BrokerLogDirs;
import io.flotilla.client.LogDirDescription;
import io.flotilla.client.LogDirDescription.ReplicaDescription;
import io.flotilla.client.TopicDescription;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One of several log directories of a node fails under load: only its replicas fail over. */
@Tag("process")
class LogDirsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int LOG_DIRS = 4;
    private static final int PARTITIONS = 12;
    private static final int VALUE_CHARS = 8_000;
    /** The node and the index of its log directory that disappears, as when a disk controller fails. */
    private static final int VANISHING_NODE = 2;

    private static final int VANISHING = 2;
    /** The node and the index of its log directory whose file system becomes read-only. */
    private static final int READ_ONLY_NODE = 3;

    private static final int READ_ONLY = 1;
    /** The number of 8 KB records written before the failure, and again after it; 262,144 write 4 GB in total. */
    private static final int RECORDS = Integer.getInteger("flotilla.process.dirs.records", 1_000);

    private static final int RECORDS_PER_SECOND = RECORDS / 2;
    private static final int DISK_MIB = 16_384;

    @RegisterExtension
    static final SmallDisk DISK = SmallDisk.onLoopDevice(DISK_MIB);

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodesWithLogDirs(3, LOG_DIRS).withLogDir(READ_ONLY_NODE, READ_ONLY, DISK.path());

    @Test
    void onlyTheReplicasOfADirectoryThatVanishesFailOver() throws IOException {
        Path failing = CLUSTER.node(VANISHING_NODE).logDirs().get(VANISHING);
        assertFailsOver("vanishing", VANISHING_NODE, VANISHING, () -> {
            Files.move(failing, failing.resolveSibling("gone")); // open files keep working; creating files fails
        });

        Command described = Command.run(
                "log-dirs",
                "--describe",
                "--bootstrap-server",
                CLUSTER.client(1),
                "--broker-list",
                Integer.toString(VANISHING_NODE));
        assertThat(described.code()).isOne();
        assertThat(described.output()).contains(failing.toString(), "offline", "online");
        Command json = Command.run(
                "log-dirs",
                "--describe",
                "--bootstrap-server",
                CLUSTER.client(1),
                "--output",
                "json",
                "--broker-list",
                "1");
        assertThat(json.code()).isZero();
        assertThat(json.output()).contains("\"logDirs\"", "\"topic\" : \"vanishing\"", "\"durableEndOffset\"");
        assertThat(Command.run("log-dirs", "--bootstrap-server", CLUSTER.client(1))
                        .code())
                .isEqualTo(2);

        assertRecovers("vanishing", VANISHING_NODE, () -> Files.move(failing.resolveSibling("gone"), failing));
    }

    @Test
    void onlyTheReplicasOfADirectoryThatTurnsReadOnlyFailOver() throws IOException {
        DISK.assumeMounted();
        assertFailsOver("read-only", READ_ONLY_NODE, READ_ONLY, DISK::fail);
        assertRecovers("read-only", READ_ONLY_NODE, DISK::repair);
    }

    private interface DiskAction {
        void run() throws IOException;
    }

    private static void assertFailsOver(String name, int victim, int failing, DiskAction fault) throws IOException {
        TopicDescription topic = CLUSTER.createTopic(name, PARTITIONS, 3);
        assertThat(dirs(name, victim))
                .hasSize(LOG_DIRS)
                .allMatch(LogDirDescription::online)
                .allMatch(dir -> dir.replicas().size() == PARTITIONS / LOG_DIRS);
        TreeSet<Integer> hit = new TreeSet<>(dirs(name, victim).get(failing).replicas().stream()
                .map(ReplicaDescription::partition)
                .toList());
        try (AckedLoad load = AckedLoad.on(CLUSTER, name).valuesOf(VALUE_CHARS).atMost(RECORDS_PER_SECOND)) {
            load.awaitMore(RECORDS);

            fault.run();

            Await.untilNoneMissing(
                    TIMEOUT,
                    () -> dirs(name, victim).get(failing).online() ? "the directory still counts as online" : "");
            Await.untilNoneMissing(
                    TIMEOUT,
                    () -> hit.stream().anyMatch(partition -> isInSync(name, partition, victim)) ? "still in sync" : "");
            load.awaitMore(RECORDS);
            load.verify().assertNoFailures().assertIntact();
        }
        assertThat(CLUSTER.node(victim).isRunning()).isTrue();
        assertThat(topic.partitions())
                .allSatisfy(partition -> assertThat(isInSync(name, partition.partition(), victim))
                        .as("partition %d", partition.partition())
                        .isEqualTo(!hit.contains(partition.partition())));
        assertThat(dirs(name, victim).get(failing).failure())
                .contains(CLUSTER.node(victim).logDirs().get(failing).toString());
    }

    /** Repairs the directory and restarts the node, which must catch up on all its replicas. */
    private static void assertRecovers(String name, int victim, DiskAction repair) throws IOException {
        CLUSTER.node(victim).kill();
        repair.run();
        CLUSTER.node(victim).start();
        CLUSTER.awaitNodeReady(victim);
        CLUSTER.awaitFullIsr();
        assertThat(CLUSTER.awaitEqualReplicas(name)).hasSize(PARTITIONS * 3);
    }

    private static List<LogDirDescription> dirs(String topic, int broker) {
        BrokerLogDirs found =
                CLUSTER.admin().describeLogDirs(List.of(broker), List.of(topic)).get(0);
        assertThat(found.error()).isEmpty();
        return found.dirs();
    }

    private static boolean isInSync(String topic, int partition, int broker) {
        return CLUSTER.partition(topic, partition).isr().contains(broker);
    }
}
