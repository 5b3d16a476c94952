package io.flotilla.broker.replication.isr;

import static io.flotilla.broker.replication.isr.LeaderFixture.EPOCH;
import static io.flotilla.broker.replication.isr.LeaderFixture.LAG_MS_MAX;
import static io.flotilla.broker.replication.isr.LeaderFixture.isr;
import static io.flotilla.broker.replication.isr.LeaderFixture.leaderWith;
import static io.flotilla.broker.replication.isr.LeaderFixture.offset;
import static io.flotilla.broker.replication.isr.LeaderFixture.replica;
import static io.flotilla.broker.replication.isr.LeaderFixture.replicas;
import static io.flotilla.broker.replication.isr.LeaderFixture.report;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

/** How a leader maintains the ISR and the high watermark. The rules are in docs/design/replication.md. */
class LeaderStateTest {

    @Test
    void watermarkIsTheSmallestOffsetThatTheIsrReported() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 8).fetchedBy(3, 5);
        assertThat(leader.highWatermark()).isEqualTo(5);
    }

    @Test
    void watermarkWaitsForTheLeadersFsync() {
        var leader = leaderWith(isr(1, 2, 3))
                .appendedUnsyncedUpTo(10)
                .fetchedBy(2, 10)
                .fetchedBy(3, 10);
        assertThat(leader.highWatermark()).isZero();
        assertThat(leader.syncedUpTo(9).highWatermark()).isEqualTo(9);
    }

    @Test
    void watermarkNeverDecreases() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 10).fetchedBy(3, 10);
        leader.fetched(new ReplicaReport(3, 103, 43, 2, 4, 0));
        assertThat(leader.highWatermark()).isEqualTo(10);
    }

    @Test
    void r2OnlyReportsOfThisEpochMoveTheWatermark() {
        var leader = leaderWith(isr(1, 2, 3), 2, 10);
        assertThat(leader.highWatermark()).isZero(); // no follower has reported in this epoch
        assertThat(leader.fetchedBy(2, 10).fetchedBy(3, 10).highWatermark()).isEqualTo(10);
    }

    @Test
    void r2StaleEpochIsFencedAndNewerOneDeposesTheLeader() {
        var leader = leaderWith(isr(1, 2, 3));
        assertThat(leader.state().onEpochSeen(EPOCH)).isEqualTo(EpochComparison.CURRENT);
        assertThat(leader.state().onEpochSeen(EPOCH - 1)).isEqualTo(EpochComparison.STALE);
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.WRITABLE);
        assertThat(leader.state().isDeposed()).isFalse();
        assertThat(leader.state().onEpochSeen(EPOCH + 1)).isEqualTo(EpochComparison.NEWER);
        assertThat(leader.mayWrite()).isEqualTo(WriteStatus.DEPOSED);
        assertThat(leader.state().isDeposed()).isTrue();
    }

    @Test
    void r6WatermarkIsFrozenBelowMinIsr() {
        var leader = leaderWith(isr(1)).appendedUpTo(10);
        assertThat(leader.highWatermark()).isZero();
        assertThat(leader.fetchedBy(2, 10).controllerAgrees().highWatermark()).isEqualTo(10);
    }

    @Test
    void r7MinIsrComesFromTheMetadataAndIsCappedByTheReplicaCount() {
        var leader = leaderWith(isr(1), 2, 0).appendedUpTo(10);
        assertThat(leader.highWatermark()).isZero();
        assertThat(leader.metadataShows(replicas(), isr(1), 1).highWatermark()).isEqualTo(10);
        var alone = leaderWith(isr(1), 2, 0).appendedUpTo(10);
        assertThat(alone.metadataShows(List.of(replica(1)), isr(1), 2).highWatermark())
                .isEqualTo(10);
    }

    @Test
    void r8ReaddedReplicaLosesItsProgress() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).fetchedBy(2, 10).fetchedBy(3, 10);
        leader.metadataShows(List.of(replica(1), replica(2), new ReplicaView(3, 99, 103)), isr(1, 2), 2);
        assertThat(leader.state().reportedBy(3)).isEqualTo(-1);
        assertThat(leader.state().onFetch(report(3, 10), leader.nowNanos())).isEqualTo(ReportStatus.UNKNOWN_REPLICA);
    }

    @Test
    void reportOfAnEarlierSessionIsIgnored() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).fetched(new ReplicaReport(2, 102, 42, 5, 6, 0));
        assertThat(leader.state().onReport(new ReplicaReport(2, 102, 42, 4, 9, 0), leader.nowNanos()))
                .isEqualTo(ReportStatus.LATE);
        assertThat(leader.state().onFetch(new ReplicaReport(2, 102, 42, 4, 9, 0), leader.nowNanos()))
                .isEqualTo(ReportStatus.LATE);
        assertThat(leader.state().reportedBy(2)).isEqualTo(6);
    }

    @Test
    void reportBetweenFetchesMovesTheWatermark() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).fetchedBy(2, 4);
        assertThat(leader.state().onReport(report(2, 9), leader.nowNanos())).isEqualTo(ReportStatus.ACCEPTED);
        assertThat(leader.highWatermark()).isEqualTo(9);
    }

    @Test
    void r8RemovedReplicaIsForgotten() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0);
        leader.metadataShows(List.of(replica(1), replica(2)), isr(1, 2), 2);
        assertThat(leader.state().validate(report(3, 0))).isEqualTo(ReportStatus.UNKNOWN_REPLICA);
        assertThat(leader.fetchedBy(3, 0).proposals()).isZero();
    }

    @Test
    void leaderTellsItsOffsetsAndTheLagOfTheFollowersThatHaveReported() {
        var leader = leaderWith(isr(1, 2, 3), 2, 4).appendedUnsyncedUpTo(10).syncedUpTo(8);
        assertThat(leader.state())
                .returns(4L, LeaderState::epochStart)
                .returns(10L, LeaderState::logEnd)
                .returns(8L, LeaderState::ownReported)
                .returns(8L, state -> state.reportedBy(1))
                .returns(0L, LeaderState::followerLagMax);
        assertThat(leader.fetchedBy(2, 7).state().followerLagMax()).isEqualTo(3);
        assertThat(leader.fetchedBy(3, 5).state().followerLagMax()).isEqualTo(5);
    }

    @Test
    void offsetsThatWouldCommitMissingRecordsBreakAnInvariant() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10);
        var nextEpoch = new CommittedPartition(EPOCH + 1, 1, replicas(), isr(1), 1);
        assertThatThrownBy(() -> leader.appendedUnsyncedUpTo(9)).hasMessageContaining("decreased");
        assertThatThrownBy(() -> leader.syncedUpTo(11)).hasMessageContaining("exceeds the log end");
        assertThatThrownBy(() -> new LeaderStart(1, 100, 10, 10, 11)).hasMessageContaining("high watermark 11");
        assertThatThrownBy(() -> leaderWith(isr(1), 0, 0)).hasMessageContaining("minIsr 0");
        assertThatThrownBy(() -> leader.state().onMetadata(nextEpoch, leader.nowNanos()))
                .hasMessageContaining("leader epoch 8");
    }

    @Test
    void orderOfTheIsrCausesNoProposal() {
        var committed = new CommittedPartition(EPOCH, 0, replicas(), isr(3, 1, 2), 2);
        var leader = new LeaderFixture(committed, new LeaderStart(2, 102, 0, 0, 0));
        assertThat(leader.fetchedBy(1, 0).fetchedBy(3, 0).proposals()).isZero();
    }

    @Test
    void reportBeforeTheFirstMatchingFetchIsIgnored() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10);
        assertThat(leader.state().onReport(report(2, 10), leader.nowNanos())).isEqualTo(ReportStatus.LATE);
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void laggingFollowerLeavesTheIsrAndTheWatermarkAdvances() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10);
        leader.fetchedBy(2, offset(10)).after(LAG_MS_MAX);
        assertThat(leader.proposedIsr()).containsExactly(1, 2);
        assertThat(leader.highWatermark()).isEqualTo(0); // not before the controller agrees
        assertThat(leader.controllerAgrees().highWatermark()).isEqualTo(10);
    }

    @Test
    void r17FollowerWithAConstantLagBelowTheMaximumStaysInTheIsr() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).fetchedBy(2, 10);
        for (int i = 1; i <= 40; i++) { // always 2 s behind, never at the end
            leader.after(250).appendedUpTo(10 + i);
            leader.fetchedBy(2, Math.max(10, 10 + i - 8));
        }
        assertThat(leader.proposals()).isZero();
    }

    @Test
    void r17LagOfAFollowerThatNeverFetchedCountsFromTheFirstAppendOrQuery() {
        var written = leaderWith(isr(1, 2, 3)).after(4 * LAG_MS_MAX);
        assertThat(written.proposals()).isZero();
        written.appendedUpTo(1).fetchedBy(2, 1).after(LAG_MS_MAX - 250);
        assertThat(written.proposals()).isZero();
        assertThat(written.after(250).proposedIsr()).containsExactly(1, 2);

        var queried = leaderWith(isr(1, 2, 3)).after(4 * LAG_MS_MAX);
        long round = queried.queryEndOffset();
        queried.sawRound(2, 0, round).after(LAG_MS_MAX - 250);
        assertThat(queried.proposals()).isZero();
        assertThat(queried.after(250).proposedIsr()).containsExactly(1, 2);
    }

    @Test
    void r17GracePeriodForTheFirstFetchEndsOnTimeoutOrDrain() {
        var idle = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).after(5 * LAG_MS_MAX - 250);
        assertThat(idle.proposals()).isZero();
        assertThat(idle.after(250).proposedIsr()).containsExactly(1, 2);

        var moving = leaderWith(isr(1, 2)).after(4 * LAG_MS_MAX);
        assertThat(moving.proposals()).isZero();
        assertThat(moving.drainsAsPlanned().proposedIsr()).containsExactly(1); // the follower cannot take over
    }

    @Test
    void r17NoGracePeriodIfTheLeaderStartsWithUncommittedRecords() {
        var leader = leaderWith(isr(1, 2, 3), 2, 10).fetchedBy(2, 10).after(LAG_MS_MAX);
        assertThat(leader.proposedIsr()).containsExactly(1, 2);
    }

    @Test
    void r17StalledFollowerOfAnIdlePartitionStaysInTheIsrUntilAnAppend() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 10).fetchedBy(3, 10);
        leader.after(60_000);
        assertThat(leader.proposals()).isZero();
        leader.appendedUpTo(11).fetchedBy(2, 11).after(LAG_MS_MAX - 250);
        assertThat(leader.proposals()).isZero();
        assertThat(leader.after(250).proposedIsr()).containsExactly(1, 2);
    }

    @Test
    void r17LagCountsFromTheAppendThatEndsATimeWithoutTicks() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).fetchedBy(2, 10).idleFor(60_000);
        assertThat(leader.appendedUpTo(11).after(LAG_MS_MAX - 1).proposals()).isZero();
        assertThat(leader.after(1).proposedIsr()).containsExactly(1);
    }

    @Test
    void r17LagCountsFromTheLastFetchAtTheLogEnd() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).after(100).fetchedBy(2, 10);
        assertThat(leader.appendedUpTo(11).after(LAG_MS_MAX - 1).proposals()).isZero();
        assertThat(leader.after(1).proposedIsr()).containsExactly(1);
    }

    @Test
    void r17TimeBeforeALeadersFirstAppendIsNoSlowFsync() {
        var leader = leaderWith(isr(1, 2), 2, 10).fetchedBy(2, 10).after(2 * LAG_MS_MAX);
        assertThat(leader.appendedUnsyncedUpTo(11).fetchedBy(2, 11).proposals()).isZero();
    }

    @Test
    void r17LeaderWithASlowFsyncResigns() {
        var leader = leaderWith(isr(1, 2, 3))
                .appendedUnsyncedUpTo(10)
                .fetchedBy(2, 10)
                .fetchedBy(3, 10);
        assertThat(leader.after(LAG_MS_MAX - 250).proposals()).isZero();
        assertThat(leader.after(250).lastProposal().resign()).isTrue();
        assertThat(leader.proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r17LeaderWithASlowFsyncDoesNotResignWhileItsFollowersAreSlowToo() {
        var leader = leaderWith(isr(1, 2, 3))
                .appendedUnsyncedUpTo(10)
                .fetchedBy(2, 0)
                .fetchedBy(3, 0)
                .after(LAG_MS_MAX / 2);
        assertThat(leader.fetchedBy(2, 10).fetchedBy(3, 10).after(LAG_MS_MAX).proposals())
                .isZero();
        assertThat(leader.after(4 * LAG_MS_MAX).lastProposal().resign())
                .as("its own fsync hangs")
                .isTrue();
    }

    @Test
    void r17LeaderWithASlowFsyncDoesNotResignIfItIsTheOnlyIsrMember() {
        var leader = leaderWith(isr(1), 1, 0).appendedUnsyncedUpTo(10).after(2 * LAG_MS_MAX);
        assertThat(leader.proposals()).isZero();
    }

    @Test
    void deadFollowerLeavesTheIsrImmediately() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 10).fetchedBy(3, 7);
        assertThat(leader.lost(3).proposedIsr()).containsExactly(1, 2);
        assertThat(leader.controllerAgrees().highWatermark()).isEqualTo(10);
    }

    @Test
    void deathOfAnEarlierIncarnationIsIgnored() {
        var leader = leaderWith(isr(1, 2, 3)).fetched(new ReplicaReport(3, 250, 43, 1, 0, 0));
        assertThat(leader.lost(3).proposals()).isZero();
    }

    @Test
    void r3FollowerJoinsTheIsrOnceItReachesTheWatermarkAndTheEpochStartOffset() {
        var leader = leaderWith(isr(1, 2), 2, 20).fetchedBy(2, 20).appendedUpTo(30);
        assertThat(leader.fetchedBy(3, 19).proposals()).isZero(); // below the epoch's start
        assertThat(leader.fetchedBy(3, 20).proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r3FollowerBetweenTheWatermarkAndTheEpochStartOffsetDoesNotJoin() {
        var leader = leaderWith(isr(1, 2), 2, 20).fetchedBy(2, 10);

        assertThat(leader.fetchedBy(3, 19).proposals()).isZero();
        assertThat(leader.fetchedBy(3, 20).proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r3FollowerBelowTheWatermarkDoesNotJoin() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(30).fetchedBy(2, 25);
        assertThat(leader.highWatermark()).isEqualTo(25);
        assertThat(leader.fetchedBy(3, 24).proposals()).isZero();
        assertThat(leader.fetchedBy(3, 25).proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r5ProposalCarriesTheBrokerEpochOfTheFetchStream() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetched(new ReplicaReport(3, 777, 43, 1, 0, 0));
        assertThat(leader.lastProposal().isr())
                .containsExactly(new IsrMember(1, 100), new IsrMember(2, 102), new IsrMember(3, 777));
        assertThat(leader.state().followerBrokerEpoch(3)).isEqualTo(777);
    }

    @Test
    void r5ProposalCarriesTheRegisteredEpochOfAMemberThatHasNotFetched() {
        assertThat(leaderWith(isr(1, 2)).fetchedBy(3, 0).lastProposal().isr()).contains(new IsrMember(2, 102));
    }

    @Test
    void r5RestartedFollowerDoesNotJoinOnTheOffsetOfItsPreviousIncarnation() {
        var leader = leaderWith(isr(1, 2)).appendedUpTo(10).fetchedBy(2, offset(10));
        leader.ineligible(3).fetchedBy(3, offset(10));

        leader.eligible(3).fetched(new ReplicaReport(3, 200, 43, 1, offset(4), 0));
        assertThat(leader.proposedIsr()).containsExactly(1, 2);

        leader.fetched(new ReplicaReport(3, 200, 43, 1, offset(10), 0));
        assertThat(leader.proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r5FetchWithAStaleBrokerEpochIsRejected() {
        var leader = leaderWith(isr(1, 2)).fetched(new ReplicaReport(3, 777, 43, 1, 0, 0));
        assertThat(leader.state().onFetch(report(3, 0), leader.nowNanos())).isEqualTo(ReportStatus.STALE_BROKER_EPOCH);
    }

    @Test
    void r12CaughtUpButIneligibleReplicaDoesNotBlockTheWatermark() {
        var leader = leaderWith(isr(1, 2)).ineligible(3).fetchedBy(3, 0).appendedUpTo(10);
        assertThat(leader.fetchedBy(2, 10).highWatermark()).isEqualTo(10);
        assertThat(leader.proposals()).isZero();
        assertThat(leader.eligible(3).fetchedBy(3, 10).proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void replicaRejectedAsIneligibleIsProposedAgainAfterABackoff() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).outcome(ProposalOutcome.INELIGIBLE);
        assertThat(leader.after(750).proposals()).isEqualTo(1);
        assertThat(leader.after(500).proposals()).isEqualTo(2);
    }

    @Test
    void stalledReplicaAtAFrozenWatermarkDoesNotLeaveAndRejoinForever() {
        var leader = leaderWith(isr(1, 2))
                .fetchedBy(2, 0)
                .appendedUpTo(10)
                .after(LAG_MS_MAX)
                .controllerAgrees();
        assertThat(leader.highWatermark()).isZero(); // the ISR is below min ISR
        assertThat(leader.after(60_000).proposals()).isEqualTo(1);
        assertThat(leader.fetchedBy(2, 10).proposedIsr()).containsExactly(1, 2);
    }

    /** Progress reported for a lost log must not get the new, empty log into the ISR. */
    @Test
    void r19NewLogRevisionResetsAReplicasProgress() {
        var leader = leaderWith(isr(1, 2)).ineligible(3).fetchedBy(2, 0).fetchedBy(3, 0);
        var replaced = new ReplicaView(3, 99, replica(3).brokerEpoch());
        leader.eligible(3).metadataShows(List.of(replica(1), replica(2), replaced), isr(1, 2), 2);
        assertThat(leader.after(60_000).proposals()).isZero();
        assertThat(leader.state().onReport(report(3, 0), leader.nowNanos())).isEqualTo(ReportStatus.UNKNOWN_REPLICA);
        assertThat(leader.fetched(new ReplicaReport(3, replaced.brokerEpoch(), 99, 2, 0, 0))
                        .proposedIsr())
                .containsExactly(1, 2, 3);
    }

    @Test
    void removedMemberRejoinsWithItsNextFetch() {
        var leader =
                leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0).lost(3).controllerAgrees();
        assertThat(leader.fetchedBy(3, 0).proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r3DistantFollowerJoinsUnderSteadyWrites() {
        var leader = leaderWith(isr(1, 2));
        for (int end = 1; end <= 20; end++) {
            leader.appendedUpTo(end).fetchedBy(2, end).fetchedBy(3, end - 1).after(50);
        }
        assertThat(leader.proposedIsr()).containsExactly(1, 2, 3);
        assertThat(leader.highWatermark()).isEqualTo(19);
    }

    @Test
    void r3WatermarkWaitsOnlyBrieflyForAFollowerThatDoesNotJoin() {
        var leader = leaderWith(isr(1, 2));
        int heldMs = 0;
        for (int end = 1; end <= 200; end++) {
            leader.appendedUpTo(end)
                    .fetchedBy(2, end)
                    .fetchedBy(3, leader.highWatermark() - 1)
                    .after(50);
            heldMs += leader.highWatermark() < end ? 50 : 0;
        }
        assertThat(heldMs).isBetween(50, 750);
        assertThat(leader.proposals()).isZero();
    }

    @Test
    void r3WatermarkNeverWaitsForAFollowerThatDoesNotFetch() {
        var leader = leaderWith(isr(1, 2));
        for (int end = 1; end <= 20; end++) {
            assertThat(leader.after(100).appendedUpTo(end).fetchedBy(2, end).highWatermark())
                    .isEqualTo(end);
        }
    }

    @Test
    void r3WatermarkWaitsOnlyAfterAFollowerHasTrailedForAWhileAndThenMovesOnWithoutAReport() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).idleFor(60_000);
        for (int end = 1; end <= 3; end++) {
            leader.appendedUpTo(end).fetchedBy(2, end).fetchedBy(3, end - 1);
            assertThat(leader.highWatermark()).isEqualTo(end);
            leader.after(250);
        }
        assertThat(leader.appendedUpTo(4).fetchedBy(2, 4).highWatermark()).isEqualTo(3);
        assertThat(leader.after(LAG_MS_MAX / 4).highWatermark()).isEqualTo(4);
    }

    @Test
    void r17SilentFollowerOfAnIdlePartitionLeavesTheIsrAfterAQuery() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0).after(10_000);
        long round = leader.queryEndOffset();
        leader.sawRound(2, 0, round).after(LAG_MS_MAX - 250);
        assertThat(leader.proposals()).isZero();
        assertThat(leader.state().needsTicks()).isTrue();

        assertThat(leader.after(250).proposedIsr()).containsExactly(1, 2);
        assertThat(leader.controllerAgrees().state().isReadRoundConfirmed(round))
                .isTrue();
        assertThat(leader.after(10_000).proposals()).isEqualTo(1);
        assertThat(leader.sawRound(3, 0, round).proposedIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r17BusyFollowerMayEchoARoundLate() {
        var leader = leaderWith(isr(1, 2, 3)).fetchedBy(2, 0).fetchedBy(3, 0).streaming(3);

        leader.sawRound(2, 0, leader.queryEndOffset()).after(10_000);

        assertThat(leader.proposals()).isZero();
    }
}
