package io.flotilla.chaos.history;

/** How the queue workloads treat a record. Everything follows from its value, so the history need not repeat it. */
public final class Job {
    private static final int COUNT = 100_000;
    private static final int COUNT_OF_SHORT_RUN = 40_000;
    private static final int KEYS = 250;

    private Job() {}

    /** A run with queue workloads writes at least this many jobs. */
    public static int required(boolean shortRun) {
        return shortRun ? COUNT_OF_SHORT_RUN : COUNT;
    }

    /** Neighbours share a key, so that a broker always has a record to hold back. */
    public static long key(long value) {
        return value / 2 % KEYS;
    }

    /** What a worker does with this delivery of the job. */
    public static Mop.AckType outcome(long value, int deliveryCount) {
        boolean poison = value % 499 == 0;
        boolean failsOnce = value % 23 == 0;
        if (poison || (failsOnce && deliveryCount == 1)) {
            return Mop.AckType.RELEASE;
        }
        return value % 101 == 0 ? Mop.AckType.REJECT : Mop.AckType.ACCEPT;
    }
}
