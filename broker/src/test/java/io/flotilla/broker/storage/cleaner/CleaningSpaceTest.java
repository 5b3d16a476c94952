package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.membership.clock.CapturedLog;
import io.flotilla.broker.storage.Batches;
import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.LogOnDisk;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.time.SystemClock;
import io.flotilla.sim.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Compaction without enough disk space leaves the log unchanged, and succeeds later. */
class CleaningSpaceTest {
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);
    private static final int SEGMENT_BYTES = 1_500;
    private static final int BATCHES = 60;
    private static final int KEYS = 5;

    private final SimulatedDisk disk = new SimulatedDisk("/data");
    private final List<DiskException> failures = new ArrayList<>();

    private String topic = "orders";
    private LogDirectory directory;
    private PartitionLog log;
    private LogCleaner cleaner;

    /** A log with several segments, most of whose records are superseded. */
    private void logOn(long freeBytesMin) {
        logOn(freeBytesMin, KEYS);
    }

    private void logOn(long freeBytesMin, int keys) {
        var config = new LogConfig(
                SEGMENT_BYTES,
                200,
                ProducerLimits.DEFAULT,
                Long.MAX_VALUE,
                new RetentionPolicy(RetentionPolicy.UNLIMITED, RetentionPolicy.UNLIMITED, 0),
                new CompactionRules(new CleanupPolicy(false, true), 0, 0, Long.MAX_VALUE, 0));
        directory = LogDirectory.open(
                disk,
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), config, freeBytesMin),
                Runnable::run,
                failures::add);
        directory.create(Map.of(ID, topic));
        log = directory.openLog(ID);
        cleaner = new LogCleaner(List.of(directory), 1 << 20, CleanerThrottler.UNLIMITED, new SystemClock());
        for (int i = 0; i < BATCHES; i++) {
            log.appendAsLeader(
                    new RecordBatchBuilder(Codec.NONE, 0)
                            .add(1_000, new byte[] {(byte) (i % keys)}, new byte[100])
                            .build(),
                    0,
                    1_000);
        }
        var task = log.beginSync();
        task.run();
        log.completeSync(task);
        log.updateHighWatermark(log.durableEnd());
    }

    private List<ByteBuffer> content() {
        log.installCleanedSegments();
        return LogOnDisk.content(log.view(), 0, Integer.MAX_VALUE);
    }

    private void assertNothingHappened(List<ByteBuffer> before) {
        assertThat(cleaner.cleanDirtyLogs()).isZero();
        assertThat(failures).isEmpty();
        assertThat(content()).isEqualTo(before);
        assertThat(disk.list(log.folder())).noneMatch(name -> name.endsWith(LogFileNames.CLEANED));
    }

    private void assertCleansWhole() {
        assertThat(cleaner.cleanDirtyLogs()).isEqualTo(1);
        assertThat(failures).isEmpty();
        log.installCleanedSegments();
        assertThat(log.view().sizeBytes()).isLessThan(4L * SEGMENT_BYTES);
        assertThat(LogVerification.of(disk, log.folder()).findings()).isEmpty();
        assertThat(cleaner.cleanDirtyLogs()).isZero();
    }

    @Test
    void internalTopicIsCompactedWithinTheReserve() {
        topic = "__consumer_offsets";
        logOn(100_000);
        disk.limitFreeBytes(50_000);
        directory.space().refresh();

        assertCleansWhole();
    }

    @Test
    void cleanerWritesNothingIfItWouldUseTheFreeSpaceReserve() {
        logOn(10_000);
        var before = content();
        long syncs = disk.syncCount();
        disk.limitFreeBytes(10_000 + SEGMENT_BYTES / 2);
        directory.space().refresh();
        assertThat(directory.space().acceptsLeaderAppends()).isTrue();
        assertNothingHappened(before);
        disk.limitFreeBytes(9_999);
        directory.space().refresh();
        assertNothingHappened(before);
        assertThat(disk.syncCount()).isEqualTo(syncs);
        assertThat(directory.space().noRoomToCleanMessage())
                .contains("/data", "9999 bytes free", "log.free.bytes.min 10000");

        disk.limitFreeBytes(Long.MAX_VALUE);
        directory.space().refresh();
        assertCleansWhole();
    }

    @Test
    void cleanersOutputCountsAgainstFreeSpaceUntilItIsDeleted() {
        logOn(10_000);
        disk.limitFreeBytes(1_000_000);
        directory.space().refresh();
        var extents = log.view().extents();
        long open = extents.get(extents.size() - 1).sizeBytes();
        long[] budget = {log.view().sizeBytes() - open + 500}; // one full pass, and a little more
        var stopped = new LogCleaner(List.of(directory), 1 << 20, bytes -> (budget[0] -= bytes) > 0, new SystemClock());
        assertThat(stopped.cleanDirtyLogs()).isZero();
        assertThat(directory.space().hasRoomFor(990_000)).isTrue();

        assertCleansWhole();
        assertThat(directory.space().hasRoomFor(990_000)).isFalse();
    }

    @Test
    void segmentsThatWouldExceedTheMaximumSizeTogetherAreMergedInSmallerGroups() {
        logOn(0, BATCHES);
        var before = content();
        int segments = log.view().extents().size();
        log.configure(LogSettings.of(Map.of("segment.bytes", "1048576")));
        var limits = new CleanerTask.Limits(100, 2 * SEGMENT_BYTES);
        cleaner = new LogCleaner(List.of(directory), limits, CleanerThrottler.UNLIMITED, new SystemClock());

        assertThat(cleaner.cleanDirtyLogs()).isEqualTo(1);

        assertThat(content()).isEqualTo(before);
        assertThat(log.view().extents())
                .hasSizeLessThan(segments)
                .allMatch(extent -> extent.sizeBytes() <= 2 * SEGMENT_BYTES);
    }

    @Test
    void cleaningAbortsBeforeTheCleanedSegmentExceedsItsMaximumSize() {
        logOn(0);
        var before = content();
        var unlimited = cleaner;
        var limits = new CleanerTask.Limits(100, 50);
        cleaner = new LogCleaner(List.of(directory), limits, CleanerThrottler.UNLIMITED, new SystemClock());

        assertThat(CapturedLog.during(LogCleaner.class, () -> assertNothingHappened(before)))
                .singleElement()
                .asString()
                .contains("[WARN]", "past 2 GiB", "segment.bytes");

        cleaner = unlimited;
        assertCleansWhole();
    }

    /** Fills the disk after each possible number of bytes. */
    @Test
    void abortsCleanlyWhereverTheDiskFills() {
        logOn(0);
        int refusals = 0;
        boolean cleaned = false;
        for (long bytes = 0; !cleaned; bytes++) {
            disk.limitFreeBytes(bytes);
            cleaned = cleaner.cleanDirtyLogs() > 0;
            refusals += cleaned ? 0 : 1;
            assertThat(failures).isEmpty();
            log.installCleanedSegments();
            assertThat(log.corruption()).isNull();
            assertThat(disk.list(log.folder()))
                    .noneMatch(name -> name.endsWith(LogFileNames.CLEANED)
                            || name.endsWith(LogFileNames.MERGED)
                            || name.endsWith(LogFileNames.TEMPORARY));
            assertThat(LogVerification.of(disk, log.folder()).findings()).isEmpty();
            assertThat(lastOffsets()).containsExactly(55L, 56L, 57L, 58L, 59L);
        }
        assertThat(refusals).isGreaterThan(50);
        disk.limitFreeBytes(Long.MAX_VALUE);
        cleaner.cleanDirtyLogs();
        log.installCleanedSegments();
        assertThat(log.view().sizeBytes()).isLessThan(4L * SEGMENT_BYTES);
    }

    /** After a failed fsync the state of the disk is unknown, even if the cleaner issued it. */
    @Test
    void aFailedSyncTakesTheDirectoryOffline() {
        logOn(0);
        var before = content();
        disk.failNextSync();
        assertThat(cleaner.cleanDirtyLogs()).isZero();
        assertThat(directory.health().isOffline()).isTrue();
        assertThat(failures).hasSize(1);
        long syncs = disk.syncCount();
        assertThat(cleaner.cleanDirtyLogs()).isZero();
        assertThat(disk.syncCount()).isEqualTo(syncs);
        assertThat(content()).isEqualTo(before);
    }

    /** The offsets of the last record of each key. */
    private List<Long> lastOffsets() {
        var found = new ArrayList<Long>();
        for (var bytes : content()) {
            var batch = Batches.view(bytes);
            if (batch.recordCount() > 0 && batch.baseOffset() >= BATCHES - KEYS) {
                found.add(batch.baseOffset());
            }
        }
        return found;
    }
}
