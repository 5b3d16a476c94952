package io.flotilla.broker.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.TransactionalBatches;
import io.flotilla.broker.storage.dump.LogVerification;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class IndexBudgetTest {
    private static final int SEGMENT_BYTES = 128 << 20;

    @Test
    void fullActiveSegmentsOf4KiBBatchesShareTheBudgetAndKeepEvenGaps() {
        var budget = new IndexBudget(1 << 20);
        var disk = log(budget, SEGMENT_BYTES).disk;
        var batch = Batches.view(Batches.ofBytes(4_096));
        var segments = Stream.generate(() -> LogSegment.planned(disk, "p", 0, 4_096))
                .limit(20)
                .toList();
        for (LogSegment segment : segments) {
            segment.chargeIndexTo(budget);
            while (segment.sizeBytes() + batch.sizeBytes() < SEGMENT_BYTES) {
                segment.indexBatch(batch);
            }
        }

        assertThat(heapBytes(segments)).isLessThanOrEqualTo(budget.limitBytes());
        for (LogSegment segment : segments) {
            for (int position = 0; position < SEGMENT_BYTES; position += 100_000) {
                assertThat(position - segment.index().positionAtOrBelow(Long.MAX_VALUE, position))
                        .isLessThan(256 << 10);
            }
            int recent = segment.sizeBytes() - 100 * batch.sizeBytes();
            assertThat(segment.index().positionAtOrBelow(Long.MAX_VALUE, recent))
                    .isEqualTo(recent);
            segment.release();
        }
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void everyOffsetAndTimestampIsFoundWithinTheBudgetAlsoAfterTruncationAndRestart() {
        var budget = new IndexBudget(8 << 10);
        var world = log(budget, 40_000);
        for (int i = 0; i < 3_000; i++) {
            world.append(0, Batches.at(1 + i));
        }
        world.sync();
        world.log.dropIdleIndexes(0);
        readAll(world, budget);

        world.log.truncateTo(2_000);
        world.append(1, Batches.at(2_001));
        readAll(world, budget);

        world.log.flushForShutdown();
        world.log.close();
        assertThat(budget.usedBytes()).isZero();
        world.open(world.disk);
        readAll(world, budget);
        assertThat(LogVerification.of(world.disk, "p").findings()).isEmpty();
    }

    @Test
    void abortedTransactionsLeaveTheHeapThroughAnEarlyRollAndStayHidden() {
        var budget = new IndexBudget(80 << 10);
        var world = log(budget, SEGMENT_BYTES);
        for (int epoch = 0; epoch < 6_000; epoch++) {
            world.append(0, TransactionalBatches.data(1, epoch, 0, "k=" + epoch));
            TransactionalBatches.end(world.log, 1, epoch == 3_000);
            if (epoch % 100 == 0) {
                world.sync();
                world.log.dropIdleIndexes(0);
                assertThat(heapBytes(segments(world))).isLessThanOrEqualTo(budget.limitBytes());
            }
        }

        assertThat(TransactionalBatches.readCommitted(world.log, world.log.logEnd()))
                .containsExactly("k=3000");
    }

    private static void readAll(LogOnDisk world, IndexBudget budget) {
        LogView view = world.log.view();
        for (long offset = 0; offset < view.logEnd(); offset += 7) {
            try (var slice = view.read(offset, 1 << 20, offset + 1)) {
                assertThat(List.of(slice.baseOffset(), slice.nextOffset())).containsExactly(offset, offset + 1);
            }
            assertThat(view.findByTimestamp(1 + offset, view.logEnd())
                            .orElseThrow()
                            .offset())
                    .isEqualTo(offset);
            assertThat(view.maxTimestamp(offset + 1).orElseThrow().offset()).isEqualTo(offset);
            assertThat(heapBytes(segments(world))).isLessThanOrEqualTo(budget.limitBytes());
        }
    }

    private static List<LogSegment> segments(LogOnDisk world) {
        LogView view = world.log.view();
        return IntStream.range(0, view.segmentCount()).mapToObj(view::segment).toList();
    }

    /** Measures the arrays instead of asking the budget. */
    private static long heapBytes(List<LogSegment> segments) {
        return segments.stream()
                .filter(LogSegment::hasIndexInMemory)
                .map(LogSegment::index)
                .mapToLong(index ->
                        index.markers().heapBytes() + 16L * (index.capacity() - OffsetIndex.THINNED_CAPACITY_MIN))
                .sum();
    }

    private static LogOnDisk log(IndexBudget budget, int segmentBytes) {
        LogConfig base = LogConfig.DEFAULT;
        return new LogOnDisk(new LogConfig(
                segmentBytes,
                1,
                base.producers(),
                Long.MAX_VALUE,
                base.retention(),
                base.compaction(),
                base.timestamps(),
                budget));
    }
}
