package io.flotilla.broker.coordinator.group.core;

import static io.flotilla.broker.coordinator.group.core.GroupFixture.GROUP;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.offset;
import static io.flotilla.broker.coordinator.group.core.GroupFixture.partitions;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.SavedOffset;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The topic "orders" starts with three partitions; -1 stands for no committed offset. */
class NewPartitionOffsetsTest extends ClassicClients {
    private long joined() {
        long connection = group.joins("a", "orders");
        group.settle().reports("a", connection);
        return connection;
    }

    /** Leaves an empty group with an offset for the first partition of "orders". */
    private void consumedAndLeft() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 7));
        group.leaves("a", a, false);
    }

    private void joinedAsClassic(String topic) {
        subscribesAsClassic(topic);
        stable("a");
    }

    private void subscribesAsClassic(String topic) {
        metadata = ByteString.copyFrom(ByteBuffer.allocate(64)
                .putShort((short) 0)
                .putInt(1)
                .putShort((short) topic.length())
                .put(topic.getBytes(StandardCharsets.UTF_8))
                .flip());
    }

    private GroupFixture learnsOfTopics(boolean byFailover) {
        return byFailover ? group.failOver() : group.topicsChanged();
    }

    private List<Long> committed(String topic, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> group.committed(topic, partition))
                .toList();
    }

    @Test
    void addedPartitionsStartAtZeroEvenIfMemberAndCoordinatorAreReplaced() {
        long a = joined();
        group.topics.extend("orders", 5).extend("bills", 3);
        group.topicsChanged().leaves("a", a, false).failOver();

        assertThat(committed("orders", 5)).containsExactly(-1L, -1L, -1L, 0L, 0L);
        assertThat(committed("bills", 3)).containsOnly(-1L);
    }

    @Test
    void aPartitionAddedDuringARebalanceStartsAtZero() {
        joined();
        group.joins("b", "orders");
        group.topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
    }

    @Test
    void aPartitionAddedDuringAFailoverStartsAtZero() {
        joined();
        group.topics.extend("orders", 4);
        group.failOver();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
    }

    @Test
    void failoverBeforeTheFirstAssignmentCommitsNoOffsets() {
        group.joins("a", "orders");
        group.failOver().settle();

        assertThat(committed("orders", 3)).containsOnly(-1L);
    }

    @Test
    void aPartitionAddedWhileTheOnlyMemberRestartsStartsAtZero() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 7));
        group.leaves("a", a, false).topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }

    @Test
    void topicsCreatedOrRecreatedUnderASubscriptionStartAtZero() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 7));
        group.subscribes("a", a, GroupFixture.matching("orders.*")).settle();
        group.topics.delete("orders").create("orders", 2).create("orders-eu", 1);
        group.topicsChanged();

        assertThat(committed("orders", 2)).containsOnly(0L);
        assertThat(committed("orders-eu", 1)).containsOnly(0L);
    }

    @Test
    void aPartitionAddedDuringTheFailoverOfAnEmptyGroupStartsAtZero() {
        consumedAndLeft();
        group.topics.extend("orders", 4).extend("bills", 3);
        group.failOver();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
        assertThat(committed("bills", 3)).containsOnly(-1L);
    }

    @Test
    void partitionsAndTopicsCreatedDuringAFailoverInARebalanceStartAtZero() {
        joined();
        group.joins("b", "bills", "refunds");
        group.topics.extend("orders", 4).create("refunds", 2);
        group.failOver();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
        assertThat(committed("refunds", 2)).containsOnly(0L);
        assertThat(committed("bills", 2)).containsOnly(-1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionAddedUnderAClassicGroupStartsAtZero(boolean inFailover) {
        joinedAsClassic("orders");
        group.topics.extend("orders", 4).extend("bills", 3);
        learnsOfTopics(inFailover);

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
        assertThat(committed("bills", 3)).containsOnly(-1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicThatAClassicGroupWaitsForStartsAtZero(boolean inFailover) {
        joinedAsClassic("refunds");
        group.topics.create("refunds", 2);
        learnsOfTopics(inFailover);

        assertThat(committed("refunds", 2)).containsOnly(0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionAddedWhileAClassicGroupIsEmptyStartsAtZero(boolean inFailover) {
        joinedAsClassic("orders");
        group.commitsAsKafka("a", 1, offset("orders", 0, 7));
        leave(dynamic("a"));
        group.topics.extend("orders", 4);
        learnsOfTopics(inFailover);

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewTopicThatAClassicMemberFindsWithItsOwnPatternStartsAtZero(boolean afterFailover) {
        joinedAsClassic("orders");
        group.topics.create("orders-eu", 2);
        learnsOfTopics(afterFailover);
        subscribesAsClassic("orders-eu");
        join("", "a", null, "range");
        sync("a", 2, "a");

        assertThat(committed("orders-eu", 2)).containsOnly(0L);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "600000, 0", "600001, -1"})
    void aRunningGroupStartsAtZeroInATopicThatItAddsWithinTenMinutesOfItsCreation(long ageMs, long start) {
        long a = joined();
        group.with("orders-eu", 2);
        for (long ms = 0; ms < ageMs; ms += 1_000) {
            group.after(Math.min(1_000, ageMs - ms)).reports("a", a);
        }
        group.subscribes("a", a, GroupFixture.names("orders", "orders-eu", "bills"));

        assertThat(committed("orders-eu", 2)).containsOnly(start);
        assertThat(committed("orders", 3)).containsOnly(-1L);
        assertThat(committed("bills", 2)).as("created before the group ran").containsOnly(-1L);
    }

    @Test
    void aNewMemberOfARunningGroupStartsAtZeroInANewTopic() {
        joined();
        group.with("orders-eu", 2).with("refunds", 1).joins("b", "orders-eu");

        assertThat(committed("orders-eu", 2)).containsOnly(0L);
        assertThat(committed("refunds", 1)).containsOnly(-1L);
    }

    @Test
    void aTopicIsNotNewToAGroupThatHasBeenEmptySinceItsCreation() {
        long a = joined();
        group.commits("a", group.epoch(a), offset("orders", 0, 7));
        group.with("refunds", 2).leaves("a", a, false);
        group.joins("b", "orders");
        group.joins("c", "refunds");

        assertThat(committed("refunds", 2)).containsOnly(-1L);
    }

    @Test
    void anInterruptedSubscriptionToANewTopicIsCompletedByTheNextCoordinator() {
        long a = joined();
        group.with("refunds", 2).subscribes("a", a, GroupFixture.names("refunds"));
        List<CoordinatorRecord> whole = List.copyOf(group.log);

        for (int length = 0; length <= whole.size(); length++) {
            group.log.clear();
            group.log.addAll(whole.subList(0, length));
            boolean subscribed = GroupFixture.state(group.log).stream().anyMatch(change -> change.contains("refunds"));
            group.failOver();

            assertThat(committed("refunds", 2)).as("after %d records", length).containsOnly(subscribed ? 0L : -1L);
        }
    }

    @Test
    void aRestoredPartitionStartsAtItsLogStartOffset() {
        joinedAsClassic("refunds");
        group.topics.create("refunds", 2).restore("refunds", false);
        group.topicsChanged().topics.restore("refunds", true, 5L, 0L).extend("refunds", 3);
        group.topicsChanged();

        assertThat(committed("refunds", 3)).containsExactly(5L, 0L, 0L);
    }

    @Test
    void theMetadataOfAnotherProtocolIsNoSubscription() {
        protocolType = "connect";
        joinedAsClassic("orders");
        group.topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsOnly(-1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionAddedUnderAGroupThatOnlyUsesAssignStartsAtZero(boolean inFailover) {
        group.commits("", 0, offset("orders", 0, 7));
        group.topics.extend("orders", 4);
        learnsOfTopics(inFailover);

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionAddedWhileOnlyMembersOfOtherTopicsRunStartsAtZero(boolean inFailover) {
        consumedAndLeft();
        group.joins("b", "bills");
        group.settle().topics.extend("orders", 4);
        learnsOfTopics(inFailover);

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }

    @Test
    void aGroupThatAMirrorCopiesGetsTheOffsetsOfNewPartitionsFromItsSource() {
        group.topics.mirror("orders", false);
        var copy = CopiedOffset.newBuilder()
                .setTopicId(Ids.bytes(group.topics.id("orders")))
                .setOffset(7);
        group.topicsChanged().apply(group.core().copy(GROUP, List.of(copy.build()), group.now()));
        group.topics.extend("orders", 4);
        group.topicsChanged().topics.mirror("orders", true).extend("orders", 5);
        group.failOver();

        assertThat(committed("orders", 5)).containsExactly(7L, -1L, -1L, -1L, 0L);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aRestoredTopicStartsAtZeroWhereItsRestoreGaveNoOffset(boolean beginsInFailover, boolean endsInFailover) {
        joinedAsClassic("refunds");
        group.topics.create("refunds", 2).restore("refunds", false);
        learnsOfTopics(beginsInFailover);
        restoresOffset7("refunds");
        group.topics.restore("refunds", true);
        learnsOfTopics(endsInFailover);

        assertThat(committed("refunds", 2)).containsExactly(7L, 0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupThatSubscribesDuringARestoreStartsAtZero(boolean inFailover) {
        group.topics.create("refunds", 2).restore("refunds", false);
        group.topicsChanged().joins("a", "refunds");
        group.settle().topics.restore("refunds", true);
        learnsOfTopics(inFailover);

        assertThat(committed("refunds", 2)).containsOnly(0L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupThatIsNotSubscribedGetsOnlyTheRestoredOffsets(boolean inFailover) {
        group.topics.create("refunds", 2).restore("refunds", false);
        group.topicsChanged();
        restoresOffset7("refunds");
        group.topics.restore("refunds", true);
        learnsOfTopics(inFailover).topics.extend("refunds", 3);
        learnsOfTopics(inFailover);

        assertThat(committed("refunds", 3)).containsExactly(7L, -1L, 0L);
    }

    private void restoresOffset7(String topic) {
        var saved = List.of(SavedOffset.newBuilder().setOffset(7).build());
        group.apply(group.core().restore(GROUP, group.topics.id(topic), saved, group.now()));
    }

    @Test
    void membersOfOtherTopicsDoNotGiveAMirroredPartitionAnOffset() {
        group.topics.mirror("orders", false);
        var copy = CopiedOffset.newBuilder()
                .setTopicId(Ids.bytes(group.topics.id("orders")))
                .setOffset(7);
        group.topicsChanged().apply(group.core().copy(GROUP, List.of(copy.build()), group.now()));
        group.joins("b", "bills");
        group.settle().topics.extend("orders", 4);
        group.topicsChanged();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, -1L);
    }

    @Test
    void thePartitionCountsEndWithTheLastSubscription() {
        group.leaves("a", joined(), false);

        assertThat(GroupFixture.state(group.core().snapshot()))
                .singleElement()
                .asString()
                .startsWith("Header");
    }

    @Test
    void aDeletedOffsetOfAnAddedPartitionStaysDeleted() {
        consumedAndLeft();
        group.topics.extend("orders", 4);
        group.failOver().apply(group.core().deleteOffsets(GROUP, List.of(partitions("orders", 3))));
        group.failOver().with("refunds", 1);

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, -1L);
    }

    @Test
    void aPartitionAddedBetweenTwoSubscriptionsIsNotNew() {
        long a = joined();
        group.subscribes("a", a, GroupFixture.names("bills")).topics.extend("orders", 4);
        group.topicsChanged().subscribes("a", a, GroupFixture.names("orders")).failOver();

        assertThat(committed("orders", 4)).containsOnly(-1L);
    }

    @Test
    void afterAnyPrefixOfTheLogOnlyTheNewPartitionsStartAtZero() {
        long a = joined();
        group.subscribes("a", a, GroupFixture.names("bills", "refunds"));
        int subscribed = group.log.size();
        group.with("refunds", 2).settle();
        List<CoordinatorRecord> whole = List.copyOf(group.log);

        for (int length = 0; length <= whole.size(); length++) {
            group.log.clear();
            group.log.addAll(whole.subList(0, length));
            group.failOver();

            assertThat(committed("orders", 3)).as("after %d records", length).containsOnly(-1L);
            assertThat(committed("bills", 2)).as("after %d records", length).containsOnly(-1L);
            if (length >= subscribed) {
                assertThat(committed("refunds", 2))
                        .as("after %d records", length)
                        .containsOnly(0L);
            }
        }
    }

    @Test
    void belowTheFeatureLevelOnlyACompleteAssignmentShowsWhatIsNew() {
        group.topics.atFeatureLevel(17);
        group.topicsChanged().commits("", 0, offset("bills", 0, 7));
        joined();
        group.topics.extend("orders", 4);
        group.failOver();

        assertThat(committed("orders", 4)).containsExactly(-1L, -1L, -1L, 0L);
        assertThat(committed("bills", 2)).containsExactly(7L, -1L);
        assertThat(GroupFixture.state(group.log)).noneMatch(change -> change.startsWith("PartitionCounts"));
    }

    @Test
    void anUpgradeProtectsTheGroupsThatExist() {
        group.topics.atFeatureLevel(17);
        group.topicsChanged();
        consumedAndLeft();
        group.topics.atFeatureLevel(18);
        group.topicsChanged().topics.extend("orders", 4);
        group.failOver();

        assertThat(committed("orders", 4)).containsExactly(7L, -1L, -1L, 0L);
    }
}
