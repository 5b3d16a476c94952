package io.flotilla.broker.coordinator.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.GroupCoordinatorFixture.Member;
import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.GroupSettings;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.runtime.Response;
import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.FeatureRange;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Groups on the coordinator runtime. {@code CoordinatorRuntimeTest} covers what does not depend on groups. */
class GroupCoordinatorServiceTest {
    private static final FlotillaError LOST =
            FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the leadership ended");

    private final GroupCoordinatorFixture groups = new GroupCoordinatorFixture();

    // ---- loading -------------------------------------------------------------------------------------------------

    @Test
    void requestsAreRejectedUntilTheWholeLogIsCommittedAndLoaded() {
        assertCommitted(groups.commit(7));
        groups.log.holdCommits();
        Response<List<OffsetResult>> second = groups.commit(8);

        groups.failOver();
        assertThat(groups.fetchOffsets().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(groups.fetchOffsets().error().retryAfterMs()).isPositive();
        Member early = groups.join("early");
        assertThat(early.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

        groups.log.commit();
        groups.runLoop();
        assertThat(groups.fetchOffsets().result())
                .extracting(FetchedOffset::offset)
                .as("the second commit was in the log when the leader changed")
                .containsExactly(8L);
        assertCommitted(second);
    }

    @Test
    void aClassicHeartbeatSucceedsDuringALoadAndIsCheckedAfterIt() {
        groups.log.holdCommits();
        groups.commit(8);
        groups.failOver();

        assertThat(groups.classicHeartbeat().result()).isEqualTo(Decision.Nothing.NOTHING);

        groups.log.commit();
        assertThat(groups.runLoop().classicHeartbeat().error().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void anIsolatedCoordinatorThatCannotFinishLoadingFailsClassicHeartbeats() {
        groups.log.holdCommits();
        groups.commit(8);
        groups.failOver().log.holdConfirmations();

        Response<Decision.Nothing> heartbeat = groups.classicHeartbeat();
        groups.log.failConfirmations(FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "isolated"));
        groups.runLoop();

        assertThat(heartbeat.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void aReplacedCoordinatorDoesNotTellAMemberThatItIsLoading() {
        groups.log.holdCommits();
        groups.commit(8);
        groups.failOver().log.holdConfirmations();

        Member member = groups.reconnect("a", 1);
        groups.log.failConfirmations(FlotillaError.notApplied(ErrorCode.NOT_LEADER_OR_FOLLOWER, "replaced"));
        groups.runLoop();

        assertThat(member.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void classicHeartbeatsShareConfirmations() {
        for (int i = 0; i < 1_000; i++) {
            assertThat(groups.advanceMs(1).acceptedHeartbeat().result()).isEqualTo(Decision.Nothing.NOTHING);
        }

        assertThat(groups.log.confirmations()).isEqualTo(4);
    }

    @Test
    void aReplacedCoordinatorAcceptsHeartbeatsFor500MsFromTheStartOfItsLastConfirmation() {
        groups.log.holdConfirmations();
        groups.acceptedHeartbeat();
        groups.advanceMs(400).log.confirm();
        groups.runLoop().log.holdConfirmations();

        assertThat(groups.advanceMs(99).acceptedHeartbeat().result()).isEqualTo(Decision.Nothing.NOTHING);
        Response<Decision.Nothing> rejected = groups.classicHeartbeat();
        Response<Decision.Nothing> late = groups.advanceMs(1).acceptedHeartbeat();
        groups.log.failConfirmations(LOST);
        groups.runLoop();

        assertThat(late.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(rejected.error().code())
                .as("a stale rejection could fence a member")
                .isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void quotaIsReleasedWhenLeadershipIsLost() {
        assertCommitted(groups.commit(7));
        groups.failOver();
        assertThat(groups.quota.groups().used()).isEqualTo(1);

        groups.broker.elect(2);

        assertThat(groups.quota.groups().used()).isZero();
        assertThat(groups.quota.offsetBytes().used()).isZero();
    }

    // ---- responses -------------------------------------------------------------------------------------------------

    @Test
    void aClockJumpExpiresNoOffsetsAndTheirLaterExpiryIsLogged() {
        GroupSettings settings = GroupSettings.defaults();
        assertCommitted(groups.commit(7));

        groups.broker.clock.jumpMs(2 * settings.offsetsRetentionMs());
        groups.broker.clock.passMs(settings.offsetsRetentionCheckIntervalMs());
        assertThat(groups.advanceMs(100).fetchOffsets().result()).hasSize(1);

        groups.broker.clock.passMs(settings.offsetsRetentionMs());
        assertThat(CapturedLog.during(GroupStateMachine.class, () -> groups.advanceMs(100)))
                .containsExactly("[INFO] Deleted group 'billing' and its 1 committed offsets: expired");
        assertThat(groups.fetchOffsets().result()).isEmpty();
    }

    @Test
    void offsetCommitIsNeitherAcknowledgedNorVisibleBeforeItIsReplicated() {
        groups.log.holdCommits();
        Response<List<OffsetResult>> commit = groups.commit(7);
        Response<List<FetchedOffset>> read = groups.fetchOffsets();
        assertThat(commit.isPending()).isTrue();
        assertThat(read.isPending()).as("the offset is not committed yet").isTrue();

        groups.log.commit();
        groups.runLoop();
        assertCommitted(commit);
        assertThat(read.result()).extracting(FetchedOffset::offset).containsExactly(7L);
    }

    @Test
    void reconnectingMemberGetsItsAssignmentAfterLeadershipIsConfirmed() {
        Member member = groups.join("m1");
        Member other = groups.join("m2");
        groups.advanceMs(1_000);
        Member rejoined = reconnectUnconfirmed(member);
        groups.disconnect(other).advanceMs(3_000);
        assertThat(rejoined.stream().assignments())
                .as("a new coordinator may have reassigned its partitions")
                .isEmpty();

        groups.log.confirm();
        groups.runLoop();
        assertThat(rejoined.stream().hasJoined()).isTrue();
        assertThat(rejoined.stream().assignments())
                .as("the join response, then the other member's partition")
                .hasSize(2);
        assertThat(rejoined.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void leaseIsGrantedAfterLeadershipIsConfirmed() {
        Member member = groups.join("m1");
        groups.log.holdConfirmations();

        groups.heartbeat(member).requestLease(member);
        assertThat(member.stream().acceptedHeartbeats()).isOne();

        groups.log.confirm();
        groups.runLoop();
        assertThat(member.stream().acceptedHeartbeats()).isEqualTo(2);
    }

    @Test
    void deposedCoordinatorRejectsAReconnectingMember() {
        Member member = groups.join("m1");
        groups.advanceMs(1_000);
        Member rejoined = reconnectUnconfirmed(member);
        groups.log.failConfirmations(FlotillaError.unknown(ErrorCode.NOT_LEADER_OR_FOLLOWER, "deposed"));
        groups.runLoop();
        assertThat(rejoined.stream().hasJoined()).isFalse();
        assertThat(rejoined.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void memberWhoseReconnectFailsIsRemovedAfterTheGracePeriod() {
        Member first = groups.join("m1");
        Member second = groups.join("m2");
        groups.advanceMs(1_000);
        Member rejoined = reconnectUnconfirmed(second);
        groups.log.failConfirmations(
                FlotillaError.notApplied(ErrorCode.OFFSET_NOT_AVAILABLE, "no follower has responded"));
        groups.advanceMs(1_500);
        assertThat(rejoined.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);
        assertThat(first.stream().partitions()).hasSize(1);
        groups.advanceMs(1_000);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void closedStreamGetsNoJoinResponse() {
        Member member = groups.join("m1");
        groups.advanceMs(1_000);
        Member rejoined = reconnectUnconfirmed(member);
        groups.disconnect(rejoined).log.confirm();
        groups.runLoop();
        assertThat(rejoined.stream().hasJoined()).isFalse();
    }

    @Test
    void anIsolatedCoordinatorEndsAStreamAtItsNextHeartbeat() {
        Member member = groups.join("m1");
        groups.advanceMs(1_000).subscribe(member, ".*");
        assertThat(member.stream().ended()).isEmpty();
        groups.log.detectIsolation();
        groups.subscribe(member, ".*").runLoop();
        assertThat(member.stream().ended().map(FlotillaError::code)).contains(ErrorCode.NOT_COORDINATOR);
    }

    @Test
    void memberWhoseHeartbeatIsRejectedIsRemovedAfterTheGracePeriod() {
        Member first = groups.join("m1");
        Member second = groups.join("m2");
        groups.advanceMs(1_000).subscribe(second, "(").advanceMs(2_500);
        assertThat(second.stream().ended().orElseThrow().code()).isEqualTo(ErrorCode.INVALID_REGULAR_EXPRESSION);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void assignmentIsSentOnlyAfterItIsCommitted() {
        Member member = groups.join("m1");
        assertThat(member.stream().hasJoined()).isTrue();
        groups.log.holdCommits();
        groups.advanceMs(1_000);
        assertThat(member.stream().partitions()).isEmpty();

        groups.log.commit();
        groups.advanceMs(1_000);
        assertThat(member.stream().partitions()).containsExactly(0, 1);
    }

    // ---- failures --------------------------------------------------------------------------------------------------

    @Test
    void failedAppendClosesStreamsAndRestoresTheCommittedState() {
        assertCommitted(groups.commit(7));
        Member member = groups.join("m1");
        groups.advanceMs(1_000);
        int epoch = member.stream().last().memberEpoch();
        groups.log.holdCommits();
        Response<List<OffsetResult>> first = groups.commit("m1", epoch, 8);
        Response<List<OffsetResult>> second = groups.commit("m1", epoch, 9);
        Response<List<OffsetResult>> unsent = groups.commit("m1", epoch, 10);

        groups.log.failInFlight(LOST, false);
        groups.runLoop();

        assertThat(first.error().code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(first.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(second.error().outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(unsent.error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(member.stream().ended()).isPresent();
        assertThat(groups.fetchOffsets().error().code()).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

        groups.log.commit();
        groups.advanceMs(1_000);
        assertThat(groups.fetchOffsets().result())
                .extracting(FetchedOffset::offset)
                .containsExactly(7L);
        Member rejoined = groups.reconnect("m1", epoch);
        assertThat(rejoined.stream().hasJoined()).isTrue();
        assertThat(rejoined.stream().last().memberEpoch()).isEqualTo(epoch);
        assertThat(rejoined.stream().partitions()).containsExactly(0, 1);
    }

    @Test
    void lostLeadershipClosesStreamsWithTheNewCoordinator() {
        Member member = groups.join("m1");
        groups.broker.elect(2);

        FlotillaError error = member.stream().ended().orElseThrow();
        assertThat(error.code()).isEqualTo(ErrorCode.NOT_COORDINATOR);
        assertThat(error.leader()).contains(new LeaderHint(2, "client2:9092", 2));
        assertThat(groups.commit(9).error().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    // ---- failover --------------------------------------------------------------------------------------------

    @Test
    void membersKeepTheirEpochAndAssignmentAcrossAFailover() {
        Member first = groups.join("m1");
        Member second = groups.join("m2");
        groups.advanceMs(1_000).heartbeat(first).heartbeat(second).advanceMs(1_000);
        int epoch = first.stream().last().memberEpoch();
        List<Integer> held = first.stream().partitions();
        assertThat(held).hasSize(1);
        assertCommitted(groups.commit("m1", epoch, 42));

        groups.failOver();
        Member rejoined = groups.reconnect("m1", epoch);
        groups.reconnect("m2", second.stream().last().memberEpoch());
        groups.advanceMs(3_000);

        assertThat(rejoined.stream().last().memberEpoch()).isEqualTo(epoch);
        assertThat(rejoined.stream().partitions()).isEqualTo(held);
        assertThat(groups.fetchOffsets().result())
                .extracting(FetchedOffset::offset)
                .containsExactly(42L);
        assertCommitted(groups.commit("m1", epoch, 43));
    }

    @Test
    void disconnectedMemberIsRemovedAfterTheGracePeriod() {
        Member first = groups.join("m1");
        Member second = groups.join("m2");
        groups.advanceMs(1_000);

        groups.disconnect(second).advanceMs(1_500);
        assertThat(first.stream().partitions()).hasSize(1);
        groups.advanceMs(1_000);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {44_000, 100_000})
    void timeBelowMinIsrDoesNotCountAgainstASession(int outageMs) {
        groups.broker.atFeatureLevel(FeatureRange.SHARE_GROUPS).elect(1);
        int sessionMs = 45_000;
        int live = groups.shareHeartbeat("live", 0, sessionMs).result().epoch();
        int dead = groups.shareHeartbeat("dead", 0, sessionMs).result().epoch();
        groups.log.fallBelowMinIsr();
        groups.advanceMs(outageMs);
        assertThat(groups.shareHeartbeat("live", live, sessionMs).error().code())
                .isEqualTo(ErrorCode.COORDINATOR_NOT_AVAILABLE);

        groups.log.acceptAppends();
        groups.advanceMs(sessionMs - 1_000);
        assertThat(groups.shareHeartbeat("live", live, sessionMs).result().epoch())
                .isEqualTo(live);
        groups.advanceMs(2_000);
        assertThat(groups.shareHeartbeat("dead", dead, sessionMs).error().code())
                .isEqualTo(ErrorCode.UNKNOWN_MEMBER_ID);
    }

    @Test
    void expiryWaitsForMinIsrAndOtherMembersKeepTheirStreams() {
        Member first = groups.join("m1");
        Member second = groups.join("m2");
        groups.advanceMs(1_000).log.fallBelowMinIsr();

        groups.disconnect(second).advanceMs(100_000);
        assertThat(first.stream().ended()).isEmpty();

        groups.log.acceptAppends();
        groups.advanceMs(1_500);
        assertThat(first.stream().partitions()).hasSize(1);
        groups.advanceMs(1_000);
        assertThat(first.stream().partitions()).containsExactly(0, 1);
    }

    /** Reconnects the member while confirmations of leadership are withheld. */
    private Member reconnectUnconfirmed(Member member) {
        groups.log.holdConfirmations();
        return groups.disconnect(member)
                .reconnect(member.id(), member.stream().last().memberEpoch());
    }

    private static void assertCommitted(Response<List<OffsetResult>> commit) {
        assertThat(commit.result())
                .allSatisfy(result -> assertThat(result.error()).isEmpty());
    }
}
