package io.flotilla.client.internal.group;

/** Tracks max.poll.interval.ms. Written by the application thread, read by the loop. */
public final class PollDeadline {
    private static final long POLLING = Long.MAX_VALUE;

    private final long nanosMax;
    private volatile long leftNanos = POLLING;

    /** @param nanosMax the longest time between polls */
    public PollDeadline(long nanosMax) {
        this.nanosMax = nanosMax;
    }

    /** Called when a poll starts. The deadline cannot expire during a poll. */
    public void entered() {
        leftNanos = POLLING;
    }

    /** Called when a poll returns or a subscription starts. */
    public void left(long nowNanos) {
        leftNanos = nowNanos;
    }

    /** Nanoseconds until the deadline; the full interval during a poll, and 0 or less once it has expired. */
    long remainingNanos(long nowNanos) {
        long since = leftNanos;
        return since == POLLING ? nanosMax : since + nanosMax - nowNanos;
    }
}
