package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.Violation;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class ControllerShapeTest {
    private final FakeCluster cluster = new FakeCluster();
    private final ControllerShape predicate = new ControllerShape();

    private ThrowingCallable after(int leader, List<Integer> isr, List<Integer> elr) {
        cluster.committed(FakeCluster.state(leader, 1, 2, isr, elr));
        return () -> predicate.afterEvent(cluster, cluster.metadataChanged());
    }

    @Test
    void nonEmptyElrIsValidWhileTheIsrIsBelowMinIsr() {
        assertThatCode(after(1, List.of(1), List.of(2, 3))).doesNotThrowAnyException();
    }

    @Test
    void leaderlessPartitionWithAnElrIsValid() {
        assertThatCode(after(PartitionState.NO_LEADER, List.of(), List.of(2))).doesNotThrowAnyException();
    }

    @Test
    void leaderOutsideTheIsrIsAViolation() {
        assertThatThrownBy(after(3, List.of(1, 2), List.of())).isInstanceOf(Violation.class);
    }

    @Test
    void replicaInBothIsrAndElrIsAViolation() {
        assertThatThrownBy(after(1, List.of(1), List.of(1, 2))).isInstanceOf(Violation.class);
    }

    @Test
    void elrMemberThatIsNotAReplicaIsAViolation() {
        assertThatThrownBy(after(1, List.of(1), List.of(4))).isInstanceOf(Violation.class);
    }

    @Test
    void nonEmptyElrIsAViolationOnceTheIsrReachesMinIsr() {
        assertThatThrownBy(after(1, List.of(1, 2), List.of(3))).isInstanceOf(Violation.class);
    }

    @Test
    void fencedBrokerInTheIsrIsAViolation() {
        cluster.registered(2, 1, true);
        assertThatThrownBy(after(1, List.of(1, 2), List.of())).isInstanceOf(Violation.class);
    }

    @Test
    void fencedBrokerMayBeInTheElr() {
        cluster.registered(2, 1, true);
        assertThatCode(after(1, List.of(1), List.of(2))).doesNotThrowAnyException();
    }
}
