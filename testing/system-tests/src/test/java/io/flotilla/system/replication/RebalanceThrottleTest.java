package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicResult;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The throttle of {@code flotilla brokers} applies only while the command's moves run. */
@Tag("slow")
class RebalanceThrottleTest {
    private static final String RATE = "follower.replication.throttled.rate";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final InProcessCluster cluster = InProcessCluster.ofBrokers(1, 2, 3);

    @Test
    @Timeout(120)
    void secondRunAppliesItsRateAndRestoresTheOperators() throws InterruptedException {
        try (cluster) {
            cluster.start(List.of(1)).createTopic(new NewTopic("orders", 2, 1));
            fill("orders");
            cluster.startInOrder(2);
            cluster.awaitReady(2);
            cluster.admin()
                    .alterConfigs(Map.of(ConfigResource.broker(2), List.of(ConfigChange.set(RATE, "777"))))
                    .forEach(OperationResult::orThrow);
            var first = new Thread(() -> rebalance("100"));
            first.start();
            Await.until(
                    "a move starts",
                    TIMEOUT,
                    () -> !cluster.admin().listPartitionReassignments().isEmpty());
            first.interrupt();
            first.join();
            assertThat(dynamicConfigs(2)).contains(RATE + "=100");

            cluster.startInOrder(3);
            cluster.awaitReady(3);
            var drain = InProcessCommand.run("brokers", cluster.address(1), "--drain", "3", "--throttle", "5");
            assertThat(drain.output()).contains("broker 3 has no replicas", "broker 2 is still copying");
            assertThat(dynamicConfigs(2)).contains(RATE + "=100");
            cluster.stop(3);
            Await.until(
                    "broker 3 is fenced",
                    TIMEOUT,
                    () -> cluster.admin().describeCluster().brokers().stream()
                            .anyMatch(broker -> broker.id() == 3 && broker.fenced()));

            InProcessCommand second = rebalance("100000000");

            assertThat(second.code()).as(second.output()).isZero();
            assertThat(second.output()).contains("broker 3 is down");
            Await.until(
                    "only the operator's rate is left",
                    TIMEOUT,
                    () -> dynamicConfigs(1).isEmpty() && dynamicConfigs(2).equals(List.of(RATE + "=777")));
            cluster.stop(2);
        }
    }

    @Test
    @Timeout(120)
    void drainSucceedsWhenTopicsAreDeletedOrRecreatedDuringTheirMoves() {
        try (cluster) {
            cluster.start(List.of(1, 2));
            List<String> topics = List.of("deleted", "recreated");
            for (String topic : topics) {
                cluster.createTopic(new NewTopic(topic, 0, 0, Map.of(), Map.of(0, List.of(2), 1, List.of(2))));
                fill(topic);
            }
            var drain = CompletableFuture.supplyAsync(
                    () -> InProcessCommand.run("brokers", cluster.address(1), "--drain", "2", "--throttle", "100"));
            Await.until(
                    "the moves start",
                    TIMEOUT,
                    () -> cluster.admin().listPartitionReassignments().size() == 4);

            cluster.admin().deleteTopics(List.of("recreated")).forEach(TopicResult::orThrow);
            cluster.createTopic(new NewTopic("recreated", 1, 1));
            cluster.admin().deleteTopics(List.of("deleted")).forEach(TopicResult::orThrow);

            assertThat(drain.join().code()).as(drain.join().output()).isZero();
            Await.until(
                    "the throttle is removed", TIMEOUT, () -> dynamicConfigs(1).isEmpty());
            cluster.stop(2);
        }
    }

    private void fill(String topic) {
        try (var producer = new Producer(cluster.config(Map.of("compression.type", "none")))) {
            for (int i = 0; i < 40; i++) {
                producer.send(ProducerRecord.of(topic, "key" + i, "x".repeat(200_000)))
                        .join();
            }
        }
    }

    private InProcessCommand rebalance(String rate) {
        return InProcessCommand.run("brokers", cluster.address(1), "--rebalance", "--throttle", rate);
    }

    private List<String> dynamicConfigs(int broker) {
        return cluster.admin().describeConfigs(ConfigResource.broker(broker)).stream()
                .filter(entry -> entry.source() == ConfigEntry.Source.DYNAMIC_BROKER_CONFIG)
                .map(entry -> entry.key() + "=" + entry.value())
                .toList();
    }
}
