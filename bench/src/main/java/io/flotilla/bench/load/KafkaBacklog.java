package io.flotilla.bench.load;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Writes a backlog into closed segments, with Kafka's producer. The records are older than {@link #SEGMENT_MS}, so a
 * last, current record in each partition rolls its segment.
 *
 * @param compacted whether to write each key twice in a row, with lz4, so that the cleaner must rewrite every batch;
 *     otherwise batches hold two records without keys
 */
public record KafkaBacklog(String bootstrap, String topic, int partitions, boolean compacted) {
    /** The {@code segment.ms} that the topic needs. */
    public static final long SEGMENT_MS = 24 * 3_600_000L;

    /** Writes as many records as leave {@code records} in the topic, after compaction if it is compacted. */
    public void write(long records, LongFunction<byte[]> values, long nowMs, LoadProducer.Done done) {
        long old = (records - partitions) * (compacted ? 2 : 1);
        long oldMs = nowMs - 2 * SEGMENT_MS;
        Map<String, String> settings =
                compacted ? Map.of("compression.type", "lz4") : twoRecordBatches(values.apply(0).length);
        try (KafkaProducer<byte[], byte[]> producer = KafkaLoad.newProducer(bootstrap, settings)) {
            for (long i = 0; i < old + partitions; i++) {
                if (i == old) {
                    producer.flush();
                }
                long id = i < old ? i / 2 : i;
                byte[] key = compacted ? Long.toString(id).getBytes(StandardCharsets.US_ASCII) : null;
                var unused = producer.send(
                        new ProducerRecord<>(
                                topic, (int) (id % partitions), i < old ? oldMs : nowMs, key, values.apply(i)),
                        (metadata, failure) -> done.ended(failure));
            }
        }
    }

    /**
     * A request holds one batch per partition, so the backlog takes thousands of them, and idempotence would allow only
     * five in flight.
     */
    private static Map<String, String> twoRecordBatches(int valueBytes) {
        return Map.of(
                "batch.size", Integer.toString(3 * valueBytes), // a third record does not fit
                "enable.idempotence", "false",
                "acks", "1",
                "max.in.flight.requests.per.connection", "64",
                "buffer.memory", Integer.toString(4 << 20));
    }

    /** Whether the cleaner has replaced the closed segment of every partition, which removes offset 0. */
    public boolean isCleaned() {
        try (KafkaConsumer<byte[], byte[]> consumer =
                KafkaLoad.newConsumer(bootstrap, Map.of("max.partition.fetch.bytes", "1"))) {
            return IntStream.range(0, partitions).allMatch(index -> {
                List<TopicPartition> partition = List.of(new TopicPartition(topic, index));
                consumer.assign(partition);
                consumer.seekToBeginning(partition);
                var records = consumer.poll(Duration.ofSeconds(10)).iterator();
                return records.hasNext() && records.next().offset() > 0;
            });
        }
    }
}
