package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.disk.Inodes;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Ids;
import io.flotilla.server.backup.topic.TrashRestorer;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Restores from the trash on disks that have no room for a second copy. Each of three nodes has its own disk. */
@Tag("slow")
@Tag("ci")
class TrashRoomTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int MIB = 1 << 20;
    private static final int ROOMY_MIB = 512;

    /** Records this large bypass the commit journal, whose size would otherwise vary. */
    private static final int RECORDS_PER_MIB = 3;

    @RegisterExtension
    static final SmallDisk FIRST = SmallDisk.inMemory(ROOMY_MIB);

    @RegisterExtension
    static final SmallDisk SECOND = SmallDisk.inMemory(ROOMY_MIB);

    @RegisterExtension
    static final SmallDisk THIRD = SmallDisk.inMemory(ROOMY_MIB);

    private static final List<SmallDisk> DISKS = List.of(FIRST, SECOND, THIRD);

    private static InProcessCluster cluster;

    @BeforeAll
    static void start() throws IOException {
        DISKS.forEach(SmallDisk::assumeMounted);
        cluster = InProcessCluster.ofNodes(
                3,
                Map.of(
                        "log.segment.bytes",
                        "" + MIB,
                        "log.free.bytes.min",
                        "" + MIB,
                        "metadata.log.free.bytes.min",
                        "0",
                        "transaction.state.log.num.partitions",
                        "1"));
        for (int node = 1; node <= 3; node++) {
            Files.createDirectories(cluster.data(node).getParent());
            Files.createSymbolicLink(cluster.data(node), DISKS.get(node - 1).path());
        }
        cluster.start();
        for (SmallDisk disk : DISKS) {
            Files.write(disk.path().resolve("other-data"), new byte[30 * MIB]);
        }
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @AfterEach
    void clear() {
        DISKS.forEach(disk -> disk.resize(ROOMY_MIB));
        cluster.admin()
                .deleteTopics(cluster.admin().listTopics().stream()
                        .filter(name -> !name.startsWith("__"))
                        .toList());
        assertThat(trash("--purge").code()).isZero();
    }

    @Test
    void diskJustUnderSeventyPercentGetsAllRecordsBackAndKeepsOtherEntries() throws IOException {
        List<String> other = fillAndDelete("other", 1, 3, 1);
        List<String> records = fillAndDelete("orders", 1, 3, 12);
        fillTo(68);

        assertRestores("orders", records);

        DISKS.forEach(disk -> disk.resize(ROOMY_MIB));
        assertRestores("other", other);
        assertThat(trash("--list").output()).doesNotContain("orders");
    }

    @Test
    void topicLargerThanTheFreeSpaceReturnsToItsBrokers() throws IOException {
        List<String> records = fillAndDelete("half", 3, 2, 90);
        List<String> other = fillAndDelete("other", 1, 3, 1);
        fillTo(68);
        assertThat(FIRST.freeBytes()).isLessThan(trashBytes("half") / 3);

        assertRestores("half", records);

        assertRestores("other", other);
    }

    @Test
    void restoreThatCannotFitIsRefusedAndLeavesTheTrashWhole() throws IOException {
        cluster.createTopic(new NewTopic("lump", 1, 3, Map.of("segment.bytes", "" + 100 * MIB), Map.of()));
        List<String> records = fill("lump", 1, 56);
        delete("lump");
        long bytes = trashBytes("lump");
        fillTo(68);

        Command refused = trash("--restore", "lump");

        assertThat(refused.code()).isOne();
        assertThat(refused.output()).contains("bytes on broker 1, which has room for", "Free space");
        assertThat(trashBytes("lump")).isEqualTo(bytes);
        DISKS.forEach(disk -> disk.resize(ROOMY_MIB));
        assertRestores("lump", records);
    }

    @Test
    void restoreWithoutEnoughInodesIsRefusedBeforeItCreatesATopic() throws IOException {
        List<String> records = fillAndDelete("wide", 80, 3, 1);
        Inodes inodes = FileDisk.at(FIRST.path()).inodes();
        FIRST.limitInodes((int) (inodes.total() - inodes.free()) + 200);
        try {
            Command refused = trash("--restore", "wide");

            assertThat(refused.code()).isOne();
            assertThat(refused.output()).contains("inodes on broker 1, which has room for");
            assertThat(cluster.admin().listTopics()).doesNotContain("wide");
        } finally {
            FIRST.limitInodes((int) inodes.total());
        }
        assertRestores("wide", records);
    }

    @Test
    void restoreSurvivesInterruptionsAFullDiskAndRestarts() throws Exception {
        List<String> records = fillAndDelete("again", 2, 3, 8);
        fillTo(68);
        interruptOnceMoved("again");
        int fillerBytes = (int) FIRST.freeBytes() - MIB / 2; // the rest is for the metadata log
        Path filler = Files.write(FIRST.path().resolve("filler"), new byte[fillerBytes]);
        Await.until(
                "the broker has noticed",
                TIMEOUT,
                () -> cluster.log().stream().anyMatch(line -> line.contains("too few to accept writes")));
        assertThat(trash("--restore", "again").output()).contains("on broker 1, which has room for 0");
        cluster.stop(1);
        assertThat(trash("--restore", "again").output()).contains("broker 1 may have more");
        Files.delete(filler);
        cluster.startInOrder(1);
        cluster.awaitFullIsr();
        while (trashBytes("again") > 0) {
            interruptOnceMoved("again");
        }

        assertRestores("again", records);
    }

    @Test
    void withoutABrokerTheRestoreCopiesAndEvictsNothing() throws IOException {
        List<String> other = fillAndDelete("other", 1, 3, 1);
        List<String> records = fillAndDelete("partial", 1, 3, 12);
        fillTo(68);
        cluster.stop(3);
        try {
            assertThat(trash("--restore", "partial", "--as", "early").output())
                    .contains("Restored " + records.size() + " records", "broker 3 may have more");
        } finally {
            cluster.startInOrder(3);
            cluster.awaitFullIsr();
        }

        assertThat(entries("partial"))
                .hasSize(3)
                .noneMatch(found -> found.entry().getEvicted());
        assertThat(entries("other")).hasSize(3).noneMatch(found -> found.entry().getEvicted());
        assertRestores("other", other);
    }

    @Test
    void cancelledRestoreLosesNothing() throws Exception {
        List<String> records = fillAndDelete("split", 1, 3, 12);
        String source =
                Ids.topic(entries("split").get(0).entry().getTopic().getId()).toString();
        fillTo(68);
        interruptOnceMoved("split");
        String cancelled = Ids.topic(cluster.admin()
                        .restores()
                        .describe("split")
                        .orElseThrow()
                        .getId())
                .toString();

        delete("split");

        assertThat(trash("--restore", "split", "--topic-id", source, "--as", "tail")
                        .output())
                .contains("moved to another topic");
        trash("--restore", "split", "--topic-id", cancelled, "--as", "head");
        assertThat(Stream.concat(read("head").stream(), read("tail").stream()).distinct())
                .containsExactlyElementsOf(records);
    }

    /** Runs a restore, and interrupts it once it has taken a segment from the trash. */
    private static void interruptOnceMoved(String topic) {
        long before = trashBytes(topic);
        Consumer<String> notes = line -> {
            if (line.startsWith("Copied") && trashBytes(topic) < before) {
                throw new IllegalStateException("killed");
            }
        };
        var restorer = new TrashRestorer(cluster.admin(), new HastyClock(), notes);
        Await.until("a segment is moved", TIMEOUT, () -> {
            assertThatThrownBy(() -> restorer.run(topic, Optional.empty(), Set.of(), topic))
                    .hasMessageMatching(".*(killed|made no progress).*"); // by that clock, retries soon time out
            return trashBytes(topic) < before;
        });
    }

    private static void assertRestores(String topic, List<String> records) {
        Command restore = trash("--restore", topic);
        assertThat(restore.output()).contains("Restored " + records.size() + " records");
        assertThat(restore.code()).as(restore.output()).isZero();
        assertThat(read(topic)).isEqualTo(records);
    }

    private static void fillTo(int percent) throws IOException {
        for (SmallDisk disk : DISKS) {
            long used = Files.getFileStore(disk.path()).getTotalSpace() - disk.freeBytes();
            disk.resize((int) Math.ceilDiv(used * 100 / percent, MIB));
        }
    }

    private static List<String> fillAndDelete(String topic, int partitions, int replicas, int mib) {
        cluster.createTopic(new NewTopic(topic, partitions, replicas, Map.of("durability", "replicated"), Map.of()));
        List<String> records = fill(topic, partitions, mib);
        delete(topic);
        return records;
    }

    /** Writes transactions that span segments, and aborts every third. Returns what a consumer then reads. */
    private static List<String> fill(String topic, int partitions, int mib) {
        var config = new HashMap<String, Object>(cluster.config(Map.of("transactional.id", topic)));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            String value = "x".repeat(MIB / RECORDS_PER_MIB);
            int count = mib * RECORDS_PER_MIB;
            for (int first = 0; first < count; first += 8) {
                producer.beginTransaction();
                for (int i = first; i < Math.min(count, first + 8); i++) {
                    var unused = producer.send(new ProducerRecord<>(topic, i % partitions, "key " + i, value));
                }
                producer.flush();
                if (first % 24 == 8) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        return read(topic);
    }

    private static List<String> read(String topic) {
        List<String> lines = new ArrayList<>();
        var config = new HashMap<String, Object>(
                cluster.config(Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", "20")));
        var all = new HashMap<String, Object>(cluster.config(Map.of()));
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
                var ends = new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer())) {
            for (int number = 0; number < consumer.partitionsFor(topic).size(); number++) {
                var partition = new TopicPartition(topic, number);
                consumer.assign(List.of(partition));
                consumer.seekToBeginning(List.of(partition));
                Await.until(partition + " is read", TIMEOUT, () -> {
                    consumer.poll(Duration.ofMillis(100))
                            .forEach(record -> lines.add(partition.partition() + "@" + record.offset() + " "
                                    + record.key() + " " + record.value().length()));
                    return consumer.position(partition)
                            >= ends.endOffsets(List.of(partition)).get(partition);
                });
            }
        }
        return lines;
    }

    private static void delete(String topic) {
        cluster.admin().deleteTopics(List.of(topic)).get(0).orThrow();
        assertThat(trashBytes(topic)).isPositive();
    }

    private static List<TrashAdmin.Entry> entries(String topic) {
        return cluster.admin().trash().list(topic).entries();
    }

    private static long trashBytes(String topic) {
        return entries(topic).stream()
                .flatMap(found -> found.entry().getLogsList().stream())
                .flatMap(log -> log.getSegmentsList().stream())
                .mapToLong(segment -> segment.getSizeBytes())
                .sum();
    }

    private static Command trash(String... options) {
        return Command.run(
                Stream.concat(Stream.of("trash", "--bootstrap-server", cluster.address(2)), Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Gains five seconds at each reading, so that a restore reports its progress after every append. */
    private static final class HastyClock implements Clock {
        private final AtomicLong nanos = new AtomicLong();

        @Override
        public long nanos() {
            return nanos.addAndGet(Duration.ofSeconds(5).toNanos());
        }

        @Override
        public long wallMs() {
            return System.currentTimeMillis();
        }
    }
}
