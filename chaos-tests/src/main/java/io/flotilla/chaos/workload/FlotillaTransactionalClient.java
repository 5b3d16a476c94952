package io.flotilla.chaos.workload;

import io.flotilla.chaos.history.Mop;
import io.flotilla.chaos.workload.TransactionalClient.Session;
import io.flotilla.client.Consumer;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.RecordMetadata;
import io.flotilla.client.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Transactions through Flotilla's Java client. */
final class FlotillaTransactionalClient implements TransactionalClient {
    private static final Duration POLL = Duration.ofMillis(200);

    private final Load load;
    private final Map<String, String> producerConfig;
    private final Map<String, String> consumerConfig;
    private @Nullable Consumer consumer;

    FlotillaTransactionalClient(Load load, Map<String, String> producerConfig, Map<String, String> consumerConfig) {
        this.load = load;
        this.producerConfig = producerConfig;
        this.consumerConfig = consumerConfig;
    }

    private Consumer consumer() {
        if (consumer == null) {
            consumer = new Consumer(consumerConfig);
        }
        return consumer;
    }

    @Override
    public Session newSession() {
        return new FlotillaSession();
    }

    @Override
    public List<Mop.Read> poll() {
        if (consumer().subscription().isEmpty()) {
            consumer().subscribe(List.of(load.topic()));
        }
        return Reader.reads(consumer().poll(POLL));
    }

    @Override
    public void rewind() {
        Set<TopicPartition> assigned = Set.copyOf(consumer().assignment());
        Map<TopicPartition, Long> offsets = committed(assigned);
        assigned.forEach(partition -> consumer().seek(partition, offsets.getOrDefault(partition, 0L)));
    }

    @Override
    public Map<TopicPartition, Long> committed() {
        return committed(Set.copyOf(load.partitions()));
    }

    private Map<TopicPartition, Long> committed(Set<TopicPartition> partitions) {
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        consumer()
                .committed(partitions)
                .forEach((partition, offset) -> offsets.put(partition, offset == null ? 0 : offset.offset()));
        return offsets;
    }

    @Override
    public void close() {
        if (consumer != null) {
            consumer.close();
        }
    }

    private final class FlotillaSession implements Session {
        private final Producer producer = new Producer(producerConfig);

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
            var record = new ProducerRecord(
                    partition.topic(),
                    partition.partition(),
                    null,
                    Payload.key(value),
                    Payload.encode(partition, value),
                    List.of());
            return producer.send(record).thenApply(RecordMetadata::offset);
        }

        @Override
        public void sendOffsetsToTransaction(Map<TopicPartition, Long> offsets) {
            producer.sendOffsetsToTransaction(
                    offsets.entrySet().stream()
                            .collect(Collectors.toMap(
                                    Map.Entry::getKey, offset -> new OffsetAndMetadata(offset.getValue()))),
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
