package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Violation;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeletedStaysDeletedTest {
    private final FakeCluster cluster = new FakeCluster();
    private final DeletedStaysDeleted predicate = new DeletedStaysDeleted();

    @BeforeEach
    void requestDeletionBelowOffsetTwo() {
        cluster.replica(1).leads(1, List.of(1, 2), 3, 3);
        cluster.replica(2).follows(1, 3, 3);
        cluster.histories.deleting(FakeCluster.PARTITION, 2);
    }

    private void verify() {
        predicate.afterEvent(cluster, cluster.replicasChanged(1, 2));
    }

    @Test
    void recordsMayRemainUntilTheDeletionSucceeds() {
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void leaderThatStillHasDeletedRecordsIsAViolation() {
        cluster.histories.deleted(FakeCluster.PARTITION, 2);
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class).hasMessageContaining("all below 2 was deleted");
    }

    @Test
    void followerMayStillHaveDeletedRecords() {
        cluster.histories.deleted(FakeCluster.PARTITION, 2);
        cluster.replica(1).follows(1, 3, 3);
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
