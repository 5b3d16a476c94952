package io.flotilla.system.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A broker with default settings holds 20 topics of 1,000 partitions, nearly as many as its heap permits. Prints the
 * time of each step. For 100,000 partitions in 2 GiB, with 20,000 file descriptors:
 * {@code -Dflotilla.process.topics=100}.
 */
@Tag("process")
class PartitionCapacityTest {
    private static final int TOPICS = Integer.getInteger("flotilla.process.topics", 20);

    /** The default of max.broker.partitions is one per 16 KiB beyond 256 MiB; the topics take 87 % of that. */
    private static final int HEAP_MIB = 256 + TOPICS * 1_792 / 100;

    private static final int DESCRIPTORS = Math.max(1_024, TOPICS * 200);
    private static final int PARTITIONS = 1_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Clock CLOCK = new SystemClock();

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1);

    static {
        CLUSTER.node(1)
                .withDescriptorLimit(DESCRIPTORS)
                .withJvmOptions(List.of("-Xms" + HEAP_MIB + "m", "-Xmx" + HEAP_MIB + "m"));
    }

    private final List<String> topics =
            IntStream.range(0, TOPICS).mapToObj(number -> "many-" + number).toList();
    private final NodeProcess node = CLUSTER.node(1);
    private long lapAtNanos = CLOCK.nanos();

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void everyPartitionServesItsRecordAfterAKill() {
        for (String topic : topics) {
            CLUSTER.admin()
                    .createTopics(List.of(new NewTopic(topic, PARTITIONS, 1)))
                    .forEach(TopicResult::orThrow);
        }
        awaitReplicas();
        lap("create");
        writeOneRecordEach(topics, 0);
        lap("first record");

        node.kill();
        node.start();
        awaitReplicas();
        lap("restart after kill -9");
        topics.forEach(PartitionCapacityTest::readWithOwnClient);
        lap("read, topic by topic");
        List<String> tenth =
                topics.stream().filter(topic -> topic.endsWith("0")).toList();
        readWithKafkaClient(tenth);
        lap("Kafka consumer of a tenth");
        writeOneRecordEach(tenth, 1);
        lap("second record, in a tenth");

        long heapMib = node.heapMibAfterCollection();
        assertThat(heapMib).as("MiB of live heap").isLessThan(64 + TOPICS * 960 / 100);
        lap("full collection, to " + heapMib + " MiB");
        List<File> folders = List.of(node.data().toFile().listFiles((parent, name) -> name.contains("0-")));
        assertThat(folders).hasSize(tenth.size() * PARTITIONS);
        CLUSTER.admin().deleteTopics(tenth).forEach(TopicResult::orThrow);
        Await.until("the logs are deleted", TIMEOUT, () -> folders.stream().noneMatch(File::exists));
        lap("delete a tenth");
        node.handle().destroy();
        node.awaitExit(TIMEOUT);
        assertThat(node.data().resolve(".clean-stop")).exists();
        lap("clean shutdown");
    }

    private static void awaitReplicas() {
        CLUSTER.awaitReady(1);

        Await.until(
                "every replica runs",
                TIMEOUT,
                () -> Scrape.of(CLUSTER.http(1)).value("flotilla_leader_count") >= TOPICS * PARTITIONS);
    }

    private static void writeOneRecordEach(List<String> topics, long expectedOffset) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            for (String topic : topics) {
                var sent = IntStream.range(0, PARTITIONS)
                        .mapToObj(partition -> producer.send(new ProducerRecord(
                                topic,
                                partition,
                                null,
                                null,
                                value(topic, partition).getBytes(UTF_8),
                                List.of())))
                        .toList();
                sent.forEach(result -> assertThat(result.join().offset()).isEqualTo(expectedOffset));
            }
        }
    }

    private static void readWithOwnClient(String topic) {
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(topic, partition))
                    .toList());
            Set<String> seen = new HashSet<>();
            while (seen.size() < PARTITIONS) {
                consumer.poll(POLL)
                        .forEach(record -> check(seen, topic, record.partition(), new String(record.value(), UTF_8)));
            }
        }
    }

    private static void readWithKafkaClient(List<String> topics) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                CLUSTER.client(1),
                "auto.offset.reset",
                "earliest",
                "max.poll.records",
                100_000,
                "metric.reporters",
                "");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var all = new ArrayList<org.apache.kafka.common.TopicPartition>();
            topics.forEach(topic -> IntStream.range(0, PARTITIONS)
                    .forEach(partition -> all.add(new org.apache.kafka.common.TopicPartition(topic, partition))));
            consumer.assign(all);
            Set<String> seen = new HashSet<>();
            while (seen.size() < all.size()) {
                consumer.poll(POLL).forEach(record -> check(seen, record.topic(), record.partition(), record.value()));
            }
        }
    }

    private static void check(Set<String> seen, String topic, int partition, String value) {
        assertThat(value).isEqualTo(value(topic, partition));
        assertThat(seen.add(value)).as("%s is read once", value).isTrue();
    }

    private static String value(String topic, int partition) {
        return topic + "/" + partition;
    }

    private void lap(String step) {
        System.out.printf("many partitions: %-30s %6d ms%n", step, (CLOCK.nanos() - lapAtNanos) / 1_000_000);
        lapAtNanos = CLOCK.nanos();
    }
}
