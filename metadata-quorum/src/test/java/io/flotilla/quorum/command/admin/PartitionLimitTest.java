package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.Error;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every way of adding a replica respects max.broker.partitions. */
class PartitionLimitTest {
    private TestCluster cluster = TestCluster.of(3);

    @Test
    void topicsOfOneRequestShareTheLimit() {
        limit(5);
        List<Error> errors = create(topic("a", 3), topic("b", 3), topic("c", 2));

        assertThat(errors).extracting(Error::getReason).containsExactly("", "POLICY_VIOLATION", "");
        assertThat(errors.get(1).getMessage()).contains("broker 1 to 6", "max.broker.partitions=5", "raise");
        assertThat(cluster.image().topics().partitionCount()).isEqualTo(5);
    }

    @Test
    void addedPartitionsCountTowardTheLimit() {
        limit(5);
        create(topic("a", 3));

        assertThat(grow("a", 6)).isEqualTo("POLICY_VIOLATION");
        assertThat(grow("a", 5)).isEmpty();
    }

    @Test
    void replicasMoveOffAFullBrokerButNotOntoIt() {
        cluster.topic("a", Map.of(), 1);
        cluster.topic("b", Map.of(), 1);
        cluster.topic("c", Map.of(), 2);
        limit(1);

        assertThat(Operations.reassigned(cluster, "c", 1)).isEqualTo("POLICY_VIOLATION");
        assertThat(Operations.reassigned(cluster, "a", 3)).isEmpty();
        assertThat(Operations.reassigned(cluster, "a")).as("cancelled").isEmpty();
    }

    @Test
    void offsetsTopicIsExemptFromThePartitionLimit() {
        limit(1);
        assertThat(create(topic(InternalTopics.CONSUMER_OFFSETS, 50)))
                .extracting(Error::getReason)
                .containsExactly("");
    }

    @Test
    @Tag("system")
    void defaultAllowsTenThousandPartitionsOnThreeBrokers() {
        assertThat(create(topic("a", 10_000), topic("b", 10_000)))
                .extracting(Error::getReason)
                .containsExactly("", "POLICY_VIOLATION");
    }

    @Test
    @Tag("system")
    void featureLevelTwoHasNoLimitAndUpgradingKeepsPartitionsAboveIt() {
        cluster = TestCluster.atLevel(2, 3);
        assertThat(limit(1).getMessage()).contains("feature level 3");
        create(topic("a", 10_000), topic("b", 10_000));

        Operations.run(cluster, Operations.upgrade(cluster));

        assertThat(create(topic("c", 1))).extracting(Error::getReason).containsExactly("POLICY_VIOLATION");
        assertThat(cluster.image().topics().partitionCount()).isEqualTo(20_000);
    }

    @Test
    @Tag("system")
    void defaultFollowsTheHeapOfEachBroker() {
        restart(1, 2_048);
        restart(2, 512);
        restart(3, 2_048);

        List<Error> errors = create(topic("a", 10_000), topic("b", 6_384), topic("c", 1));

        assertThat(errors).extracting(Error::getReason).containsExactly("", "", "POLICY_VIOLATION");
        assertThat(errors.get(2).getMessage())
                .contains("broker 2 to 16385", "max.broker.partitions=16384", "FLOTILLA_HEAP");
    }

    @Test
    void restartWithASmallHeapLowersTheLimitOnlyToTheFixedDefault() {
        restart(1, 2_048);
        restart(1, 128);

        assertThat(cluster.image().maxBrokerPartitions(1)).isEqualTo(15_000);
    }

    @Test
    void explicitLimitOverridesTheHeap() {
        restart(1, 2_048);
        limit(5);

        assertThat(create(topic("a", 6)).get(0).getMessage())
                .contains("broker 1 to 6")
                .doesNotContain("heap");
        limit(500_000);
        assertThat(cluster.image().maxBrokerPartitions(1)).isEqualTo(500_000);
    }

    @Test
    void heapCountsFromTheFirstRegistrationAtItsFeatureLevel() {
        cluster = TestCluster.atLevel(FeatureRange.REGISTERED_HEAP - 1, 3);
        restart(1, 2_048);
        assertThat(cluster.image().brokerConfigs().byBroker()).isEmpty();

        Operations.run(cluster, Operations.upgrade(cluster));
        restart(1, 2_048);

        assertThat(cluster.image().maxBrokerPartitions(1)).isEqualTo(114_688);
    }

    private void restart(int broker, long heapMib) {
        cluster.accepted(
                TestCluster.register(cluster.newIncarnation(broker, true).setHeapBytes(heapMib << 20)));
        cluster.unfence(broker);
    }

    private Error limit(int replicas) {
        return Operations.run(cluster, Operations.brokerConfig(-1, "max.broker.partitions", Integer.toString(replicas)))
                .getAlterConfigs()
                .getResults(0)
                .getError();
    }

    private String grow(String topic, int count) {
        return Operations.run(cluster, Operations.partitions(topic, count))
                .getCreatePartitions()
                .getResults(0)
                .getError()
                .getReason();
    }

    private TopicToCreate.Builder topic(String name, int partitions) {
        return cluster.newTopic(name).setPartitions(partitions).setReplicationFactor(3);
    }

    private List<Error> create(TopicToCreate.Builder... topics) {
        return cluster.accepted(TestCluster.create(topics)).getCreateTopics().getResponse().getResultsList().stream()
                .map(CreateTopicResult::getError)
                .toList();
    }

    @Test
    void clusterLimitFollowsTheSmallestHeapUnlessItIsSet() {
        cluster.accepted(TestCluster.register(cluster.newIncarnation(2, true).setHeapBytes(10 * 2048)));
        cluster.unfence(2);
        List<Error> errors = create(topic("a", 6), topic("b", 5), topic("c", 4));
        assertThat(errors).extracting(Error::getReason).containsExactly("", "POLICY_VIOLATION", "");
        assertThat(errors.get(1).getMessage()).contains("cluster to 11", "max.partitions=10", "broker 2");

        publishControllerHeap(8 * 2048);
        assertThat(create(topic("d", 1)).get(0).getMessage()).contains("max.partitions=8", "the active controller");

        Operations.run(cluster, Operations.brokerConfig(-1, "max.partitions", "11"));
        assertThat(create(topic("d", 1)).get(0).getReason()).isEmpty();
        var grow = Command.newBuilder();
        grow.getAdministerBuilder()
                .getCreatePartitionsBuilder()
                .addTopicsBuilder()
                .setTopic("d")
                .setCount(2);
        assertThat(cluster.run(grow)
                        .getAdminister()
                        .getCreatePartitions()
                        .getResults(0)
                        .getError()
                        .getMessage())
                .contains("cluster to 12", "max.partitions=11;");
    }

    @Test
    void clusterIsUnlimitedBelowTheFeatureLevel() {
        cluster = TestCluster.atLevel(FeatureRange.REGISTERED_HEAP - 1, 3);
        publishControllerHeap(2048);

        assertThat(create(topic("a", 6)).get(0).getReason()).isEmpty();
    }

    private void publishControllerHeap(long bytes) {
        var command = Command.newBuilder();
        command.getSetStaticConfigsBuilder().putConfigs(BrokerConfigsImage.CONTROLLER_HEAP, Long.toString(bytes));
        cluster.accepted(command);
    }
}
