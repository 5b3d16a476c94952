package io.flotilla.broker.request.security;

import java.util.concurrent.TimeUnit;

/** A token bucket that may go negative. A cost is the time needed to refill its tokens. Thread-safe. */
final class TokenBucket {
    /** A century. With this bound and {@link #COST_NANOS_MAX}, no rate is small enough to cause an overflow. */
    static final long DEBT_NANOS_MAX = TimeUnit.DAYS.toNanos(36_500);

    static final long COST_NANOS_MAX = DEBT_NANOS_MAX / 100;

    private final long burstNanos;
    private final long debtNanosMax;

    /** The time at which the balance is zero. Values below {@code now - burstNanos} mean a full bucket. */
    private long paidAtNanos;

    TokenBucket(long burstNanos, long debtNanosMax, long nowNanos) {
        this.debtNanosMax = debtNanosMax;
        this.burstNanos = burstNanos;
        this.paidAtNanos = nowNanos - burstNanos;
    }

    synchronized void spend(long costNanos, long nowNanos) {
        paidAtNanos = nowNanos + Math.min(Math.max(paidAtNanos - nowNanos, -burstNanos) + costNanos, debtNanosMax);
    }

    synchronized boolean isFull(long nowNanos) {
        return nowNanos - paidAtNanos >= burstNanos;
    }

    /** The time until the balance is no longer negative; 0 if it is not. */
    synchronized long delayNanos(long nowNanos) {
        return Math.max(0, paidAtNanos - nowNanos);
    }
}
