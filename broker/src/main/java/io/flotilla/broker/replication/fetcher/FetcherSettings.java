package io.flotilla.broker.replication.fetcher;

import io.flotilla.model.error.Invariant;
import io.flotilla.model.retry.Backoff;

/**
 * Flow control and timeouts of a follower's replica streams.
 *
 * @param creditBytes limit on buffered batches from one leader; one response may exceed it
 * @param totalCreditBytes the same limit for all leaders together
 * @param heartbeatNanos interval of heartbeats to the leader, regardless of other traffic
 * @param silenceNanosMax idle timeout of an open stream
 * @param openNanosMax timeout for the leader to accept a stream; longer than the idle timeout, because a newly started
 *     broker is slow to connect
 * @param backoff between attempts to open a stream
 */
public record FetcherSettings(
        long creditBytes,
        long totalCreditBytes,
        long heartbeatNanos,
        long silenceNanosMax,
        long openNanosMax,
        Backoff.Limits backoff) {
    private static final long MS = 1_000_000L;
    private static final long SHARE_BYTES_MIN = 1 << 20;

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

    /** 500 ms heartbeats, a 2 s idle timeout, a 10 s open timeout, and 20 to 500 ms of backoff. */
    public static FetcherSettings withCredit(long creditBytes, long totalCreditBytes) {
        return new FetcherSettings(
                creditBytes, totalCreditBytes, 500 * MS, 2_000 * MS, 10_000 * MS, new Backoff.Limits(20, 500));
    }

    /** The credit of one stream. Credit cannot be taken back, so every broker that could lead has an equal share. */
    long creditBytesAmong(int peers) {
        return Math.min(creditBytes, Math.max(SHARE_BYTES_MIN, totalCreditBytes / Math.max(1, peers)));
    }
}
