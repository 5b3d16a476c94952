package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.internal.v1.TopicToCreate;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.Error;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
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
    void defaultAllowsTenThousandPartitionsOnThreeBrokers() {
        assertThat(create(topic("a", 10_000), topic("b", 10_000)))
                .extracting(Error::getReason)
                .containsExactly("", "POLICY_VIOLATION");
    }

    @Test
    void featureLevelTwoHasNoLimitAndUpgradingKeepsPartitionsAboveIt() {
        cluster = TestCluster.atLevel(2, 3);
        assertThat(limit(1).getMessage()).contains("feature level 3");
        create(topic("a", 10_000), topic("b", 10_000));

        Operations.run(cluster, Operations.upgrade());

        assertThat(create(topic("c", 1))).extracting(Error::getReason).containsExactly("POLICY_VIOLATION");
        assertThat(cluster.image().topics().partitionCount()).isEqualTo(20_000);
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
}
