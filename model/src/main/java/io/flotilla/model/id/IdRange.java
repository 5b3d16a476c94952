package io.flotilla.model.id;

/**
 * Keeps the producer ids and key-value revisions of different clusters apart. Both count in their low 32 bits, where
 * each cluster starts at a random point between 2^30 and 2^31.
 */
public final class IdRange {
    private static final long START_MIN = 1L << 30;
    private static final long COUNTER_MASK = (1L << 32) - 1;

    private IdRange() {}

    /** Whether the id counts from 0, as in Kafka and earlier versions, so that another cluster may have it too. */
    public static boolean isShared(long id) {
        return (id & COUNTER_MASK) < START_MIN;
    }

    /**
     * Advances a shared id to this cluster's start, and keeps its parity. Returns any other id unchanged.
     *
     * @param seed is random, as a history id is. A cluster id is not: a rebuilt cluster may have it again
     */
    public static long own(long id, String seed) {
        long start = START_MIN + 2 * Math.floorMod(seed.hashCode(), START_MIN / 2);
        return isShared(id) ? shared(id) + start : id;
    }

    /** The lowest id with the same high bits and parity. */
    public static long shared(long id) {
        return (id & ~COUNTER_MASK) + (id & 1);
    }
}
