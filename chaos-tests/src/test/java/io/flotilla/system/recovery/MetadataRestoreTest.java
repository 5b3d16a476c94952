package io.flotilla.system.recovery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.TopicPartition;
import io.flotilla.server.MetadataRecovery;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sole voter's metadata directory is replaced by an older copy (docs/operate/recovery.md). */
@Tag("slow")
class MetadataRestoreTest {
    private static final String REMEDY = "flotilla metadata-quorum recover";

    @TempDir
    Path folder;

    @Test
    void aNodeWithNewerLogsStartsOnlyAfterRecoveryAndKeepsEveryRecord() throws IOException {
        try (RecoveryCluster cluster = new RecoveryCluster(folder.resolve("cluster"), 1)) {
            Path metadata = cluster.data(1).resolve("__metadata");
            cluster.start(1);
            cluster.createTopic("orders", 1);
            cluster.stop(1);
            backUp(metadata);
            cluster.start(1);
            cluster.produce("orders", 0, "first");
            cluster.admin().createPartitions(List.of(new NewPartitions("orders", 2)));
            cluster.createTopic("newer", 1);
            cluster.produce("newer", 0, "in a newer topic");
            cluster.stop(1);
            cluster.start(1);
            cluster.produce("orders", 1, "in a newer partition");
            cluster.stop(1);

            restore(metadata);
            assertThat(RecoveryCluster.startupFailure(cluster.node(1))).contains(REMEDY, metadata.toString());
            assertThat(RecoveryCluster.startupFailure(cluster.node(1)))
                    .as("a retry")
                    .contains(REMEDY);

            MetadataRecovery.recover(metadata);
            cluster.start(1);
            cluster.produce("orders", 0, "second");
            cluster.admin().createPartitions(List.of(new NewPartitions("orders", 2)));
            assertThat(cluster.consume("orders", 0)).containsExactly("first", "second");
            assertThat(cluster.consume("orders", 1)).containsExactly("in a newer partition");
            assertThat(segments(cluster.data(1), "newer-0.")).contains("in a newer topic");
            cluster.stop(1);

            restore(metadata);
            MetadataRecovery.recover(metadata);
            assertThat(RecoveryCluster.startupFailure(cluster.node(1)))
                    .as("recovering the same copy again repeats the ids of the first recovery")
                    .contains(REMEDY);
            MetadataRecovery.recover(metadata);
            cluster.start(1);
            cluster.produce("orders", 0, "third");
            assertThat(cluster.consume("orders", 0)).containsExactly("first", "second", "third");
        }
    }

    @Test
    void aNodeThatLostItsMetadataWithoutACopyKeepsItsLogs() throws IOException {
        try (RecoveryCluster cluster = new RecoveryCluster(folder.resolve("cluster"), 1)) {
            Path metadata = cluster.data(1).resolve("__metadata");
            cluster.start(1);
            cluster.createTopic("orders", 1);
            cluster.produce("orders", 0, "before the loss");
            cluster.stop(1);

            MoreFiles.deleteRecursively(metadata, RecursiveDeleteOption.ALLOW_INSECURE);
            assertThat(RecoveryCluster.startupFailure(cluster.node(1))).contains(REMEDY);

            MetadataRecovery.recover(metadata);
            cluster.start(1);
            assertThat(segments(cluster.data(1), "orders-0.")).contains("before the loss");
        }
    }

    @Test
    void aRestoredControllerExitsWhileItsBrokerKeepsRunning() throws IOException {
        try (RecoveryCluster cluster = new RecoveryCluster(folder.resolve("cluster"), 2)) {
            cluster.start(1, 2);
            cluster.createTopic("orders", 1);
            backUp(cluster.data(1));
            cluster.produce("orders", 0, "first");
            cluster.createTopic("newer", 1);
            cluster.stop(1);

            restore(cluster.data(1));
            assertThat(RecoveryCluster.startupFailure(cluster.node(1))).contains("broker 2", REMEDY);

            MetadataRecovery.recover(cluster.data(1));
            cluster.start(1);
            cluster.stop(2);
            cluster.start(2);
            cluster.produce("orders", 0, "second");
            assertThat(cluster.consume("orders", 0)).containsExactly("first", "second");
            cluster.stop(2);
        }
    }

    @Test
    void replicaQuarantinesRecordsThatAStaleLeaderLacks() throws IOException {
        try (RecoveryCluster cluster = new RecoveryCluster(folder.resolve("cluster"), 2, 3)) {
            int stale = restoreWithAStaleIsr(cluster);
            int complete = 5 - stale;
            cluster.start(1);
            assertThat(RecoveryCluster.startupFailure(cluster.node(complete))).contains(REMEDY);
            cluster.stop(1);

            MetadataRecovery.recover(cluster.data(1));
            cluster.start(1, stale, complete);
            cluster.awaitFullIsr();
            Await.until(
                    "the longer log is set aside",
                    RecoveryCluster.TIMEOUT,
                    () -> segments(cluster.data(complete), ".damaged-1").contains("on one"));
            cluster.stop(2, 3);
        }
    }

    @Test
    void anUncleanElectionWhileTheStaleBrokerIsDownKeepsEveryRecord() throws IOException {
        try (RecoveryCluster cluster = new RecoveryCluster(folder.resolve("cluster"), 2, 3)) {
            int stale = restoreWithAStaleIsr(cluster);
            int complete = 5 - stale;

            MetadataRecovery.recover(cluster.data(1));
            cluster.start(1, complete);
            Await.until("the complete replica leads", RecoveryCluster.TIMEOUT, () -> {
                cluster.admin().electLeaders(ElectionKind.UNCLEAN, List.of(new TopicPartition("orders", 0)));
                return cluster.partition("orders", 0).leader() == complete;
            });
            cluster.start(stale);
            cluster.awaitFullIsr();
            cluster.stop(complete);

            assertThat(cluster.consume("orders", 0)).containsExactly("on both", "on one");
            cluster.stop(stale);
        }
    }

    /** Leaves all nodes stopped. Returns the only broker in the restored ISR, which lacks the last record. */
    private int restoreWithAStaleIsr(RecoveryCluster cluster) throws IOException {
        cluster.start(1, 2, 3);
        cluster.createTopic("orders", 2);
        cluster.produce("orders", 0, "on both");
        cluster.awaitFullIsr();
        int stale = cluster.leader("orders", 0);
        int complete = 5 - stale;
        cluster.stop(complete);
        backUp(cluster.data(1));
        cluster.start(complete);
        cluster.awaitFullIsr();
        cluster.stop(stale);
        cluster.produce("orders", 0, "on one");
        cluster.stop(complete, 1);

        restore(cluster.data(1));
        return stale;
    }

    private void backUp(Path metadata) throws IOException {
        copy(metadata, folder.resolve("copy"));
    }

    private void restore(Path metadata) throws IOException {
        MoreFiles.deleteRecursively(metadata, RecursiveDeleteOption.ALLOW_INSECURE);
        copy(folder.resolve("copy"), metadata);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    /** Concatenates the first segment of every partition folder whose name contains this text. */
    private static String segments(Path logDir, String folderName) {
        StringBuilder bytes = new StringBuilder();
        try (Stream<Path> folders = Files.list(logDir)) {
            for (Path partition : folders.toList()) {
                if (partition.getFileName().toString().contains(folderName)) {
                    bytes.append(Files.readString(partition.resolve("0".repeat(20) + ".log"), ISO_8859_1));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toString();
    }
}
