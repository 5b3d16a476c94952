package io.flotilla.model.coordinator;

/**
 * A total that a coordinator's shards share. The broker supplies an atomic one, so the cores know nothing of threads.
 */
@FunctionalInterface
public interface QuotaCounter {
    /** Returns the new total. */
    long add(long amount);

    default long get() {
        return add(0);
    }

    /** For shards that all run on one thread. */
    static QuotaCounter singleThreaded() {
        long[] total = {0};
        return amount -> total[0] += amount;
    }
}
