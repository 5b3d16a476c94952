package io.flotilla.testsupport;

import io.flotilla.model.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that only the test advances. Thread-safe. */
public final class ManualClock implements Clock {
    private final long startNanos;
    private final long startWallMs;
    private final AtomicLong elapsedNanos = new AtomicLong();

    /** How far the wall clock is ahead of the expiry time. */
    private final AtomicLong jumpedMs = new AtomicLong();

    /** Starts at an arbitrary time, the same in every run. */
    public ManualClock() {
        this(5_000_000_000L, 1_700_000_005_000L);
    }

    public ManualClock(long startNanos, long startWallMs) {
        this.startNanos = startNanos;
        this.startWallMs = startWallMs;
    }

    @Override
    public long nanos() {
        return startNanos + elapsedNanos.get();
    }

    @Override
    public long wallMs() {
        return expiryMs() + jumpedMs.get();
    }

    @Override
    public long expiryMs() {
        return startWallMs + TimeUnit.NANOSECONDS.toMillis(elapsedNanos.get());
    }

    @Override
    public boolean isWallTimeVerified() {
        return jumpedMs.get() == 0;
    }

    public void passMs(long ms) {
        passNanos(TimeUnit.MILLISECONDS.toNanos(ms));
    }

    public void passNanos(long nanos) {
        elapsedNanos.addAndGet(nanos);
    }

    /** Moves the wall clock but not the expiry time, like a broker clock that has detected a jump. */
    public void jumpMs(long ms) {
        jumpedMs.addAndGet(ms);
    }
}
