package io.flotilla.system.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Segments;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Deletion by size, by age and through DeleteRecords. The log start offset survives a leader failover. */
@Tag("process")
@Tag("ci")
class RetentionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int VALUE_BYTES = 100_000;
    private static final String SEGMENT_BYTES = Integer.toString(1 << 20);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3)
            .with(Map.of("log.retention.check.interval.ms", "500", "log.segment.delete.delay.ms", "1000"));

    @Test
    void deletionAppliesOnEveryReplicaAndSurvivesFailover() throws IOException {
        List<String> topics = List.of("sized", "aged", "emptied");
        topics.forEach(topic -> create(topic, Map.of("segment.bytes", SEGMENT_BYTES)));
        deleteBySize("sized");
        deleteByAge("aged");
        produce("emptied", 10);
        Command all = delete("""
                {"partitions": [{"topic": "emptied", "partition": 0, "offset": -1}]}""", "--output", "json");
        assertThat(all.output()).contains("\"lowWatermark\" : 10");

        killLeader(topics);

        assertThat(start("sized")).isEqualTo(30);
        assertThat(firstRead("sized")).isEqualTo(30);
        assertThat(start("aged")).isEqualTo(25);
        assertThat(produce("aged", 1)).isEqualTo(25);
        assertThat(firstRead("aged")).isEqualTo(25);
        assertThat(start("emptied")).isEqualTo(10);
        assertThat(produce("emptied", 1)).isEqualTo(10);
    }

    /** Leaves 20 of 50 records. */
    private static void deleteBySize(String topic) {
        produce(topic, 50);
        CLUSTER.awaitEqualReplicas(topic);
        CLUSTER.nodes()
                .forEach(node -> assertThat(count(topic, Segments.of(node))).isEqualTo(5));
        configure(topic, "retention.bytes", SEGMENT_BYTES);
        awaitStart(topic, start -> start == 30);
        awaitFiles(topic, 2);
    }

    /** Leaves none of 25 records. */
    private static void deleteByAge(String topic) {
        produce(topic, 25);
        configure(topic, "retention.ms", "1");
        awaitStart(topic, start -> start == 25);
        awaitFiles(topic, 1);
        configure(topic, "retention.ms", "-1");
    }

    @Test
    void deleteRecordsCommandAdvancesTheLogStartAndReportsInvalidInput() throws IOException {
        create("asked", Map.of());
        produce("asked", 10);
        Command deleted = delete("""
                {"partitions": [{"topic": "asked", "partition": 0, "offset": 4}], "version": 1}""");
        assertThat(deleted.output()).contains("LowWatermark", "deleted");
        assertThat(deleted.code()).isZero();
        assertThat(start("asked")).isEqualTo(4);
        assertThat(firstRead("asked")).isEqualTo(4);

        Command above = delete("""
                {"partitions": [{"topic": "asked", "partition": 0, "offset": 11},
                                {"topic": "asked", "partition": 7, "offset": 1},
                                {"topic": "nothing", "partition": 0, "offset": 1}]}""");
        assertThat(above.code()).isEqualTo(1);
        assertThat(above.output()).contains("OFFSET_OUT_OF_RANGE", "high watermark 10, not 11");
        assertThat(above.output()).contains("partitions 0 to 0, not 7", "topic nothing does not exist");

        assertThat(delete("{\"partitions\": [{\"topic\": \"asked\", \"partition\": 0}]}")
                        .output())
                .contains("has no offset");
        assertThat(delete("{\"partitions\": [], \"version\": 2}").output()).contains("version 2 is not supported");
        assertThat(delete("{\"partitions\": []}").output()).contains("lists no partitions");
        assertThat(delete("nonsense").output()).contains("line 1: invalid JSON");
        Command without = Command.run("delete-records", "--bootstrap-server", CLUSTER.client(1));
        assertThat(without.code()).isEqualTo(2);
        assertThat(without.output()).contains("--offset-json-file");
    }

    private static Command delete(String json, String... more) throws IOException {
        Path file = Files.writeString(CLUSTER.folder().resolve("offsets.json"), json);
        List<String> words = new ArrayList<>(List.of(
                "delete-records", "--bootstrap-server", CLUSTER.client(1), "--offset-json-file", file.toString()));
        words.addAll(List.of(more));
        return Command.run(words.toArray(String[]::new));
    }

    private static void create(String topic, Map<String, String> configs) {
        CLUSTER.createTopic(new NewTopic(topic, 0, 0, configs, Map.of(0, List.of(2, 3, 1))));
        CLUSTER.awaitFullIsr();
    }

    private static void configure(String topic, String key, String value) {
        CLUSTER.admin()
                .alterConfigs(Map.of(ConfigResource.topic(topic), List.of(ConfigChange.set(key, value))))
                .forEach(OperationResult::orThrow);
    }

    /** Returns the offset of the last record. */
    private static long produce(String topic, int records) {
        long[] last = {-1};
        try (Producer producer = new Producer(CLUSTER.config(Map.of("linger.ms", "0")))) {
            for (int i = 0; i < records; i++) {
                last[0] = producer.send(new ProducerRecord(topic, null, new byte[VALUE_BYTES]))
                        .join()
                        .offset();
            }
        }
        return last[0];
    }

    /** The topics have the same replicas, and so the same leader. */
    private static void killLeader(List<String> topics) {
        Map<String, PartitionDescription> before = new TreeMap<>();
        topics.forEach(topic -> before.put(topic, CLUSTER.awaitLeader(topic, 0)));
        NodeProcess leader = CLUSTER.node(CLUSTER.leader(topics.get(0), 0));
        leader.kill();
        before.forEach(CLUSTER::awaitOtherLeader);
        leader.start();
        CLUSTER.awaitFullIsr();
        topics.forEach(CLUSTER::awaitEqualReplicas);
    }

    private static long start(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        return Objects.requireNonNull(CLUSTER.admin()
                .listOffsets(Map.of(partition, OffsetSpec.earliest()))
                .get(partition));
    }

    private static void awaitStart(String topic, LongPredicate holds) {
        Await.until(topic + " has the expected log start offset", TIMEOUT, () -> holds.test(start(topic)));
    }

    private static long firstRead(String topic) {
        try (Consumer consumer = new Consumer(CLUSTER.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            long[] first = {-1};
            Await.until("a record of " + topic, TIMEOUT, () -> {
                consumer.poll(Duration.ofMillis(200)).stream().limit(1).forEach(record -> first[0] = record.offset());
                return first[0] >= 0;
            });
            return first[0];
        }
    }

    /** Waits until every node has at most this many segments of the topic, and none pending deletion. */
    private static void awaitFiles(String topic, int segmentsMax) {
        Await.until(
                "files of " + topic + " are gone on every node",
                TIMEOUT,
                () -> CLUSTER.nodes().stream()
                        .allMatch(node -> count(topic, Segments.of(node)) <= segmentsMax
                                && count(topic, Segments.pendingDeletion(node)) == 0));
    }

    private static long count(String topic, List<Path> files) {
        return files.stream()
                .filter(file -> file.getParent().getFileName().toString().startsWith(topic + "-0."))
                .count();
    }
}
