package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.ForwardingDisk;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.LogSegments;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.time.SystemClock;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Compaction must not delay appends to its log, or to other logs on the file system. */
@Timeout(60)
class ConcurrentCleaningTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final int VALUE_BYTES = 50_000;
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final int UNSYNCED_BYTES_MAX = 1 << 20;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private PartitionLog log;

    /** Creates a log in which a tenth of the records share a key, and a cleaner for it. */
    private LogCleaner cleanerOf(Disk seen, int segmentBytes, int batches) {
        var config = new LogConfig(
                segmentBytes,
                4096,
                ProducerLimits.DEFAULT,
                Long.MAX_VALUE,
                new RetentionPolicy(RetentionPolicy.UNLIMITED, RetentionPolicy.UNLIMITED, 0),
                new CompactionRules(new CleanupPolicy(false, true), 0, 0, Long.MAX_VALUE, 0));
        var directory = LogDirectory.open(
                seen,
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), config),
                Runnable::run,
                failure -> {});
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
        for (int i = 0; i < batches; i++) {
            var key = ByteBuffer.allocate(Integer.BYTES).putInt(0, i % 10 == 0 ? 0 : i);
            log.appendAsLeader(
                    new RecordBatchBuilder(Codec.NONE, 0)
                            .add(1_000, key.array(), new byte[VALUE_BYTES])
                            .build(),
                    0,
                    1_000);
        }
        commit();
        return new LogCleaner(List.of(directory), 1 << 20, CleanerThrottler.UNLIMITED, new SystemClock());
    }

    @Test
    void neitherAnUnreadableBatchNorAFutureTimestampStopsCompaction() {
        var cleaner = cleanerOf(disk, 1, 0);
        byte[] key = {1};
        var unreadable = new RecordBatchBuilder(Codec.NONE, 0)
                .add(1_000, key, key)
                .add(1_000, null, null)
                .build();
        unreadable.put(unreadable.limit() - 1, (byte) 0); // the second record's offset_delta
        BatchPatch.producer(Batches.view(unreadable), -1, -1, -1);
        for (long timestampMs : new long[] {Long.MAX_VALUE, 1_000}) {
            log.appendAsLeader(
                    new RecordBatchBuilder(Codec.NONE, 0)
                            .add(timestampMs, key, key)
                            .build(),
                    0,
                    1_000);
        }
        log.appendAsLeader(unreadable, 0, 1_000);
        log.appendAsLeader(Batches.at(1_000), 0, 1_000);
        commit();

        assertThat(cleaner.cleanDirtyLogs()).isEqualTo(1);
        log.installCleanedSegments();
        assertThat(LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE))
                .extracting(batch -> Batches.view(batch).recordCount())
                .containsExactly(0, 1, 2, 1);
    }

    private void commit() {
        var task = log.beginSync();
        task.run();
        log.completeSync(task);
        log.updateHighWatermark(log.durableEnd());
    }

    /** Other logs' fsyncs, and even appends, may wait for the file system's dirty pages. */
    @Test
    void cleanerLimitsItsUnsyncedBytes() {
        long[] unsynced = {0, 0};
        var cleaner = cleanerOf(
                new ForwardingDisk(disk) {
                    @Override
                    public DiskFile create(String path) {
                        var file = super.create(path);
                        return path.endsWith(LogFileNames.CLEANED) ? watched(file, unsynced) : file;
                    }
                },
                8 << 20,
                200);
        assertThat(cleaner.cleanDirtyLogs()).isEqualTo(1);
        assertThat(unsynced[0]).isZero();
        assertThat(unsynced[1]).isBetween(UNSYNCED_BYTES_MAX / 2L, (long) UNSYNCED_BYTES_MAX);
    }

    /** @param unsynced the current and the maximum number of unsynced bytes */
    private static DiskFile watched(DiskFile file, long[] unsynced) {
        return new ForwardingDisk.ForwardingFile(file) {
            @Override
            public void append(ByteBuffer... buffers) {
                for (var buffer : buffers) {
                    unsynced[0] += buffer.remaining();
                }
                unsynced[1] = Math.max(unsynced[0], unsynced[1]);
                super.append(buffers);
            }

            @Override
            public void sync() {
                super.sync();
                unsynced[0] = 0;
            }
        };
    }

    @Test
    void loopInstallsCleanedSegmentsWhileTheCleanerRenamesTheNext() throws Exception {
        var placing = new CountDownLatch(2);
        var taken = new CountDownLatch(1);
        var cleaner = cleanerOf(
                new ForwardingDisk(disk) {
                    @Override
                    public void rename(String from, String to) {
                        if (from.endsWith(LogFileNames.CLEANED)) {
                            placing.countDown();
                            if (placing.getCount() == 0) {
                                await(taken);
                            }
                        }
                        super.rename(from, to);
                    }
                },
                12 * VALUE_BYTES,
                60);
        var cleaning = CompletableFuture.supplyAsync(cleaner::cleanDirtyLogs);
        placing.await();

        long before = log.view().sizeBytes();
        var loop = CompletableFuture.runAsync(log::installCleanedSegments);

        assertThat(loop).succeedsWithin(PATIENCE);
        assertThat(log.view().sizeBytes()).isLessThan(before);
        taken.countDown();
        assertThat(cleaning.join()).isEqualTo(1);
    }

    /** Otherwise it would read segments that no longer exist. */
    @Test
    void nextCleaningWaitsUntilThePreviousResultIsInstalled() {
        cleanerOf(disk, 12 * VALUE_BYTES, 60).cleanDirtyLogs();
        var compaction = log.compaction();
        assertThat(compaction.claim()).as("the result is not installed yet").isFalse();

        var segments = new ArrayList<>(log.view().segmentsBelow(Long.MAX_VALUE));
        segments.add(LogSegment.planned(disk, compaction.storage().folder(), log.logEnd(), 4096));
        boolean[] begins = {true};
        compaction.install(new LogSegments(compaction.storage(), segments), () -> begins[0] = compaction.claim());

        assertThat(begins[0]).isFalse();
        assertThat(compaction.claim()).isTrue();
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
