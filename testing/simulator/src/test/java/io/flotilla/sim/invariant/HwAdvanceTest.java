package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

class HwAdvanceTest {
    private final FakeCluster cluster = new FakeCluster();
    private final HwAdvance predicate = new HwAdvance();

    private void verify(int node) {
        predicate.afterEvent(cluster, cluster.replicasChanged(node));
    }

    private void leaderWithRecords(List<Integer> isr) {
        cluster.replica(1).leads(1, isr, 0, 0);
        verify(1);
        cluster.replica(1).appends(10);
        verify(1);
    }

    @Test
    void advanceToAnOffsetThatTheIsrHoldsIsValid() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 10, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 10);
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }

    @Test
    void advancePastAnIsrMemberIsAViolation() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 9, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 10);
        assertThatThrownBy(() -> verify(1)).isInstanceOf(Violation.class);
    }

    @Test
    void advanceBasedOnAFollowerOffsetFromAnEarlierEpochIsAViolation() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(0, 10, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 10);
        assertThatThrownBy(() -> verify(1)).isInstanceOf(Violation.class);
    }

    @Test
    void advanceBasedOnAFollowerOffsetFromBeforeItsTruncationIsAViolation() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 10, 0);
        verify(2);
        predicate.truncated(cluster.replica(2), 10, 5, 0);
        cluster.replica(1).onFetch(2, 10);
        assertThatThrownBy(() -> verify(1)).isInstanceOf(Violation.class);
    }

    @Test
    void advanceMayUseAnOffsetThatAFollowerReportedJustBeforeItsDiskFailed() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 9, 0);
        verify(2);
        cluster.replica(2).is(Role.OFFLINE, 1, 10, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 10);
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }

    @Test
    void advanceBasedOnAReplicaThatWasOfflineForTheWholeEpochIsAViolation() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).is(Role.OFFLINE, 1, 10, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 10);
        assertThatThrownBy(() -> verify(1)).isInstanceOf(Violation.class);
    }

    @Test
    void replicaOutsideTheIsrMayLag() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 10, 0);
        cluster.replica(3).follows(1, 1, 0);
        verify(2);
        verify(3);
        cluster.replica(1).onFetch(2, 10);
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }

    @Test
    void advanceBelowMinIsrIsAViolation() {
        cluster.replica(1).leads(1, List.of(1), 5, 0);
        verify(1);
        cluster.replica(1).leads(1, List.of(1), 5, 5);
        assertThatThrownBy(() -> verify(1)).isInstanceOf(Violation.class);
    }

    @Test
    void appendBelowMinIsrWithoutAnAdvanceIsValid() {
        cluster.replica(1).leads(1, List.of(1), 5, 5);
        verify(1);
        cluster.replica(1).appends(10);
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }

    @Test
    void advanceBeforeAShrinkInTheSameEventIsValid() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 10, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 10).applies(FakeReplica.view(1, 2, List.of(1)));
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }

    /** A leader with two in-sync replicas, min.insync.replicas=3, log end 5 and high watermark 0. */
    private void leaderOfThreeNeeded() {
        cluster.minIsr(3).committed(FakeCluster.state(1, 1, 2, List.of(1, 2), List.of()));
        cluster.applied();
        cluster.replica(1).leads(1, List.of(1, 2), 5, 0).applies(FakeReplica.view(1, 2, List.of(1, 2), 3));
        cluster.replica(2).follows(1, 5, 0);
        verify(2);
        cluster.replica(1).onFetch(2, 5);
        verify(1);
    }

    @Test
    void advanceIsValidIfMinIsrWasLoweredBeforeTheShrink() {
        leaderOfThreeNeeded();
        cluster.minIsr(2).committed(FakeCluster.state(1, 1, 3, List.of(1), List.of(2)));
        cluster.applied();
        cluster.replica(1)
                .applies(FakeReplica.view(1, 2, List.of(1, 2), 2))
                .applies(FakeReplica.view(1, 3, List.of(1), 2));
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }

    @Test
    void advanceIsAViolationIfMinIsrWasLoweredAfterTheShrink() {
        leaderOfThreeNeeded();
        cluster.committed(FakeCluster.state(1, 1, 3, List.of(1), List.of(2)))
                .minIsr(2)
                .applied();
        cluster.replica(1)
                .applies(FakeReplica.view(1, 2, List.of(1, 2), 2)) // a state that was never committed
                .applies(FakeReplica.view(1, 3, List.of(1), 2));
        assertThatThrownBy(() -> verify(1)).isInstanceOf(Violation.class);
    }

    @Test
    void advanceMayUseAnOffsetThatAFollowerReportedJustBeforeItCrashed() {
        leaderWithRecords(List.of(1, 2));
        cluster.replica(2).follows(1, 10, 0);
        predicate.ending(cluster.node(2));
        cluster.replica(1).onFetch(2, 10);
        assertThatCode(() -> verify(1)).doesNotThrowAnyException();
    }
}
