package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.FlotillaCluster;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's transactional producer and read_committed consumer against a broker in this process. */
class KafkaTransactionsTest {
    @RegisterExtension
    static final FlotillaCluster CLUSTER =
            FlotillaCluster.inProcess().withConfig("transaction.state.log.num.partitions", "3");

    private static final Duration POLL = Duration.ofMillis(50);

    @Test
    @Tag("smoke")
    void readCommittedSkipsAnAbortedTransactionAndStopsAtAnOpenOne() {
        CLUSTER.createTopic("mixed", 1);
        try (var producer = producer("mixed", 60_000)) {
            send(producer, "mixed", "first");
            producer.commitTransaction();
            send(producer, "mixed", "aborted");
            producer.abortTransaction();
            send(producer, "mixed", "second");
            producer.commitTransaction();
            send(producer, "mixed", "open");

            assertThat(read("mixed", "read_committed", 6)).containsExactly("first", "second");
            assertThat(read("mixed", "read_uncommitted", 7)).containsExactly("first", "aborted", "second", "open");

            producer.commitTransaction();
            assertThat(read("mixed", "read_committed", 8)).containsExactly("first", "second", "open");
        }
    }

    @Test
    void fetchThatFindsOnlyAbortedRecordsBeforeAnOpenTransactionWaits() throws IOException {
        CLUSTER.createTopic("blocked", 1);
        try (var aborted = producer("blocked-1", 60_000);
                var open = producer("blocked-2", 60_000);
                var socket = new KafkaSocket(CLUSTER.bootstrapServers())) {
            send(aborted, "blocked", "aborted");
            send(open, "blocked", "open");
            aborted.abortTransaction();
            assertThat(read("blocked", "read_committed", 1)).isEmpty();

            socket.send(
                    KafkaRequests.fetch("blocked", Uuid.ZERO_UUID, 0)
                            .setIsolationLevel((byte) 1)
                            .setMaxWaitMs(600_000),
                    12);
            open.commitTransaction();

            var partition = socket.receive(FetchResponseData.class)
                    .responses()
                    .get(0)
                    .partitions()
                    .get(0);
            assertThat(((MemoryRecords) partition.records()).records())
                    .extracting(record -> record.offset())
                    .containsExactly(1L, 2L, 3L);
        }
    }

    @Test
    void successorAbortsAndFencesItsPredecessor() {
        CLUSTER.createTopic("fenced", 1);
        try (var first = producer("fenced", 60_000)) {
            send(first, "fenced", "zombie");
            try (var second = producer("fenced", 60_000)) {
                send(second, "fenced", "successor");
                second.commitTransaction();
            }

            assertThatThrownBy(first::commitTransaction).isInstanceOf(ProducerFencedException.class);
            assertThat(read("fenced", "read_committed", 4)).containsExactly("successor");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void commitAfterTheTimeoutIsFenced(int protocolVersion) throws Exception {
        String name = "slow-" + protocolVersion;
        CLUSTER.createTopic(name, 1);
        try (var producer = producer(name, 1_000)) {
            if (protocolVersion == 1) {
                useFirstProtocol(producer);
            }
            send(producer, name, "late");

            assertThat(read(name, "read_committed", 2)).isEmpty();
            assertThatThrownBy(producer::commitTransaction).isInstanceOf(ProducerFencedException.class);
        }
    }

    /** Kafka's producer has no config for this: it takes the highest version that the cluster has. */
    private static void useFirstProtocol(KafkaProducer<?, ?> producer) throws ReflectiveOperationException {
        Field manager = KafkaProducer.class.getDeclaredField("transactionManager");
        Field enabled = manager.getType().getDeclaredField("isTransactionV2Enabled");
        manager.setAccessible(true);
        enabled.setAccessible(true);
        enabled.setBoolean(manager.get(producer), false);
    }

    @Test
    void offsetsTakeEffectOnlyWhenTheirTransactionCommits() {
        CLUSTER.createTopic("input", 1);
        var input = new TopicPartition("input", 0);
        try (var producer = producer("offsets", 60_000);
                var consumer = consumer("read_committed")) {
            ConsumerGroupMetadata group = consumer.groupMetadata();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(5)), group);
            producer.commitTransaction();
            assertThat(consumer.committed(Set.of(input)).get(input).offset()).isEqualTo(5);

            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(input, new OffsetAndMetadata(9)), group);
            assertThatThrownBy(() -> consumer.committed(Set.of(input), Duration.ofMillis(300)))
                    .isInstanceOf(TimeoutException.class);

            producer.abortTransaction();
            assertThat(consumer.committed(Set.of(input)).get(input).offset()).isEqualTo(5);
        }
    }

    private static KafkaProducer<String, String> producer(String id, int timeoutMs) {
        var producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        CLUSTER.bootstrapServers(),
                        "transactional.id",
                        id,
                        "transaction.timeout.ms",
                        timeoutMs),
                new StringSerializer(),
                new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    /** Begins a transaction, and leaves it open with one acknowledged record. */
    private static void send(KafkaProducer<String, String> producer, String topic, String value) {
        producer.beginTransaction();
        var sent = producer.send(new ProducerRecord<>(topic, value));
        producer.flush();
        assertThat(sent).succeedsWithin(Duration.ZERO);
    }

    private static KafkaConsumer<String, String> consumer(String isolation) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        CLUSTER.bootstrapServers(),
                        "group.id",
                        "reader",
                        "enable.auto.commit",
                        false,
                        "isolation.level",
                        isolation,
                        "fetch.max.wait.ms",
                        50),
                new StringDeserializer(),
                new StringDeserializer());
    }

    /** Reads until the consumer's position has reached the offset, which must then be its end offset. */
    private static List<String> read(String topic, String isolation, long endOffset) {
        var partition = new TopicPartition(topic, 0);
        List<String> values = new ArrayList<>();
        try (var consumer = consumer(isolation)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            while (consumer.position(partition) < endOffset) {
                consumer.poll(POLL).forEach(record -> values.add(record.value()));
            }
            assertThat(consumer.endOffsets(List.of(partition))).containsEntry(partition, endOffset);
        }
        return values;
    }
}
