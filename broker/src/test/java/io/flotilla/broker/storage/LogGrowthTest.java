package io.flotilla.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.storage.disk.FileDisk;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import io.flotilla.model.time.SystemClock;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures a growing log on a real disk, and prints a line for each fourfold size up to {@code -Dflotilla.growth.mib}.
 * Asserts only counts, not times.
 */
class LogGrowthTest {
    private static final int MIB_MAX = Integer.getInteger("flotilla.growth.mib", 16);
    private static final int FIRST_MIB = 1;
    private static final int BATCH_BYTES = 64 << 10;
    private static final int BATCHES_PER_APPEND = 16;
    private static final int SAMPLES = 100;
    private static final double US = 1e3;

    private final SystemClock clock = new SystemClock();
    private final Random random = new Random(20);
    private final byte[] value = new byte[BATCH_BYTES - 200];

    private PartitionLog log;
    private long appended;

    @Test
    void growingLogReopensCompletelyAndKeepsNoIdleIndexInMemory(@TempDir Path folder) {
        var config = new LogConfig(Math.min(128, MIB_MAX / 4) << 20, 4096, ProducerLimits.DEFAULT);
        var file = new LogFixture(FileDisk.at(folder), config);
        log = file.log();
        random.nextBytes(value);
        System.out.println("      MiB  segments  indexes held  append+sync of 1 MiB  read of 1 MiB  timestamp lookup"
                + "  opened after a stop, after a kill");
        for (int mib = FIRST_MIB; mib <= MIB_MAX; mib = mib == MIB_MAX ? mib + 1 : Math.min(4 * mib, MIB_MAX)) {
            double appendUs = grow((long) mib << 20);
            double readUs = median(this::read);
            double lookupUs = median(this::lookUpTimestamp);
            log.dropIdleIndexes(0);
            log.dropIdleIndexes(LogSegment.IDLE_NANOS);
            long held = log.view().segmentsBelow(Long.MAX_VALUE).stream()
                    .filter(LogSegment::hasIndexInMemory)
                    .count();
            int segments = log.view().extents().size();
            double killedUs = reopen(file);
            log.flushForShutdown();
            double stoppedUs = reopen(file);
            System.out.printf(
                    "%9d %9d %13d %18.0f us %11.0f us %14.0f us %18.1f ms %12.1f ms%n",
                    mib, segments, held, appendUs, readUs, lookupUs, stoppedUs / US, killedUs / US);
            assertThat(held).isZero();
        }
        log.close();
    }

    private double reopen(LogFixture file) {
        long end = log.logEnd();
        long begun = clock.nanos();
        log = file.reopen();
        double us = (clock.nanos() - begun) / US;
        assertThat(log.logEnd()).isEqualTo(end);
        return us;
    }

    /** Appends up to a size, and returns the median time of the last appends. */
    private double grow(long bytes) {
        var us = new double[SAMPLES];
        int count = 0;
        while (log.view().sizeBytes() < bytes) {
            us[count++ % SAMPLES] = timed(this::append);
        }
        return median(Arrays.copyOf(us, Math.min(count, SAMPLES)));
    }

    private double median(LongSupplier step) {
        var us = new double[SAMPLES];
        Arrays.setAll(us, i -> timed(step));
        return median(us);
    }

    private static double median(double[] us) {
        Arrays.sort(us);
        return us.length == 0 ? 0 : us[us.length / 2];
    }

    private double timed(LongSupplier step) {
        long begun = clock.nanos();
        assertThat(step.getAsLong()).isPositive();
        return (clock.nanos() - begun) / US;
    }

    private long append() {
        var region = ByteBuffer.allocate(BATCHES_PER_APPEND * (BATCH_BYTES + 100));
        for (int i = 0; i < BATCHES_PER_APPEND; i++) {
            region.put(new RecordBatchBuilder(Codec.NONE, BATCH_BYTES)
                    .add(appended++, null, value)
                    .build());
        }
        log.appendAsLeader(region.flip(), 0, appended);
        var task = log.beginSync();
        task.run();
        log.completeSync(task);
        return log.durableEnd();
    }

    private long read() {
        try (var slice = log.view().read(random.nextLong(log.logEnd()), 1 << 20, Long.MAX_VALUE)) {
            return slice.copy().remaining();
        }
    }

    private long lookUpTimestamp() {
        long wantedMs = random.nextLong(appended);
        return 1
                + log.view()
                        .findByTimestamp(wantedMs, Long.MAX_VALUE)
                        .orElseThrow()
                        .offset()
                + log.view().maxTimestamp(Long.MAX_VALUE).orElseThrow().offset();
    }
}
