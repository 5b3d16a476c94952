package io.flotilla.quorum.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.delta.Snapshot;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.image.TrashRules;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.MetadataRecords;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.Command;
import io.flotilla.proto.internal.v1.TopicRestoreOperation;
import io.flotilla.quorum.command.Operations;
import io.flotilla.quorum.command.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreTopicTest {
    private static final TopicId SOURCE = new TopicId(new UUID(1, 1));
    private static final TopicId FIRST = new TopicId(new UUID(2, 2));
    private static final TopicId SECOND = new TopicId(new UUID(3, 3));

    private final TestCluster cluster = TestCluster.of(3);

    @Test
    void restoreNeedsItsFeatureLevel() {
        TestCluster.atLevel(FeatureRange.TOPIC_RESTORE - 1, 1)
                .refused(ErrorCode.UNSUPPORTED_VERSION, create("orders", FIRST, "0-a/1"));
    }

    @Test
    void creationCanBeRepeatedOnlyFromTheSameCheckpointAndUntilItIsComplete() {
        cluster.accepted(create("orders", FIRST, "0-a/1"));

        assertThat(cluster.accepted(create("orders", SECOND, "0-a/1"))
                        .getAdminister()
                        .getTopicRestore()
                        .getTopicId())
                .isEqualTo(Ids.bytes(FIRST));
        cluster.refused(ErrorCode.TOPIC_ALREADY_EXISTS, create("orders", SECOND, "0-a/2"));
        cluster.accepted(complete(FIRST));
        cluster.refused(ErrorCode.TOPIC_ALREADY_EXISTS, create("orders", SECOND, "0-a/1"));
    }

    @ParameterizedTest
    @CsvSource({"17, 0", "18, 5"})
    void completionStoresTheLogStartOffsetsFromItsFeatureLevel(int level, long stored) {
        TestCluster atLevel = TestCluster.atLevel(level, 1);
        atLevel.accepted(create("orders", FIRST, "0-a/1"));
        atLevel.accepted(complete(FIRST, 5L));

        assertThat(atLevel.topicImage(FIRST).initialOffset(0)).isEqualTo(stored);
        assertThat(atLevel.topicImage(FIRST).initialOffset(1)).isZero();
    }

    @Test
    void completionRefusesStartOffsetsThatTheTopicCannotHave() {
        cluster.accepted(create("orders", FIRST, "0-a/1"));

        cluster.refused(ErrorCode.INVALID_REQUEST, complete(FIRST, -1L));
        cluster.refused(ErrorCode.INVALID_REQUEST, complete(FIRST, 0L, 0L));
        cluster.accepted(complete(FIRST, 0L));
    }

    @Test
    void completionMakesTheTopicWritableInOneNewLeaderEpoch() {
        cluster.accepted(create("orders", FIRST, "0-a/1"));
        var growth = AdministrativeOperation.newBuilder();
        growth.getCreatePartitionsBuilder()
                .addTopicsBuilder()
                .setTopic("orders")
                .setCount(2);
        cluster.run(Command.newBuilder().setAdminister(growth));
        assertThat(cluster.topicImage(FIRST).partitions()).hasSize(1);
        assertThat(cluster.topicImage(FIRST).readOnlyError()).isPresent();

        cluster.accepted(complete(FIRST));
        cluster.accepted(complete(FIRST));

        assertThat(cluster.topicImage(FIRST).readOnlyError()).isEmpty();
        assertThat(cluster.partition(FIRST).leaderEpoch()).isEqualTo(1);
    }

    @Test
    void moveFromTheTrashGetsItsReplicasAndIsSyncedUntilItIsComplete() {
        Command.Builder move = create("orders", FIRST, TrashRules.MOVE_PREFIX + "1");
        move.getAdministerBuilder()
                .getTopicRestoreBuilder()
                .getCreateBuilder()
                .getTopicBuilder()
                .clearPartitions()
                .clearReplicationFactor()
                .putConfigs("durability", "replicated")
                .addAssignmentsBuilder()
                .addAllBrokerIds(List.of(3, 1));

        cluster.accepted(move);

        assertThat(cluster.partition(FIRST).isr()).containsExactlyInAnyOrder(3, 1);
        assertThat(cluster.topicImage(FIRST).settings().durability()).isEqualTo(Durability.SYNCED);
        cluster.accepted(complete(FIRST));
        assertThat(cluster.topicImage(FIRST).settings().durability()).isEqualTo(Durability.REPLICATED);
    }

    @ParameterizedTest
    @CsvSource({"trash-move-1, trash-move-1", "trash-move-1, trash-2", "trash-2, trash-move-1"})
    void moveFromTheTrashIsTheOnlyRestoreOfItsSource(String first, String second) {
        cluster.accepted(create("orders", FIRST, first));

        cluster.refused(ErrorCode.POLICY_VIOLATION, create("other", SECOND, second));
        cluster.accepted(create("orders", FIRST, first));
        cluster.accepted(complete(FIRST));
        cluster.accepted(create("other", SECOND, second));
    }

    @Test
    void copiesOfOneSourceMayRunTogether() {
        cluster.accepted(create("orders", FIRST, TrashRules.SOURCE_PREFIX + "1"));
        cluster.accepted(create("other", SECOND, TrashRules.SOURCE_PREFIX + "1"));

        assertThat(cluster.topicImage(SECOND).isRestoring()).isTrue();
    }

    @Test
    void movesOfDifferentSourcesMayRunTogether() {
        cluster.accepted(create("orders", FIRST, TrashRules.MOVE_PREFIX + "1"));
        Command.Builder other = create("other", SECOND, TrashRules.MOVE_PREFIX + "1");
        other.getAdministerBuilder()
                .getTopicRestoreBuilder()
                .getCreateBuilder()
                .getSourceBuilder()
                .setTopicId(Ids.bytes(new TopicId(new UUID(4, 4))));

        cluster.accepted(other);
    }

    @Test
    void restoreRespectsThePartitionLimit() {
        cluster.topic("plain", Map.of(), 1);
        Operations.run(cluster, Operations.brokerConfig(-1, "max.partitions", "1"));

        cluster.refused(ErrorCode.POLICY_VIOLATION, create("orders", FIRST, "0-a/1"));
    }

    @Test
    void otherTopicsAndUnboundedCheckpointIdsAreRefused() {
        cluster.refused(ErrorCode.POLICY_VIOLATION, complete(cluster.topic("plain", Map.of(), 1)));
        cluster.refused(ErrorCode.UNKNOWN_TOPIC_ID, complete(FIRST));
        cluster.refused(ErrorCode.POLICY_VIOLATION, create(InternalTopics.CONSUMER_OFFSETS, FIRST, "0-a/1"));
        cluster.refused(
                ErrorCode.INVALID_REQUEST, create("orders", FIRST, "c".repeat(TopicRestore.CHECKPOINT_LENGTH_MAX + 1)));
        cluster.accepted(create("orders", FIRST, "c".repeat(TopicRestore.CHECKPOINT_LENGTH_MAX)));
    }

    @Test
    void snapshotKeepsBothStates() {
        cluster.accepted(create("incomplete", FIRST, "0-a/1"));
        cluster.accepted(create("complete", SECOND, "0-a/2"));
        cluster.accepted(complete(SECOND));
        List<MetadataRecord> records = new ArrayList<>();

        Snapshot.records(
                cluster.image(), record -> records.add(MetadataRecords.ofMessage(MetadataRecords.toMessage(record))));

        assertThat(Replay.all(MetadataImage.EMPTY, records).topics())
                .isEqualTo(cluster.image().topics());
    }

    private static Command.Builder create(String name, TopicId id, String checkpoint) {
        var step = TopicRestoreOperation.newBuilder().setTopicId(Ids.bytes(id));
        step.getCreateBuilder().getTopicBuilder().setName(name).setPartitions(1).setReplicationFactor(1);
        step.getCreateBuilder().getSourceBuilder().setCheckpoint(checkpoint).setTopicId(Ids.bytes(SOURCE));
        return command(step);
    }

    private static Command.Builder complete(TopicId id, Long... startOffsets) {
        return command(TopicRestoreOperation.newBuilder()
                .setTopicId(Ids.bytes(id))
                .setComplete(true)
                .addAllStartOffsets(List.of(startOffsets)));
    }

    private static Command.Builder command(TopicRestoreOperation.Builder step) {
        return Command.newBuilder()
                .setAdminister(AdministrativeOperation.newBuilder().setTopicRestore(step));
    }
}
