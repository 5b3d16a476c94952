package io.flotilla.system.recovery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.Consumer;
import io.flotilla.client.ElectionKind;
import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.server.controller.MetadataRecovery;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A sole voter's metadata directory is replaced by an older copy (docs/operate/recovery.md). */
@Tag("slow")
class MetadataRestoreTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String REMEDY = "flotilla metadata-quorum recover";

    @TempDir
    Path folder;

    @Test
    void nodeWithLogsNewerThanItsMetadataStartsOnlyAfterRecoveryAndKeepsEveryRecord() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(1)) {
            Path metadata = cluster.data(1).resolve("__metadata");
            cluster.startInOrder(1);
            createTopic(cluster, "orders", 1);
            cluster.stop(1);
            backUp(metadata);
            cluster.startInOrder(1);
            produce(cluster, "orders", 0, "first");
            cluster.admin().createPartitions(List.of(new NewPartitions("orders", 2)));
            createTopic(cluster, "newer", 1);
            produce(cluster, "newer", 0, "in a newer topic");
            cluster.stop(1);
            cluster.startInOrder(1);
            produce(cluster, "orders", 1, "in a newer partition");
            cluster.stop(1);

            restore(metadata);
            assertThat(InProcessCluster.startupFailure(cluster.node(1))).contains(REMEDY, metadata.toString());
            assertThat(InProcessCluster.startupFailure(cluster.node(1)))
                    .as("a retry")
                    .contains(REMEDY);

            MetadataRecovery.recover(metadata);
            cluster.startInOrder(1);
            produce(cluster, "orders", 0, "second");
            cluster.admin().createPartitions(List.of(new NewPartitions("orders", 2)));
            assertThat(consume(cluster, "orders", 0)).containsExactly("first", "second");
            assertThat(consume(cluster, "orders", 1)).containsExactly("in a newer partition");
            assertThat(segments(cluster.data(1), "newer-0.")).contains("in a newer topic");
            cluster.stop(1);

            restore(metadata);
            MetadataRecovery.recover(metadata);
            assertThat(InProcessCluster.startupFailure(cluster.node(1)))
                    .as("recovering the same copy again repeats the ids of the first recovery")
                    .contains(REMEDY);
            MetadataRecovery.recover(metadata);
            cluster.startInOrder(1);
            produce(cluster, "orders", 0, "third");
            assertThat(consume(cluster, "orders", 0)).containsExactly("first", "second", "third");
        }
    }

    @Test
    void aNodeThatLostItsMetadataAndHasNoBackupKeepsItsLogs() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(1)) {
            Path metadata = cluster.data(1).resolve("__metadata");
            cluster.startInOrder(1);
            createTopic(cluster, "orders", 1);
            produce(cluster, "orders", 0, "before the loss");
            cluster.stop(1);

            MoreFiles.deleteRecursively(metadata, RecursiveDeleteOption.ALLOW_INSECURE);
            assertThat(InProcessCluster.startupFailure(cluster.node(1))).contains(REMEDY);

            MetadataRecovery.recover(metadata);
            cluster.startInOrder(1);
            assertThat(segments(cluster.data(1), "orders-0.")).contains("before the loss");
        }
    }

    @Test
    void restoredControllerRefusesToStartIfARunningBrokerHasNewerMetadata() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(2)) {
            cluster.startInOrder(1, 2);
            createTopic(cluster, "orders", 1);
            backUp(cluster.data(1));
            produce(cluster, "orders", 0, "first");
            createTopic(cluster, "newer", 1);
            cluster.stop(1);

            restore(cluster.data(1));
            assertThat(InProcessCluster.startupFailure(cluster.node(1))).contains("broker 2", REMEDY);

            MetadataRecovery.recover(cluster.data(1));
            cluster.startInOrder(1);
            cluster.stop(2);
            cluster.startInOrder(2);
            produce(cluster, "orders", 0, "second");
            assertThat(consume(cluster, "orders", 0)).containsExactly("first", "second");
            cluster.stop(2);
        }
    }

    @Test
    void replicaQuarantinesRecordsThatAStaleLeaderLacks() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(2, 3)) {
            int stale = restoreWithAStaleIsr(cluster);
            int complete = 5 - stale;
            cluster.startInOrder(1);
            assertThat(InProcessCluster.startupFailure(cluster.node(complete))).contains(REMEDY);
            cluster.stop(1);

            MetadataRecovery.recover(cluster.data(1));
            cluster.startInOrder(1, stale, complete);
            cluster.awaitFullIsr();
            Await.until(
                    "the longer log is set aside",
                    TIMEOUT,
                    () -> segments(cluster.data(complete), ".damaged-1").contains("on one"));
            cluster.stop(2, 3);
        }
    }

    @Test
    void anUncleanElectionWhileTheStaleBrokerIsDownKeepsEveryRecord() throws IOException {
        try (InProcessCluster cluster = InProcessCluster.ofBrokers(2, 3)) {
            int stale = restoreWithAStaleIsr(cluster);
            int complete = 5 - stale;

            MetadataRecovery.recover(cluster.data(1));
            cluster.startInOrder(1, complete);
            Await.until("the complete replica leads", TIMEOUT, () -> {
                cluster.admin().electLeaders(ElectionKind.UNCLEAN, List.of(new TopicPartition("orders", 0)));
                return cluster.partition("orders", 0).leader() == complete;
            });
            cluster.startInOrder(stale);
            cluster.awaitFullIsr();
            cluster.stop(complete);

            assertThat(consume(cluster, "orders", 0)).containsExactly("on both", "on one");
            cluster.stop(stale);
        }
    }

    /** Leaves all nodes stopped. Returns the only broker in the restored ISR, which lacks the last record. */
    private int restoreWithAStaleIsr(InProcessCluster cluster) throws IOException {
        cluster.startInOrder(1, 2, 3);
        createTopic(cluster, "orders", 2);
        produce(cluster, "orders", 0, "on both");
        cluster.awaitFullIsr();
        int stale = cluster.leader("orders", 0);
        int complete = 5 - stale;
        cluster.stop(complete);
        backUp(cluster.data(1));
        cluster.startInOrder(complete);
        cluster.awaitFullIsr();
        cluster.stop(stale);
        produce(cluster, "orders", 0, "on one");
        cluster.stop(complete, 1);

        restore(cluster.data(1));
        return stale;
    }

    private static void createTopic(InProcessCluster cluster, String topic, int replicationFactor) {
        cluster.createTopic(new NewTopic(topic, 1, replicationFactor).withConfigs(Map.of("min.insync.replicas", "1")));
    }

    /** Sends one record from a new idempotent producer, and waits for the acknowledgement. */
    private static void produce(InProcessCluster cluster, String topic, int partition, String value) {
        try (Producer producer = new Producer(cluster.config(Map.of("delivery.timeout.ms", "60000")))) {
            producer.send(new ProducerRecord(topic, partition, null, value.getBytes(UTF_8)))
                    .join();
        }
    }

    private static List<String> consume(InProcessCluster cluster, String topic, int number) {
        TopicPartition partition = new TopicPartition(topic, number);
        List<String> values = new ArrayList<>();
        try (Consumer consumer = new Consumer(cluster.config(Map.of()))) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            long end = Objects.requireNonNull(
                    consumer.endOffsets(List.of(partition)).get(partition));
            Await.until("all records are read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> values.add(new String(Objects.requireNonNull(record.value()), UTF_8)));
                return consumer.position(partition) >= end;
            });
        }
        return values;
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
