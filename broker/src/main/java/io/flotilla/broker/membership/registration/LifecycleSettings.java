package io.flotilla.broker.membership.registration;

import io.flotilla.model.retry.Backoff;

/**
 * The timeouts of registration, heartbeats and controlled shutdown.
 *
 * @param heartbeatNanos the heartbeat interval (broker.heartbeat.interval.ms)
 * @param silenceNanosMax a heartbeat stream without a response for this long is closed
 * @param sessionNanos broker.session.timeout.ms
 * @param pauseNanosMax after a pause this long, the broker may have been fenced
 * @param duplicateNanosMax how long to retry while another incarnation with this broker id is registered
 * @param drainNanosMax how long a controlled shutdown waits for leaders to drain before it calls the controller
 * @param shutdownNanosMax the total timeout of a controlled shutdown
 * @param backoff between attempts to reach the controller
 */
public record LifecycleSettings(
        long heartbeatNanos,
        long silenceNanosMax,
        long sessionNanos,
        long pauseNanosMax,
        long duplicateNanosMax,
        long drainNanosMax,
        long shutdownNanosMax,
        Backoff.Limits backoff) {
    private static final long MS = 1_000_000L;

    public LifecycleSettings {
        if (heartbeatNanos <= 0 || silenceNanosMax < 2 * heartbeatNanos) {
            throw new IllegalArgumentException("heartbeat interval " + heartbeatNanos
                    + " ns must be positive and at most half of the idle timeout, " + silenceNanosMax + " ns");
        }
        if (duplicateNanosMax < 0 || drainNanosMax < 0 || shutdownNanosMax < drainNanosMax) {
            throw new IllegalArgumentException("timeouts must not be negative, and the drain time " + drainNanosMax
                    + " ns must not exceed the shutdown timeout " + shutdownNanosMax + " ns");
        }
    }

    /**
     * How long a controlled shutdown waits for a silent controller: longer than an election, but far below the shutdown
     * timeout, because the last brokers of a stopping cluster have no quorum left.
     */
    long leaderlessNanosMax() {
        return Math.min(4 * silenceNanosMax, shutdownNanosMax);
    }

    /**
     * An idle timeout of a third of the session or three heartbeats, whichever is longer; 30 s for a shutdown. A pause
     * counts from half of the shortest one that the controller fences, which leaves the other half for network delays.
     *
     * @param probeTimeoutMs 0 if only the session timeout applies
     */
    public static LifecycleSettings of(long heartbeatMs, long sessionMs, long probeTimeoutMs) {
        long fencedAfterMs = Math.min(sessionMs - heartbeatMs, probeTimeoutMs > 0 ? probeTimeoutMs : sessionMs);
        return new LifecycleSettings(
                heartbeatMs * MS,
                Math.max(sessionMs / 3, heartbeatMs * 3) * MS,
                sessionMs * MS,
                fencedAfterMs * MS / 2,
                10 * sessionMs * MS,
                1_500 * MS,
                30_000 * MS,
                Backoff.FAST);
    }
}
