package io.flotilla.sim.remote;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.remote.backup.CheckpointKey;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.sim.bucket.SimulatedBucket;
import io.flotilla.sim.check.Violation;
import io.flotilla.sim.node.Node;
import io.flotilla.sim.run.QuietCluster;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The invariants that compare times must still fail once a clock has been wrong. */
class RemotePredicatesTest {
    private static final long YEAR_MS = 365 * 86_400_000L;

    private final QuietCluster quiet = new QuietCluster();
    private final Node node = quiet.nodes().get(0);
    private final PartitionId partition = quiet.view.partitions().get(0);
    private final RemoteChecker checker =
            new RemoteChecker(quiet.view, new SimulatedBucket(quiet.world), quiet.world, quiet.nodes());
    private final CheckpointComplete complete = new CheckpointComplete(checker);

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, 60_000})
    void aCheckpointMustHoldWhatWasCommittedAfterAClockWasCorrected(long errorMs) {
        clockIsWrongForAWhile(errorMs);
        complete.verify(emptyCheckpoint(1, nowMs()));
        run(1);
        complete.onCommitted(partition, 10);
        run(2);

        assertThatThrownBy(() -> complete.verify(emptyCheckpoint(2, nowMs())))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("but was committed to 10");
    }

    @Test
    void aCheckpointWithAWrongTimeMustHoldWhatWasCommittedBeforeItBegan() {
        node.jumpClock(YEAR_MS);
        complete.onCommitted(partition, 10);
        run(2);

        assertThatThrownBy(() -> complete.verify(emptyCheckpoint(1, nowMs() + YEAR_MS)))
                .hasMessageContaining("but was committed to 10");
    }

    @Test
    void aCheckpointWithAWrongTimeMayLackWhatWasCommittedAfterItBegan() {
        long timeMs = nowMs() + YEAR_MS;
        clockIsWrongForAWhile(YEAR_MS);
        complete.onCommitted(partition, 10);
        run(2);

        assertThatCode(() -> complete.verify(emptyCheckpoint(1, timeMs))).doesNotThrowAnyException();
    }

    @Test
    void aWrongClockDoesNotExcuseEarlyRetention() {
        quiet.produce();
        clockIsWrongForAWhile(YEAR_MS);
        long end = quiet.view.histories().of(partition).trueHighWatermark();
        var keepsAMinute = new TieringPlan(0, -1, 60_000, false, false, Map.of());

        assertThatThrownBy(() -> new LocalOrRemote(checker).onStart(partition, end, keepsAMinute))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("starts at " + end);
    }

    private void clockIsWrongForAWhile(long errorMs) {
        node.jumpClock(errorMs);
        run(3);
        node.jumpClock(-errorMs);
    }

    private SavedCheckpoint emptyCheckpoint(long number, long timeMs) {
        return new SavedCheckpoint(
                new CheckpointKey(number, timeMs, number - 1, 1),
                MetadataImage.EMPTY,
                Map.of(),
                new Manifests(checker::page),
                Set.of());
    }

    private long nowMs() {
        return checker.clocks.nowMs();
    }

    private void run(int seconds) {
        quiet.run(seconds, () -> {});
    }
}
