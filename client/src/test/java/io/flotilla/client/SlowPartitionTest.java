package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.fake.FakeCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An unresponsive leader does not block the consumer's other partitions. */
@Timeout(60)
class SlowPartitionTest {
    private static final TopicPartition SLOW = new TopicPartition("songs", 0);
    private static final TopicPartition FAST = new TopicPartition("songs", 1);

    /** Broker 1 leads the first partition, broker 2 the second. */
    private final FakeCluster cluster = new FakeCluster(2).topic("songs", 2);

    private final Producer producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrap(), "linger.ms", "0"));
    private final Consumer consumer =
            new Consumer(Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "earliest"));

    @AfterEach
    void stop() {
        consumer.close(Duration.ZERO);
        producer.close(Duration.ZERO);
        cluster.close();
    }

    private void produce(TopicPartition partition) {
        for (int i = 0; i < 10; i++) {
            var unused = producer.send(new ProducerRecord(
                    partition.topic(), partition.partition(), null, null, new byte[] {1}, List.of()));
        }
    }

    private List<ConsumerRecord> read(int count) {
        List<ConsumerRecord> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(consumer.poll(Duration.ofSeconds(1)));
        }
        return records;
    }

    @Test
    void otherPartitionsAreConsumedWhileOneLeaderIsFrozen() {
        produce(SLOW);
        produce(FAST);
        producer.flush();
        consumer.assign(List.of(SLOW, FAST));
        assertThat(read(20)).hasSize(20);

        cluster.freeze(1);
        produce(SLOW);
        for (int round = 1; round <= 3; round++) {
            produce(FAST);
            assertThat(read(10)).allMatch(record -> record.topicPartition().equals(FAST));
            assertThat(consumer.position(FAST)).isEqualTo(10 + 10L * round);
        }
        assertThat(consumer.position(SLOW)).isEqualTo(10);
    }
}
