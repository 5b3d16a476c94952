package io.flotilla.broker.storage.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.LogConfig;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.directory.DirectorySettings;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.dump.LogVerification;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.time.SystemClock;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compacts a large log on a real disk during appends, compares it with its model, and prints the latencies. Sizes:
 * {@code -Dflotilla.compaction.mib} and {@code -Dflotilla.compaction.keys}.
 */
@Tag("slow")
class CompactionLoadTest {
    private static final long BYTES = Integer.getInteger("flotilla.compaction.mib", 24) * (1L << 20);
    private static final int KEYS = Integer.getInteger("flotilla.compaction.keys", 20_000);
    private static final int VALUE_BYTES = Integer.getInteger("flotilla.compaction.value.bytes", 200);
    private static final int BATCH_RECORDS = 100;
    private static final int TOMBSTONE_IN = 20;
    private static final long KEY_BYTES = 128L << 20;
    private static final double MS = 1e6;
    private static final int SAMPLES = 1_000;
    private static final PartitionId ID = new PartitionId(new TopicId(new UUID(5, 6)), 0);

    private final SystemClock clock = new SystemClock();
    private final Random random = new Random(12);
    private final byte[] value = new byte[VALUE_BYTES];

    /** The last offset of each key, or its bitwise complement if that record is a tombstone. */
    private final long[] model = new long[KEYS];

    private PartitionLog log;
    private int round;

    @Test
    void logCompactedDuringAppendsKeepsTheLastRecordOfEachKey(@TempDir Path folder) {
        int segmentBytes = (int) Math.min(128L << 20, BYTES / 16);
        var config = new LogConfig(
                segmentBytes,
                4096,
                ProducerLimits.DEFAULT,
                Long.MAX_VALUE,
                new RetentionPolicy(RetentionPolicy.UNLIMITED, RetentionPolicy.UNLIMITED, 0),
                new CompactionRules(new CleanupPolicy(false, true), 0.1, 0, Long.MAX_VALUE, 0));
        var directory = open(folder, config);
        directory.create(Map.of(ID, "orders"));
        log = directory.openLog(ID);
        Arrays.fill(model, Long.MIN_VALUE);
        while (log.view().sizeBytes() < BYTES) {
            append();
        }
        sync();
        double[] alone = latenciesWhile(count -> count < SAMPLES);
        var cleaner = new LogCleaner(List.of(directory), KEY_BYTES, CleanerThrottler.UNLIMITED, clock);
        long before = log.view().sizeBytes();
        long begunNanos = clock.nanos();
        var cleaning = CompletableFuture.supplyAsync(cleaner::cleanDirtyLogs);
        double[] meanwhile = latenciesWhile(count -> !cleaning.isDone());
        assertThat(cleaning.join()).isPositive();
        double seconds = (clock.nanos() - begunNanos) / 1e9;
        log.installCleanedSegments();
        double[] after = latenciesWhile(count -> count < SAMPLES);
        roll(segmentBytes);
        sync();
        log.compaction().advanceMarkerCleanup(log.compaction().cleanedOffset());
        cleaner.cleanDirtyLogs(); // the tombstones have expired by now
        log.installCleanedSegments();
        check();
        assertThat(LogVerification.of(FileDisk.at(folder), log.folder()).findings())
                .isEmpty();
        System.out.printf(
                "compaction of %d MiB, %d keys: %d MiB left, first round %.1f s, heap %d MiB; append and sync p50, p99,"
                        + " most: before %s, meanwhile %s, after %s%n",
                before >> 20,
                KEYS,
                log.view().sizeBytes() >> 20,
                seconds,
                (Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory()) >> 20,
                inMs(alone),
                inMs(meanwhile),
                inMs(after));
        directory.close();
        var reopened = open(folder, config);
        log = reopened.openLog(ID);
        assertThat(log.corruption()).isNull();
        check();
        reopened.close();
    }

    private static LogDirectory open(Path folder, LogConfig config) {
        return LogDirectory.open(
                FileDisk.at(folder),
                new DirectorySettings("cluster", 1, new DirectoryId(new UUID(7, 7)), config),
                Runnable::run,
                failure -> {});
    }

    private void roll(int segmentBytes) {
        long end = log.view().sizeBytes() + segmentBytes + (1 << 20);
        while (log.view().sizeBytes() < end) {
            append();
        }
    }

    /** The partition loop's latencies for installing cleaned segments, an append and its fsync. */
    private double[] latenciesWhile(IntPredicate more) {
        var ms = DoubleStream.builder();
        for (int count = 0; more.test(count); count++) {
            long nanos = clock.nanos();
            log.installCleanedSegments();
            append();
            sync();
            ms.add((clock.nanos() - nanos) / MS);
        }
        return ms.build().sorted().toArray();
    }

    private static String inMs(double[] sorted) {
        return sorted.length == 0
                ? "none"
                : String.format(
                        "%.1f %.1f %.1f ms (%d)",
                        sorted[(sorted.length - 1) / 2],
                        sorted[(sorted.length - 1) * 99 / 100],
                        sorted[sorted.length - 1],
                        sorted.length);
    }

    private void append() {
        var codec = round % 4 == 0 ? Codec.LZ4 : Codec.NONE;
        var builder = new RecordBatchBuilder(codec, BATCH_RECORDS * (VALUE_BYTES + 20));
        long offset = log.logEnd();
        for (int i = 0; i < BATCH_RECORDS; i++) {
            int key = random.nextInt(KEYS);
            boolean tombstone = random.nextInt(TOMBSTONE_IN) == 0;
            random.nextBytes(value);
            builder.add(
                    clock.wallMs(),
                    ByteBuffer.allocate(Integer.BYTES).putInt(0, key).array(),
                    tombstone ? null : value.clone());
            model[key] = tombstone ? ~(offset + i) : offset + i;
        }
        log.appendAsLeader(builder.build(), 0, clock.wallMs());
        round++;
    }

    private void sync() {
        var task = log.beginSync();
        task.run();
        log.completeSync(task);
        log.updateHighWatermark(log.durableEnd());
    }

    /** Checks that each live key's last record remains, and older ones only if the last is in the active segment. */
    private void check() {
        var extents = log.view().extents();
        long open = extents.get(extents.size() - 1).baseOffset();
        var missing = model.clone();
        long offset = log.logStart();
        while (offset < log.logEnd()) {
            try (var slice = log.view().read(offset, 4 << 20, Long.MAX_VALUE)) {
                for (var batch : BatchRegion.of(slice.copy())) {
                    var records = RecordReader.of(batch);
                    while (records.next()) {
                        int key = records.key().getInt(0);
                        if (model[key] == records.offset()) {
                            missing[key] = Long.MIN_VALUE;
                        } else if (~model[key] != records.offset()) {
                            assertThat(model[key] < 0 ? ~model[key] : model[key])
                                    .as("key %s is at %s, too", key, records.offset())
                                    .isGreaterThanOrEqualTo(open);
                        }
                    }
                }
                offset = slice.nextOffset();
            }
        }
        assertThat(Arrays.stream(missing).filter(last -> last >= 0)).isEmpty();
    }
}
