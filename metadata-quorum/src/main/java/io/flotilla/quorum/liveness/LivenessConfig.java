package io.flotilla.quorum.liveness;

/**
 * Timeouts of broker failure detection, in nanoseconds.
 *
 * @param sessionNanos a broker without a heartbeat for this long is fenced
 * @param graceNanos a new controller probes brokers that have not opened a stream after this long
 * @param secondProbeNanos interval between the two probes that confirm a dead process
 * @param nextProbeNanos interval after an inconclusive probe, repeated until the broker's stream opens
 * @param repeatNanos a proposed fencing is retried if it has not been applied after this long
 * @param probeTimeoutNanos the shortest timeout of {@link SilenceDetector}; 0 disables periodic probes
 */
public record LivenessConfig(
        long sessionNanos,
        long graceNanos,
        long secondProbeNanos,
        long nextProbeNanos,
        long repeatNanos,
        long probeTimeoutNanos) {
    private static final long MS = 1_000_000;

    public LivenessConfig {
        if (sessionNanos <= 0 || graceNanos <= 0 || secondProbeNanos <= 0 || nextProbeNanos <= 0 || repeatNanos <= 0) {
            throw new IllegalArgumentException("broker liveness timeouts and intervals must be positive");
        }
    }

    /** Without periodic probes. */
    public static LivenessConfig ofSessionMs(long sessionMs) {
        return ofMs(sessionMs, 0);
    }

    /** The given timeouts, with the other defaults from docs/design/controller.md, "Failure detection". */
    public static LivenessConfig ofMs(long sessionMs, long probeTimeoutMs) {
        return new LivenessConfig(sessionMs * MS, 100 * MS, 50 * MS, 200 * MS, 500 * MS, probeTimeoutMs * MS);
    }

    /** If not, a broker that is merely silent is fenced after exactly one session timeout. */
    public boolean probesPeriodically() {
        return probeTimeoutNanos > 0;
    }
}
