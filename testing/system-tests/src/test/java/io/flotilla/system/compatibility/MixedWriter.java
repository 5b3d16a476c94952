package io.flotilla.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes to partition 0 of a topic through a stub, and an idempotent Kafka producer and Flotilla producer per codec.
 * Remembers what was acknowledged. One thread writes; any may call {@link #written}.
 */
final class MixedWriter implements AutoCloseable {
    private static final byte[] EMPTY = {};
    private static final byte[] BINARY = {0, (byte) 0xFF, (byte) 0xC3, '\n'};

    private final String bootstrapServers;
    private final String topic;
    private final TokenPublisher publisher;
    private final List<KafkaProducer<byte[], byte[]>> kafkaProducers = new ArrayList<>();
    private final List<Producer> producers = new ArrayList<>();
    private final List<Written> written = new CopyOnWriteArrayList<>();
    private long timestampMs = System.currentTimeMillis() - 3_600_000;
    private boolean logAppendTime;
    private StubClient produceStub;

    /** An acknowledged record. The key is in hex; the text is the whole record as {@link RecordText} formats it. */
    record Written(long offset, long timestampMs, String key, String text) {}

    MixedWriter(String bootstrapServers, String topic) {
        this.bootstrapServers = bootstrapServers;
        this.topic = topic;
        this.publisher = new TokenPublisher(bootstrapServers, topic);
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

    /** Adds a Produce stub per codec, which does not retry. Only it writes compressed protobuf at every level. */
    MixedWriter withProduceStub(String leader) {
        produceStub = new StubClient(leader);
        return this;
    }

    /** Like {@link #writeEdgeCases}, through Flotilla's producers alone. */
    void writeWithJavaProducers() {
        producers.forEach(producer -> write(producer, batch(true)));
    }

    /** Writes one batch per producer, with null and empty keys and values, and keys that the next batch repeats. */
    void writeEdgeCases() {
        writeRound(() -> batch(true));
    }

    /** Like {@link #writeEdgeCases}, without the null keys that a compacted topic rejects. */
    void writeKeyedEdgeCases() {
        writeRound(() ->
                batch(true).stream().filter(record -> record.key() != null).toList());
    }

    /** Writes one batch per producer, from which compaction removes nothing. */
    void writeUniqueKeys() {
        writeRound(() -> batch(false));
    }

    List<Written> written() {
        return List.copyOf(written);
    }

    /** Writes unique keys until the leader has compacted all earlier records, and returns what its log then holds. */
    List<Written> awaitCompaction() {
        List<Written> log = written();
        Await.until("the log is compacted", Duration.ofMinutes(2), () -> {
            writeUniqueKeys(); // in released versions, only an append rolls the segment
            return JavaClientReader.read(bootstrapServers, topic, 0, log.size() - 1).stream()
                            .filter(record -> RecordText.offset(record) < log.size())
                            .count()
                    <= lastOfEachKey(log).size();
        });
        return lastOfEachKey(written());
    }

    /** Compaction also removes records without a key. */
    private static List<Written> lastOfEachKey(List<Written> log) {
        Map<String, Written> last = new HashMap<>();
        log.forEach(record -> last.put(record.key(), record));
        last.remove(RecordText.hex(null));
        return log.stream().filter(last::containsValue).toList();
    }

    private void writeRound(Supplier<List<ProducerRecord>> batches) {
        try {
            for (int i = 0; i < producers.size(); i++) {
                writeWithKafka(kafkaProducers.get(i), batches.get());
                write(producers.get(i), batches.get());
            }
            if (produceStub != null) {
                for (Codec codec : Codec.values()) {
                    produce(codec, batches.get());
                }
            }
            publish(batches.get());
        } catch (ExecutionException | InterruptedException | IOException e) {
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

    private void produce(Codec codec, List<ProducerRecord> batch) throws IOException {
        var records = new RecordBatchBuilder(codec, 0);
        batch.forEach(record -> records.add(record.timestampMs(), record.key(), record.value(), record.headers()));
        var response = produceStub.produce(StubClient.request(topic, StubClient.batch(records)));
        assertThat(response.getError().getMessage()).isEmpty();
        long offset = response.getBaseOffset();
        for (ProducerRecord record : batch) {
            remember(record, offset++, logAppendTime ? response.getAppendTimeMs() : record.timestampMs());
        }
    }

    private void publish(List<ProducerRecord> batch) {
        var results = publisher.publish(
                written.size(), batch.stream().map(MixedWriter::message).toList());
        long appendMs = logAppendTime ? storedTimestampMs(results.get(0).getOffset()) : -1;
        for (int i = 0; i < batch.size(); i++) {
            remember(
                    batch.get(i),
                    results.get(i).getOffset(),
                    logAppendTime ? appendMs : batch.get(i).timestampMs());
        }
    }

    /** Publish does not return the append time. */
    private long storedTimestampMs(long offset) {
        var partition = new TopicPartition(topic, 0);
        try (var consumer = new Consumer(Map.of("bootstrap.servers", bootstrapServers))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            return consumer.poll(Duration.ofMinutes(1)).iterator().next().timestampMs();
        }
    }

    private static PublishRecord message(ProducerRecord record) {
        var message = PublishRecord.newBuilder().setPartition(0).setTimestampMs(record.timestampMs());
        Optional.ofNullable(record.key()).map(ByteString::copyFrom).ifPresent(message::setKey);
        Optional.ofNullable(record.value()).map(ByteString::copyFrom).ifPresent(message::setValue);
        for (RecordHeader header : record.headers()) {
            var added = message.addHeadersBuilder().setKey(header.key());
            Optional.ofNullable(value(header)).map(ByteString::copyFrom).ifPresent(added::setValue);
        }
        return message.build();
    }

    private void remember(ProducerRecord record, long offset, long storedMs) {
        logAppendTime = storedMs != record.timestampMs();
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
        if (produceStub != null) {
            produceStub.close();
        }
    }
}
