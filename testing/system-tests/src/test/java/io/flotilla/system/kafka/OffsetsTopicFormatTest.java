package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.ApacheKafka;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Repository;
import io.flotilla.testkit.internal.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.MessageFormatter;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka's consumer reads {@code __consumer_offsets}, and Kafka's own formatters decode it. */
@Tag("process")
class OffsetsTopicFormatTest {
    private static final TopicPartition OFFSETS = new TopicPartition("__consumer_offsets", 0);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(50);

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "log.cleaner.backoff.ms",
                    "100",
                    "group.initial.rebalance.delay.ms",
                    "0",
                    "transaction.state.log.num.partitions",
                    "1"));

    private static URLClassLoader kafkaTools;

    @BeforeAll
    static void loadKafkaTools() throws IOException {
        ApacheKafka.assumeDownloaded();
        List<URL> jars = new ArrayList<>();
        try (var files = Files.newDirectoryStream(Repository.ROOT.resolve("target/kafka/lib"))) {
            for (Path jar : files) {
                jars.add(jar.toUri().toURL());
            }
        }
        kafkaTools = new URLClassLoader(jars.toArray(URL[]::new), MessageFormatter.class.getClassLoader());
        NODE.createOffsetsTopic();
    }

    @AfterAll
    static void closeKafkaTools() throws IOException {
        if (kafkaTools != null) {
            kafkaTools.close();
        }
    }

    @Test
    void aDeletedTopicGetsATombstoneUnderItsName() throws Exception {
        TopicPartition partition = createTopic("deleted", 1);
        long beforeMs = System.currentTimeMillis();
        commit("gröup", Map.of(partition, new OffsetAndMetadata(42, Optional.of(0), "note")));
        JsonNode commit = read("Offsets", "gröup").get(0);
        assertThat(commit.at("/key/data").toString())
                .isEqualTo("{\"group\":\"gröup\",\"topic\":\"deleted\",\"partition\":0}");
        assertThat(commit.at("/value/data").toString())
                .startsWith("{\"offset\":42,\"leaderEpoch\":0,\"metadata\":\"note\"");
        assertThat(commit.at("/value/data/commitTimestamp").asLong()).isGreaterThan(beforeMs - TIMEOUT.toMillis());

        try (var admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)))) {
            admin.deleteTopics(List.of("deleted")).all().get();
        }

        Await.until(
                "the tombstone",
                TIMEOUT,
                () -> last("Offsets", "gröup").get("value").isNull());
        assertThat(last("Offsets", "gröup").get("key")).isEqualTo(commit.get("key"));
    }

    @Test
    void onlyACommittedTransactionShowsItsOffsets() {
        TopicPartition partition = createTopic("input", 1);
        Map<String, Object> config = Map.of("bootstrap.servers", NODE.address(1), "transactional.id", "processor");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var consumer = consumer("transactional")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(1)), consumer.groupMetadata());
            assertThat(offsets("transactional")).isEmpty();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(2)), consumer.groupMetadata());
            producer.commitTransaction();
        }
        Await.until("the commit", TIMEOUT, () -> !offsets("transactional").isEmpty());
        assertThat(offsets("transactional")).containsExactly(2L);
    }

    @Test
    void aClassicGroupShowsItsMembersAndThenItsDeletion() throws Exception {
        TopicPartition partition = createTopic("subscribed", 1);
        try (var consumer = consumer("classic")) {
            consumer.subscribe(List.of(partition.topic()));
            Await.until(
                    "the assignment",
                    TIMEOUT,
                    () -> consumer.poll(POLL).isEmpty()
                            && !consumer.assignment().isEmpty());
            JsonNode group = last("GroupMetadata", "classic").at("/value/data");
            assertThat(group.get("protocol").asText()).isEqualTo("range");
            assertThat(group.at("/members/0/memberId").asText())
                    .isEqualTo(consumer.groupMetadata().memberId());
            assertThat(group.at("/members/0/clientHost").asText()).isEqualTo("/127.0.0.1");
            assertThat(group.at("/members/0/sessionTimeout").asInt()).isEqualTo(45_000);
            assertThat(group.at("/members/0/assignment").binaryValue())
                    .asString(StandardCharsets.ISO_8859_1)
                    .contains("subscribed");
        }
        Await.until(
                "an empty group",
                TIMEOUT,
                () -> last("GroupMetadata", "classic").at("/value/data/leader").isNull());
        try (var admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)))) {
            admin.deleteConsumerGroups(List.of("classic")).all().get();
        }
        assertThat(last("GroupMetadata", "classic").get("value").isNull()).isTrue();
    }

    @Test
    void aLargeBatchArrivesWholeBeforeAndAfterCompaction() {
        int partitions = 300;
        TopicPartition first = createTopic("wide", partitions);
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        for (int i = 0; i < partitions; i++) {
            commits.put(new TopicPartition("wide", i), new OffsetAndMetadata(i, "m".repeat(4_000)));
        }
        commit("large", commits);
        assertThat(offsets("large"))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.range(0, partitions).boxed().toList());

        commit("large", Map.of(first, new OffsetAndMetadata(partitions)));
        Await.until("compaction", TIMEOUT, () -> {
            commit("rolls-segments", commits);
            return !offsets("large").contains(0L);
        });

        assertThat(offsets("large"))
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, partitions).boxed().toList());
    }

    private static TopicPartition createTopic(String name, int partitions) {
        NODE.createTopic(new NewTopic(name, partitions, 1));
        return new TopicPartition(name, 0);
    }

    private static KafkaConsumer<byte[], byte[]> consumer(String group) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                NODE.address(1),
                "group.id",
                group,
                "enable.auto.commit",
                false,
                "fetch.max.wait.ms",
                20);
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static void commit(String group, Map<TopicPartition, OffsetAndMetadata> offsets) {
        try (var consumer = consumer(group)) {
            consumer.commitSync(offsets);
        }
    }

    private static List<Long> offsets(String group) {
        return read("Offsets", group).stream()
                .map(record -> record.at("/value/data/offset").asLong())
                .toList();
    }

    private static JsonNode last(String formatter, String group) {
        List<JsonNode> records = read(formatter, group);
        return records.get(records.size() - 1);
    }

    private static List<JsonNode> read(String formatterName, String group) {
        var output = new ByteArrayOutputStream();
        try (var consumer = consumer("monitor");
                var formatter = (MessageFormatter) kafkaTools
                        .loadClass("org.apache.kafka.tools.consumer." + formatterName + "MessageFormatter")
                        .getConstructor()
                        .newInstance()) {
            consumer.assign(List.of(OFFSETS));
            consumer.seekToBeginning(List.of(OFFSETS));
            long end = consumer.endOffsets(List.of(OFFSETS)).get(OFFSETS);
            for (long next = 0; next < end; ) {
                var records = consumer.poll(TIMEOUT);
                assertThat(consumer.position(OFFSETS)).isGreaterThan(next);
                records.forEach(
                        record -> formatter.writeTo(record, new PrintStream(output, true, StandardCharsets.UTF_8)));
                next = consumer.position(OFFSETS);
            }
            return new ObjectMapper()
                    .readerFor(JsonNode.class).<JsonNode>readValues(output.toByteArray()).readAll().stream()
                            .filter(record ->
                                    record.at("/key/data/group").asText().equals(group))
                            .toList();
        } catch (ReflectiveOperationException | IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
