package io.flotilla.broker.replication.isr;

import static io.flotilla.broker.replication.isr.LeaderFixture.isr;
import static io.flotilla.broker.replication.isr.LeaderFixture.leaderWith;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** When a leader accepts writes, confirms its end offset, and resigns. */
class LeadershipTest {
    private static final long SESSION_MS = 3_000;

    @Test
    void r13LeaderIsIsolatedAfterASessionTimeoutWithoutContact() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0);
        assertThat(leader.after(SESSION_MS - 250).mayWrite()).isEqualTo(WriteStatus.WRITABLE);
        assertThat(leader.after(250).mayWrite()).isEqualTo(WriteStatus.ISOLATED);
    }

    @Test
    void r13ContactWithMinIsrReplicasPreventsIsolation() {
        var leader = leaderWith(isr(1, 2, 3)).after(SESSION_MS).fetchedBy(2, 0);
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.WRITABLE);
    }

    @Test
    void r13MessagesForOtherPartitionsCountAsContactWithAFollowerThatHasFetched() {
        var leader = leaderWith(isr(1, 2)).streaming(2).after(SESSION_MS);
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.ISOLATED);
        assertThat(leader.fetchedBy(2, 0).after(SESSION_MS).mayWrite()).isEqualTo(WriteStatus.WRITABLE);
    }

    @Test
    void r13NewLeaderHasASessionTimeoutToHearFromItsFollowers() {
        var leader = leaderWith(isr(1, 2)).controllerSilentFor(SESSION_MS);
        assertThat(leader.after(SESSION_MS - 1).mayWrite()).isEqualTo(WriteStatus.WRITABLE);
        assertThat(leader.after(1).mayWrite()).isEqualTo(WriteStatus.ISOLATED);
    }

    @Test
    void r13ContactWithTheControllerPreventsIsolation() {
        var leader = leaderWith(isr(1, 2, 3)).after(SESSION_MS).controllerHeard();
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.WRITABLE);
    }

    @Test
    void r13ContactWithAReplicaOutsideTheIsrDoesNotPreventIsolation() {
        var leader = leaderWith(isr(1, 2)).ineligible(3).after(SESSION_MS).fetchedBy(3, 0);
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.ISOLATED);
    }

    @Test
    void r13LeaderWithoutFollowerContactIsIsolatedEvenWithMinIsrOne() {
        var leader = leaderWith(isr(1, 2, 3), 1, 0).fetchedBy(2, 0).fetchedBy(3, 0);
        assertThat(leader.after(SESSION_MS).mayWrite()).isEqualTo(WriteStatus.ISOLATED);
        assertThat(leader.fetchedBy(2, 0).mayWrite()).isEqualTo(WriteStatus.WRITABLE);
    }

    @Test
    void r13IsolatedLeaderResumesWritesAfterTheFailoverWindowOnlyWithMinIsrOne() {
        var leader = leaderWith(isr(1, 2), 1, 0).fetchedBy(2, 0);
        assertThat(leader.after(6 * SESSION_MS - 250).mayWrite()).isEqualTo(WriteStatus.ISOLATED);
        assertThat(leader.after(250).mayWrite()).isEqualTo(WriteStatus.WRITABLE);

        var strict = leaderWith(isr(1, 2), 2, 0).fetchedBy(2, 0);
        assertThat(strict.after(6 * SESSION_MS).mayWrite()).isEqualTo(WriteStatus.ISOLATED);
    }

    @Test
    void r13SoleIsrMemberWithMinIsrOneIsNeverIsolated() {
        assertThat(leaderWith(isr(1), 1, 0).after(SESSION_MS).mayWrite()).isEqualTo(WriteStatus.WRITABLE);
    }

    @Test
    void r14DrainingLeaderRejectsWritesAndResignsOnceAllAreAcknowledged() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 10).drains();
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.DRAINING);
        assertThat(leader.proposals()).isZero();
        assertThat(leader.fetchedBy(3, 10).lastProposal().resign()).isTrue();
    }

    @Test
    void r14DrainWaitsOneSecondAtMost() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 10).drains();
        assertThat(leader.after(750).proposals()).isZero();
        assertThat(leader.after(250).lastProposal().resign()).isTrue();
    }

    @Test
    void r14CancelledDrainAcceptsWritesAgain() {
        var leader = leaderWith(isr(1), 1, 0).drains();
        assertThat(leader.proposals()).isZero(); // no successor
        leader.state().endDrain();
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.WRITABLE);
    }

    @Test
    void r13PlannedDrainIsSuspendedWhileTheControllerIsUnreachable() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0).drainsAsPlanned();
        assertThat(leader.lastProposal().resign()).isTrue();
        assertThat(leader.after(SESSION_MS - 250).mayWrite()).isEqualTo(WriteStatus.DRAINING);
        assertThat(leader.after(250).fetchedBy(2, 0).mayWrite()).isEqualTo(WriteStatus.WRITABLE);
        assertThat(leader.controllerHeard().mayWrite()).isEqualTo(WriteStatus.DRAINING);
    }

    @Test
    void r14PlannedDrainRestartsWhenTheControllerReturns() {
        var leader = leaderWith(isr(1, 2, 3))
                .fetchedBy(2, 0)
                .fetchedBy(3, 0)
                .drainsAsPlanned()
                .after(SESSION_MS)
                .outcome(ProposalOutcome.NOT_SENT)
                .fetchedBy(2, 0)
                .fetchedBy(3, 0);
        int before = leader.proposals();
        assertThat(leader.appendedUpTo(10).fetchedBy(2, 10).fetchedBy(3, 5).proposals())
                .isEqualTo(before);

        leader.controllerHeard().after(250);
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.DRAINING);
        assertThat(leader.after(750).proposals()).isEqualTo(before);
        assertThat(leader.after(250).lastProposal().resign()).isTrue();
    }

    @Test
    void r14ShutdownDrainIsNeverSuspended() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).drainsAsPlanned().drains();
        assertThat(leader.after(2 * SESSION_MS).fetchedBy(2, 0).mayWrite()).isEqualTo(WriteStatus.DRAINING);
    }

    @Test
    void r15EndOffsetIsConfirmedOnceEveryIsrMemberEchoesTheRound() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0);
        long round = leader.queryEndOffset();
        leader.fetchedBy(2, 0).fetchedBy(3, 0); // in flight before the query, so they do not count
        assertThat(leader.state().isReadRoundConfirmed(round)).isFalse();
        leader.sawRound(2, 0, round);
        assertThat(leader.state().isReadRoundConfirmed(round)).isFalse();
        leader.sawRound(3, 0, round);
        assertThat(leader.state().isReadRoundConfirmed(round)).isTrue();
    }

    @Test
    void r15RoundIsSentUntilEveryIsrMemberHasResponded() {
        var leader = leaderWith(isr(1, 2, 3));
        long round = leader.queryEndOffset();
        assertThat(leader.state().round()).isEqualTo(round);
        assertThat(leader.sawRound(2, 0, round).state().awaitsFollower()).isTrue();
        assertThat(leader.sawRound(3, 0, round).state().awaitsFollower()).isFalse();
    }

    @Test
    void r15EndOffsetIsNotConfirmedUntilTheWatermarkReachesTheEpochStart() {
        var leader = leaderWith(isr(1, 2), 2, 10);
        long round = leader.queryEndOffset();
        assertThat(leader.sawRound(2, 9, round).state().isReadRoundConfirmed(round))
                .isFalse();
        assertThat(leader.sawRound(2, 10, round).state().isReadRoundConfirmed(round))
                .isTrue();
    }

    @Test
    void r15ProposedMembersMustAlsoEchoTheRound() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0);
        long round = leader.queryEndOffset();
        assertThat(leader.sawRound(2, 0, round).state().isReadRoundConfirmed(round))
                .isFalse();
    }

    @Test
    void r15EndOffsetIsNotConfirmedBelowMinIsr() {
        var leader = leaderWith(isr(1), 2, 0);
        long round = leader.queryEndOffset();
        assertThat(leader.state().isReadRoundConfirmed(round)).isFalse(); // an ELR member may be the leader by now
    }

    @Test
    void r15FencedLeaderNeverConfirmsItsEndOffset() {
        var leader = leaderWith(isr(1), 1, 0);
        long round = leader.queryEndOffset();
        assertThat(leader.state().isReadRoundConfirmed(round)).isTrue();
        leader.state().onEpochSeen(LeaderFixture.EPOCH + 1);
        assertThat(leader.state().isReadRoundConfirmed(round)).isFalse();
    }

    @Test
    void idleLeaderNeedsNoTicks() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0);
        assertThat(leader.state().needsTicks()).isFalse();
        assertThat(leader.appendedUpTo(1).state().needsTicks()).isTrue();
        assertThat(leader.fetchedBy(2, 1).fetchedBy(3, 1).state().needsTicks()).isFalse();
    }

    @Test
    void leaderThatWaitsForItsIsrNeedsTicks() {
        assertThat(leaderWith(isr(1, 2)).state().needsTicks()).isFalse(); // the partition is idle
        assertThat(leaderWith(isr(1, 2)).appendedUpTo(1).state().needsTicks()).isTrue();
        assertThat(leaderWith(isr(1, 2), 1, 10).state().needsTicks()).isTrue(); // it has uncommitted records
        var queried = leaderWith(isr(1, 2));
        queried.queryEndOffset();
        assertThat(queried.state().needsTicks()).isTrue();
    }

    @Test
    void replicaOutsideTheIsrNeedsTicksWhileItMayJoin() {
        var leader = leaderWith(isr(1, 2)).ineligible(3).fetchedBy(3, 0);
        assertThat(leader.state().needsTicks()).isTrue();
        assertThat(leader.lost(3).state().needsTicks()).isFalse();
    }

    @Test
    void reportOfAnIsrMemberCallsForADecisionOnlyDuringADrain() {
        var leader = leaderWith(isr(1, 2));
        assertThat(leader.state().mayProposeAfterReport(3)).isTrue();
        assertThat(leader.state().mayProposeAfterReport(2)).isFalse();
        assertThat(leader.drains().state().mayProposeAfterReport(2)).isTrue();
    }
}
