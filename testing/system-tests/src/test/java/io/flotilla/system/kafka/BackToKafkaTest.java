package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.Repository;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Follows the manual's way back to a real Kafka, with the file and the command that its page shows. */
@Tag("process")
class BackToKafkaTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final long NOW_MS = System.currentTimeMillis();
    private static final long SEGMENT_MS = 900_000;
    private static final String QUICK_START = "-XX:TieredStopAtLevel=1";
    private static final String ONE_BROKER = """
            replication.factor=1
            offset.storage.replication.factor=1
            status.storage.replication.factor=1
            config.storage.replication.factor=1
            kafka.plugin.discovery=service_load
            """;

    private record Group(String id, String topic, long offset) {}

    private static final List<Group> GROUPS = List.of(
            new Group("billing", "orders", 150),
            new Group("connect-sink", "orders", 2_990),
            new Group("console-consumer-1", "orders", 3_000),
            new Group("in-committed", "payments", 25),
            new Group("on-marker", "payments", 32),
            new Group("in-aborted", "payments", 36),
            new Group("at-last-marker", "payments", 65),
            new Group("counter", "identical", 77),
            new Group("at-log-start", "trimmed.replica", 40),
            new Group("above-log-start", "trimmed.replica", 55),
            new Group("on-kept", "compacted", 51),
            new Group("on-removed", "compacted", 60));

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "log.cleaner.backoff.ms",
                    "3600000",
                    "offsets.topic.num.partitions",
                    "1",
                    "transaction.state.log.num.partitions",
                    "1"));

    @TempDir
    Path folder;

    @AutoClose
    private KafkaBroker kafka;

    private final String flotilla = CLUSTER.address(1);

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void everyStoppedGroupReadsInKafkaWhatItWouldHaveReadHere() throws Exception {
        kafka = KafkaBroker.withJvmOptions(folder, QUICK_START);
        fillFlotilla();
        Path file = Files.writeString(folder.resolve("mm2.properties"), fromManual("properties") + ONE_BROKER);
        try (ClientProcess maker =
                ApacheKafka.start(folder, QUICK_START + " org.apache.kafka.connect.mirror.MirrorMaker " + file)) {
            Await.untilNoneMissing(TIMEOUT, () -> {
                maker.assertRunning();
                InProcessCommand result = translate();
                return result.code() == 0 ? "" : result.output();
            });
        }
        assertTranslated();
        for (Group group : GROUPS) {
            assertThat(unread(kafka.address(), group)).as(group.id()).isEqualTo(unread(flotilla, group));
        }

        Group group = GROUPS.get(GROUPS.size() - 1);
        rollSegment(flotilla, group.topic());
        rollSegment(kafka.address(), group.topic());
        List<String> kept = unread(flotilla, group).stream()
                .filter(record -> !record.startsWith("hot=") || record.startsWith("hot=98 "))
                .toList();
        try (Admin admin = admin(kafka.address())) {
            Await.until(
                    "Kafka has compacted",
                    TIMEOUT,
                    () -> unread(kafka.address(), group).equals(kept));
            admin.deleteConsumerGroups(List.of(group.id())).all().get();
        }
        assertTranslated();
        assertThat(unread(kafka.address(), group)).isEqualTo(kept);
    }

    private void fillFlotilla() throws Exception {
        try (Admin admin = admin(flotilla)) {
            admin.createTopics(List.of(
                            topic("orders", Map.of("durability", "replicated", "backup.enable", "false")),
                            topic("payments", Map.of("message.timestamp.type", "LogAppendTime")),
                            topic("identical", Map.of("compression.type", "lz4", "partition.max.bytes", "-1")),
                            topic("trimmed.replica", Map.of()),
                            topic("compacted", Map.of("cleanup.policy", "compact", "segment.ms", "" + SEGMENT_MS))))
                    .all()
                    .get();
            writeRecords();
            writeTransactions();
            admin.deleteRecords(Map.of(new TopicPartition("trimmed.replica", 0), RecordsToDelete.beforeOffset(40)))
                    .all()
                    .get();
            for (Group group : GROUPS) {
                var offset = new OffsetAndMetadata(group.offset(), Optional.of(0), "of " + group.id());
                admin.alterConsumerGroupOffsets(group.id(), Map.of(new TopicPartition(group.topic(), 0), offset))
                        .all()
                        .get();
            }
        }
    }

    private void writeRecords() throws Exception {
        try (var producer = producer(Map.of("bootstrap.servers", flotilla))) {
            for (int i = 0; i < 3_000; i++) {
                var order = new ProducerRecord<>("orders", 0, "k" + i, i % 7 == 0 ? null : "v" + i);
                order.headers().add("trace", new byte[] {1}).add("trace", null);
                var unused = producer.send(order);
            }
            for (int i = 0; i < 100; i++) {
                var unused = producer.send(new ProducerRecord<>("identical", 0, NOW_MS, null, "tick"));
                unused = producer.send(new ProducerRecord<>("trimmed.replica", 0, NOW_MS, null, "v" + i));
                unused = producer.send(
                        new ProducerRecord<>("compacted", 0, NOW_MS, i % 2 == 0 ? "hot" : "k" + i, "" + i));
            }
        }
    }

    /** Each takes 11 offsets, and every second one is aborted. */
    private void writeTransactions() throws Exception {
        try (var producer = producer(Map.of("bootstrap.servers", flotilla, "transactional.id", "payer"))) {
            producer.initTransactions();
            for (int transaction = 0; transaction < 6; transaction++) {
                producer.beginTransaction();
                for (int i = 0; i < 10; i++) {
                    producer.send(new ProducerRecord<>("payments", 0, null, transaction + "." + i))
                            .get();
                }
                if (transaction % 2 == 0) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
    }

    private static void rollSegment(String cluster, String topic) throws Exception {
        try (var producer = producer(Map.of("bootstrap.servers", cluster))) {
            producer.send(new ProducerRecord<>(topic, 0, NOW_MS + 2 * SEGMENT_MS, "last", ""))
                    .get();
        }
    }

    private void assertTranslated() {
        InProcessCommand result = translate();
        assertThat(result.code()).as(result.output()).isZero();
    }

    private InProcessCommand translate() {
        String[] words = fromManual("sh").strip().split("\\s+", -1);
        assertThat(words[2]).isEqualTo("--bootstrap-server");
        return InProcessCommand.run(words[1], words[3], Arrays.copyOfRange(words, 4, words.length));
    }

    /** The page's first code block in a language, with this test's addresses. */
    private String fromManual(String language) {
        try {
            return Files.readString(Repository.ROOT.resolve("docs/start/back-to-kafka.md"))
                    .split("```" + language + "\n", -1)[1]
                    .split("```", -1)[0]
                    .replace("FLOTILLA:9092", flotilla)
                    .replace("KAFKA:9092", kafka.address());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** The metadata of the group's offset, and the records after it. */
    private static List<String> unread(String cluster, Group group) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", cluster,
                "group.id", group.id(),
                "enable.auto.commit", "false",
                "auto.offset.reset", "none",
                "fetch.max.wait.ms", "10",
                "isolation.level", "read_committed");
        var partition = new TopicPartition(group.topic(), 0);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(consumer.assignment()).get(partition);
            List<String> read = new ArrayList<>();
            while (consumer.position(partition) < end) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    read.add(record.key() + "=" + record.value() + " " + record.timestamp() + " " + record.headers());
                }
            }
            read.add(0, consumer.committed(consumer.assignment()).get(partition).metadata());
            return read;
        }
    }

    private static NewTopic topic(String name, Map<String, String> configs) {
        return new NewTopic(name, 2, (short) 1).configs(configs);
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static Admin admin(String cluster) {
        return Admin.create(Map.of("bootstrap.servers", cluster));
    }
}
