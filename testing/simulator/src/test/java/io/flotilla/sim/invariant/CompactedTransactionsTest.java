package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.StoredLog;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What the invariants let the cleaner do to a plain record at offset 0, and a transaction that has the same key. */
class CompactedTransactionsTest {
    private final FakeCluster cluster = new FakeCluster();

    private static WrittenBatches plain() {
        return new WrittenBatches().keyed(1, 1, 100);
    }

    private PartitionHistory committed(WrittenBatches batches) {
        StoredLog log = batches.log();
        cluster.histories.committed(cluster.replica(1).stores(log), 0, log.end());
        return cluster.histories.of(FakeCluster.PARTITION);
    }

    private static boolean mayClearTheTransactionalBit(PartitionHistory history) {
        return history.isValidCompaction(
                plain().ofTransaction(1, 101, false).log().get(1));
    }

    @Test
    void committedRecordSupersedesEarlierOnesAndMayLoseItsTransactionalBit() {
        PartitionHistory history = committed(plain().ofTransaction(1, 101, true).marker(true));

        assertThat(LongStream.range(0, 3).filter(history::isSuperseded)).containsExactly(0L, 2L);
        assertThat(mayClearTheTransactionalBit(history)).isTrue();
    }

    @Test
    void abortedRecordSupersedesNothingAndMayOnlyBeRemoved() {
        PartitionHistory history = committed(plain().ofTransaction(1, 101, true).marker(false));

        assertThat(LongStream.range(0, 3).filter(history::isSuperseded)).containsExactly(1L, 2L);
        assertThat(mayClearTheTransactionalBit(history)).isFalse();
    }

    @Test
    void openTransactionAllowsNoChange() {
        PartitionHistory history = committed(plain().ofTransaction(1, 101, true));

        assertThat(LongStream.range(0, 2).filter(history::isSuperseded)).isEmpty();
        assertThat(mayClearTheTransactionalBit(history)).isFalse();
    }

    @Test
    void latestOffsetNeedCoverOnlyTheRecordsBeforeAnOpenTransaction() {
        PartitionHistory history = committed(plain().ofTransaction(1, 101, true).keyed(1, 2, 102));
        cluster.histories.acked(FakeCluster.PARTITION, new AckedRecord(102, 2, 1, Durability.SYNCED, 0));

        assertThat(history.stableAckedEnd()).isEqualTo(1);
    }
}
