package io.flotilla.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.clock.CapturedLog;
import io.flotilla.broker.coordinator.ShardStory.Member;
import io.flotilla.broker.group.Decision;
import io.flotilla.broker.group.GroupSettings;
import io.flotilla.broker.group.request.FetchedOffset;
import io.flotilla.broker.group.request.OffsetResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A shard shows nothing that could still be lost, and its groups are what its log says (R18). */
class CoordinatorShardTest {
    private static final FlotillaError LOST =
            FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the leadership ended");
    private static final FlotillaError TOO_FEW =
            FlotillaError.notApplied(ErrorCode.NOT_ENOUGH_REPLICAS, "too few replicas");

    private final ShardStory story = new ShardStory();

    // ---- loading -------------------------------------------------------------------------------------------------

    @Test
    void nothingIsAnsweredBeforeTheWholeLogIsCommitted() {
        story.begun();
        assertCommitted(story.commits(7));
        story.log.holdsCommits();
        HeardReply<List<OffsetResult>> second = story.commits(8);

        story.failsOver(); // what the log holds of the second commit is not committed yet
        assertThat(story.fetches().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(story.fetches().error().retryAfterMs()).isPositive();
        Member early = story.joins("early");
        assertThat(early.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

        story.log.commits();
        story.settle();
        assertThat(story.fetches().result())
                .extracting(FetchedOffset::offset)
                .as("nobody knows of the second commit, but the log has it")
                .containsExactly(8L);
        assertCommitted(second);
    }

    @Test
    void aClassicHeartbeatSucceedsDuringALoadAndIsCheckedAfterIt() {
        story.begun().log.holdsCommits();
        story.commits(8);
        story.failsOver();

        assertThat(story.classicHeartbeat().result()).isEqualTo(Decision.Nothing.NOTHING);

        story.log.commits();
        assertThat(story.settle().classicHeartbeat().error().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void anIsolatedCoordinatorThatCannotFinishLoadingFailsClassicHeartbeats() {
        story.begun().log.holdsCommits();
        story.commits(8);
        story.failsOver().log.isIsolated();

        HeardReply<Decision.Nothing> heartbeat = story.classicHeartbeat();
        story.log.isDeposed(FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "isolated"));
        story.settle();

        assertThat(heartbeat.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void quotaIsReturnedWithTheLeadership() {
        assertCommitted(story.begun().commits(7));
        story.failsOver();
        assertThat(story.quota.groups().used()).isEqualTo(1);

        story.losesItsEpoch();

        assertThat(story.quota.groups().used()).isZero();
        assertThat(story.quota.offsetBytes().used()).isZero();
    }

    @Test
    void itTriesAgainWhileThePartitionDoesNotLeadYet() {
        story.log.refusesBounds(FlotillaError.notApplied(ErrorCode.UNKNOWN_LEADER_EPOCH, "not yet"));
        story.begun();
        assertThat(story.fetches().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

        story.log.answersBounds();
        story.after(500);
        assertThat(story.fetches().result()).isEmpty();
    }

    // ---- showing -------------------------------------------------------------------------------------------------

    @Test
    void aClockJumpExpiresNoOffsetsAndTheirLaterExpiryIsLogged() {
        GroupSettings settings = GroupSettings.defaults();
        assertCommitted(story.begun().commits(7));

        story.clock.jumpMs(2 * settings.offsetsRetentionMs());
        story.clock.passMs(settings.offsetsRetentionCheckIntervalMs());
        assertThat(story.after(100).fetches().result()).hasSize(1);

        story.clock.passMs(settings.offsetsRetentionMs());
        assertThat(CapturedLog.during(CoordinatorShard.class, () -> story.after(100)))
                .containsExactly("[INFO] Deleted group 'billing' and its 1 committed offsets: expired");
        assertThat(story.fetches().result()).isEmpty();
    }

    @Test
    void aCommitIsAcknowledgedOnceItIsCommitted() {
        story.begun();
        story.log.holdsCommits();
        HeardReply<List<OffsetResult>> commit = story.commits(7);
        HeardReply<List<FetchedOffset>> read = story.fetches();
        assertThat(commit.isSilent()).isTrue();
        assertThat(read.isSilent()).as("it would show what may be lost").isTrue();

        story.log.commits();
        story.settle();
        assertCommitted(commit);
        assertThat(read.result()).extracting(FetchedOffset::offset).containsExactly(7L);
    }

    @Test
    void whoOnlyLooksIsAnsweredOnceTheLeadershipIsConfirmed() {
        story.begun();
        assertCommitted(story.commits(7));
        story.log.isIsolated();
        HeardReply<List<FetchedOffset>> read = story.fetches();
        story.after(1_000);
        assertThat(read.isSilent())
                .as("another may lead, and have taken later commits")
                .isTrue();
        story.log.isNotAloneAnyMore();
        story.settle();
        assertThat(read.result()).extracting(FetchedOffset::offset).containsExactly(7L);

        story.log.isIsolated();
        HeardReply<List<FetchedOffset>> late = story.fetches();
        story.log.isDeposed(FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "another leads"));
        story.settle();
        assertThat(late.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(late.error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void aMemberThatComesBackIsWelcomeOnceTheLeadershipIsConfirmed() {
        story.begun();
        Member member = story.joins("m1");
        Member other = story.joins("m2");
        story.after(1_000);
        Member back = comesBackUnconfirmed(member);
        story.breaks(other).after(3_000);
        assertThat(back.stream().assignments())
                .as("another may lead, and have given its partitions away")
                .isEmpty();

        story.log.isNotAloneAnyMore();
        story.settle();
        assertThat(back.stream().isWelcome()).isTrue();
        assertThat(back.stream().assignments())
                .as("the welcome comes first, then what the other has lost")
                .hasSize(2);
        assertThat(back.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void aDeposedCoordinatorSendsMembersThatComeBackAway() {
        story.begun();
        Member member = story.joins("m1");
        story.after(1_000);
        Member back = comesBackUnconfirmed(member);
        story.log.isDeposed(FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "another leads"));
        story.settle();
        assertThat(back.stream().isWelcome()).isFalse();
        assertThat(back.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void aMemberThatNobodyWelcomesHasItsGraceAndNoMore() {
        story.begun();
        Member first = story.joins("m1");
        Member second = story.joins("m2");
        story.after(1_000);
        Member back = comesBackUnconfirmed(second);
        story.log.isDeposed(FlotillaError.notApplied(ErrorCode.OFFSET_NOT_AVAILABLE, "nobody has spoken yet"));
        story.after(1_500);
        assertThat(back.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(first.stream().partitions()).hasSize(1);
        story.after(1_000);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void aStreamThatIsGoneIsNotWelcome() {
        story.begun();
        Member member = story.joins("m1");
        story.after(1_000);
        Member back = comesBackUnconfirmed(member);
        story.breaks(back).log.isNotAloneAnyMore();
        story.settle();
        assertThat(back.stream().isWelcome()).isFalse();
    }

    @Test
    void anIsolatedCoordinatorEndsAStreamAtItsNextHeartbeat() {
        story.begun();
        Member member = story.joins("m1");
        story.after(1_000).wants(member, ".*");
        assertThat(member.stream().ended()).isEmpty();
        story.log.detectsIsolation();
        story.wants(member, ".*").settle();
        assertThat(member.stream().ended().map(FlotillaError::code)).contains(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void aMemberWhoseHeartbeatIsRefusedIsReplacedAfterItsGrace() {
        story.begun();
        Member first = story.joins("m1");
        Member second = story.joins("m2");
        story.after(1_000).wants(second, "(").after(2_500);
        assertThat(second.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.INVALID_REGULAR_EXPRESSION);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void commitsDuringAppendsShareTheNext() {
        story.begun();
        story.log.holdsCommits();
        story.commits(1);
        story.commits(2);
        int before = story.log.appends();
        for (int offset = 3; offset < 100; offset++) {
            story.commits(offset);
        }
        assertThat(story.log.appends()).isEqualTo(before);

        story.log.commits();
        story.settle();
        assertThat(story.log.appends()).isEqualTo(before + 1);
        assertThat(story.fetches().result()).extracting(FetchedOffset::offset).containsExactly(99L);
    }

    @Test
    void anAssignmentIsToldOnceItIsCommitted() {
        story.begun();
        Member member = story.joins("m1");
        assertThat(member.stream().isWelcome()).isTrue();
        story.log.holdsCommits();
        story.after(1_000);
        assertThat(member.stream().partitions()).isEmpty();

        story.log.commits();
        story.after(1_000);
        assertThat(member.stream().partitions()).containsExactly(0, 1);
    }

    // ---- losing --------------------------------------------------------------------------------------------------

    @Test
    void anAppendOfUnknownOutcomeDropsWhatCountedOnIt() {
        story.begun();
        assertCommitted(story.commits(7));
        Member member = story.joins("m1");
        story.after(1_000);
        int epoch = member.stream().last().memberEpoch();
        story.log.holdsCommits();
        HeardReply<List<OffsetResult>> under = story.commits("m1", epoch, 8);
        HeardReply<List<OffsetResult>> behind = story.commits("m1", epoch, 9);
        HeardReply<List<OffsetResult>> later = story.commits("m1", epoch, 10);

        story.log.failsPending(LOST, false);
        story.settle();

        assertThat(under.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(under.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(behind.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(later.error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(member.stream().ended()).isPresent();
        assertThat(story.fetches().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

        story.log.commits();
        story.after(1_000);
        assertThat(story.fetches().result()).extracting(FetchedOffset::offset).containsExactly(7L);
        Member back = story.comesBack("m1", epoch);
        assertThat(back.stream().isWelcome()).isTrue();
        assertThat(back.stream().last().memberEpoch()).isEqualTo(epoch);
        assertThat(back.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void appendsThatFailAgainAndAgainAreTriedLessAndLess() {
        story.begun();
        story.log.refusesAppends(TOO_FEW);
        int before = story.log.appends();
        for (int tenth = 0; tenth < 100; tenth++) {
            story.commits(8);
            story.after(100);
        }
        assertThat(story.log.appends() - before).isBetween(5, 15);

        story.log.takesAppends();
        story.after(10_000);
        assertCommitted(story.commits(9));
        story.log.refusesAppends(TOO_FEW);
        assertThat(story.commits(10).error().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        story.log.takesAppends();
        story.after(200);
        assertCommitted(story.commits(11));
    }

    @Test
    void aRefusedAppendIsCertainAndTheGroupsAreReadAgain() {
        story.begun();
        assertCommitted(story.commits(7));
        story.log.refusesAppends(TOO_FEW);
        HeardReply<List<OffsetResult>> refused = story.commits(8);
        assertThat(refused.error().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(refused.error().outcome()).isEqualTo(Outcome.NOT_APPLIED);

        story.log.takesAppends();
        story.after(1_000);
        assertThat(story.fetches().result()).extracting(FetchedOffset::offset).containsExactly(7L);
    }

    @Test
    void whoLosesItsEpochSaysWhoIsNext() {
        story.begun();
        Member member = story.joins("m1");
        story.losesItsEpoch();

        FlotillaError told = member.stream().ended().orElseThrow();
        assertThat(told.code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(told.leader()).contains(new LeaderHint(2, "client2:9092", 6));
        assertThat(story.commits(9).error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void anAppendUnderWayAtTheEndOfTheEpochHearsWhatTheLogSays() {
        story.begun();
        story.log.holdsCommits();
        HeardReply<List<OffsetResult>> under = story.commits(7);
        story.losesItsEpoch();
        assertThat(under.isSilent()).isTrue();

        story.log.failsPending(LOST, true);
        story.settle();
        assertThat(under.error().outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    // ---- failing over --------------------------------------------------------------------------------------------

    @Test
    void aFailOverChangesNothingForMembersThatComeBack() {
        story.begun();
        Member first = story.joins("m1");
        Member second = story.joins("m2");
        story.after(1_000).isHeard(first).isHeard(second).after(1_000);
        int epoch = first.stream().last().memberEpoch();
        List<Integer> held = first.stream().partitions();
        assertThat(held).hasSize(1);
        assertCommitted(story.commits("m1", epoch, 42));

        story.failsOver();
        Member back = story.comesBack("m1", epoch);
        story.comesBack("m2", second.stream().last().memberEpoch());
        story.after(3_000);

        assertThat(back.stream().last().memberEpoch()).isEqualTo(epoch);
        assertThat(back.stream().partitions()).isEqualTo(held);
        assertThat(story.fetches().result()).extracting(FetchedOffset::offset).containsExactly(42L);
        assertCommitted(story.commits("m1", epoch, 43));
    }

    @Test
    void aMemberWhoseStreamBreaksIsReplacedAfterItsGrace() {
        story.begun();
        Member first = story.joins("m1");
        Member second = story.joins("m2");
        story.after(1_000);

        story.breaks(second).after(1_500);
        assertThat(first.stream().partitions()).hasSize(1);
        story.after(1_000);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    /** A member's stream breaks, and its next one waits: nobody confirms that this coordinator leads. */
    private Member comesBackUnconfirmed(Member member) {
        story.log.isIsolated();
        return story.breaks(member)
                .comesBack(member.id(), member.stream().last().memberEpoch());
    }

    private static void assertCommitted(HeardReply<List<OffsetResult>> commit) {
        assertThat(commit.result())
                .allSatisfy(result -> assertThat(result.error()).isEmpty());
    }
}
