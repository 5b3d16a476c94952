package io.flotilla.quorum.liveness;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;

/**
 * Tells a hung metadata disk from a slow one, by how long a periodic fsync has been pending compared with recent ones.
 * Not thread-safe.
 */
public final class DiskStall {
    private static final long MS = 1_000_000;
    private static final long PROBE_INTERVAL_NANOS = 500 * MS;
    private static final long LIMIT_NANOS_MIN = 2_000 * MS;
    private static final long LIMIT_NANOS_MAX = 30_000 * MS;
    private static final long HISTORY_NANOS = 60_000 * MS;

    /** Time between two ticks beyond this limit counts as a process pause, not as disk latency. */
    private static final long TICK_NANOS_MAX = 500 * MS;

    private record Sample(long atNanos, long latencyNanos) {}

    /** Recent probes that were slow enough to raise the stall threshold, oldest first. */
    private final Deque<Sample> slow = new ArrayDeque<>();

    private long tickedAtNanos;
    private long probeAtNanos;
    private long pendingNanos;

    public DiskStall(long nowNanos) {
        tickedAtNanos = nowNanos;
        probeAtNanos = nowNanos;
    }

    /**
     * Advances the time, about every 250 ms, and returns whether to start a probe.
     *
     * @param probePending whether the last probe is still running
     */
    public boolean tick(boolean probePending, long nowNanos) {
        long elapsed = Math.min(nowNanos - tickedAtNanos, TICK_NANOS_MAX);
        tickedAtNanos = nowNanos;
        slow.removeIf(sample -> nowNanos - sample.atNanos() > HISTORY_NANOS);
        if (probePending) {
            pendingNanos += elapsed;
            return false;
        }
        if (2 * pendingNanos > LIMIT_NANOS_MIN) {
            slow.add(new Sample(nowNanos, pendingNanos));
        }
        pendingNanos = 0;
        if (nowNanos - probeAtNanos < 0) {
            return false;
        }
        probeAtNanos = nowNanos + PROBE_INTERVAL_NANOS;
        return true;
    }

    /** How long the current probe has been running; 0 if there is none. */
    public long pendingNanos() {
        return pendingNanos;
    }

    public boolean isStalled() {
        return pendingNanos >= limitNanos();
    }

    /** The stall threshold, 2 to 30 s: twice the second-longest recent latency, so that one hang does not raise it. */
    long limitNanos() {
        return slow.stream()
                .map(sample -> Math.min(2 * sample.latencyNanos(), LIMIT_NANOS_MAX))
                .sorted(Comparator.reverseOrder())
                .skip(1)
                .findFirst()
                .orElse(LIMIT_NANOS_MIN);
    }
}
