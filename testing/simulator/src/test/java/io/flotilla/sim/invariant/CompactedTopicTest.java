package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.Violation;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The invariants on compacted logs: superseded records may be missing, but no others. */
class CompactedTopicTest {
    private static final int COMMITTED = 5;

    private final FakeCluster cluster = new FakeCluster();
    private final NoAckedLost acked = new NoAckedLost(cluster);
    private final CommittedImmutable immutable = new CommittedImmutable(cluster);
    private final ConsistentRead reads = new ConsistentRead(cluster);
    private final LogMatching matching = new LogMatching();

    /** Offsets 0 to 5, of which 5 is not committed. */
    private static WrittenBatches whole() {
        return new WrittenBatches()
                .keyed(1, 1, 100)
                .keyed(1, 2, 101)
                .keyed(1, 1, 102)
                .keyed(1, 3, 103)
                .keyed(2, 2, 104)
                .keyed(2, 3, 105);
    }

    @BeforeEach
    void allReplicasHaveAll() {
        for (int id = 1; id <= 3; id++) {
            cluster.replica(id).follows(2, 6, COMMITTED).stores(whole().log());
        }
        cluster.histories.committed(cluster.replica(1), 0, COMMITTED);
        for (int offset = 0; offset < COMMITTED; offset++) {
            cluster.histories.acked(
                    FakeCluster.PARTITION, new AckedRecord(100 + offset, offset, 1, Durability.SYNCED, 0));
        }
        cluster.histories.served(FakeCluster.PARTITION, 1, 0, 100, COMMITTED);
    }

    private void verify() {
        acked.healed(cluster);
        immutable.wholeLogs(cluster);
        matching.wholeLogs(cluster);
    }

    private PartitionHistory history() {
        return cluster.histories.of(FakeCluster.PARTITION);
    }

    /** Offset 5 supersedes offset 3, which has the same key. Records with other keys are unaffected. */
    @Test
    void recordIsSupersededByOneThatADeposedLeaderCommitted() {
        cluster.histories.committedByDeposedLeader(cluster.replica(1), 6);
        assertThat(history().isSuperseded(3)).isTrue();
        assertThat(history().isSuperseded(2)).isFalse();
        assertThat(history().isSuperseded(4)).isFalse();
        assertThat(history().trueHighWatermark()).isEqualTo(COMMITTED);
    }

    @Test
    void aRecordIsSupersededByACommittedOneOfItsKey() {
        assertThat(history().isSuperseded(0)).isTrue();
        assertThat(history().isSuperseded(1)).isTrue();
        assertThat(history().isSuperseded(2)).isFalse();
        assertThat(history().isSuperseded(3)).as("105 is not committed").isFalse();
        assertThat(history().isSuperseded(4)).isFalse();
        assertThat(history().isSuperseded(5)).isFalse();
    }

    @Test
    void supersededRecordsMayBeMissing() {
        cluster.replica(2)
                .stores(new WrittenBatches()
                        .gap(1, 2)
                        .keyed(1, 1, 102)
                        .keyed(1, 3, 103)
                        .keyed(2, 2, 104)
                        .keyed(2, 3, 105)
                        .log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void missingLatestRecordOfAKeyIsAViolation() {
        cluster.replica(2)
                .stores(new WrittenBatches()
                        .gap(1, 2)
                        .keyed(1, 1, 102)
                        .gap(1, 1)
                        .keyed(2, 2, 104)
                        .keyed(2, 3, 105)
                        .log());
        assertThatThrownBy(() -> acked.healed(cluster)).isInstanceOf(Violation.class);
        assertThatThrownBy(() -> immutable.wholeLogs(cluster)).isInstanceOf(Violation.class);
    }

    @Test
    void compactionThatChangesTheLeaderEpochIsAViolation() {
        cluster.replica(2)
                .stores(new WrittenBatches()
                        .gap(2, 2)
                        .keyed(2, 1, 102)
                        .keyed(2, 3, 103)
                        .keyed(2, 2, 104)
                        .log());
        assertThatThrownBy(() -> immutable.wholeLogs(cluster)).isInstanceOf(Violation.class);
        assertThatThrownBy(() -> matching.wholeLogs(cluster)).isInstanceOf(Violation.class);
    }

    @Test
    void compactionThatChangesARetainedRecordIsAViolation() {
        cluster.replica(2)
                .stores(new WrittenBatches()
                        .gap(1, 1)
                        .keyed(1, 2, 999)
                        .keyed(1, 1, 102)
                        .keyed(1, 3, 103)
                        .keyed(2, 2, 104)
                        .log());
        assertThatThrownBy(() -> immutable.wholeLogs(cluster)).isInstanceOf(Violation.class);
    }

    @Test
    void recordsWithoutAKeyAreNeverSuperseded() {
        var other = new FakeCluster();
        other.replica(1)
                .follows(1, 2, 2)
                .stores(new WrittenBatches().batch(1, 7).batch(1, 8).log());
        other.histories.committed(other.replica(1), 0, 2);
        assertThat(other.histories.of(FakeCluster.PARTITION).isSuperseded(0)).isFalse();
        other.replica(1).stores(new WrittenBatches().gap(1, 1).batch(1, 8).log());
        assertThatThrownBy(() -> new CommittedImmutable(other).wholeLogs(other)).isInstanceOf(Violation.class);
    }

    @Test
    void servingADifferentValueAtAnAlreadyServedOffsetIsAViolation() {
        assertThatThrownBy(() -> reads.served(FakeCluster.PARTITION, 2, 0, 999, COMMITTED))
                .isInstanceOf(Violation.class);
        assertThatCode(() -> reads.served(FakeCluster.PARTITION, 2, 0, 100, COMMITTED))
                .doesNotThrowAnyException();
    }
}
