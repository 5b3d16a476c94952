package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.check.Violation;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReportedIsStoredTest {
    private final FakeCluster cluster = new FakeCluster();
    private final ReportedIsStored predicate = new ReportedIsStored(cluster);

    @BeforeEach
    void threeRecordsAreOnEachDisk() {
        cluster.applied();
        StoredLog log = new WrittenBatches().batch(1, 7).batch(1, 8, 9).log();
        cluster.replica(1).leads(1, List.of(1, 2), 3, 0).stores(log);
        cluster.replica(2).follows(1, 3, 0).stores(log);
    }

    private void reports(long offset) {
        predicate.reported(cluster.node(2), FakeCluster.PARTITION, 1, offset);
    }

    private void commits(long offset) {
        predicate.committed(cluster.replica(1), 0, offset);
    }

    @Test
    void reportingADurableOffsetIsValid() {
        assertThatCode(() -> reports(3)).doesNotThrowAnyException();
    }

    @Test
    void reportingBeyondTheDurableEndIsAViolation() {
        assertThatThrownBy(() -> reports(4)).isInstanceOf(Violation.class);
    }

    @Test
    void committingADurableOffsetIsValid() {
        assertThatCode(() -> commits(3)).doesNotThrowAnyException();
    }

    @Test
    void committingBeyondTheDurableEndIsAViolation() {
        assertThatThrownBy(() -> commits(4)).isInstanceOf(Violation.class);
    }

    @Test
    void reportingBeyondTheRecoveryPointIsAViolation() {
        cluster.replica(2).recoveryPoint = OptionalLong.of(1);
        assertThatCode(() -> reports(1)).doesNotThrowAnyException();
        assertThatThrownBy(() -> reports(3)).hasMessageContaining("recovery point on disk is 1");
    }

    @Test
    void committingBeyondTheRecoveryPointIsAViolation() {
        cluster.replica(1).recoveryPoint = OptionalLong.of(1);
        assertThatCode(() -> commits(1)).doesNotThrowAnyException();
        assertThatThrownBy(() -> commits(3)).hasMessageContaining("recovery point on disk is 1");
    }

    @Test
    void partitionIsNotCheckedAfterPermittedDataLoss() {
        cluster.mustKeep = false;
        assertThatCode(() -> reports(4)).doesNotThrowAnyException();
    }
}
