package io.flotilla.broker.coordinator.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.coordinator.group.core.EventTime;
import io.flotilla.proto.internal.v1.ShareProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A failover between the writes of a removal of 700 records, one per page, and of 5,000 unscanned offsets. */
class RemovalCountsTest {
    private static final long SCANNED_END = 700L * SharePages.OFFSETS;
    private static final long END = SCANNED_END + 5_000;

    @Test
    void repeatedPurgeCountsEachRecordOnce() {
        assertThat(interruptAndRepeat(partition -> partition.progress().purge(END, 1))
                        .getPurged())
                .isEqualTo(5_700);
    }

    @Test
    void retentionCountsEachRecordOnce() {
        assertThat(interruptAndRepeat(partition -> partition.progress().advanceLogStart(END))
                        .getLost())
                .isEqualTo(5_700);
    }

    @Test
    void repeatedScanCountsEachSkippedRecordOnce() {
        ShareProgress progress = interruptAndRepeat(partition -> {
            var skipped = new SkippedRecords();
            List<ScannedRecord> selected = new ArrayList<>();
            for (long offset = partition.progress().nextOffset();
                    offset < 2 * SCANNED_END;
                    offset += SharePages.OFFSETS) {
                selected.add(new ScannedRecord(offset, 0, 0, 0, 0, 100));
                skipped.add(offset + 1);
            }
            partition.progress().onSkipped(skipped);
            partition.onScanned(selected, 2 * SCANNED_END, 1, new EventTime(0, 0));
        });

        assertThat(progress.getSkipped()).isEqualTo(700);
    }

    /** The first write then ends at the start of the page in which the purge ends. */
    @Test
    void purgedRangeIsCountedOnceWhenAWriteEndsInsideIt() {
        ShareProgress progress = interruptAndRepeat(500, partition -> {
            partition.progress().purge(END, 1);
            partition.onScanned(List.of(new ScannedRecord(END, 0, 0, 0, 0, 100)), END + 1, 1, new EventTime(0, 0));
        });

        assertThat(progress.getPurged()).isEqualTo(500 + END - 500 * SharePages.OFFSETS);
    }

    private static ShareProgress interruptAndRepeat(Consumer<SharePartition> removal) {
        return interruptAndRepeat(700, removal);
    }

    private static ShareProgress interruptAndRepeat(long pages, Consumer<SharePartition> removal) {
        var queue = new ShareFixture();
        queue.partition.onScanned(
                LongStream.range(0, pages)
                        .mapToObj(page -> new ScannedRecord(page * SharePages.OFFSETS, 0, 0, 0, 0, 100))
                        .toList(),
                pages * SharePages.OFFSETS,
                1,
                queue.now());
        queue.commit();
        removal.accept(queue.partition);
        var writes = queue.partition.progress().takeWrites();
        assertThat(writes).hasSize(2);
        queue.write(writes.get(0));

        queue.failOver();
        removal.accept(queue.partition);
        queue.commit();
        return queue.groups
                .describe(ShareFixture.GROUP, queue.now())
                .value()
                .partitions()
                .get(0)
                .progress();
    }
}
