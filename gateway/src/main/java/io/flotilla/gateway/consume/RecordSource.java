package io.flotilla.gateway.consume;

/** Records of one partition that are ready for delivery, and take turns with the other sources of their feed. */
sealed interface RecordSource permits FetchedBatches, LogCursor {
    PartitionPosition partition();

    /**
     * Adds records from the partition's position on. Returns true at the end of the turn, and false if the delivery is
     * full or the source waits for memory or a worker.
     *
     * @throws FlotillaException if the next record is corrupt or too large
     */
    boolean drainTo(Delivery delivery);

    /** What the source would have to decompress again if it were dropped. */
    long decompressedBytes();
}
