package io.flotilla.broker.replication.partition;

import io.flotilla.model.time.Clock;

/** A clock that only the test advances. */
public final class ManualClock implements Clock {
    private static final long MS = 1_000_000L;
    private long nanos = 5_000 * MS;
    private long untrustedMs;

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public long wallMs() {
        return expiryMs() + untrustedMs;
    }

    @Override
    public long expiryMs() {
        return 1_700_000_000_000L + nanos / MS;
    }

    @Override
    public boolean isWallTimeVerified() {
        return untrustedMs == 0;
    }

    /** Moves the wall clock but not the expiry time, like a broker clock that has detected a jump. */
    void jumpMs(long ms) {
        untrustedMs += ms;
    }

    public void passMs(long ms) {
        nanos += ms * MS;
    }
}
