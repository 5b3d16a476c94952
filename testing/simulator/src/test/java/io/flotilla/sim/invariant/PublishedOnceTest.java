package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PublishedOnceTest {
    private final FakeCluster cluster = new FakeCluster();
    private final PublishedOnce predicate = new PublishedOnce();

    @BeforeEach
    void sendOnTwoStreams() {
        predicate.sent("a", 1);
        predicate.sent("a", 2);
        predicate.sent("b", 3);
    }

    private void commit(long... values) {
        cluster.histories.committed(
                cluster.replica(1).stores(new WrittenBatches().batch(1, values).log()), 0, values.length);
        predicate.wholeLogs(cluster);
    }

    @Test
    void streamsMayInterleave() {
        assertThatCode(() -> commit(1, 3, 2)).doesNotThrowAnyException();
    }

    @Test
    void detectsReordering() {
        assertThatThrownBy(() -> commit(2, 1)).hasMessageContaining("after value 2");
    }

    @Test
    void detectsADuplicate() {
        assertThatThrownBy(() -> commit(1, 1)).hasMessageContaining("and at offset 1");
    }

    @Test
    void detectsACommitOfARecordThatWasReportedAsNotWritten() {
        predicate.notApplied(1);
        assertThatThrownBy(() -> commit(1)).hasMessageContaining("NOT_APPLIED");
    }

    @Test
    void committedRecordIsAViolationOnceAllItsAttemptsAreReportedNotApplied() {
        predicate.sent("a", 1);
        commit(1);
        predicate.notApplied(1);
        assertThatThrownBy(() -> predicate.notApplied(1)).hasMessageContaining("NOT_APPLIED");
    }
}
