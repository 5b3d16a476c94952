package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.PartitionState;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GrowInternalTopicTest {
    private static final String OFFSETS = InternalTopics.CONSUMER_OFFSETS;

    private final TestCluster cluster = TestCluster.of(1);

    @Test
    void replicasAndPreferredLeadersSpreadOverTheNewBrokers() {
        cluster.accepted(TestCluster.create(cluster.newTopic(OFFSETS).setPartitions(6)));
        join(2, 3);

        assertThat(grow()).isEqualTo(6);

        List<PartitionState> partitions =
                cluster.image().topics().named(OFFSETS).orElseThrow().partitions();
        assertThat(partitions).allSatisfy(state -> {
            assertThat(state.plan().target()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(state.isr()).containsExactly(1);
            assertThat(state.replicationFactor())
                    .as("min ISR does not rise before the new replicas are in sync")
                    .isEqualTo(1);
        });
        assertThat(partitions)
                .extracting(state -> state.plan().target().get(0))
                .containsExactlyInAnyOrder(1, 1, 2, 2, 3, 3);
    }

    @Test
    void aPartitionGrowsAgainAfterItsReassignmentAndStopsAtThreeReplicas() {
        TopicId topic = cluster.topic(OFFSETS, Map.of(), 1);
        join(2);
        assertThat(grow()).isEqualTo(1);
        join(3, 4);
        assertThat(grow()).isZero();

        cluster.shrinkOrExpand(topic, 1, 2);
        assertThat(grow()).isEqualTo(1);
        cluster.shrinkOrExpand(topic, 1, 2, 3);

        assertThat(grow()).isZero();
        assertThat(cluster.partition(topic).replicationFactor()).isEqualTo(3);
    }

    @Test
    void fencedAndCordonedBrokersGetNoReplica() {
        TopicId topic = cluster.topic(OFFSETS, Map.of(), 1);
        join(2, 3);
        cluster.fence(2);
        Operations.run(cluster, Operations.brokerConfig(3, "cordoned.log.dirs", "*"));
        assertThat(grow()).isZero();

        Operations.run(cluster, Operations.deleting(Operations.brokerConfig(3, "cordoned.log.dirs", "*")));

        assertThat(grow()).isEqualTo(1);
        assertThat(cluster.partition(topic).plan().target()).containsExactly(1, 3);
    }

    @Test
    void growingTheOffsetsTopicIsRejectedAtFeatureLevelSeven() {
        TestCluster.atLevel(7, 3)
                .refused(ErrorCode.UNSUPPORTED_VERSION, Operations.command(Operations.growOffsetsTopic()));
    }

    @Test
    void growsATopicByNameOnlyIfItIsInternal() {
        cluster.topic(OFFSETS, Map.of(), 1);
        cluster.topic("orders", Map.of(), 1);
        TopicId kv = cluster.topic(InternalTopics.KV, InternalTopic.KV.configs(), 1);
        join(2);

        assertThat(grow("orders")).isZero();
        assertThat(grow(InternalTopics.KV)).isEqualTo(1);
        assertThat(cluster.partition(kv).plan().target()).containsExactly(1, 2);
    }

    @ParameterizedTest
    @CsvSource({"11, false", "12, true"})
    void theKvTopicGrowsFromItsFeatureLevel(int level, boolean grows) {
        TestCluster at = TestCluster.atLevel(level, 2);
        TopicId kv = at.topic(InternalTopics.KV, InternalTopic.KV.fixedConfigs(), 1);
        var operation = Operations.growOffsetsTopic();
        operation.getGrowOffsetsTopicBuilder().setKv(true);

        Operations.run(at, operation);

        assertThat(at.partition(kv).plan().reassigns()).isEqualTo(grows);
    }

    private void join(int... brokers) {
        for (int broker : brokers) {
            cluster.restart(broker, false);
            cluster.unfence(broker);
        }
    }

    private int grow() {
        return grow("");
    }

    private int grow(String topic) {
        var operation = Operations.growOffsetsTopic();
        operation.getGrowOffsetsTopicBuilder().setTopic(topic);
        return Operations.run(cluster, operation).getGrowOffsetsTopic().getPartitions();
    }
}
