package io.flotilla.broker.replication.isr;

/** Recent samples of the log end offset, used to measure a replica's lag in time (R17). */
final class LogEndSamples {
    private final long[] atNanos;
    private final long[] logEnds;
    private final long distanceNanos;
    /** Number of samples held, at most the capacity. */
    private int size;
    /** Index of the oldest sample. */
    private int oldest;

    LogEndSamples(long spanNanos, long distanceNanos) {
        int capacity = (int) (spanNanos / distanceNanos) + 2;
        this.atNanos = new long[capacity];
        this.logEnds = new long[capacity];
        this.distanceNanos = distanceNanos;
    }

    /** Records a sample, unless the previous one is more recent than the sampling interval. */
    void take(long nowNanos, long logEnd) {
        if (size > 0 && nowNanos - atNanos[index(size - 1)] < distanceNanos) {
            return;
        }
        if (size == atNanos.length) {
            oldest = (oldest + 1) % atNanos.length;
            size--;
        }
        size++;
        atNanos[index(size - 1)] = nowNanos;
        logEnds[index(size - 1)] = logEnd;
    }

    /** The latest sampled moment at which the log ended at or below the offset, or {@code otherwise} without one. */
    long caughtUpAtNanos(long offset, long otherwise) {
        for (int i = size - 1; i >= 0; i--) {
            if (logEnds[index(i)] <= offset) {
                return atNanos[index(i)];
            }
        }
        return otherwise;
    }

    private int index(int age) {
        return (oldest + age) % atNanos.length;
    }
}
