package io.flotilla.sim.world;

import java.util.Random;

/**
 * One machine's random latencies for thread scheduling, fsync and startup: usually short, sometimes long. Confined to
 * the simulation's thread.
 */
public final class Delays {
    private static final long MICRO = 1_000L;
    private static final int LATE_ONE_IN = 400;
    private static final int LATE_MICROS_MAX = 30_000;

    private final Random random;
    private long syncMicrosMax;
    private int slowness = 1;
    private long slowSyncNanos;

    /** @param random used only by this machine */
    public Delays(Random random) {
        this.random = random;
        this.syncMicrosMax = 500L + random.nextInt(6_000);
    }

    /** Multiplies thread and fsync latencies from now on; 1 for normal. */
    public void slowBy(int factor) {
        slowness = factor;
    }

    /** Makes each fsync take one to three times this long; 0 restores the normal latency. */
    public void slowSyncs(long nanos) {
        slowSyncNanos = nanos;
    }

    /** The delay before a woken thread runs. */
    public long threadNanos() {
        boolean late = random.nextInt(LATE_ONE_IN) == 0;
        long micros = late ? random.nextInt(LATE_MICROS_MAX) : 1 + random.nextInt(40);
        return micros * MICRO * slowness;
    }

    /** The duration of an fsync. */
    public long syncNanos() {
        if (slowSyncNanos > 0) {
            return random.nextLong(slowSyncNanos, 3 * slowSyncNanos);
        }
        boolean late = random.nextInt(LATE_ONE_IN) == 0;
        long micros = 50 + random.nextLong(late ? 20 * syncMicrosMax : syncMicrosMax);
        return micros * MICRO * slowness;
    }

    /** The startup time of a process. */
    public long startNanos() {
        return (100 + random.nextInt(1_500)) * World.MS;
    }
}
