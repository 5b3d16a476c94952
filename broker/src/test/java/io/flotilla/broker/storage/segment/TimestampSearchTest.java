package io.flotilla.broker.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The indexed timestamp search returns the same records as a full scan. */
class TimestampSearchTest {
    private final LogOnDisk world = new LogOnDisk(LogOnDisk.SMALL);

    /** Counts the opens and reads of segment files. */
    private static final class CountingDisk extends ForwardingDisk {
        private int opened;
        private int reads;

        CountingDisk(Disk disk) {
            super(disk);
        }

        @Override
        public DiskFile open(String path) {
            if (!path.endsWith(LogFileNames.SEGMENT)) {
                return super.open(path);
            }
            opened++;
            return new ForwardingFile(super.open(path)) {
                @Override
                public int read(long position, ByteBuffer target) {
                    reads++;
                    return super.read(position, target);
                }
            };
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void searchMatchesAFullScan(long seed) {
        var random = new Random(seed);
        var records = new ArrayList<TimestampedOffset>();
        for (int i = 0; i < 150; i++) {
            var times = random.longs(1 + random.nextInt(4), i, i + 40).toArray();
            for (long time : times) {
                records.add(new TimestampedOffset(records.size(), time, 0));
            }
            world.append(0, Batches.at(times));
        }
        for (int i = 0; i < 300; i++) {
            if (i % 60 == 59) {
                world.log.advanceLogStart(world.log.logStart() + random.nextInt(60));
            }
            var view = world.log.view();
            long upper = batchEnd(view, view.logStart() + random.nextLong(view.logEnd() - view.logStart() + 1));
            long time = random.nextInt(200);
            var held = records.subList((int) view.logStart(), (int) upper);
            assertThat(view.findByTimestamp(time, upper))
                    .isEqualTo(held.stream()
                            .filter(record -> record.timestampMs() >= time)
                            .findFirst());
            assertThat(view.maxTimestamp(upper))
                    .isEqualTo(held.stream()
                            .max(Comparator.comparingLong(TimestampedOffset::timestampMs)
                                    .thenComparing(TimestampedOffset::offset, Comparator.reverseOrder())));
        }
    }

    /** Rounds up to a batch boundary, where high watermarks lie. */
    private static long batchEnd(LogView view, long offset) {
        if (offset >= view.logEnd()) {
            return view.logEnd();
        }
        try (var slice = view.read(offset, 1, Long.MAX_VALUE)) {
            return slice.nextOffset();
        }
    }

    @Test
    void searchCostDoesNotGrowWithTheLog() {
        for (int i = 0; i < 1_000; i++) {
            world.append(0, Batches.at(i, i));
        }
        world.log.flushForShutdown();
        world.checkpoint();
        world.disk.kill();
        var disk = new CountingDisk(world.disk);
        var view = world.open(disk).view();
        assertThat(view.extents()).hasSizeGreaterThan(40);
        disk.opened = 0;
        disk.reads = 0;
        assertThat(view.maxTimestamp(2_000)).hasValue(new TimestampedOffset(1_998, 999, 0));
        assertThat(view.findByTimestamp(500, 2_000)).hasValue(new TimestampedOffset(1_000, 500, 0));
        assertThat(view.findByTimestamp(1_000, 2_000)).isEmpty();
        assertThat(disk.opened).isLessThanOrEqualTo(2);
        assertThat(disk.reads).isLessThan(10);
    }

    /** A log may hold a batch that the broker cannot decompress. */
    @Test
    void undecodableBatchIsSkipped() {
        var unreadable = unreadable(9_000);
        world.append(0, Batches.at(10), unreadable, Batches.at(20, 30));
        var view = world.log.view();
        assertThat(view.findByTimestamp(15, Long.MAX_VALUE))
                .map(TimestampedOffset::timestampMs)
                .hasValue(20L);
        assertThat(view.maxTimestamp(Long.MAX_VALUE))
                .map(TimestampedOffset::timestampMs)
                .hasValue(30L);
    }

    private static ByteBuffer unreadable(long timestampMs) {
        var batch = new RecordBatchBuilder(Codec.ZSTD, 0)
                .add(timestampMs, null, new byte[500])
                .build();
        batch.put(batch.limit() - 10, (byte) ~batch.get(batch.limit() - 10));
        BatchPatch.producer(BatchView.at(batch, batch.position()), -1, -1, -1); // recomputes the CRC
        return batch;
    }
}
