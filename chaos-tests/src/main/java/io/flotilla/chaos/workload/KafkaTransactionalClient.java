package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.workload.TransactionalClient.Session;
import io.flotilla.client.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Transactions through Kafka's Java client, with a classic group. */
final class KafkaTransactionalClient implements TransactionalClient {
    private static final Duration POLL = Duration.ofMillis(200);

    /** The shortest session that brokers allow, so that a failover ends with a quick rebalance. */
    private static final Map<String, String> SESSION =
            Map.of("session.timeout.ms", "6000", "heartbeat.interval.ms", "1000");

    private final Load load;
    private final Map<String, Object> producerConfig;
    private final Map<String, Object> consumerConfig;
    private @Nullable KafkaConsumer<byte[], byte[]> consumer;

    /** @param overrides settings for both the producers and the consumer */
    KafkaTransactionalClient(
            Load load,
            Map<String, String> producerConfig,
            Map<String, String> consumerConfig,
            Map<String, String> overrides) {
        this.load = load;
        this.producerConfig = new HashMap<>(producerConfig);
        this.producerConfig.putAll(overrides);
        this.consumerConfig = new HashMap<>(consumerConfig);
        this.consumerConfig.putAll(SESSION);
        this.consumerConfig.putAll(overrides);
    }

    private KafkaConsumer<byte[], byte[]> consumer() {
        if (consumer == null) {
            consumer = new KafkaConsumer<>(consumerConfig, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }
        return consumer;
    }

    @Override
    public Session newSession() {
        return new KafkaSession();
    }

    @Override
    public List<Mop.Read> poll() {
        if (consumer().subscription().isEmpty()) {
            consumer().subscribe(List.of(load.topic()));
        }
        return KafkaWorkloads.reads(consumer().poll(POLL));
    }

    @Override
    public void rewind() {
        var assigned = consumer().assignment();
        committed(load.partitions().stream()
                        .filter(partition -> assigned.contains(KafkaWorkloads.kafka(partition)))
                        .toList())
                .forEach((partition, offset) -> consumer().seek(KafkaWorkloads.kafka(partition), offset));
    }

    @Override
    public Map<TopicPartition, Long> committed() {
        return committed(load.partitions());
    }

    private Map<TopicPartition, Long> committed(List<TopicPartition> partitions) {
        var found = consumer()
                .committed(partitions.stream().map(KafkaWorkloads::kafka).collect(Collectors.toSet()));
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata offset = found.get(KafkaWorkloads.kafka(partition));
            offsets.put(partition, offset == null ? 0 : offset.offset());
        }
        return offsets;
    }

    @Override
    public void close() {
        if (consumer != null) {
            consumer.close();
        }
    }

    private final class KafkaSession implements Session {
        private final KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(producerConfig, new ByteArraySerializer(), new ByteArraySerializer());

        @Override
        public void initTransactions() {
            producer.initTransactions();
        }

        @Override
        public void beginTransaction() {
            producer.beginTransaction();
        }

        @Override
        public CompletableFuture<Long> send(TopicPartition partition, long value) {
            CompletableFuture<Long> offset = new CompletableFuture<>();
            var record = new ProducerRecord<>(
                    partition.topic(), partition.partition(), Payload.key(value), Payload.encode(partition, value));
            var unused = producer.send(record, (metadata, failure) -> {
                if (failure == null) {
                    offset.complete(metadata.offset());
                } else {
                    offset.completeExceptionally(failure);
                }
            });
            return offset;
        }

        @Override
        public void sendOffsetsToTransaction(Map<TopicPartition, Long> offsets) {
            producer.sendOffsetsToTransaction(
                    offsets.entrySet().stream()
                            .collect(Collectors.toMap(
                                    offset -> KafkaWorkloads.kafka(offset.getKey()),
                                    offset -> new OffsetAndMetadata(offset.getValue()))),
                    consumer().groupMetadata());
        }

        @Override
        public void commitTransaction() {
            producer.commitTransaction();
        }

        @Override
        public void abortTransaction() {
            producer.abortTransaction();
        }

        @Override
        public void close() {
            producer.close(Duration.ZERO);
        }
    }
}
