package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuorumSupersetTest {
    private final FakeCluster cluster = new FakeCluster();
    private final QuorumSuperset predicate = new QuorumSuperset();

    private void controllerChanged() {
        predicate.afterEvent(cluster, cluster.metadataChanged());
    }

    @Test
    void maximalIsrMayExceedTheCommittedIsr() {
        cluster.replica(1).leads(1, List.of(1, 2, 3), 10, 10);
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1, 2), List.of()));
        assertThatCode(this::controllerChanged).doesNotThrowAnyException();
    }

    @Test
    void committedIsrMemberOutsideTheMaximalIsrIsAViolation() {
        cluster.replica(1).leads(1, List.of(1, 2), 10, 10);
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1, 2, 3), List.of()));
        assertThatThrownBy(this::controllerChanged).isInstanceOf(Violation.class);
        assertThatThrownBy(() -> predicate.afterEvent(cluster, cluster.replicasChanged(1)))
                .isInstanceOf(Violation.class);
    }

    @Test
    void elrMemberOutsideTheMaximalIsrIsAViolationWhileTheLeaderHasMinIsr() {
        cluster.replica(1).leads(1, List.of(1, 2), 10, 10);
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1), List.of(3)));
        assertThatThrownBy(this::controllerChanged).isInstanceOf(Violation.class);
    }

    @Test
    void elrMemberMayBeOutsideTheMaximalIsrWhileTheLeaderIsBelowMinIsr() {
        cluster.replica(1).leads(1, List.of(1), 10, 10);
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1), List.of(3)));
        assertThatCode(this::controllerChanged).doesNotThrowAnyException();
    }

    @Test
    void deposedLeaderIsNotChecked() {
        cluster.replica(1).leads(1, List.of(1, 2), 10, 10);
        cluster.committed(FakeCluster.state(3, 2, 2, List.of(2, 3), List.of()));
        assertThatCode(this::controllerChanged).doesNotThrowAnyException();
    }
}
