package io.flotilla.cli.carry;

import java.util.Map;
import java.util.TreeMap;

/** Counts and times acknowledgements. Thread-safe. */
final class AckTimeline {
    private final Map<Integer, Long> lastByPartition = new TreeMap<>();
    private long firstNanos;
    private long firstWallMs;
    private long lastNanos;
    private long longestGapNanos;
    private int acknowledged;
    private int failed;
    private String firstFailure = "";

    /** Gaps are measured per partition, so that a working partition does not hide a stalled one. */
    synchronized void acknowledged(int partition, long nowNanos, long wallMs) {
        Long last = lastByPartition.put(partition, nowNanos);
        if (last != null) {
            longestGapNanos = Math.max(longestGapNanos, nowNanos - last);
        }
        if (acknowledged == 0) {
            firstNanos = nowNanos;
            firstWallMs = wallMs;
        }
        lastNanos = nowNanos;
        acknowledged++;
    }

    synchronized void failed(Throwable failure) {
        if (failed++ == 0) {
            firstFailure = String.valueOf(failure.getMessage());
        }
    }

    synchronized int acknowledged() {
        return acknowledged;
    }

    synchronized int failed() {
        return failed;
    }

    synchronized String firstFailure() {
        return firstFailure;
    }

    synchronized long longestGapMs() {
        return longestGapNanos / 1_000_000;
    }

    /** The time from the first acknowledgement to the last. */
    synchronized double seconds() {
        return (lastNanos - firstNanos) / 1e9;
    }

    /** The time of the first acknowledgement, in milliseconds since the Unix epoch. */
    synchronized long firstWallMs() {
        return firstWallMs;
    }
}
