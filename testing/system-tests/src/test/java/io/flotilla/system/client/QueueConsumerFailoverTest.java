package io.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QueueConsumer;
import io.flotilla.client.QueueRecord;
import io.flotilla.testkit.FlotillaCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** QueueConsumer against three nodes. */
@Tag("process")
@Tag("ci")
@Timeout(300)
class QueueConsumerFailoverTest {
    private static final int JOBS = 1_500;

    @RegisterExtension
    static final FlotillaCluster CLUSTER =
            FlotillaCluster.threeNodes().withConfig("network.memory.max.bytes", String.valueOf(64 << 20));

    /** Each leader sends more than its 4 MiB for reads, so it must also free the memory of forwarded responses. */
    @Test
    void consumerFinishesTheQueueAfterItsOnlyBootstrapServerStops() {
        CLUSTER.createTopic("jobs", 3);
        try (var producer = new Producer(Map.of("bootstrap.servers", CLUSTER.bootstrapServers()))) {
            for (int i = 0; i < JOBS; i++) {
                var unused = producer.send(new ProducerRecord("jobs", i % 3, null, new byte[20_000]));
            }
        }
        String first = CLUSTER.bootstrapServers().split(",", -1)[0];
        Set<String> received = new HashSet<>();
        Set<String> confirmed = new HashSet<>();
        try (var consumer =
                new QueueConsumer(Map.of("bootstrap.servers", first, "group.id", "workers", "queue.lock.ms", 3_000))) {
            consumer.subscribe(List.of("jobs"));
            for (int goal : List.of(JOBS / 2, JOBS)) {
                while (received.size() < goal) {
                    List<QueueRecord> records = consumer.poll(Duration.ofSeconds(1));
                    for (QueueRecord record : records) {
                        assertThat(confirmed.contains(id(record)))
                                .as("%s came after its confirmation", record)
                                .isFalse();
                        received.add(id(record));
                        consumer.acknowledge(record);
                    }
                    consumer.commitSync().stream()
                            .filter(outcome -> outcome.error().isEmpty())
                            .forEach(outcome -> confirmed.add(id(outcome.record())));
                }
                if (goal < JOBS) {
                    CLUSTER.stop(1);
                }
            }
        }

        assertThat(received).hasSize(JOBS);
    }

    private static String id(QueueRecord record) {
        return record.partition() + "@" + record.offset();
    }
}
