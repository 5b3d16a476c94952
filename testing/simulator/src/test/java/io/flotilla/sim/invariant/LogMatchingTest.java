package io.flotilla.sim.invariant;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.StoredLog;
import io.flotilla.sim.check.Violation;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class LogMatchingTest {
    private final FakeCluster cluster = new FakeCluster();
    private final LogMatching predicate = new LogMatching();

    private void verify() {
        predicate.wholeLogs(cluster);
    }

    @Test
    void tailsOfDifferentEpochsMayDiffer() {
        cluster.replica(1)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 2).batch(1, 3).log());
        cluster.replica(2)
                .stores(new WrittenBatches().batch(1, 1).batch(2, 4).batch(2, 5).log());
        cluster.replica(3).stores(new WrittenBatches().batch(1, 1).log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }

    @Test
    void differentRecordsAtTheSameOffsetAndEpochAreAViolation() {
        cluster.replica(1).stores(new WrittenBatches().batch(1, 1).batch(1, 2).log());
        cluster.replica(2).stores(new WrittenBatches().batch(1, 1).batch(1, 3).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void matchingBatchAfterADivergenceIsAViolation() {
        cluster.replica(1)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 2).batch(3, 9).log());
        cluster.replica(2)
                .stores(new WrittenBatches().batch(1, 1).batch(2, 2).batch(3, 9).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void divergenceBelowBothHighWatermarksIsAViolation() {
        cluster.replica(1)
                .follows(3, 2, 2)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 2).log());
        cluster.replica(2)
                .follows(3, 2, 2)
                .stores(new WrittenBatches().batch(1, 1).batch(2, 4).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    /** A prefix that matched earlier is not compared again, but batches appended since are. */
    @Test
    void divergenceInAppendedBatchesIsDetected() {
        StoredLog begun = new WrittenBatches().batch(1, 1).batch(1, 2).log();
        StoredLog other = new WrittenBatches().batch(1, 1).batch(1, 2).log();
        cluster.replica(1).stores(begun);
        cluster.replica(2).stores(other);
        verify();
        cluster.replica(1)
                .stores(grown(
                        begun, new WrittenBatches().batch(1, 1).batch(1, 2).batch(1, 3)));
        verify();
        cluster.replica(2)
                .stores(grown(
                        other, new WrittenBatches().batch(1, 1).batch(1, 2).batch(1, 4)));
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void replacedLogIsComparedAgain() {
        cluster.replica(1)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 2).batch(1, 3).log());
        cluster.replica(2)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 2).batch(1, 3).log());
        verify();
        cluster.replica(2)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 9).batch(1, 3).log());
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    private static StoredLog grown(StoredLog log, WrittenBatches all) {
        return log.grown(0, Arrays.copyOfRange(all.bytes(), (int) log.bytesIn(0), all.bytes().length));
    }

    /** The difference is allowed until both high watermarks pass it. */
    @Test
    void divergenceIsDetectedOnceItIsCommitted() {
        StoredLog one = new WrittenBatches().batch(1, 1).batch(1, 2).log();
        StoredLog other = new WrittenBatches().batch(1, 1).batch(2, 4).log();
        cluster.replica(1).follows(3, 2, 1).stores(one);
        cluster.replica(2).follows(3, 2, 1).stores(other);
        verify();
        cluster.replica(1).follows(3, 2, 2);
        cluster.replica(2).follows(3, 2, 2);
        assertThatThrownBy(this::verify).isInstanceOf(Violation.class);
    }

    @Test
    void divergenceBelowOnlyOneHighWatermarkIsAllowed() {
        cluster.replica(1)
                .follows(3, 2, 1)
                .stores(new WrittenBatches().batch(1, 1).batch(1, 2).log());
        cluster.replica(2)
                .follows(3, 2, 2)
                .stores(new WrittenBatches().batch(1, 1).batch(2, 4).log());
        assertThatCode(this::verify).doesNotThrowAnyException();
    }
}
