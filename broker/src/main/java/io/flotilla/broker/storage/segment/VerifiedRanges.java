package io.flotilla.broker.storage.segment;

import java.util.ArrayList;
import java.util.List;

/**
 * The byte ranges of one segment whose checksums matched recently, when they were appended or read back. Forgetting a
 * range is always safe: it is verified again. Thread-safe; no I/O happens under its monitor. A second instance holds
 * the ranges that {@link LogReaders} loaded, in its cache time.
 *
 * <p>Every call carries the log's {@linkplain TruncationTracker.Generation#verificationEpoch verification epoch}. A
 * newer epoch drops all ranges, and a range that was verified under an older one is ignored.
 */
final class VerifiedRanges {
    static final long EXPIRY_NANOS = 60_000_000_000L;

    /** A range is extended for this long without renewing its expiry, so sequential access needs about six ranges. */
    static final long MERGE_NANOS = 10_000_000_000L;

    static final int RANGES_MAX = 32;

    /** Oldest first; they may overlap. */
    private final List<Range> ranges = new ArrayList<>(0);

    private int epoch;

    private static final class Range {
        final int start;
        final long verifiedNanos;
        int end;

        Range(int start, int end, long verifiedNanos) {
            this.start = start;
            this.end = end;
            this.verifiedNanos = verifiedNanos;
        }

        boolean isExpired(long nowNanos) {
            return nowNanos - verifiedNanos >= EXPIRY_NANOS;
        }
    }

    /** Records that bytes {@code [start, end)} were valid at {@code nowNanos}. */
    synchronized void add(int verifiedEpoch, int start, int end, long nowNanos) {
        if (verifiedEpoch - epoch < 0) {
            return;
        }
        if (verifiedEpoch != epoch) {
            epoch = verifiedEpoch;
            ranges.clear();
        }
        for (int i = ranges.size() - 1; i >= 0; i--) {
            Range range = ranges.get(i);
            if (range.start <= start && start <= range.end && nowNanos - range.verifiedNanos < MERGE_NANOS) {
                range.end = Math.max(range.end, end);
                return;
            }
        }
        dropExpired(nowNanos);
        if (ranges.size() == RANGES_MAX) {
            ranges.remove(0);
        }
        ranges.add(new Range(start, end, nowNanos));
    }

    /** Whether unexpired ranges cover all of {@code [start, end)}. */
    boolean covers(int currentEpoch, int start, int end, long nowNanos) {
        return coveredEnd(currentEpoch, start, end, nowNanos) == end;
    }

    /** How far unexpired ranges cover {@code [start, end)} without a gap. */
    synchronized int coveredEnd(int currentEpoch, int start, int end, long nowNanos) {
        int covered = start;
        boolean advanced = currentEpoch == epoch;
        while (advanced && covered < end) {
            advanced = false;
            for (int i = 0; i < ranges.size(); i++) {
                Range range = ranges.get(i);
                if (range.start <= covered && covered < range.end && !range.isExpired(nowNanos)) {
                    covered = range.end;
                    advanced = true;
                }
            }
        }
        return Math.min(covered, end);
    }

    synchronized void clear() {
        ranges.clear();
    }

    synchronized void dropExpired(long nowNanos) {
        while (!ranges.isEmpty() && ranges.get(0).isExpired(nowNanos)) {
            ranges.remove(0);
        }
    }
}
