package io.flotilla.model.id;

/**
 * The producer ids of transactional producers. The last three decimal digits are the coordinator's partition of
 * __transaction_state, so a batch header is enough to find the coordinator. The ids start at 10^15, far above those of
 * idempotent producers and below 2^53, which JavaScript's numbers can hold.
 */
public final class TransactionalProducerIds {
    /** The most partitions that __transaction_state may have. */
    public static final int PARTITIONS_MAX = 1_000;

    private static final long FIRST = 1_000_000_000_000_000L;

    private TransactionalProducerIds() {}

    /** @param allocatedId an unused id from the controller */
    public static long of(long allocatedId, int partition) {
        return FIRST + allocatedId * PARTITIONS_MAX + partition;
    }

    /** The id from the controller that {@link #of} was given. */
    public static long allocatedId(long producerId) {
        return Math.floorDiv(producerId - FIRST, PARTITIONS_MAX);
    }

    public static boolean contains(long producerId) {
        return producerId >= FIRST;
    }

    public static int partitionOf(long producerId) {
        return Math.floorMod(producerId, PARTITIONS_MAX);
    }
}
