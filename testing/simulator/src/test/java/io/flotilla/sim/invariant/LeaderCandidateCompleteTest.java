package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderCandidateCompleteTest {
    private final FakeCluster cluster = new FakeCluster();
    private final LeaderCandidateComplete predicate = new LeaderCandidateComplete();

    @BeforeEach
    void twoBatchesWereCommittedAndTheThirdReplicaIsInTheElr() {
        cluster.replica(1).leads(1, List.of(1), 3, 3);
        cluster.replica(1).stores(committed().log());
        cluster.histories.committed(cluster.replica(1), 0, 3);
        cluster.committed(FakeCluster.state(1, 1, 2, List.of(1), List.of(3)));
    }

    private static WrittenBatches committed() {
        return new WrittenBatches().batch(1, 7).batch(1, 8, 9);
    }

    private void verify() {
        predicate.wholeLogs(cluster);
    }

    @Test
    void candidateWithAllCommittedRecordsIsValid() {
        cluster.replica(3).stores(committed().batch(1, 10).log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void candidateWithAShortLogIsAViolation() {
        cluster.replica(3).stores(new WrittenBatches().batch(1, 7).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void candidateWithDifferentRecordsIsAViolation() {
        cluster.replica(3)
                .stores(new WrittenBatches().batch(1, 7).batch(1, 8, 10).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void candidateWithoutTheFirstRecordsIsAViolation() {
        cluster.replica(3).stores(committed().logFrom(1));
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void unelectableReplicaMayLackCommittedRecords() {
        cluster.replica(2).stores(StoredLog.EMPTY);
        cluster.replica(3).stores(committed().log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
