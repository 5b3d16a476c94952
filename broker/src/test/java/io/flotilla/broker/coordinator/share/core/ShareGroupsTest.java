package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.GROUP;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.PARTITION;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.TOPIC;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.ExportShareState;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.WriteShareState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.pcollections.TreePMap;

class ShareGroupsTest {

    private final ShareFixture queue = new ShareFixture();

    @Test
    void copiedStartOffsetOnlyAdvancesAMirroredPartition() {
        assertThat(copy(9)).isEmpty();
        var state = new TopicMirror("old", Optional.empty(), TreePMap.empty(), OptionalLong.empty());
        var topic =
                queue.image.topics().withId(ShareFixture.TOPIC).orElseThrow().withMirror(Optional.of(state));
        queue.groups.topicsChanged(queue.image.withTopics(TopicsImage.EMPTY.with(topic)));

        assertThat(copy(9)).isNotEmpty();
        assertThat(copy(9)).isEmpty();
        assertThat(copy(5)).isEmpty();
        queue.groups.topicsChanged(queue.image);
        assertThat(queue.load(GROUP, 0, 1, 0).value().getHead().getProgress().getNextOffset())
                .isEqualTo(9);
    }

    /** The partition's leader epoch is 1 in the coordinator's metadata. */
    @ParameterizedTest
    @CsvSource({"false, 1", "true, 5"})
    void copiedStartOffsetKeepsTheLatestKnownLeaderEpoch(boolean loadedInEpoch5, int leaderEpoch) {
        if (loadedInEpoch5) {
            queue.load(GROUP, 0, 5, 0);
        } else {
            queue.groups.delete(GROUP);
        }
        var mirror = new TopicMirror("old", Optional.empty(), TreePMap.empty(), OptionalLong.empty());
        queue.alterTopic(topic -> topic.withMirror(Optional.of(mirror)));

        assertThat(copy(9)).isNotEmpty();

        var state = queue.groups.exportState(GROUP, ExportShareState.getDefaultInstance());
        assertThat(state.value().getSlices(0).getHead().getLeaderEpoch()).isEqualTo(leaderEpoch);
    }

    private List<CoordinatorRecord> copy(long offset) {
        var copy = CopiedOffset.newBuilder()
                .setTopicId(Ids.bytes(ShareFixture.TOPIC))
                .setOffset(offset);
        return queue.groups.copy(GROUP, List.of(copy.build())).records();
    }

