package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The file system of a node's only log directory fills up under load, and is then enlarged. */
@Tag("process")
@Tag("ci")
class FullDiskTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int MIB = 1 << 20;
    private static final int PAGE_BYTES = 4096;
    private static final int DISK_MIB = 48;
    private static final int FREE_MIB_MIN = 16;
    private static final int RESUME_BYTES = FREE_MIB_MIN * MIB / 8 * 9;
    private static final int VALUE_CHARS = 8_000;
    private static final String LOW = "bytes free, too few to accept writes with log.free.bytes.min";
    private static final String RESUMED = "accepts writes again";

    @RegisterExtension
    static final SmallDisk DISK = SmallDisk.inMemory(DISK_MIB);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            1,
            Map.of(
                    "log.dirs",
                    DISK.path().resolve("data").toString(),
                    "metadata.log.dir",
                    DISK.path().resolveSibling("metadata").toString(),
                    "log.segment.bytes",
                    Integer.toString(MIB),
                    "log.free.bytes.min",
                    Integer.toString(FREE_MIB_MIN * MIB)));

    @BeforeAll
    static void requireMount() {
        DISK.assumeMounted();
    }

    @BeforeEach
    void makeRoom() {
        DISK.resize((int) (usedBytes() / MIB) + DISK_MIB);
    }

    private long usedBytes() {
        try {
            var store = Files.getFileStore(DISK.path());
            return store.getTotalSpace() - store.getUsableSpace();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void lowSpaceRejectsWritesButServesReadsAndRecoversWhenSpaceReturns() throws IOException {
        fillTrash("trashed");
        CLUSTER.createTopic("filling", 2, 1);
        try (AckedLoad load =
                AckedLoad.on(CLUSTER, "filling").valuesOf(VALUE_CHARS).continuously()) {
            Await.until("the node logs low disk space", TIMEOUT, FullDiskTest::isLowOnSpace);
            assertThat(isInTrash("trashed")).as("the trash gave way first").isFalse();
            assertThat(DISK.freeBytes()).isBetween(FREE_MIB_MIN / 2L * MIB, FREE_MIB_MIN * (long) MIB);
            File disk = DISK.path().toFile();
            Await.until(
                    "releasing the commit journal cannot resume writes",
                    TIMEOUT,
                    () -> disk.getTotalSpace() - bytesWithoutJournal(disk) < RESUME_BYTES && isLowOnSpace());

            assertThatThrownBy(FullDiskTest::produceOne)
                    .hasMessageContaining("KAFKA_STORAGE_ERROR")
                    .hasMessageContaining(DISK.path().toString())
                    .hasMessageContaining(LOW + " " + FREE_MIB_MIN * MIB)
                    .hasMessageContaining("Free space on its file system");
            assertThat(readSome("filling")).isPositive();
            assertThat(CLUSTER.node(1).isRunning()).isTrue();
            assertThat(CLUSTER.admin()
                            .describeLogDirs(List.of(1), List.of())
                            .get(0)
                            .dirs())
                    .allMatch(dir -> dir.online());

            int refusing = CLUSTER.node(1).output().length();
            DISK.resize(3 * DISK_MIB);
            load.awaitMore(500);
            Await.until(
                    "the node logs that writes resume",
                    TIMEOUT,
                    () -> CLUSTER.node(1).output().indexOf(RESUMED, refusing) >= 0);
            load.verify().assertIntact();
        }
    }

    @Test
    void diskFilledByAnotherProcessLosesNoAcknowledgedRecord() throws IOException {
        fillTrash("evicted");
        CLUSTER.createTopic("crowded", 2, 1);
        try (AckedLoad load =
                AckedLoad.on(CLUSTER, "crowded").valuesOf(VALUE_CHARS).continuously()) {
            load.awaitMore(500);
            Path filler = DISK.fill();
            Await.until("the node rejects writes", TIMEOUT, FullDiskTest::isLowOnSpace);
            assertThat(readSome("crowded")).isPositive();

            CLUSTER.createTopic("late", 1, 1);
            CLUSTER.admin().deleteTopics(List.of("late")).forEach(TopicResult::orThrow);
            CLUSTER.node(1).kill();
            CLUSTER.node(1).start();
            CLUSTER.awaitReady(1);
            assertThat(readSome("crowded")).isPositive();

            Files.delete(filler);
            load.awaitMore(500);
            load.verify().assertIntact();
        }
        assertThat(CLUSTER.node(1).output()).doesNotContain("is offline until this node is restarted");
        CLUSTER.node(1).kill();
        CLUSTER.node(1).start();
        CLUSTER.awaitFullIsr();
        assertThat(readSome("crowded")).isPositive();
    }

    /** Deletes a topic of 2 MiB while the disk has room for it. */
    private void fillTrash(String topic) {
        DISK.resize((int) (2 * usedBytes() / MIB) + 2 * DISK_MIB);
        CLUSTER.createTopic(topic, 1, 1);
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (int i = 0; i < 4; i++) {
                producer.send(ProducerRecord.of(topic, "key", "x".repeat(MIB / 2)))
                        .join();
            }
        }
        CLUSTER.admin().deleteTopics(List.of(topic)).forEach(TopicResult::orThrow);
        assertThat(isInTrash(topic)).isTrue();
        makeRoom();
    }

    private static boolean isInTrash(String topic) {
        return CLUSTER.admin().trash().list(topic).entries().stream()
                .anyMatch(found -> !found.entry().getEvicted());
    }

    private static boolean isLowOnSpace() {
        String output = CLUSTER.node(1).output();
        return output.lastIndexOf(LOW) > output.lastIndexOf(RESUMED);
    }

    /** Adds up files, because the free space misses a journal file that is unlinked but not yet released. */
    private static long bytesWithoutJournal(File file) {
        File[] children = file.listFiles((parent, name) -> !name.contains("journal"));
        return children == null
                ? (file.length() + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES
                : Stream.of(children)
                        .mapToLong(FullDiskTest::bytesWithoutJournal)
                        .sum();
    }

    private static void produceOne() {
        try (Producer producer = new Producer(CLUSTER.config(
                Map.of("delivery.timeout.ms", "3000", "request.timeout.ms", "1000", "linger.ms", "0")))) {
            producer.send(ProducerRecord.of("filling", "key", "0")).join();
        }
    }

    /** Polls until records arrive, and returns their number. */
    private static int readSome(String topic) {
        List<TopicPartition> partitions = List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1));
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of()))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            int[] read = {0};
            Await.until("records can be read", TIMEOUT, () -> {
                read[0] += consumer.poll(Duration.ofSeconds(1)).size();
                return read[0] > 0;
            });
            return read[0];
        }
    }
}
