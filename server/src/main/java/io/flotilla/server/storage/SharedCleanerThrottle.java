package io.flotilla.server.storage;

import io.flotilla.broker.storage.cleaner.CleanerThrottler;
import io.flotilla.model.time.Clock;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The I/O rate limit shared by a node's log cleaners, which block here until quota is available or the node stops.
 * Thread-safe.
 */
final class SharedCleanerThrottle implements CleanerThrottler {
    private static final double SECOND_NANOS = 1e9;
    /** Unused quota accumulates for at most this long, so that an idle cleaner cannot burst. */
    private static final long CREDIT_NANOS_MAX = 100_000_000L;

    private final double bytesPerSecond;
    private final Clock clock;
    private final CountDownLatch stop = new CountDownLatch(1);

    /** The time up to which quota has been reserved. Guarded by this. */
    private double reservedUntilNanos;

    SharedCleanerThrottle(double bytesPerSecond, Clock clock) {
        this.bytesPerSecond = bytesPerSecond;
        this.clock = clock;
        this.reservedUntilNanos = clock.nanos();
    }

    @Override
    public boolean acquire(int bytes) {
        return pause(reserve(bytes));
    }

    /** Returns false, possibly early, if the cleaners must stop. */
    boolean pause(long waitNanos) {
        try {
            return waitNanos <= 0 ? stop.getCount() > 0 : !stop.await(waitNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns the nanoseconds until the bytes are within the quota; not positive if they are already. */
    synchronized long reserve(int bytes) {
        double nowNanos = clock.nanos();
        reservedUntilNanos =
                Math.max(reservedUntilNanos, nowNanos - CREDIT_NANOS_MAX) + bytes / bytesPerSecond * SECOND_NANOS;
        return (long) (reservedUntilNanos - nowNanos);
    }

    /** Wakes all waiting cleaners; {@link #acquire} returns false from now on. */
    void stop() {
        stop.countDown();
    }
}
