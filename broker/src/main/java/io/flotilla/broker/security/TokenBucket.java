package io.flotilla.broker.security;

/** A rate limit that may go into debt. Costs are given as the time that the rate needs to pay for them. Thread-safe. */
final class TokenBucket {
    private final long burstNanos;

    /** When all that was spent is paid for. Counts as at least {@code now - burstNanos}. */
    private long paidAtNanos;

    TokenBucket(long burstNanos, long nowNanos) {
        this.burstNanos = burstNanos;
        this.paidAtNanos = nowNanos - burstNanos;
    }

    synchronized void spend(long costNanos, long nowNanos) {
        paidAtNanos = nowNanos + Math.max(paidAtNanos - nowNanos, -burstNanos) + costNanos;
    }

    /** 0 without debt. */
    synchronized long delayNanos(long nowNanos) {
        return Math.max(0, paidAtNanos - nowNanos);
    }
}
