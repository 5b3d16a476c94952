package io.flotilla.broker.request.security;

/** A token bucket that may go negative. A cost is the time needed to refill its tokens. Thread-safe. */
final class TokenBucket {
    private final long burstNanos;

    /** The time at which the balance is zero. Values below {@code now - burstNanos} mean a full bucket. */
    private long paidAtNanos;

    TokenBucket(long burstNanos, long nowNanos) {
        this.burstNanos = burstNanos;
        this.paidAtNanos = nowNanos - burstNanos;
    }

    synchronized void spend(long costNanos, long nowNanos) {
        paidAtNanos = nowNanos + Math.max(paidAtNanos - nowNanos, -burstNanos) + costNanos;
    }

    synchronized boolean isFull(long nowNanos) {
        return nowNanos - paidAtNanos >= burstNanos;
    }

    /** The time until the balance is no longer negative; 0 if it is not. */
    synchronized long delayNanos(long nowNanos) {
        return Math.max(0, paidAtNanos - nowNanos);
    }
}
