package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.Segments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The batches of Flotilla's producer, on a broker with the minimum memory budget. */
@Timeout(180)
class JavaProducerBatchesTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1, Map.of("network.memory.max.bytes", "67108864", "transaction.state.log.num.partitions", "1"));

    private static final String VALUE = "event ".repeat(1_000);

    @ParameterizedTest
    @ValueSource(strings = {"gzip", "snappy", "lz4", "zstd"})
    void kafkasConsumerReceivesCommittedBatchesCompressed(String codec) {
        NODE.createTopic(new NewTopic(codec, 1, 1));
        try (var producer = new Producer(NODE.config(Map.of("compression.type", codec, "transactional.id", codec)))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(ProducerRecord.of(codec, null, "aborted " + VALUE)).join();
            producer.abortTransaction();
            producer.beginTransaction();
            send(producer, codec, 500);
            producer.commitTransaction();
        }
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                NODE.address(1),
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                "20");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(codec, 0)));
            List<String> values = new ArrayList<>();
            while (values.size() < 500) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }

            assertThat(values).hasSize(500).containsOnly(VALUE);
            assertThat(receivedBytes(consumer)).isLessThan(500.0 * VALUE.length() / 5);
        }
    }

    @Test
    void recordsThatKafkasEncodingDoesNotAllowKeepTheirOutcome() throws IOException {
        NODE.createTopic(new NewTopic("irregular", 1, 1));
        var delay = List.of(new RecordHeader("flotilla.delay.ms", ByteBuffer.allocate(1)));
        try (var producer = new Producer(NODE.config(Map.of("compression.type", "lz4")))) {
            for (long timestampMs : List.of(0L, Long.MAX_VALUE)) {
                producer.send(new ProducerRecord("irregular", 0, timestampMs, null, new byte[999], List.of()))
                        .join();
            }
            assertThatThrownBy(producer.send(new ProducerRecord("irregular", 0, 0L, null, new byte[999], delay))::join)
                    .hasMessageContainingAll("INVALID_RECORD", "flotilla.delay.ms");
        }
        assertThat(Segments.firstBatches(NODE.data(1), "irregular"))
                .map(BatchView::isKafkaEncoded)
                .containsExactly(true, false);
    }

    @Test
    void loweredMaxMessageBytesFailsNoRecordThatFits() {
        NODE.createTopic(new NewTopic("lowered", 1, 1).withConfigs(Map.of("compression.type", "uncompressed")));
        try (var producer = new Producer(
                NODE.config(Map.of("compression.type", "lz4", "batch.size", "900000", "linger.ms", "600000")))) {
            var sent = send(producer, "lowered", 1_000);
            NODE.admin()
                    .alterConfigs(Map.of(
                            ConfigResource.topic("lowered"), List.of(ConfigChange.set("max.message.bytes", "50000"))))
                    .forEach(OperationResult::orThrow);
            producer.flush();

            assertThat(sent)
                    .map(result -> result.join().offset())
                    .isEqualTo(LongStream.range(0, 1_000).boxed().toList());
        }
    }

    /** One connection may hold 12 MiB of this budget, and the producer's buffer has 32 MiB. */
    @Test
    void backlogBeyondTheMemoryBudgetWaitsInTheProducer() {
        NODE.createTopic(new NewTopic("backlog", 6, 1));
        try (var producer = new Producer(NODE.config(Map.of()))) {
            assertThat(send(producer, "backlog", 25_000))
                    .allMatch(result -> result.join().offset() >= 0);
            assertThat(producer.metrics()).containsEntry("record-retry-total", 0.0);
        }
    }

    @Test
    void closeDeliversTheRecordsOfAcksZero() {
        NODE.createTopic(new NewTopic("unacknowledged", 1, 1));
        try (var producer = new Producer(NODE.config(Map.of("acks", "0")))) {
            send(producer, "unacknowledged", 8_000);
        }

        try (var next = new Producer(NODE.config(Map.of()))) {
            assertThat(send(next, "unacknowledged", 1).get(0).join().offset()).isEqualTo(8_000);
        }
    }

    private static List<CompletableFuture<RecordMetadata>> send(Producer producer, String topic, int records) {
        ProducerRecord record = ProducerRecord.of(topic, null, VALUE);
        return IntStream.range(0, records).mapToObj(i -> producer.send(record)).toList();
    }

    private static double receivedBytes(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("incoming-byte-total"))
                .mapToDouble(metric -> (double) metric.metricValue())
                .max()
                .orElseThrow();
    }
}
