package io.flotilla.system.inventory;

import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;

/** Kafka's idempotent Java producer, and a group member that commits what it reads, on the plain topic. */
final class JavaApplication implements Application {
    static final String NAME = "java";

    private final Journal journal;
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;

    JavaApplication(Bootstrap cluster, Journal journal) {
        this.journal = journal;
        producer = cluster.producer(Map.of());
        consumer = cluster.consumer(Map.of("group.id", NAME, "session.timeout.ms", Bootstrap.SESSION_TIMEOUT_MS));
        consumer.subscribe(List.of(LivedInCluster.PLAIN));
    }

    @Override
    public boolean step(String value) throws Exception {
        RecordMetadata stored = producer.send(new ProducerRecord<>(LivedInCluster.PLAIN, value, value))
                .get();
        journal.published(
                Inventory.recordFact(LivedInCluster.PLAIN, value, value), stored.partition(), stored.offset());
        return consume();
    }

    /** Returns whether the member has partitions, and has committed its positions. */
    private boolean consume() {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
        records.forEach(record -> journal.delivered(fact(record), record.offset()));
        try {
            // Without offsets, commitSync skips a partition whose position awaits validation by a new leader.
            consumer.commitSync(records.nextOffsets(), Bootstrap.OUTAGE);
            consumer.commitSync(Bootstrap.OUTAGE);
        } catch (CommitFailedException | RebalanceInProgressException rejoining) {
            return false;
        }
        records.forEach(record -> journal.finished(fact(record), record.offset()));
        return !consumer.assignment().isEmpty();
    }

    private static String fact(ConsumerRecord<String, String> record) {
        return Inventory.recordFact(record.topic(), record.key(), record.value());
    }

    @Override
    public void finish() {
        Map<TopicPartition, Long> ends = consumer.endOffsets(LivedInCluster.partitions(LivedInCluster.PLAIN));
        Await.until(
                "the Java consumer commits " + ends,
                Bootstrap.TIMEOUT,
                () -> consume()
                        && ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) == end.getValue()));
        ends.forEach((partition, end) -> journal.acknowledged("offset " + NAME + " " + partition, end.toString()));
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        consumer.close();
    }
}
