package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderCompleteTest {
    private final FakeCluster cluster = new FakeCluster();
    private final LeaderComplete predicate = new LeaderComplete();

    @BeforeEach
    void twoBatchesWereCommitted() {
        cluster.replica(1).leads(1, List.of(1, 2), 3, 3);
        cluster.replica(1)
                .stores(new WrittenBatches().batch(1, 7).batch(1, 8, 9).log());
        cluster.histories.committed(cluster.replica(1), 0, 3);
        cluster.committed(FakeCluster.state(2, 2, 2, List.of(2, 3), List.of()));
    }

    private void verify() {
        predicate.afterEvent(cluster, cluster.replicasChanged(1, 2));
        predicate.wholeLogs(cluster);
    }

    @Test
    void newLeaderWithAllCommittedRecordsIsValid() {
        cluster.replica(2).leads(2, List.of(2, 3), 4, 3);
        cluster.replica(2)
                .stores(new WrittenBatches()
                        .batch(1, 7)
                        .batch(1, 8, 9)
                        .batch(2, 10)
                        .log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void newLeaderWithAShortLogIsAViolation() {
        cluster.replica(2).leads(2, List.of(2, 3), 1, 1);
        cluster.replica(2).stores(new WrittenBatches().batch(1, 7).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void newLeaderWithDifferentRecordsIsAViolation() {
        cluster.replica(2).leads(2, List.of(2, 3), 3, 1);
        cluster.replica(2)
                .stores(new WrittenBatches().batch(1, 7).batch(1, 8, 10).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void newLeaderWithoutTheFirstRecordsIsAViolation() {
        cluster.replica(2).leads(2, List.of(2, 3), 3, 3);
        cluster.replica(2)
                .stores(new WrittenBatches().batch(1, 7).batch(1, 8, 9).logFrom(1));
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void deposedLeaderMayHaveAShortLog() {
        cluster.replica(1).leads(1, List.of(1, 2), 1, 1);
        cluster.replica(1).stores(new WrittenBatches().batch(1, 7).log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void leaderMayLackRecordsAfterPermittedDataLoss() {
        cluster.mustKeep = false;
        cluster.replica(2).leads(2, List.of(2, 3), 0, 0);
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