    @Test
    void loadFencesTheWritesOfEarlierLoadsAndTheLoadsOfEarlierLeaders() {
        queue.scanUnordered(1);
        WriteShareState.Builder late = queue.partition.progress().takeWrites().get(0);

        queue.failOver();

        assertThat(queue.write(late).error().code()).isEqualTo(ErrorCode.FENCED_STATE_EPOCH);
        assertThat(queue.load(GROUP, 0, 1, 0).error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void repeatedWriteDoesNotUndoALaterOne() {
        queue.scanUnordered(1);
        Acquisition lock = queue.acquire(1);
        WriteShareState.Builder first = queue.partition.progress().takeWrites().get(0);
        queue.write(first);
        queue.ack(lock, 0, LockAction.ACCEPT);
        queue.commit();

        assertThat(queue.write(first).records()).isEmpty();
        assertThat(queue.write(first.setNumber(first.getNumber() + 1)).records())
                .isEmpty();
    }

    @Test
    void recreatedGroupRejectsTheWritesAndReceiptsOfTheDeletedOne() {
        queue.scanUnordered(1);
        Acquisition old = queue.acquire(1);
        WriteShareState.Builder late = queue.partition.progress().takeWrites().get(0);
        queue.append(queue.groups.delete(GROUP));

        queue.failOver();
        queue.scanUnordered(1);
        queue.acquire(1);

        assertThat(queue.write(late).error().code()).isEqualTo(ErrorCode.FENCED_STATE_EPOCH);
        assertThat(queue.ack(old, 0, LockAction.ACCEPT)).contains(ErrorCode.INVALID_RECORD_STATE);
    }

    @Test
    void resetWhosePageTombstonesAreLostStillVoidsThePages() {
        queue.scanUnordered(5);
        queue.commit();
        queue.append(queue.groups.reset(GROUP, Map.of(ShareFixture.PARTITION, 9L)));
        queue.log.remove(queue.log.size() - 1);

        queue.failOver();

        assertThat(offsets(queue.acquire(9))).isEmpty();
        assertThat(queue.partition.progress().nextOffset()).isEqualTo(9);
    }

    @Test
    void partitionThatIsAddedLaterStartsAtZero() {
        queue.groups.topicsChanged(ShareFixture.image(2));

        assertThat(queue.load(GROUP, 1, 1, 40).value().getHead().getProgress().getNextOffset())
                .isZero();
        assertThat(queue.load("new", 1, 1, 40).value().getHead().getProgress().getNextOffset())
                .isEqualTo(40);
    }

    @Test
    void kafkaConsumerStartsAtTheEarliestOffsetInAGroupThatAStubCreated() {
        queue.groups.topicsChanged(ShareFixture.image(2));
        var load = LoadShareState.newBuilder().setInitialOffset(40).setEarliestOffset(3);
        queue.groups.load(
                "mixed",
                load.clone()
                        .setPartition(ShareGroups.message(ShareFixture.PARTITION))
                        .setFromEarliest(true)
                        .build());

        var second = queue.groups.load(
                "mixed",
                load.setPartition(ShareGroups.message(new PartitionId(ShareFixture.TOPIC, 1)))
                        .build());

        assertThat(second.value().getHead().getProgress().getNextOffset()).isEqualTo(3);
    }

    @Test
    void consumerGroupCannotBecomeAShareGroup() {
        ShareDecision<LoadedShareState> decision = queue.load("consumers", 0, 1, 0);

        assertThat(decision.error().code()).isEqualTo(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
        assertThat(decision.records()).isEmpty();
    }

    @Test
    void fullCoordinatorRejectsNewSharePartitionsButNoWrite() {
        queue.quota
                .offsetBytes()
                .add(QuotaUsage.NO_OWNER, queue.quota.offsetBytes().limit());
        queue.scanUnordered(1);

        assertThat(queue.load("new", 0, 1, 0).error().code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(queue.write(queue.partition.progress().takeWrites().get(0))
                        .value()
                        .getFull())
                .isTrue();
    }

    @Test
    void deletingATopicFreesItsState() {
        queue.scanUnordered(1);
        queue.commit();

        queue.groups.topicsChanged(queue.image.withTopics(TopicsImage.EMPTY));

        assertThat(queue.quota.offsetBytes().used()).isZero();
    }

    @Test
    void groupsOfDeletedTopicsNeverFillTheQuota() {
        for (int i = 0; i < 3 * queue.quota.groups().limit(); i++) {
            var topic = new TopicId(new UUID(2, i));
            var state = queue.image.topics().partition(ShareFixture.PARTITION).orElseThrow();
            queue.groups.topicsChanged(queue.image.withTopics(queue.image
                    .topics()
                    .with(TopicImage.empty("temporary", topic).withPartition(0, state))));

            assertThat(queue.append(queue.groups.reset("temporary-" + i, Map.of(new PartitionId(topic, 0), 0L)))
                            .error())
                    .isNull();
            queue.log.addAll(queue.groups.topicsChanged(queue.image));
        }
        var kept = queue.groups.groupIds();
        queue.failOver();

        assertThat(queue.groups.groupIds()).isEqualTo(kept).contains(GROUP);
    }

    /** The group has read the first of two partitions, unless it is "new" or "empty". */
    @ParameterizedTest
    @CsvSource({
        "workers, '', -1",
        "new, initial_offset: 40, 40",
        "new, initial_offset: 40 existing_group: true, -1",
        "workers, initial_offset: 40 existing_group: true existing_topic: true, 40",
        "workers, initial_offset: 40 earliest_offset: 3, 40",
        "workers, initial_offset: 40 earliest_offset: 3 from_earliest: true, 3",
        "workers, initial_offset: 40 earliest_offset: 3 existing_topic: true, -1",
        "empty, initial_offset: 40 existing_topic: true, -1"
    })
    void loadCreatesASharePartitionOnlyWhereItsStartIsKnown(String group, String fields, long start) throws Exception {
        queue.groups.topicsChanged(ShareFixture.image(2));
        queue.groups.reset(GROUP, Map.of(PARTITION, 0L));
        queue.load("empty", 0, 1, 0);
        queue.groups.deleteTopics("empty", Set.of(TOPIC));
        var load = TextFormat.parse(fields, LoadShareState.class).toBuilder()
                .setPartition(ShareGroups.message(new PartitionId(TOPIC, 1)));

        var decision = queue.groups.load(group, load.build());

        if (start < 0) {
            assertThat(decision.error().code()).isEqualTo(ErrorCode.GROUP_ID_NOT_FOUND);
        } else {
            assertThat(decision.value().getHead().getProgress().getNextOffset()).isEqualTo(start);
        }
    }

    @Test
    void loadWithTooLittleMemoryIsToldWhatItNeedsAndFencesNothing() {
        queue.scan(LongStream.range(1, 100).toArray());
        queue.commit();
        var load = LoadShareState.newBuilder()
                .setPartition(ShareGroups.message(PARTITION))
                .setLeaderEpoch(2);

        var refused = queue.groups.load(GROUP, load.setReservedBytes(1).build());

        assertThat(refused.records()).isEmpty();
        long needed = refused.value().getNeededBytes();
        assertThat(needed).isBetween(queue.partition.heapBytes(), 2 * queue.partition.heapBytes());
        assertThat(queue.groups
                        .load(GROUP, load.setReservedBytes(needed).build())
                        .value()
                        .getPagesCount())
                .isOne();
    }

    @Test
    void resetKeepsEarlierLeadersFencedAndStoresItsOffsetFromFeatureLevel15() {
        for (int level : new int[] {FeatureRange.QUEUES - 1, FeatureRange.QUEUES}) {
            queue.groups.topicsChanged(queue.image.withFeatureLevel(level));

            queue.groups.reset(GROUP, Map.of(PARTITION, 9L));

            assertThat(queue.load(GROUP, 0, 0, 0).error().code()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
            assertThat(queue.load(GROUP, 0, 1, 0).value().getHead().hasBaseOffset())
                    .isEqualTo(level == 15);
        }
    }

    @Test
    void resetNeedsAValidGroupAndPartitionQuotaAndItsFeatureLevel() {
        var unknown = new PartitionId(TOPIC, 1);
        assertThat(queue.groups.reset("", Map.of(PARTITION, 0L)).error().code()).isEqualTo(ErrorCode.INVALID_GROUP_ID);
        assertThat(queue.groups.reset(GROUP, Map.of(unknown, 0L)).error().code())
                .isEqualTo(ErrorCode.UNKNOWN_TOPIC_ID);

        queue.quota.groups().add(QuotaUsage.NO_OWNER, queue.quota.groups().limit() - 1);
        assertThat(queue.groups.reset("new", Map.of(PARTITION, 0L)).error().code())
                .isEqualTo(ErrorCode.POLICY_VIOLATION);

        queue.quota
                .offsetBytes()
                .add(QuotaUsage.NO_OWNER, queue.quota.offsetBytes().limit());
        assertThat(queue.groups.reset(GROUP, Map.of(PARTITION, 0L)).error())
                .as("needs no more")
                .isNull();

        queue.groups.topicsChanged(queue.image.withFeatureLevel(FeatureRange.SHARE_GROUPS - 1));
        assertThat(queue.groups.reset(GROUP, Map.of(PARTITION, 0L)).error().message())
                .contains("feature level");
    }

    @Test
    void deletedGroupLeavesNothingBehind() {
        assertThat(queue.quota.offsetBytes().used()).isPositive();
        queue.scanUnordered(1);
        queue.commit();
        long used = queue.quota.offsetBytes().used();
        queue.append(queue.groups.advanceRedrive(GROUP, ShareGroups.position(PARTITION, 5)));
        assertThat(queue.quota.offsetBytes().used()).isGreaterThan(used);

        queue.append(queue.groups.delete(GROUP));

        var replayed = new ShareGroups(queue.quota, group -> false);
        queue.log.forEach(replayed::replay);
        assertThat(replayed.describeAll(queue.now())).isEmpty();
        assertThat(queue.quota.groups().used()).isZero();
        assertThat(queue.quota.offsetBytes().used()).isZero();
        assertThat(Stream.of(
                        replayed.describe(GROUP, queue.now()),
                        replayed.describeMembers(GROUP),
                        replayed.delete(GROUP),
                        replayed.deleteTopics(GROUP, Set.of(TOPIC)),
                        replayed.advanceRedrive(GROUP, ShareGroups.position(PARTITION, 5))))
                .allMatch(decision -> decision.error().code() == ErrorCode.GROUP_ID_NOT_FOUND);
    }

    @Test
    void deletingTheOffsetsOfATopicKeepsTheGroupAndItsOtherTopics() {
        assertThat(queue.groups
                        .deleteTopics(GROUP, Set.of(new TopicId(new UUID(2, 2))))
                        .value())
                .isEmpty();
        assertThat(queue.groups.topicPartitions(GROUP, PARTITION)).isOne();

        assertThat(queue.append(queue.groups.deleteTopics(GROUP, Set.of(TOPIC))).value())
                .containsExactly(TOPIC);

        assertThat(queue.groups.topicPartitions(GROUP, PARTITION)).isZero();
        assertThat(queue.groups.describeAll(queue.now())).containsExactly(new ShareGroupSummary(GROUP, List.of()));
    }

    @Test
    void redrivePositionNeverMovesBackAndKeepsItsGroupFromEviction() {
        queue.image = ShareFixture.image(2);
        queue.groups.topicsChanged(queue.image);
        var other = ShareGroups.position(new PartitionId(TOPIC, 1), 2);
        Stream.of(ShareGroups.position(PARTITION, 5), other, ShareGroups.position(PARTITION, 4))
                .forEach(position -> queue.append(queue.groups.advanceRedrive(GROUP, position)));
        queue.append(queue.groups.deleteTopics(GROUP, Set.of(TOPIC)));
        queue.quota.groups().add(QuotaUsage.NO_OWNER, queue.quota.groups().limit() / 2);

        queue.failOver();

        assertThat(queue.groups.redrivePositions(GROUP))
                .containsExactlyInAnyOrder(ShareGroups.position(PARTITION, 5), other);
        queue.groups.topicsChanged(queue.image.withTopics(TopicsImage.EMPTY));
        assertThat(queue.groups.contains(GROUP)).as("without the topic").isFalse();
    }

    @Test
    void newCoordinatorDeletesTheStateOfTopicsThatWereDeletedMeanwhileButKeepsTheGroup() {
        queue.scanUnordered(1);
        queue.commit();
        var next = new ShareGroups(GroupQuota.unlimited(), group -> false);
        queue.log.forEach(next::replay);
        queue.log.addAll(next.loaded(queue.image.withTopics(TopicsImage.EMPTY)));

        var last = new ShareGroups(GroupQuota.unlimited(), group -> false);
        compactedLog().forEach(last::replay);

        assertThat(last.describeAll(queue.now())).containsExactly(new ShareGroupSummary(GROUP, List.of()));
    }

    /** Compaction keeps only the last record of each key, so a group's own record can follow the others. */
    @Test
    void replayNeedsNoOrderBetweenKeys() {
        queue.scanUnordered(1);
        queue.commit();
        var replayed = new ShareGroups(GroupQuota.unlimited(), group -> false);

        compactedLog().reversed().forEach(replayed::replay);

        assertThat(replayed.describeAll(queue.now())).isEqualTo(queue.groups.describeAll(queue.now()));
    }

    private List<CoordinatorRecord> compactedLog() {
        Map<ByteString, CoordinatorRecord> byKey = new LinkedHashMap<>();
        queue.log.forEach(record -> byKey.put(ByteString.copyFrom(record.key()), record));
        return List.copyOf(byKey.values());
    }
}
