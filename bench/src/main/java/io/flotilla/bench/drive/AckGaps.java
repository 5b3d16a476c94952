package io.flotilla.bench.drive;

import io.flotilla.model.time.Clock;
import org.jspecify.annotations.Nullable;

/** Tracks the gaps between acknowledgements. Updated by the producer's I/O thread, read by the main thread. */
public final class AckGaps {
    private final Clock clock;
    private long failed;
    private long acks;
    private long lastNanos;
    private long longestNanos;

    public AckGaps(Clock clock) {
        this.clock = clock;
        this.lastNanos = clock.nanos();
    }

    public synchronized void ended(@Nullable Throwable failure) {
        if (failure != null) {
            failed++;
        } else {
            acks++;
            long now = clock.nanos();
            longestNanos = Math.max(longestNanos, now - lastNanos);
            lastNanos = now;
        }
    }

    /** The time since the last acknowledgement. */
    public synchronized long openNanos() {
        return clock.nanos() - lastNanos;
    }

    /** The number of failed records. */
    public synchronized long failed() {
        return failed;
    }

    public synchronized long acks() {
        return acks;
    }

    /** Resets the longest gap. The gap in progress still counts from the last acknowledgement. */
    public synchronized void watch() {
        longestNanos = 0;
    }

    /** The longest gap since {@link #watch}, including the one in progress. */
    public synchronized long longestNanos() {
        return Math.max(longestNanos, clock.nanos() - lastNanos);
    }
}
