package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.GROUP;
import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.LoadedShareState;
import io.flotilla.proto.internal.v1.WriteShareState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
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
        assertThat(copy(5)).isEmpty();
        queue.groups.topicsChanged(queue.image);
        assertThat(queue.load(GROUP, 0, 1, 0).value().getHead().getProgress().getNextOffset())
                .isEqualTo(9);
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
}
