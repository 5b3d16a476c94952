package io.flotilla.gateway.consume;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sets the time between two commits of a member. Each commit is a replicated fsync, which costs as much as ten small
 * deliveries, so the interval grows with the number of members on this broker. Thread-safe.
 */
final class CommitPacer {
    static final long INTERVAL_MS_MIN = 250;
    static final long INTERVAL_MS_MAX = 1_000;

    /** Between these bounds, all members together commit 200 times a second. */
    private static final long INTERVAL_MS_PER_MEMBER = 5;

    private final AtomicInteger members = new AtomicInteger();

    void onMemberOpened() {
        members.incrementAndGet();
    }

    void onMemberClosed() {
        members.decrementAndGet();
    }

    long intervalNanos() {
        return TimeUnit.MILLISECONDS.toNanos(
                Math.clamp(members.get() * INTERVAL_MS_PER_MEMBER, INTERVAL_MS_MIN, INTERVAL_MS_MAX));
    }
}
