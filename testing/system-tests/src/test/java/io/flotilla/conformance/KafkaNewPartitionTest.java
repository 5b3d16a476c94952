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
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's consumers with their default of starting at the latest offset. */
@Tag("system")
class KafkaNewPartitionTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String TOPIC = "orders";

    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1, Map.of("group.initial.rebalance.delay.ms", "0", "auto.create.topics.enable", "false"));

    @Test
    void aRestartedConsumerReadsAnAddedPartitionFromItsStart() throws Exception {
        NODE.createTopic(new NewTopic(TOPIC, 1, 1));
        produce(TOPIC, 0);
        try (var consumer = subscribed()) {
            assertThat(consumer.position(new TopicPartition(TOPIC, 0))).isEqualTo(1);
            consumer.commitSync();
        }

        NODE.admin().createPartitions(List.of(new NewPartitions(TOPIC, 2)));
        produce(TOPIC, 1);

        try (var consumer = subscribed()) {
            assertThat(consumer.position(new TopicPartition(TOPIC, 1))).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void aConsumerReadsATopicThatItsOwnPatternFindsFromItsStart(String protocol) throws Exception {
        NODE.createTopic(new NewTopic(protocol + "-old", 1, 1));
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                NODE.address(1),
                "group.id",
                protocol,
                "group.protocol",
                protocol,
                "metadata.max.age.ms",
                "500");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(Pattern.compile(protocol + "-.*"));
            awaitAssignment(consumer);

            NODE.createTopic(new NewTopic(protocol + "-new", 1, 1));
            produce(protocol + "-new", 0);

            Await.until(
                    "the record arrives",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofMillis(50)).count() == 1);
        }
    }

    @Test
    void aShareConsumerReadsATopicThatItWaitedForFromItsStart() throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", NODE.address(1), "group.id", "workers");
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
                var admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)))) {
            consumer.subscribe(List.of("jobs"));
            Await.until(
                    "it has joined",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofMillis(50)).isEmpty()
                            && !admin.listGroups(ListGroupsOptions.forShareGroups())
                                    .all()
                                    .toCompletionStage()
                                    .toCompletableFuture()
                                    .join()
                                    .isEmpty());

            NODE.createTopic(new NewTopic("jobs", 1, 1));
            produce("jobs", 0);

            Await.until(
                    "the record arrives",
                    TIMEOUT,
                    () -> consumer.poll(Duration.ofMillis(50)).count() == 1);
        }
    }

    private static void produce(String topic, int partition) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", NODE.address(1));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, partition, null, "first")).get();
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
        awaitAssignment(consumer);
        return consumer;
    }

    private static void awaitAssignment(KafkaConsumer<String, String> consumer) {
        Await.until(
                "an assignment",
                TIMEOUT,
                () -> consumer.poll(Duration.ofMillis(50)).isEmpty()
                        && !consumer.assignment().isEmpty());
    }
}
