package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ClusterDescription.BrokerDescription;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OperationResult;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.system.support.AckedLoad;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three voters under load, which brokers 4 and 5 join and leave. */
@Tag("process")
class ElasticClusterTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String TOPIC = "orders";
    private static final int RECORDS_PER_SECOND = 50;

    private final InProcessCluster cluster = InProcessCluster.of(
            new ClusterLayout(List.of(1, 2, 3), List.of(1, 2, 3), List.of(1, 2, 3, 4, 5), false), Map.of());

    @BeforeEach
    void startThreeNodes() {
        cluster.start(List.of(1, 2, 3));
        cluster.createTopic(new NewTopic(TOPIC, 10, 3));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void growsToFiveAndShrinksToThreeWithoutLossOrClientErrors() {
        try (AckedLoad load = AckedLoad.on(cluster, TOPIC).atMost(RECORDS_PER_SECOND)) {
            assertThat(brokers("--decommission", "3").output())
                    .contains("has 3 replicas, but only 2 brokers are eligible");
            assertThat(cluster.admin().describeCluster().brokers()).noneMatch(BrokerDescription::cordoned);
            cluster.startInOrder(4, 5);
            cluster.awaitReady(5);
            assertThat(brokers("--rebalance", "--dry-run").output()).contains("copies 12 replicas");
            assertThat(replicas()).containsOnlyKeys(1, 2, 3);

            assertSucceeded(brokers("--rebalance", "--throttle", "10000000", "--max-moves", "6"));
            awaitBalanced(5, 6, 2);
            assertThat(cluster.admin().describeConfigs(ConfigResource.broker(4)))
                    .noneMatch(entry -> entry.value().equals("10000000"));

            for (int id : List.of(5, 4)) {
                assertSucceeded(brokers("--decommission", Integer.toString(id)));
                Await.until(
                        "broker " + id + " exits",
                        TIMEOUT,
                        () -> !cluster.node(id).isRunning());
                assertThat(cluster.node(id).tail()).doesNotContain("Exception");
            }
            assertThat(cluster.admin().describeCluster().brokers())
                    .extracting(BrokerDescription::id)
                    .containsExactly(1, 2, 3);
            load.awaitMore(100);
            load.verify().assertNoFailures().assertIntact();
        }
    }

    @Test
    void scalesDownInTwoStepsAndUpAgainOnTheOldDisks() throws Exception {
        cluster.admin()
                .alterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.BROKER, ""),
                        List.of(ConfigChange.set("auto.balance.enable", "true"))))
                .forEach(OperationResult::orThrow);
        try (AckedLoad load = AckedLoad.on(cluster, TOPIC).atMost(RECORDS_PER_SECOND)) {
            cluster.startInOrder(4, 5);
            awaitReplicasOn(5);
            cluster.createTopic(new NewTopic("wide", 1, 4));
            assertThat(brokers("--drain-above", "2").output()).contains("broker 3 is a voter");
            Await.until(
                    "the drain is refused",
                    TIMEOUT,
                    () -> brokers("--drain-above", "3").output().contains("wide-0 has 4 replicas"));
            assertThat(cluster.admin().describeCluster().brokers()).noneMatch(BrokerDescription::cordoned);
            cluster.admin().deleteTopics(List.of("wide"));

            Await.until(
                    "the drain succeeds",
                    TIMEOUT,
                    () -> brokers("--drain-above", "3").code() == 0);
            awaitReplicasOn(3);
            cluster.stop(4, 5);
            Await.until(
                    "the removal succeeds",
                    TIMEOUT,
                    () -> brokers("--remove-above", "3").code() == 0);
            Await.until(
                    "three brokers are left",
                    TIMEOUT,
                    () -> cluster.admin().describeCluster().brokers().size() == 3);

            cluster.startInOrder(4, 5);
            awaitReplicasOn(5);
            load.awaitMore(20);
            load.verify().assertNoFailures().assertIntact();
        }
    }

    private void awaitReplicasOn(int brokers) {
        Await.until(
                brokers + " brokers have replicas", TIMEOUT, () -> replicas().size() == brokers);
    }

    @Test
    void theControllerFillsANewBrokerAndReplacesOneThatStaysDown() throws Exception {
        cluster.admin()
                .alterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.BROKER, ""),
                        List.of(
                                ConfigChange.set("auto.balance.enable", "true"),
                                ConfigChange.set("auto.balance.broker.timeout.ms", "5000"))))
                .forEach(OperationResult::orThrow);
        try (AckedLoad load = AckedLoad.on(cluster, TOPIC).atMost(RECORDS_PER_SECOND);
                AdminClient kafka = AdminClient.create(Map.of("bootstrap.servers", cluster.address(1)))) {
            cluster.startInOrder(4, 5);
            awaitBalanced(5, 6, 2);
            int moved = partitions().stream()
                    .filter(partition -> partition.replicas().contains(5))
                    .findFirst()
                    .orElseThrow()
                    .partition();

            awaitExplained(moved, "joined, and auto.balance.enable is true");

            load.during(() -> cluster.stop(5));
            awaitFullyReplicatedWithout(5);
            awaitExplained(moved, "were down for longer than auto.balance.broker.timeout.ms=5000");

            kafka.unregisterBroker(5).all().get();
            assertThatThrownBy(() -> kafka.unregisterBroker(5).all().get())
                    .hasCauseInstanceOf(BrokerIdNotRegisteredException.class);
            kafka.unregisterBroker(4).all().get(); // running, and with replicas
            awaitFullyReplicatedWithout(4);
            Await.until("broker 4 exits", TIMEOUT, () -> !cluster.node(4).isRunning());
            cluster.startInOrder(4);
            Await.until("broker 4 has replicas again", TIMEOUT, () -> replicas().getOrDefault(4, 0L) >= 7);
            load.verify().assertNoFailures().assertIntact();

            int only = cluster.createTopic(new NewTopic("single", 1, 1))
                    .partitions()
                    .get(0)
                    .replicas()
                    .get(0);
            assertThatThrownBy(() -> kafka.unregisterBroker(only).all().get())
                    .hasCauseInstanceOf(PolicyViolationException.class)
                    .hasMessageContaining("last complete replica");
        }
    }

    private InProcessCommand brokers(String... options) {
        return InProcessCommand.run("brokers", cluster.address(1), options);
    }

    private static void assertSucceeded(InProcessCommand command) {
        assertThat(command.code()).as(command.output()).isZero();
    }

    private void awaitExplained(int partition, String cause) {
        Await.until(
                "the explanation has: " + cause,
                TIMEOUT,
                () -> cluster.admin()
                        .explainPartition(new TopicPartition(TOPIC, partition))
                        .toString()
                        .contains(cause));
    }

    private void awaitBalanced(int brokers, long replicas, long leaders) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .ignoreException(FlotillaException.class)
                .untilAsserted(() -> {
                    assertThat(replicas().values()).hasSize(brokers).containsOnly(replicas);
                    assertThat(count(partition -> Stream.of(partition.leader())).values())
                            .containsOnly(leaders);
                });
    }

    private void awaitFullyReplicatedWithout(int broker) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .ignoreException(FlotillaException.class)
                .untilAsserted(() -> assertThat(partitions())
                        .allMatch(partition -> !partition.replicas().contains(broker)
                                && partition.isr().size() == 3));
    }

    private List<PartitionDescription> partitions() {
        return cluster.admin().describeTopics(List.of(TOPIC)).get(TOPIC).partitions();
    }

    private Map<Integer, Long> replicas() {
        return count(partition -> partition.replicas().stream());
    }

    private Map<Integer, Long> count(Function<PartitionDescription, Stream<Integer>> brokers) {
        return partitions().stream().flatMap(brokers).collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    }
}
