package io.flotilla.broker.replication.partition;

import static io.flotilla.broker.replication.isr.LastContactTimes.UNCONFIRMED;
import static io.flotilla.broker.replication.partition.PartitionFixture.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.model.error.Outcome;
import org.junit.jupiter.api.Test;

/** Appends with acks=1 on a broker that may have been fenced (R22). */
class UnconfirmedLeaderTest {
    private final PartitionFixture leader = PartitionFixture.synced().leads(1, 2);

    @Test
    void appendInFlightAtThePauseFailsWithTheEpoch() {
        var append = leader.holdingSyncs().produce(Acks.LEADER, 1);
        leader.generation = UNCONFIRMED;

        leader.syncsFinish().after(500).follows(2, EPOCH + 1);

        assertThat(append.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void committedAppendNeedsNoConfirmation() {
        leader.generation = UNCONFIRMED;
        var append = leader.produce(Acks.LEADER, 1);
        assertThat(append.isPending()).isTrue();

        leader.fetchedBy(2, 1, EPOCH);

        assertThat(append.get().baseOffset()).isZero();
    }

    @Test
    void leaderThatCommitsAloneDoesNotWait() {
        leader.leadsWith(EPOCH, 1, 1, 1).generation = UNCONFIRMED;

        assertThat(leader.produce(Acks.LEADER, 1).get().baseOffset()).isZero();
    }

    @Test
    void confirmationReleasesAnAppendBelowMinIsr() {
        leader.leadsWith(EPOCH, 1, 2, 1).generation = UNCONFIRMED;
        var append = leader.produce(Acks.LEADER, 1);
        assertThat(append.isPending()).isTrue();

        leader.generation = 2;
        leader.after(100);

        assertThat(append.get().baseOffset()).isZero();
    }

    @Test
    void confirmationDoesNotOvertakeAQueuedRoleChange() {
        leader.fetchedBy(2, 0, -1);
        leader.generation = UNCONFIRMED;
        var append = leader.produce(Acks.LEADER, 1);

        leader.loop.execute(() -> leader.generation = 2);
        leader.partition.onReplicaRequest(PartitionFixture.stream(2), report(EPOCH), new RecordingCallback<>());
        leader.follows(2, EPOCH + 1);

        assertThat(append.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void leaderThatHasSeenANewerEpochAcknowledgesNothingAlone() {
        var append = leader.holdingSyncs().produce(Acks.LEADER, 1);

        leader.handles(2, report(EPOCH + 1));
        leader.syncsFinish();

        assertThat(append.isPending()).isTrue();
    }

    private static ReplicaRequest report(int epoch) {
        return new ReplicaRequest(epoch, 42, 1, 0, new ReplicaRequestType.Report(0));
    }
}
