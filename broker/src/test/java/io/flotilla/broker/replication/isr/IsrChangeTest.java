package io.flotilla.broker.replication.isr;

import static io.flotilla.broker.replication.isr.LeaderFixture.EPOCH;
import static io.flotilla.broker.replication.isr.LeaderFixture.LAG_MS_MAX;
import static io.flotilla.broker.replication.isr.LeaderFixture.isr;
import static io.flotilla.broker.replication.isr.LeaderFixture.leaderWith;
import static io.flotilla.broker.replication.isr.LeaderFixture.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** R4: which replicas count towards the high watermark during an ISR change, and how the change ends. */
class IsrChangeTest {

    @Test
    void r4WatermarkWaitsForTheProposedMembersToo() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).appendedUpTo(10);
        assertThat(leader.fetchedBy(2, 10).highWatermark()).isZero();
        assertThat(leader.maximalIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void r4WatermarkWaitsForAnAcceptedMemberThatTheMetadataDoesNotShowYet() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).ineligible(3);

        leader.outcome(ProposalOutcome.ACCEPTED).appendedUpTo(10);

        assertThat(leader.fetchedBy(2, 10).highWatermark()).isZero();
    }

    @Test
    void r4IsrShrinkAdvancesTheWatermarkOnlyOnceTheMetadataShowsIt() {
        var leader = leaderWith(isr(1, 2, 3)).appendedUpTo(10).fetchedBy(2, 10).after(LAG_MS_MAX);
        assertThat(leader.fetchedBy(2, 10).highWatermark()).isZero();
        assertThat(leader.outcome(ProposalOutcome.ACCEPTED).highWatermark()).isZero();
        assertThat(leader.metadataShows(isr(1, 2)).highWatermark()).isEqualTo(10);
    }

    @Test
    void r4RejectionOfTheOnlyAttemptEndsTheChange() {
        var leader = leaderWith(isr(1, 2))
                .fetchedBy(2, 0)
                .fetchedBy(3, 0)
                .appendedUpTo(10)
                .fetchedBy(2, 10);
        assertThat(leader.outcome(ProposalOutcome.REFUSED).highWatermark()).isEqualTo(10);
        assertThat(leader.maximalIsr()).containsExactly(1, 2);
    }

    @Test
    void r4UnknownOutcomeIsSettledByProposingTheCommittedIsr() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).outcome(ProposalOutcome.UNKNOWN);
        leader.appendedUpTo(10).fetchedBy(2, 10).after(250);
        assertThat(leader.proposedIsr()).containsExactly(1, 2);
        assertThat(leader.lastProposal().partitionEpoch()).isZero();
        assertThat(leader.maximalIsr()).containsExactly(1, 2, 3);
        assertThat(leader.highWatermark()).isZero(); // the first attempt may still be committed
        assertThat(leader.controllerAgrees().highWatermark()).isEqualTo(10);
    }

    @Test
    void r4UnknownOutcomeEndsWhenMetadataShowsTheChange() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).outcome(ProposalOutcome.UNKNOWN);
        leader.after(250).outcome(ProposalOutcome.REFUSED).metadataShows(isr(1, 2, 3));
        assertThat(leader.maximalIsr()).containsExactly(1, 2, 3);
        leader.appendedUpTo(10).fetchedBy(2, 10).after(500);
        assertThat(leader.proposals()).isEqualTo(2); // nothing is left to settle
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void r4RejectedProposalAfterAnUnknownOutcomeDoesNotEndTheChange() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).outcome(ProposalOutcome.UNKNOWN);
        leader.after(250).outcome(ProposalOutcome.REFUSED);
        assertThat(leader.maximalIsr()).containsExactly(1, 2, 3);
        assertThat(leader.after(250).proposals()).isEqualTo(3); // retried until the metadata changes
    }

    @Test
    void outcomeOfAnEarlierAttemptIsIgnored() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0);
        IsrProposal first = leader.lastProposal();
        leader.outcome(ProposalOutcome.UNKNOWN).after(250);
        leader.state().onOutcome(first, ProposalOutcome.REFUSED, leader.nowNanos());
        assertThat(leader.after(250).proposals()).isEqualTo(2);
        assertThat(leader.maximalIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void onlyOneIsrChangeIsInFlightAtATime() {
        var leader = leaderWith(isr(1, 2, 3))
                .fetchedBy(2, 0)
                .appendedUpTo(10)
                .fetchedBy(2, 10)
                .lost(3);
        assertThat(leader.lost(2).proposals()).isEqualTo(1);
        assertThat(leader.controllerAgrees().proposedIsr()).containsExactly(1);
    }

    /** A change of the topic's configs leaves the partition epoch as it is. */
    @Test
    void r4MetadataOfTheSamePartitionEpochAppliesButDoesNotEndTheChange() {
        var leader = leaderWith(isr(1), 2, 0).fetchedBy(2, 0).appendedUpTo(10).fetchedBy(2, 4);

        leader.state().onMetadata(new CommittedPartition(EPOCH, 0, replicas(), isr(1), 1), leader.nowNanos());

        assertThat(leader.highWatermark()).isEqualTo(4);
    }

    @Test
    void refusedProposalIsRepeatedAfterABackoffThatOnlyADeathCutsShort() {
        var leader = leaderWith(isr(1, 2)).fetchedBy(2, 0).fetchedBy(3, 0).outcome(ProposalOutcome.REFUSED);
        leader.state().onReplicaLost(2, 1); // an earlier incarnation
        assertThat(leader.after(199).proposals()).isEqualTo(1);
        assertThat(leader.after(1).proposals()).isEqualTo(2);
        assertThat(leader.outcome(ProposalOutcome.REFUSED).lost(2).proposedIsr())
                .containsExactly(1, 3);
    }
}
