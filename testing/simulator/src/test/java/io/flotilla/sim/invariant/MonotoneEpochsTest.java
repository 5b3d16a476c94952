package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

class MonotoneEpochsTest {
    private final FakeCluster cluster = new FakeCluster();
    private final MonotoneEpochs predicate = new MonotoneEpochs();

    private void controllerChanged() {
        predicate.afterEvent(cluster, cluster.metadataChanged());
    }

    @Test
    void nonDecreasingEpochsAreValid() {
        controllerChanged();
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1, 2), List.of()));
        assertThatCode(this::controllerChanged).doesNotThrowAnyException();
    }

    @Test
    void decreasingLeaderEpochIsAViolation() {
        cluster.committed(FakeCluster.state(1, 3, 2, List.of(1), List.of()));
        controllerChanged();
        cluster.committed(FakeCluster.state(1, 2, 3, List.of(1), List.of()));
        assertThatThrownBy(this::controllerChanged).isInstanceOf(Violation.class);
    }

    @Test
    void decreasingPartitionEpochIsAViolation() {
        cluster.committed(FakeCluster.state(1, 1, 3, List.of(1), List.of()));
        controllerChanged();
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1), List.of()));
        assertThatThrownBy(this::controllerChanged).isInstanceOf(Violation.class);
    }

    @Test
    void decreasingBrokerEpochIsAViolation() {
        cluster.registered(2, 2, true);
        controllerChanged();
        cluster.registered(2, 1, true);
        assertThatThrownBy(this::controllerChanged).isInstanceOf(Violation.class);
    }

    @Test
    void replicaThatGoesBackToAnEarlierLeaderEpochAfterARestartIsAViolation() {
        cluster.replica(2).follows(5, 0, 0);
        predicate.afterEvent(cluster, cluster.replicasChanged(2));
        cluster.node(2).run = 2;
        cluster.replica(2).follows(5, 0, 0);
        predicate.afterEvent(cluster, cluster.replicasChanged(2));
        cluster.replica(2).follows(4, 0, 0);
        assertThatThrownBy(() -> predicate.afterEvent(cluster, cluster.replicasChanged(2)))
                .isInstanceOf(Violation.class);
    }
}
