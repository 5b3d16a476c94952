package io.flotilla.system.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Topics and groups that are first used while one of three brokers is absent. The nodes run in the test's JVM. */
class AbsentBrokerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Map<TopicPartition, OffsetAndMetadata> OFFSETS = Map.of(ORDERS, new OffsetAndMetadata(7));

    private final InProcessCluster cluster = InProcessCluster.of(
            new ClusterLayout(List.of(1), List.of(1), List.of(1, 2, 3), false),
            Map.of(
                    "offsets.topic.num.partitions",
                    "3",
                    "transaction.state.log.num.partitions",
                    "3",
                    "log.free.bytes.min",
                    "0"));

    @AfterEach
    void close() {
        cluster.stop(3, 2);
        cluster.close();
    }

    @Test
    @Tag("smoke")
    void topicsCreatedWhileABrokerIsDownReachAFullIsrWhenItReturns() {
        cluster.start();
        cluster.node(3).shutDown();

        cluster.admin()
                .createTopics(List.of(new NewTopic("orders", 3, 0)))
                .get(0)
                .orThrow();
        commit();
        assertThat(partitions("orders"))
                .allSatisfy(partition -> assertThat(partition.isr()).containsExactlyInAnyOrder(1, 2));

        cluster.node(3).start();
        awaitThreeInSyncReplicas("orders");
        awaitThreeInSyncReplicas(InternalTopics.CONSUMER_OFFSETS);
    }

    @Test
    void topicsCreatedWhileABrokerIsCordonedGainItsReplicaWhenUncordoned() {
        cluster.start();
        alterBroker3(ConfigChange.set("cordoned.log.dirs", "*"));

        cluster.createTopic(new NewTopic("orders", 3, 0));
        commit();
        assertThat(partitions("orders"))
                .allSatisfy(partition -> assertThat(partition.replicas()).containsOnly(1, 2));
        alterBroker3(ConfigChange.delete("cordoned.log.dirs"));

        awaitThreeInSyncReplicas("orders");
        awaitThreeInSyncReplicas(InternalTopics.CONSUMER_OFFSETS);
    }

    private void alterBroker3(ConfigChange change) {
        assertThat(cluster.admin().alterConfigs(Map.of(ConfigResource.broker(3), List.of(change))))
                .allMatch(OperationResult::succeeded);
    }

    @Test
    void internalTopicsGainReplicasWhenBrokersRegister() {
        cluster.node(1).start();
        cluster.awaitReady(1);
        cluster.createTopic(new NewTopic("orders", 1, 1));
        commit();
        try (var producer = new Producer(cluster.config(Map.of("transactional.id", "billing-1")))) {
            producer.initTransactions();
        }

        cluster.node(2).start();
        cluster.node(3).start();

        awaitThreeInSyncReplicas(InternalTopics.CONSUMER_OFFSETS);
        awaitThreeInSyncReplicas(InternalTopics.TRANSACTION_STATE);
        assertThat(cluster.admin()
                        .transactions()
                        .describeTransaction("billing-1")
                        .state())
                .isEqualTo("Empty");
        try (Consumer consumer = consumer()) {
            assertThat(consumer.committed(Set.of(ORDERS), TIMEOUT).get(ORDERS).offset())
                    .isEqualTo(7);
        }
        assertThat(partitions("orders").get(0).replicas()).containsExactly(1);
    }

    private void commit() {
        try (Consumer consumer = consumer()) {
            consumer.assign(Set.of(ORDERS));
            consumer.commitSync(OFFSETS, TIMEOUT);
        }
    }

    private Consumer consumer() {
        return new Consumer(cluster.config(Map.of("group.id", "billing", "enable.auto.commit", "false")));
    }

    private void awaitThreeInSyncReplicas(String topic) {
        Await.until(
                "every partition of " + topic + " has three in-sync replicas",
                TIMEOUT,
                () -> partitions(topic).stream()
                        .allMatch(partition -> partition.isr().size() == 3));
    }

    private List<PartitionDescription> partitions(String topic) {
        return cluster.admin().describeTopics(List.of(topic)).get(topic).partitions();
    }
}
