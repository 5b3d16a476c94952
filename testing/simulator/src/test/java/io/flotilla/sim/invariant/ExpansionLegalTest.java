package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 leads epoch 2, which started at offset 10; broker 3 joins the ISR. */
class ExpansionLegalTest {
    private final FakeCluster cluster = new FakeCluster();
    private final ExpansionLegal predicate = new ExpansionLegal();

    @BeforeEach
    void twoAreInSync() {
        cluster.committed(FakeCluster.state(1, 2, 2, List.of(1, 2), List.of()));
        cluster.replica(1).leads(2, List.of(1, 2), 10, 5);
        predicate.afterEvent(cluster, cluster.replicasChanged(1));
        predicate.afterEvent(cluster, cluster.metadataChanged());
    }

    private void follows(int epoch, long holds) {
        cluster.replica(3).follows(epoch, holds, 0);
        predicate.reported(cluster.node(3), FakeCluster.PARTITION, epoch, holds);
        if (epoch == 2) {
            cluster.replica(1).onFetch(3, cluster.node(3).run, holds);
        }
        predicate.afterEvent(cluster, cluster.replicasChanged(1, 3));
    }

    private void joins() {
        cluster.committed(FakeCluster.state(1, 2, 3, List.of(1, 2, 3), List.of()));
        predicate.afterEvent(cluster, cluster.metadataChanged());
    }

    @Test
    void followerAtTheEpochStartMayJoin() {
        follows(2, 10);
        assertThatCode(this::joins).doesNotThrowAnyException();
    }

    @Test
    void joiningBelowTheEpochStartIsAViolation() {
        follows(2, 9);
        assertThatThrownBy(this::joins).isInstanceOf(Violation.class);
    }

    @Test
    void joiningWithoutFetchingInThisEpochIsAViolation() {
        follows(1, 10);
        assertThatThrownBy(this::joins).isInstanceOf(Violation.class);
    }

    @Test
    void joiningAfterARestartWithoutFetchingAgainIsAViolation() {
        follows(2, 10);
        cluster.registered(3, 2, false);
        assertThatThrownBy(this::joins).isInstanceOf(Violation.class);
    }

    @Test
    void restartedFollowerMayJoinAfterFetchingAgain() {
        follows(2, 10);
        cluster.registered(3, 2, false);
        cluster.node(3).run = 2;
        follows(2, 10);
        assertThatCode(this::joins).doesNotThrowAnyException();
    }

    @Test
    void joiningBeforeTheLeaderSeesTheNewBrokerEpochIsAViolation() {
        follows(2, 10);
        cluster.registered(3, 2, false);
        cluster.node(3).run = 2;
        predicate.reported(cluster.node(3), FakeCluster.PARTITION, 2, 10);
        assertThatThrownBy(this::joins).isInstanceOf(Violation.class).hasMessageContaining("last saw its broker epoch");
    }

    @Test
    void joiningWhileFencedIsAViolation() {
        follows(2, 10);
        cluster.registered(3, 1, true);
        assertThatThrownBy(this::joins).isInstanceOf(Violation.class);
    }

    @Test
    void joiningBelowTheHighWatermarkIsAViolation() {
        follows(2, 10);
        cluster.replica(1)
                .stores(new WrittenBatches()
                        .batch(2, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)
                        .log());
        cluster.histories.committed(cluster.replica(1), 0, 11);
        assertThatThrownBy(this::joins).isInstanceOf(Violation.class);
    }

    @Test
    void isrChangeByAnElectionIsNotChecked() {
        cluster.committed(FakeCluster.state(3, 3, 3, List.of(1, 2, 3), List.of()));
        assertThatCode(() -> predicate.afterEvent(cluster, cluster.metadataChanged()))
                .doesNotThrowAnyException();
    }
}
