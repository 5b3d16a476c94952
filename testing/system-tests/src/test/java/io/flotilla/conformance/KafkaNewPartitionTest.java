package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewPartitions;
import io.flotilla.client.NewTopic;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka's consumer with its defaults: the classic protocol, and {@code auto.offset.reset=latest}. */
@Tag("system")
class KafkaNewPartitionTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String TOPIC = "orders";

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of("group.initial.rebalance.delay.ms", "0"));

    @Test
    void aRestartedConsumerReadsAnAddedPartitionFromItsStart() throws Exception {
        NODE.createTopic(new NewTopic(TOPIC, 1, 1));
        produce(0);
        try (var consumer = subscribed()) {
            assertThat(consumer.position(new TopicPartition(TOPIC, 0))).isEqualTo(1);
            consumer.commitSync();
        }

        NODE.admin().createPartitions(List.of(new NewPartitions(TOPIC, 2)));
        produce(1);

        try (var consumer = subscribed()) {
            assertThat(consumer.position(new TopicPartition(TOPIC, 1))).isZero();
        }
    }

    private static void produce(int partition) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", NODE.address(1));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, partition, null, "first")).get();
        }
    }

    /** A member that has its partitions, and has paused them so that their positions stay where they start. */
    private static KafkaConsumer<String, String> subscribed() {
        Map<String, Object> config = Map.of("bootstrap.servers", NODE.address(1), "group.id", "billing");
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(TOPIC), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                consumer.pause(partitions);
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
        });
        Await.until(
                "an assignment",
                TIMEOUT,
                () -> consumer.poll(Duration.ofMillis(50)).isEmpty()
                        && !consumer.assignment().isEmpty());
        return consumer;
    }
}
