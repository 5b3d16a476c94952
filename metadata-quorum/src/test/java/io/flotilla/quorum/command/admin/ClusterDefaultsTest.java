package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicSettings;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.SetStaticConfigsCommand;
import io.flotilla.proto.v1.ConfigChange;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import io.flotilla.quorum.command.decision.Draft;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics fall back to cluster defaults from feature level 3, and copy them below it. */
class ClusterDefaultsTest {
    private static final String MIN_ISR = "min.insync.replicas";

    private TestCluster cluster = TestCluster.of(3);

    @Test
    void logDefaultsAndLargeBatchesWaitForTheirFeatureLevel() {
        for (int level : List.of(14, 15)) {
            var at = TestCluster.atLevel(level, 1);
            for (String change : List.of(
                    "-1 log.retention.ms 1",
                    "1 max.connections 1",
                    "1 message.max.bytes 2000",
                    "-1 message.max.bytes 16777217")) {
                String[] parts = change.split(" ", -1);
                var error = BrokerConfigs.alter(
                        new Draft(at.image()),
                        parts[0].replace("-1", ""),
                        List.of(ConfigChange.newBuilder()
                                .setKey(parts[1])
                                .setValue(parts[2])
                                .build()));
                assertThat(error.isPresent()).as("%s at %d", change, level).isEqualTo(level == 14);
            }
            assertThat(TopicConfigKey.validate(level, "max.message.bytes", "16777217", Map.of())
                            .isPresent())
                    .isEqualTo(level == 14);
        }
    }

    @Test
    void theBatchLimitFollowsTheSmallestHeap() {
        var at = TestCluster.of(2);
        at.accepted(TestCluster.register(at.newIncarnation(1, true).setHeapBytes(8L << 30)));
        assertThat(at.image().batchBytesMax()).as("broker 2's heap is unknown").isEqualTo(16 << 20);
        at.accepted(TestCluster.register(at.newIncarnation(2, true).setHeapBytes(512 << 20)));
        assertThat(at.image().batchBytesMax()).isEqualTo(32 << 20);
        at.accepted(TestCluster.register(at.newIncarnation(2, true).setHeapBytes(8L << 30)));
        assertThat(at.image().batchBytesMax()).isEqualTo(64 << 20);
    }

    @Test
    void overrideBeatsDynamicDefaultWhichBeatsStaticDefault() {
        TopicId topic = cluster.topic("orders", Map.of(MIN_ISR, "4"), 1, 2, 3);
        cluster.accepted(publish(Map.of(MIN_ISR, "1")));
        setDefault(MIN_ISR, "3");
        assertThat(settings(topic).minInsyncReplicas()).isEqualTo(4);

        Operations.run(cluster, Operations.deleting(Operations.topicConfig("orders", MIN_ISR, "")));
        assertThat(settings(topic).minInsyncReplicas()).isEqualTo(3);

        Operations.run(cluster, Operations.deleting(Operations.brokerConfig(-1, MIN_ISR, "")));
        assertThat(settings(topic).minInsyncReplicas()).isEqualTo(1);

        cluster.accepted(publish(Map.of()));
        assertThat(settings(topic).minInsyncReplicas()).isEqualTo(2);
    }

    @Test
    void changingTheDefaultMinIsrClearsTheElrOfInheritingTopicsOnly() {
        cluster.accepted(publish(Map.of(MIN_ISR, "3")));
        TopicId inheriting = cluster.topic("inheriting", Map.of(), 1, 2, 3);
        TopicId overriding = cluster.topic("overriding", Map.of(MIN_ISR, "3"), 1, 2, 3);
        cluster.shrinkOrExpand(inheriting, 1);
        cluster.shrinkOrExpand(overriding, 1);
        setDefault("message.max.bytes", "2048");
        assertThat(cluster.partition(inheriting).elr()).containsExactly(2, 3);

        cluster.accepted(publish(Map.of(MIN_ISR, "2")));

        assertThat(cluster.partition(inheriting).elr()).isEmpty();
        assertThat(cluster.partition(overriding).elr()).containsExactly(2, 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 18})
    void raisingMinIsrAboveTheReplicaCountKeepsTheElr(int level) {
        cluster = TestCluster.atLevel(level, 3);
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2);
        cluster.shrinkOrExpand(topic, 1);

        setDefault(MIN_ISR, "3");

        assertThat(cluster.partition(topic).elr()).containsExactly(2);
    }

    @Test
    void enablingUncleanElectionByDefaultElectsALeader() {
        TopicId topic = cluster.topic("orders", Map.of(MIN_ISR, "1"), 1, 2);
        cluster.shrinkOrExpand(topic, 1);
        cluster.fence(1);
        assertThat(cluster.partition(topic).hasLeader()).isFalse();

        setDefault("unclean.leader.election.enable", "true");

        assertThat(cluster.partition(topic).leader()).isEqualTo(2);
    }

    @Test
    void atFeatureLevelTwoTopicsCopyTheDefaultsAtCreation() {
        cluster = TestCluster.atLevel(2, 3);
        setDefault(MIN_ISR, "3");
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        setDefault("message.max.bytes", "2048");

        assertThat(cluster.topicImage(topic).configs()).containsEntry(MIN_ISR, "3");
        assertThat(settings(topic).maxMessageBytes()).isEqualTo(1_048_588);
        cluster.refused(ErrorCode.UNSUPPORTED_VERSION, publish(Map.of(MIN_ISR, "1")));
    }

    @Test
    void featureUpgradeStoresTheOldDefaultsOnTopicsWithoutAnOverride() {
        cluster = TestCluster.atLevel(2, 3);
        TopicId topic = cluster.topic("orders", Map.of(), 1, 2, 3);
        Operations.run(cluster, Operations.deleting(Operations.topicConfig("orders", MIN_ISR, "")));
        cluster.shrinkOrExpand(topic, 1);
        setDefault(MIN_ISR, "1");

        Operations.run(cluster, Operations.upgrade(cluster));
        cluster.accepted(publish(Map.of("unclean.leader.election.enable", "true", "message.max.bytes", "2048")));

        assertThat(cluster.topicImage(topic).configs())
                .as("the configs that released voters store for the same commands")
                .containsEntry(MIN_ISR, "2")
                .containsEntry("unclean.leader.election.enable", "false")
                .containsEntry("max.message.bytes", "1048576");
        assertThat(settings(topic)).isEqualTo(TopicSettings.of(Map.of("max.message.bytes", "1048576")));
        assertThat(cluster.partition(topic).elr()).containsExactly(2, 3);
    }

    @Test
    void snapshotRestoresInheritedValues() {
        cluster.topic("orders", Map.of(), 1, 2, 3);
        cluster.accepted(publish(Map.of(MIN_ISR, "3")));
        List<MetadataRecord> records = new ArrayList<>();
        Snapshot.records(cluster.image(), records::add);

        assertThat(Replay.all(MetadataImage.EMPTY, records).topics())
                .isEqualTo(cluster.image().topics());
    }

    private TopicSettings settings(TopicId topic) {
        return cluster.topicImage(topic).settings();
    }

    private void setDefault(String key, String value) {
        Operations.run(cluster, Operations.brokerConfig(-1, key, value));
    }

    private static Command.Builder publish(Map<String, String> configs) {
        return Command.newBuilder()
                .setSetStaticConfigs(SetStaticConfigsCommand.newBuilder().putAllConfigs(configs));
    }
}
