package io.flotilla.system.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** With default settings, a restarted broker gets its leaderships back while a producer writes to them. */
@Tag("process")
class PreferredLeadersTest {
    /** More than the 250 that the controller moves in one batch. */
    private static final int PARTITIONS = 400;

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(3).withDefaultLeaderBalancing();

    private long written;

    @Test
    void allLeadersReturnWithinAMinuteOfCatchingUp() throws Exception {
        Map<Integer, List<Integer>> replicas = new TreeMap<>();
        IntStream.range(0, PARTITIONS)
                .forEach(number -> replicas.put(number, List.of(1, 2 + number % 2, 3 - number % 2)));
        try (var admin = org.apache.kafka.clients.admin.Admin.create(
                Map.<String, Object>of("bootstrap.servers", CLUSTER.client(2)))) {
            admin.createTopics(List.of(new org.apache.kafka.clients.admin.NewTopic("orders", replicas)))
                    .all()
                    .get();
        }
        Await.until("broker 1 leads", Duration.ofMinutes(1), () -> ledByBrokerOne() == PARTITIONS);
        try (Producer producer = new Producer(CLUSTER.config(Map.of()))) {
            writeToEach(producer);
            CLUSTER.node(1).kill();
            writeToEach(producer);
            Await.until("broker 1 leads nothing", Duration.ofMinutes(1), () -> ledByBrokerOne() == 0);
            CLUSTER.node(1).start();
            CLUSTER.awaitFullIsr();

            Await.until("the leaders have returned", Duration.ofMinutes(1), () -> {
                long led = ledByBrokerOne();
                if (led > 0) {
                    writeToEach(producer);
                }
                return led == PARTITIONS;
            });
        }
    }

    private void writeToEach(Producer producer) {
        long expected = written++;
        IntStream.range(0, PARTITIONS)
                .mapToObj(number ->
                        producer.send(new ProducerRecord("orders", number, null, null, new byte[1], List.of())))
                .toList()
                .forEach(result -> assertThat(result.join().offset()).isEqualTo(expected));
    }

    private static long ledByBrokerOne() {
        return CLUSTER.admin().describeTopics().values().stream()
                .filter(topic -> topic.name().equals("orders"))
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.leader() == 1)
                .count();
    }
}
