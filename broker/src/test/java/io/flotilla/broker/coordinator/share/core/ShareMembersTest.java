package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.broker.coordinator.group.core.GroupQuota;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicRestore;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.proto.internal.v1.LoadShareState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShareMembersTest {
    private static final String GROUP = "workers";
    private static final List<String> JOBS = List.of("jobs");
    private static final int SESSION_MS = 45_000;

    private final GroupQuota quota = GroupQuota.of(10, 1 << 20, 1 << 20);
    private final List<CoordinatorRecord> log = new ArrayList<>();
    private ShareGroups groups = load();
    private Predicate<String> mayDescribe = topic -> true;
    private long nowNanos;

    @Test
    void everyMemberIsAssignedAllPartitionsAndIsToldOnlyOfChanges() {
        int epoch = heartbeat("a", 0, JOBS).value().epoch();

        assertThat(partitions(heartbeat("b", 0, List.of("jobs", "absent")))).containsExactly(0, 1);
        assertThat(heartbeat("a", epoch, null).value()).isEqualTo(new ShareHeartbeat.Result(epoch, null));
        groups.topicsChanged(ShareFixture.image(3));
        assertThat(partitions(heartbeat("a", epoch, null))).containsExactly(0, 1, 2);
        assertThat(partitions(heartbeat("a", epoch, null)))
                .as("after a lost response")
                .containsExactly(0, 1, 2);
        assertThat(heartbeat("a", 99, null).error().code()).isEqualTo(ErrorCode.FENCED_MEMBER_EPOCH);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void topicThatIsCreatedUnderASubscriptionStartsAtItsBeginning(boolean afterAHeartbeat) {
        groups.topicsChanged(ShareFixture.image(2).withTopics(TopicsImage.EMPTY));
        int epoch = heartbeat("a", 0, JOBS).value().epoch();
        groups.topicsChanged(ShareFixture.image(2));
        if (afterAHeartbeat) {
            heartbeat("a", epoch, List.of("jobs", "other"));
        }
        heartbeat("b", 0, JOBS);

        assertThat(startOfALogThatEndsAt9()).isZero();
    }

    @Test
    void topicThatIsRestoredUnderASubscriptionStartsAtItsLogStartOffset() {
        MetadataImage image = ShareFixture.image(2);
        TopicImage topic = image.topics().named("jobs").orElseThrow();
        var restore = TopicRestore.begun("nightly", topic.id());
        groups.topicsChanged(image.withTopics(TopicsImage.EMPTY.with(topic.withRestore(restore))));
        heartbeat("a", 0, JOBS);
        groups.topicsChanged(
                image.withTopics(TopicsImage.EMPTY.with(topic.withRestore(restore.completed(List.of(4L, 4L))))));

        assertThat(startOfALogThatEndsAt9()).isEqualTo(4);
    }

    @Test
    void topicThatExistedWhenItWasSubscribedToStartsAtItsEnd() {
        mayDescribe = topic -> false;
        int epoch = heartbeat("a", 0, List.of("absent")).value().epoch();
        heartbeat("b", 0, List.of("absent"));
        heartbeat("a", epoch, JOBS);
        mayDescribe = topic -> true;
        heartbeat("a", epoch, null);

        assertThat(startOfALogThatEndsAt9()).isEqualTo(9);
    }

    @Test
    void newTopicDoesNotStartBelowItsLogStartOffset() {
        groups.topicsChanged(ShareFixture.image(2).withTopics(TopicsImage.EMPTY));
        heartbeat("a", 0, JOBS);
        groups.topicsChanged(ShareFixture.image(2));

        assertThat(startOf(LoadShareState.newBuilder().setEarliestOffset(3).setInitialOffset(9)))
                .isEqualTo(3);
    }

    private long startOfALogThatEndsAt9() {
        return startOf(LoadShareState.newBuilder().setInitialOffset(9));
    }

    private long startOf(LoadShareState.Builder load) {
        var request =
                load.setPartition(ShareGroups.message(ShareFixture.PARTITION)).build();
        return groups.load(GROUP, request).value().getHead().getProgress().getNextOffset();
    }

    @Test
    void memberLosesATopicThatItMayNoLongerDescribe() {
        int epoch = heartbeat("a", 0, JOBS).value().epoch();
        mayDescribe = topic -> false;

        assertThat(heartbeat("a", epoch, null).value().topics()).isEmpty();
    }

    @Test
    void groupCannotBeResetOrDeletedUntilItsMembersHaveLeftOrExpired() {
        heartbeat("a", 0, JOBS);
        heartbeat("b", 0, JOBS);
        heartbeat("b", ShareHeartbeat.LEAVE, null);

        assertThat(groups.memberCount(GROUP)).isEqualTo(1);
        assertThat(groups.delete(GROUP).error().code()).isEqualTo(ErrorCode.NON_EMPTY_GROUP);
        assertThat(groups.reset(GROUP, Map.of(ShareFixture.PARTITION, 0L))
                        .error()
                        .code())
                .isEqualTo(ErrorCode.NON_EMPTY_GROUP);

        assertThat(groups.nextDeadlineNanos()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(SESSION_MS));
        groups.tick(new EventTime(groups.nextDeadlineNanos(), 0));
        assertThat(heartbeat("a", 1, JOBS).error().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(groups.delete(GROUP).error()).isNull();
        assertThat(quota.memberBytes().used()).isZero();
    }

    @Test
    void newCoordinatorReadmitsMembersInTheirEpochsForALimitedTime() {
        heartbeat("a", 0, JOBS);
        int epoch = heartbeat("b", 0, JOBS).value().epoch();
        groups.release();
        assertThat(quota.memberBytes().used()).isZero();
        groups = load();

        assertThat(heartbeat("b", epoch, null).error().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(heartbeat("b", epoch, JOBS).value().epoch()).isEqualTo(epoch);
        nowNanos += ShareMembers.READMIT_NANOS;
        assertThat(heartbeat("a", 1, JOBS).error().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void expiredMemberIsToldToRejoinAfterTheCoordinatorHasEvictedItsGroup() {
        assertThat(heartbeat("a", 1, null).error().code()).isEqualTo(ErrorCode.GROUP_ID_NOT_FOUND);
        int epoch = heartbeat("a", 0, JOBS).value().epoch();
        groups.tick(new EventTime(groups.nextDeadlineNanos(), 0));
        quota.groups().add(QuotaUsage.NO_OWNER, quota.groups().limit() / 2);
        log.clear(); // compaction leaves only the tombstone
        log.addAll(groups.topicsChanged(ShareFixture.image(2)));

        assertThat(heartbeat("a", epoch, null).error().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        groups.release();
        groups = load();
        assertThat(heartbeat("a", epoch, null).error().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
        assertThat(groups.contains(GROUP)).isFalse();
        assertThat(partitions(heartbeat("a", 0, JOBS))).containsExactly(0, 1);
    }

    @Test
    void fullGroupRejectsOnlyNewMembers() {
        IntStream.range(0, ShareMembers.MEMBERS_MAX).forEach(i -> heartbeat("m" + i, 0, JOBS));

        assertThat(heartbeat("late", 0, JOBS).error().code()).isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);
        assertThat(heartbeat("m0", 0, JOBS).error()).isNull();
    }

    @Test
    void joinBeyondTheQuotaCreatesNoGroup() {
        assertThat(heartbeat("a", 0, List.of("x".repeat(1 << 20))).error().code())
                .isEqualTo(ErrorCode.POLICY_VIOLATION);
        assertThat(groups.contains(GROUP)).isFalse();
    }

    @Test
    void heartbeatExtendsTheSessionKeepsTheRackAndTakesNoMoreQuota() {
        var join = new ShareHeartbeat("a", 0, "rack", JOBS, "client", "host");
        int epoch = groups.heartbeat(GROUP, join, mayDescribe, SESSION_MS, new EventTime(0, 0))
                .value()
                .epoch();
        long used = quota.memberBytes().used();
        nowNanos++;

        heartbeat("a", epoch, null);
        groups.tick(new EventTime(TimeUnit.MILLISECONDS.toNanos(SESSION_MS), 0));

        assertThat(groups.describeMembers(GROUP).value().members())
                .extracting(ShareMember::rack)
                .containsExactly("rack");
        assertThat(quota.memberBytes().used()).isEqualTo(used).isPositive();
    }

    @Test
    void memberThatKeepsMissingResponsesMayUseItsPreviousEpochOrRejoin() {
        int epoch = heartbeat("a", 0, JOBS).value().epoch();
        groups.topicsChanged(ShareFixture.image(3));

        for (int sent : new int[] {epoch, epoch, epoch, 0}) {
            assertThat(heartbeat("a", sent, JOBS).value().epoch()).isGreaterThan(epoch);
        }
    }

    @Test
    void groupQuotaLimitsOnlyNewGroupsWhoseEpochsStartAgain() {
        int first = heartbeat("a", 0, JOBS).value().epoch();
        quota.groups().add(QuotaUsage.NO_OWNER, quota.groups().limit());
        assertThat(heartbeat("a", ShareHeartbeat.LEAVE, null).error()).isNull();
        groups.delete(GROUP);

        assertThat(heartbeat("a", 0, JOBS).error().code()).isEqualTo(ErrorCode.POLICY_VIOLATION);
        quota.groups().add(QuotaUsage.NO_OWNER, -1);
        assertThat(heartbeat("a", 0, JOBS).value().epoch()).isEqualTo(first);
    }

    private ShareGroups load() {
        var loaded = new ShareGroups(quota, group -> false);
        log.forEach(loaded::replay);
        loaded.loaded(ShareFixture.image(2));
        return loaded;
    }

    private ShareDecision<ShareHeartbeat.Result> heartbeat(String member, int epoch, List<String> topics) {
        var decision = groups.heartbeat(
                GROUP,
                new ShareHeartbeat(member, epoch, null, topics, "client", "host"),
                mayDescribe,
                SESSION_MS,
                new EventTime(nowNanos, 0));
        log.addAll(decision.records());
        return decision;
    }

    private static List<Integer> partitions(ShareDecision<ShareHeartbeat.Result> decision) {
        return decision.value().topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }
}
