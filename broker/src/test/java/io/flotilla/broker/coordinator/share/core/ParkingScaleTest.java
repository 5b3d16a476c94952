package io.flotilla.broker.coordinator.share.core;

import static io.flotilla.broker.coordinator.share.core.ShareFixture.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Millions of waiting records, in the memory that one share partition gets of a 512 MiB heap. */
@Tag("slow")
class ParkingScaleTest {
    private static final long RESIDENT_BYTES = 13 << 20;
    private static final long PARKED_BYTES = 10 << 20;
    private static final long HOUR_MS = 3_600_000;

    private ShareFixture queue = new ShareFixture("share.retry.backoff.ms", Long.toString(HOUR_MS));
    private final long startMs = queue.nowMs;
    private LongFunction<ScannedRecord> log;
    private long logEnd;
    private int rescans;

    @Test
    void fiveMillionRecordsWithRandomDueTimes() {
        logEnd = 5_000_001;
        log = offset -> record(
                offset, offset == logEnd - 1 ? 0 : startMs + 1 + new SplittableRandom(offset).nextLong(HOUR_MS), 0);
        assertThat(drain(LockAction.ACCEPT)).isOne();
        assertThat(rescans).isZero();
        queue.failOver();

        long delivered = 0;
        for (int second = 0; second < 20; second++) {
            queue.after(1_000);
            delivered += drain(LockAction.ACCEPT);
        }

        assertThat(delivered)
                .isEqualTo(LongStream.range(0, logEnd - 1)
                        .filter(offset -> log.apply(offset).dueMs() <= queue.nowMs)
                        .count());
        assertThat((long) rescans).isLessThan(delivered / 3);
    }

    @Test
    void millionRecordsOfABlockedKey() {
        queue = new ShareFixture("share.ordering", "key", "share.retry.backoff.ms", "100");
        logEnd = 1_000_001;
        log = offset -> record(offset, 0, offset == logEnd - 1 ? 8 : 7);
        assertThat(drain(LockAction.RELEASE)).isEqualTo(2);
        queue.failOver();
        queue.after(100);

        for (long offset = 0; offset < 50_000; offset++) {
            scan();
            Acquisition lock = queue.acquire(1);
            assertThat(offsets(lock)).containsExactly(offset);
            queue.ack(lock, offset, LockAction.ACCEPT);
        }
        assertThat(rescans).isLessThan(50);
    }

    @Test
    void halfAMillionRecordsThatAllBackOff() {
        logEnd = 500_000;
        log = offset -> record(offset, 0, 0);
        assertThat(drain(LockAction.RELEASE)).isEqualTo(logEnd);
        queue.failOver();

        queue.after(HOUR_MS - 1);
        assertThat(drain(LockAction.ACCEPT)).isZero();
        queue.after(1);
        assertThat(drain(LockAction.ACCEPT)).isEqualTo(logEnd);
    }

    private ScannedRecord record(long offset, long dueMs, long key) {
        return new ScannedRecord(offset, offset, startMs, dueMs, key, 100);
    }

    private long drain(LockAction action) {
        long count = 0;
        for (scan(); queue.partition.locks().acquirable(logEnd) > 0; scan()) {
            Acquisition lock = queue.acquire(1_000);
            offsets(lock).forEach(offset -> queue.ack(lock, offset, action));
            count += lock.records().size();
        }
        queue.commit();
        assertThat(queue.quota.offsetBytes().used()).isLessThan(8 << 20);
        return count;
    }

    private void scan() {
        SharePartition partition = queue.partition;
        while (true) {
            partition.limitMemory(RESIDENT_BYTES, PARKED_BYTES, queue.now());
            SharePartition.Rescan rescan = partition.nextRescan(logEnd, queue.now());
            long end = Math.min(logEnd, partition.progress().nextOffset() + partition.scanLimit());
            if (rescan != null) {
                rescans++;
                partition.onRescanned(
                        rescan, rescan.offsets().stream().map(log::apply).toList(), queue.now());
            } else if (end > partition.progress().nextOffset()) {
                partition.onScanned(
                        LongStream.range(partition.progress().nextOffset(), end)
                                .mapToObj(log)
                                .toList(),
                        end,
                        1,
                        queue.now());
            } else {
                return;
            }
            assertThat(partition.heapBytes()).isLessThanOrEqualTo(RESIDENT_BYTES);
        }
    }
}
