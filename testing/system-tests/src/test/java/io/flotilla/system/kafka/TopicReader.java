package io.flotilla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Follows partition 0 of a topic with Kafka's consumer, at one isolation level. */
final class TopicReader implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final TopicPartition partition;
    private final KafkaConsumer<String, ?> consumer;
    private final List<ConsumerRecord<String, ?>> records = new ArrayList<>();

    TopicReader(TestCluster cluster, String topic, IsolationLevel isolation, Deserializer<?> values) {
        Map<String, String> config =
                cluster.config(Map.of("isolation.level", isolation.toString(), "fetch.max.wait.ms", "100"));
        partition = new TopicPartition(topic, 0);
        consumer = new KafkaConsumer<>(Map.<String, Object>copyOf(config), new StringDeserializer(), values);
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
    }

    /** The last stable offset for read_committed; otherwise the high watermark. */
    long endOffset() {
        return consumer.endOffsets(List.of(partition), TIMEOUT).get(partition);
    }

    /** All records up to the current end offset. */
    List<ConsumerRecord<String, ?>> records() {
        long end = endOffset();
        Await.until(partition + " is read up to " + end, TIMEOUT, () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return consumer.position(partition) >= end;
        });
        return List.copyOf(records);
    }

    List<String> values() {
        return records().stream().map(record -> record.value().toString()).toList();
    }

    /** Waits until the topic has as many values as expected, and compares them. Fails if the writer exits. */
    void awaitValues(ClientProcess writer, String... expected) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            writer.assertRunning();
            List<String> values = values();
            return values.size() >= expected.length ? "" : partition + " has only " + values + "; " + writer;
        });
        assertThat(values()).as(partition.toString()).containsExactly(expected);
    }

    @Override
    public void close() {
        consumer.close();
    }
}
