package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.sim.check.Violation;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EpochHistoryTest {
    private final FakeCluster cluster = new FakeCluster();
    private final EpochHistory predicate = new EpochHistory();

    private static WrittenBatches threeEpochs() {
        return new WrittenBatches().batch(1, 1).batch(2, 2).batch(2, 3).batch(4, 4);
    }

    private void verify() {
        predicate.wholeLogs(cluster);
    }

    @Test
    void historyThatMatchesTheBatchesIsValid() {
        cluster.replica(1).follows(4, 4, 0).stores(threeEpochs().log()).log = Optional.of(RealLog.with(threeEpochs()));
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void epochHistoryEntryWithoutABatchIsAViolation() {
        cluster.replica(1)
                        .follows(4, 4, 0)
                        .stores(new WrittenBatches()
                                .batch(1, 1)
                                .batch(2, 2)
                                .batch(2, 3)
                                .batch(2, 4)
                                .log())
                        .log =
                Optional.of(RealLog.with(threeEpochs()));
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void truncationRemovesLaterEpochs() {
        PartitionLog log = RealLog.with(threeEpochs());
        cluster.replica(1).follows(4, 4, 0).stores(threeEpochs().log()).log = Optional.of(log);
        verify();
        log.truncateTo(2);
        cluster.replica(1).stores(new WrittenBatches().batch(1, 1).batch(2, 2).log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void batchFromAFutureEpochIsAViolation() {
        cluster.replica(1).follows(4, 4, 0).log = Optional.of(RealLog.with(threeEpochs()));
        assertThatCode(() -> predicate.afterEvent(cluster, cluster.replicasChanged(1)))
                .doesNotThrowAnyException();
        cluster.replica(1).follows(3, 4, 0);
        assertThatThrownBy(() -> predicate.afterEvent(cluster, cluster.replicasChanged(1)))
                .isInstanceOf(Violation.class);
    }
}
