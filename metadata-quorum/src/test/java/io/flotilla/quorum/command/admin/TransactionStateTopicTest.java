package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.DeleteTopicsCommand;
import io.flotilla.proto.internal.v1.TopicToRemove;
import io.flotilla.proto.v1.Error;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** __transaction_state is an ordinary topic below feature level 10, and an internal one from that level. */
class TransactionStateTopicTest {
    private static final String NAME = InternalTopics.TRANSACTION_STATE;
    private static final Map<String, String> FIXED = InternalTopic.TRANSACTION_STATE.fixedConfigs();

    private final TestCluster before = TestCluster.atLevel(FeatureRange.TRANSACTIONS - 1, 1);
    private final TestCluster cluster = TestCluster.atLevel(FeatureRange.TRANSACTIONS, 1);

    @Test
    void usersTopicBlocksTheUpgradeUntilItIsDeleted() {
        before.topic(NAME, Map.of(), 1);

        UpdateFeaturesResponse refused =
                Operations.run(before, Operations.upgrade(before)).getUpdateFeatures();

        assertThat(refused.getError().getReason()).isEqualTo("FEATURE_UPDATE_FAILED");
        assertThat(refused.getError().getMessage()).contains(NAME, "delete it", "level 9");
        assertThat(before.image().featureLevel()).isEqualTo(9);

        assertThat(delete(before).getReason()).isEmpty();
        assertThat(Operations.run(before, Operations.upgrade(before))
                        .getUpdateFeatures()
                        .getLevel())
                .isEqualTo(FeatureRange.CURRENT.max());
    }

    @Test
    void topicBlocksOnlyTheStepThatReservesItsName() {
        for (TestCluster each : List.of(before, cluster)) {
            each.topic(NAME, FIXED, 1);
            var step = Operations.upgrade(each);
            step.getUpdateFeaturesBuilder().setLevel(each.image().featureLevel() + 1);
            Operations.run(each, step);
        }

        assertThat(before.image().featureLevel()).isEqualTo(9);
        assertThat(cluster.image().featureLevel()).isEqualTo(11);
    }

    @Test
    void usersTopicCanBeAlteredAndExpanded() {
        before.topic(NAME, Map.of(), 1);

        assertThat(alter(before, Operations.topicConfig(NAME, "retention.ms", "5"))
                        .getReason())
                .isEmpty();
        assertThat(expand(before).getReason()).isEmpty();
    }

    @Test
    void internalTopicCannotBeDeletedOrExpanded() {
        cluster.topic(NAME, FIXED, 1);

        assertThat(delete(cluster).getReason()).isEqualTo("POLICY_VIOLATION");
        assertThat(expand(cluster).getReason()).isEqualTo("POLICY_VIOLATION");
    }

    @Test
    void creationWithOtherConfigsOrTooManyPartitionsIsRejected() {
        for (var topic : List.of(
                cluster.newTopic(NAME),
                cluster.newTopic(NAME).putAllConfigs(FIXED).setPartitions(1_001))) {
            var result = cluster.run(TestCluster.create(topic))
                    .getCreateTopics()
                    .getResponse()
                    .getResults(0);

            assertThat(result.getError().getReason()).isEqualTo("POLICY_VIOLATION");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy,delete",
        "durability,replicated",
        "max.message.bytes,2048",
        "retention.bytes,1",
        "retention.ms,1",
        "unclean.leader.election.enable,true"
    })
    void fixedConfigCannotBeChangedOrDeleted(String key, String value) {
        TopicId topic = cluster.topic(NAME, FIXED, 1);

        assertThat(alter(cluster, Operations.topicConfig(NAME, key, value)).getMessage())
                .contains(key, "is fixed at");
        assertThat(alter(cluster, Operations.deleting(Operations.topicConfig(NAME, key, value)))
                        .getMessage())
                .contains(key, "is fixed at");
        assertThat(cluster.topicImage(topic).configs()).containsAllEntriesOf(FIXED);
    }

    @Test
    void otherConfigsCanBeAlteredAndFixedOnesRestated() {
        cluster.topic(NAME, FIXED, 1);

        assertThat(alter(cluster, Operations.topicConfig(NAME, "min.insync.replicas", "1"))
                        .getReason())
                .isEmpty();
        assertThat(alter(cluster, Operations.topicConfig(NAME, "retention.ms", "-1"))
                        .getReason())
                .isEmpty();
    }

    @Test
    void onlyTheInternalTopicGrowsWhenABrokerJoins() {
        TopicId internal = cluster.topic(NAME, FIXED, 1);
        TopicId owned = before.topic(NAME, Map.of(), 1);

        for (TestCluster each : List.of(cluster, before)) {
            each.restart(2, false);
            each.unfence(2);
            var grow = Operations.growOffsetsTopic();
            grow.getGrowOffsetsTopicBuilder().setTransactionState(true);
            Operations.run(each, grow);
        }

        assertThat(cluster.partition(internal).plan().target()).containsExactly(1, 2);
        assertThat(before.partition(owned).plan().reassigns()).isFalse();
    }

    private static Error delete(TestCluster on) {
        var delete = DeleteTopicsCommand.newBuilder()
                .addTopics(TopicToRemove.newBuilder().setName(NAME));
        return on.run(Command.newBuilder().setDeleteTopics(delete))
                .getDeleteTopics()
                .getResponse()
                .getResults(0)
                .getError();
    }

    private static Error expand(TestCluster on) {
        return Operations.run(on, Operations.partitions(NAME, 2))
                .getCreatePartitions()
                .getResults(0)
                .getError();
    }

    private static Error alter(TestCluster on, AdministrativeOperation.Builder operation) {
        return Operations.run(on, operation).getAlterConfigs().getResults(0).getError();
    }
}
