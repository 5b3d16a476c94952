package io.flotilla.cli.carry;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's Java client on a topic with one partition. Used by one thread. */
final class KafkaTopicClient implements AutoCloseable {
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

    private final String topic;
    private final KafkaProducer<byte[], byte[]> producer;

    KafkaTopicClient(String bootstrapServer, String topic, String compression) {
        this.topic = topic;
        this.producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrapServer, "compression.type", compression),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    /** The callback receives null when the record is acknowledged. */
    void send(byte[] key, byte[] value, Consumer<@Nullable Throwable> callback) {
        var unused = producer.send(new ProducerRecord<>(topic, key, value), (metadata, e) -> callback.accept(e));
    }

    /** Waits until every record has been acknowledged or has failed. */
    @Override
    public void close() {
        producer.close();
    }

    /** Reads to the current end of the partition, or until no record has arrived for 30 s. */
    static void readAll(String bootstrapServer, String topic, Consumer<byte[]> values) {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrapServer, "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            while (consumer.position(partition) < end) {
                var records = consumer.poll(SILENCE_MAX);
                if (records.isEmpty()) {
                    return;
                }
                records.forEach(record -> values.accept(record.value()));
            }
        }
    }
}
