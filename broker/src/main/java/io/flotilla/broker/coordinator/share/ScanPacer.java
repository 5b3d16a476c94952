package io.flotilla.broker.coordinator.share;

import java.util.concurrent.TimeUnit;

/**
 * Spaces out the scans of one loop's filtered groups that have caught up. Each append wakes all groups of its
 * partition, and a scan and its delivery cost about as much for one record as for ten, so small appends would saturate
 * the loop. A token bucket decides; see docs/design/filters.md. Loop thread only.
 */
final class ScanPacer {
    private static final long NANOS_PER_SCAN = TimeUnit.SECONDS.toNanos(1) / 1_500;
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_NANOS_PER_GROUP = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(125);

    /** When the bucket has paid for all scans so far. At most the longest pause ahead of the last of them. */
    private long paidNanos = Long.MIN_VALUE;

    /**
     * Counts a scan that has reached the log's end, and returns when its group may scan that partition again.
     *
     * @param otherGroups how many others filter the partition
     */
    long onCaughtUp(int otherGroups, long nowNanos) {
        if (otherGroups <= 0) {
            return nowNanos;
        }
        paidNanos = Math.min(Math.max(paidNanos, nowNanos - BURST_NANOS) + NANOS_PER_SCAN, nowNanos + PAUSE_NANOS_MAX);
        return Math.min(paidNanos, nowNanos + otherGroups * PAUSE_NANOS_PER_GROUP);
    }
}
