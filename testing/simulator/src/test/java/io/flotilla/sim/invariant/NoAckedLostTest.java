package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NoAckedLostTest {
    private final FakeCluster cluster = new FakeCluster();
    private final NoAckedLost predicate = new NoAckedLost(cluster);

    @BeforeEach
    void twoRecordsAreAcknowledged() {
        cluster.histories.acked(FakeCluster.PARTITION, new AckedRecord(7, 0, 1, Durability.SYNCED, 0));
        cluster.histories.acked(FakeCluster.PARTITION, new AckedRecord(8, 1, 1, Durability.SYNCED, 0));
        for (int id = 1; id <= 3; id++) {
            cluster.replica(id).is(Role.FOLLOWER, 1, 2, 2).stores(log());
        }
    }

    private static StoredLog log() {
        return new WrittenBatches().batch(1, 7).batch(1, 8).log();
    }

    private static StoredLog half() {
        return new WrittenBatches().batch(1, 7).log();
    }

    private void verify() {
        predicate.healed(cluster);
    }

    @Test
    void completeReplicasAreValid() {
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void isrMemberWithoutTheLastRecordIsAViolation() {
        cluster.replica(2).stores(half());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void isrMemberWithoutTheFirstRecordIsAViolation() {
        cluster.replica(2).stores(new WrittenBatches().batch(1, 7).batch(1, 8).logFrom(1));
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void onlyDeletedRecordsMayBeMissing() {
        cluster.histories.deleting(FakeCluster.PARTITION, 1);
        cluster.replica(2).stores(new WrittenBatches().batch(1, 7).batch(1, 8).logFrom(1));
        assertThatCode(this::verify).doesNotThrowAnyException();
        cluster.replica(2).stores(half());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    /** The only in-sync replica lost its directory, so the others have no leader to catch up with. */
    @Test
    void aReplicaThatIsOutOfSyncMayLag() {
        cluster.committed(FakeCluster.state(PartitionState.NO_LEADER, 2, 2, List.of(), List.of()));
        cluster.replica(1).stores(half());
        cluster.replica(2).stores(half());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void recordMissingFromEveryReplicaIsAViolation() {
        cluster.committed(FakeCluster.state(PartitionState.NO_LEADER, 2, 2, List.of(), List.of()));
        List.of(1, 2, 3).forEach(id -> cluster.replica(id).stores(half()));
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void recordOfALeaderlessPartitionMayBeLostWithAReplacedDisk() {
        cluster.replaced = true;
        cluster.committed(FakeCluster.state(PartitionState.NO_LEADER, 2, 2, List.of(), List.of()));
        List.of(1, 2, 3).forEach(id -> cluster.replica(id).stores(half()));
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
