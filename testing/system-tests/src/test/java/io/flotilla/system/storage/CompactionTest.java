package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A compacted topic keeps the last value of each key, even if brokers are killed during compaction. */
@Tag("process")
@Tag("ci")
class CompactionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int KEYS = 50;
    private static final int VALUE_CHARS = 20_000;
    private static final String CLEANER_CHECKPOINT = "cleaner-offset-checkpoint";

    @RegisterExtension
    static final TestCluster CLUSTER =
            TestCluster.ofNodes(3).with(Map.of("log.cleaner.backoff.ms", "100", "log.segment.delete.delay.ms", "500"));

    /** The last value written to each key; null is a tombstone. */
    private final Map<String, String> model = new TreeMap<>();

    private int written;

    @Test
    void lastValuesSurviveLeaderKillsAndReachAFollowerThatWasDown() {
        create("values");
        update("values", 300);
        awaitCleaned("values", 3);
        assertThat(read("values")).isEqualTo(liveValues());

        PartitionDescription before = CLUSTER.awaitLeader("values", 0);
        int stopped = before.replicas().stream()
                .filter(id -> id != before.leader())
                .findFirst()
                .orElseThrow();
        CLUSTER.node(stopped).kill();
        for (int round = 0; round < 2; round++) {
            update("values", 150);
            int leader = CLUSTER.awaitLeader("values", 0).leader();
            CLUSTER.node(leader).kill(); // possibly during a compaction
            CLUSTER.node(leader).start();
            CLUSTER.awaitLeader("values", 0);
        }
        update("values", 150);
        CLUSTER.node(stopped).start();
        CLUSTER.awaitFullIsr();
        assertThat(CLUSTER.awaitEqualReplicas("values")).hasSize(3);
        assertThat(read("values")).isEqualTo(liveValues());

        PartitionDescription last = CLUSTER.awaitLeader("values", 0);
        CLUSTER.node(last.leader()).kill();
        CLUSTER.awaitOtherLeader("values", last);
        assertThat(read("values")).isEqualTo(liveValues());
        CLUSTER.node(last.leader()).start();
        CLUSTER.awaitFullIsr();
    }

    @Test
    void recordWithoutAKeyIsRejected() {
        create("keyed");
        try (Producer producer = new Producer(CLUSTER.config(Map.of("compression.type", "zstd")))) {
            CompletableFuture<?> refused = producer.send(new ProducerRecord("keyed", null, new byte[1_000]));
            producer.flush();
            assertThat(refused)
                    .failsWithin(TIMEOUT)
                    .withThrowableOfType(ExecutionException.class)
                    .havingCause()
                    .isInstanceOfSatisfying(
                            FlotillaException.class,
                            e -> assertThat(e.error().code()).isEqualTo(ErrorCode.INVALID_RECORD));
        }
    }

    private static void create(String topic) {
        CLUSTER.createTopic(new NewTopic(
                topic,
                1,
                3,
                Map.of(
                        "cleanup.policy", "compact",
                        "segment.bytes", Integer.toString(1 << 20),
                        "min.cleanable.dirty.ratio", "0.01",
                        "delete.retention.ms", "100"),
                Map.of()));
        CLUSTER.awaitFullIsr();
    }

    /** Writes values and tombstones, and waits for all acknowledgements. */
    private void update(String topic, int records) {
        try (Producer producer = new Producer(CLUSTER.config(Map.of("compression.type", "lz4")))) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int i = 0; i < records; i++) {
                String key = "key" + written * 7 % KEYS;
                String value = written % 9 == 4 ? null : written + " " + noise(written);
                model.put(key, value);
                sent.add(producer.send(new ProducerRecord(topic, bytes(key), value == null ? null : bytes(value))));
                written++;
            }
            producer.flush();
            sent.forEach(CompletableFuture::join);
        }
    }

    /** Random text that compresses poorly. */
    private static String noise(int seed) {
        StringBuilder text = new StringBuilder(VALUE_CHARS);
        new Random(seed).ints(VALUE_CHARS, ' ', '~').forEach(letter -> text.append((char) letter));
        return text.toString();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private Map<String, String> liveValues() {
        Map<String, String> liveValues = new HashMap<>(model);
        liveValues.values().removeIf(value -> value == null);
        return liveValues;
    }

    /** Reads the whole topic and returns the latest value of each key that is not deleted. */
    private Map<String, String> read(String topic) {
        Map<String, String> found = new HashMap<>();
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(partition));
            Await.until("all of " + topic + " is read", TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> {
                    String key = new String(record.key(), StandardCharsets.UTF_8);
                    if (record.value() == null) {
                        found.remove(key);
                    } else {
                        found.put(key, new String(record.value(), StandardCharsets.UTF_8));
                    }
                });
                return consumer.position(partition) >= written;
            });
        }
        return found;
    }

    private static void awaitCleaned(String topic, int nodes) {
        Await.until(
                nodes + " nodes have cleaned " + topic,
                TIMEOUT,
                () -> CLUSTER.nodes().stream()
                                .filter(node -> Segments.of(node, topic + "-0").stream()
                                        .anyMatch(file -> Files.exists(file.resolveSibling(CLEANER_CHECKPOINT))))
                                .count()
                        == nodes);
    }
}
