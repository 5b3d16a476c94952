package io.flotilla.broker.remote.tiering;

import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * The progress of the scrub through a range of a partition, whose bounds move. Nothing stores it, so each pass starts
 * at a random offset and wraps around: passes that restarts cut short still cover every object in the end. Not
 * thread-safe.
 */
final class ScrubPass {
    static final long NONE = -1;

    private enum State {
        NEW,
        RUNNING,
        FINISHED
    }

    private final long intervalNanos;
    private final boolean followsEnd;
    private State state = State.NEW;
    private long finishedNanos;

    /** The pass covers {@code [pivot, end)} with the upper cursor, and then the offsets below with the lower one. */
    private long pivot;

    private long end;
    private long upper;
    private long lower;

    /** @param followsEnd whether what is appended to the range is visited without waiting for the next pass */
    ScrubPass(long intervalMs, boolean followsEnd) {
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMs);
        this.followsEnd = followsEnd;
    }

    /** The next offset to visit, or {@link #NONE}, now that the range is {@code [from, to)}. */
    long next(long from, long to, long nowNanos, Random random) {
        if (from >= to) {
            return NONE;
        }
        if (state == State.NEW || (state == State.FINISHED && nowNanos - finishedNanos >= intervalNanos)) {
            state = State.RUNNING;
            pivot = random.nextLong(from, to);
            end = to;
            upper = pivot;
            lower = from;
        }
        upper = Math.max(upper, from);
        lower = Math.max(lower, from);
        if (upper < Math.min(end, to)) {
            return upper;
        } else if (lower < Math.min(pivot, to)) {
            return lower;
        } else if (state == State.RUNNING) {
            state = State.FINISHED;
            finishedNanos = nowNanos;
        }
        return followsEnd && upper < to ? upper : NONE;
    }

    /** The offset that {@link #next} returned has led to the object {@code [base, next)}. */
    void onVisited(long offset, long base, long next) {
        if (offset >= pivot) {
            pivot = Math.min(pivot, base);
            upper = next;
        } else {
            lower = next;
        }
    }
}
