package io.flotilla.broker.replication.fetcher;

import io.flotilla.model.error.Invariant;
import io.flotilla.model.retry.Backoff;

/**
 * Flow control and timeouts of a follower's replica streams.
 *
 * @param creditBytes limit on buffered batches from one leader; one response may exceed it
 * @param heartbeatNanos interval of heartbeats to the leader, regardless of other traffic
 * @param silenceNanosMax idle timeout of an open stream
 * @param openNanosMax timeout for the leader to accept a stream; longer than the idle timeout, because a newly started
 *     broker is slow to connect
 * @param backoff between attempts to open a stream
 */
public record FetcherSettings(
        long creditBytes, long heartbeatNanos, long silenceNanosMax, long openNanosMax, Backoff.Limits backoff) {
    private static final long MS = 1_000_000L;

    public FetcherSettings {
        Invariant.check(creditBytes > 0, "fetch credit of %d bytes must be positive", creditBytes);
        Invariant.check(
                heartbeatNanos > 0 && silenceNanosMax > heartbeatNanos,
                "idle timeout %d ns must exceed the heartbeat interval %d ns",
                silenceNanosMax,
                heartbeatNanos);
        Invariant.check(
                openNanosMax >= silenceNanosMax,
                "open timeout %d ns must be at least the idle timeout %d ns",
                openNanosMax,
                silenceNanosMax);
    }

    /** 16 MiB of credit, 500 ms heartbeats, a 2 s idle timeout, a 10 s open timeout, and 20 to 500 ms of backoff. */
    public static FetcherSettings defaults() {
        return new FetcherSettings(16L << 20, 500 * MS, 2_000 * MS, 10_000 * MS, new Backoff.Limits(20, 500));
    }
}
