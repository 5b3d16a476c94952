package io.flotilla.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes to partition 0 of a topic through an idempotent Kafka producer and Flotilla producer per codec, and remembers
 * what was acknowledged. One thread writes; any may call {@link #written}.
 */
final class MixedWriter implements AutoCloseable {
    private static final byte[] EMPTY = {};
    private static final byte[] BINARY = {0, (byte) 0xFF, (byte) 0xC3, '\n'};

    private final String topic;
    private final List<KafkaProducer<byte[], byte[]>> kafkaProducers = new ArrayList<>();
    private final List<Producer> producers = new ArrayList<>();
    private final List<Written> written = new CopyOnWriteArrayList<>();
    private long timestampMs = System.currentTimeMillis() - 3_600_000;

    /** An acknowledged record. The key is in hex; the text is the whole record as {@link RecordText} formats it. */
    record Written(long offset, long timestampMs, String key, String text) {}

    MixedWriter(String bootstrapServers, String topic) {
        this.topic = topic;
        for (Codec codec : Codec.values()) {
            Map<String, Object> config = Map.of(
                    "bootstrap.servers",
                    bootstrapServers,
                    "compression.type",
                    codec.name().toLowerCase(Locale.ROOT),
                    "linger.ms",
                    "10000"); // flush ends a batch
            kafkaProducers.add(new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer()));
            producers.add(new Producer(config));
        }
    }

    /** Writes one batch per producer, with null and empty keys and values, and keys that the next batch repeats. */
    void writeEdgeCases() {
        writeRound(true);
    }

    /** Writes one batch per producer, from which compaction removes nothing. */
    void writeUniqueKeys() {
        writeRound(false);
    }

    List<Written> written() {
        return List.copyOf(written);
    }

    private void writeRound(boolean edgeCases) {
        try {
            for (int i = 0; i < producers.size(); i++) {
                writeWithKafka(kafkaProducers.get(i), batch(edgeCases));
                write(producers.get(i), batch(edgeCases));
            }
        } catch (ExecutionException | InterruptedException e) {
            throw new AssertionError("a record of " + topic + " was not acknowledged", e);
        }
    }

    private List<ProducerRecord> batch(boolean edgeCases) {
        timestampMs += 100;
        List<RecordHeader> headers = List.of(
                new RecordHeader("caffè", ByteBuffer.wrap(BINARY)),
                new RecordHeader("", ByteBuffer.wrap(EMPTY)),
                new RecordHeader("caffè", null));
        byte[] compressible = ("at " + timestampMs + " ").repeat(20).getBytes(UTF_8);
        List<ProducerRecord> records = new ArrayList<>();
        records.add(record(10, uniqueKey("a"), compressible, headers));
        records.add(record(0, uniqueKey("b"), EMPTY, List.of())); // a negative timestamp delta
        if (edgeCases) {
            records.add(record(20, null, null, List.of()));
            records.add(record(30, EMPTY, BINARY, headers));
            records.add(record(40, uniqueKey("tombstone"), null, headers));
            records.add(record(50, BINARY, compressible, List.of()));
        }
        records.add(record(60, uniqueKey("c"), BINARY, List.of()));
        return records;
    }

    private byte[] uniqueKey(String name) {
        return (name + timestampMs).getBytes(UTF_8);
    }

    private ProducerRecord record(int laterMs, byte[] key, byte[] value, List<RecordHeader> headers) {
        return new ProducerRecord(topic, 0, timestampMs + laterMs, key, value, headers);
    }

    private void writeWithKafka(KafkaProducer<byte[], byte[]> producer, List<ProducerRecord> batch)
            throws ExecutionException, InterruptedException {
        List<Future<RecordMetadata>> results = new ArrayList<>();
        for (ProducerRecord record : batch) {
            var converted = new org.apache.kafka.clients.producer.ProducerRecord<>(
                    topic, 0, record.timestampMs(), record.key(), record.value());
            record.headers().forEach(header -> converted.headers().add(header.key(), value(header)));
            results.add(producer.send(converted));
        }
        producer.flush();
        for (int i = 0; i < batch.size(); i++) {
            RecordMetadata result = results.get(i).get();
            remember(batch.get(i), result.offset(), result.timestamp());
        }
    }

    private void write(Producer producer, List<ProducerRecord> batch) {
        var results = batch.stream().map(producer::send).toList();
        producer.flush();
        for (int i = 0; i < batch.size(); i++) {
            var result = results.get(i).join();
            remember(batch.get(i), result.offset(), result.timestampMs());
        }
    }

    private void remember(ProducerRecord record, long offset, long storedMs) {
        List<String> headers = record.headers().stream()
                .map(header -> RecordText.header(header.key(), value(header)))
                .toList();
        String text = RecordText.of(offset, storedMs, record.key(), record.value(), headers);
        written.add(new Written(offset, storedMs, RecordText.hex(record.key()), text));
    }

    @SuppressWarnings("ByteBufferBackingArray") // each wraps a whole array
    private static byte[] value(RecordHeader header) {
        return header.value() == null ? null : header.value().array();
    }

    @Override
    public void close() {
        kafkaProducers.forEach(KafkaProducer::close);
        producers.forEach(Producer::close);
    }
}
