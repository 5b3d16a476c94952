package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import org.junit.jupiter.api.Test;

class EndOffsetCurrentTest {
    private final FakeCluster cluster = new FakeCluster();
    private final EndOffsetCurrent predicate = new EndOffsetCurrent(cluster);

    @Test
    void latestOffsetThatCoversAcknowledgedRecordsIsValid() {
        assertThatCode(() -> predicate.latestOffsetReturned(FakeCluster.PARTITION, 1, 5, 5))
                .doesNotThrowAnyException();
    }

    @Test
    void staleLatestOffsetIsAViolation() {
        assertThatThrownBy(() -> predicate.latestOffsetReturned(FakeCluster.PARTITION, 1, 4, 5))
                .isInstanceOf(Violation.class);
    }

    @Test
    void latestOffsetMayRegressAfterPermittedDataLoss() {
        cluster.mustKeep = false;
        assertThatCode(() -> predicate.latestOffsetReturned(FakeCluster.PARTITION, 1, 4, 5))
                .doesNotThrowAnyException();
    }
}
