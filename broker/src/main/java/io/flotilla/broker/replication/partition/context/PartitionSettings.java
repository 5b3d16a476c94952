package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.replication.isr.IsrSettings;

/**
 * The limits and timeouts of each partition.
 *
 * @param pendingAcksMax appends that may await acknowledgement; more are rejected with OVERLOADED
 * @param pendingFetchesMax consumer fetches that may wait for records
 * @param replicaFetchBytesMax size limit of one follower fetch
 * @param retryBackoffNanos backoff before a follower retries a failed fetch
 * @param diskFullBackoffNanos backoff before retrying on a full disk
 * @param logEndQueryNanosMax the default and maximum wait for the ISR to confirm the log end
 */
public record PartitionSettings(
        IsrSettings isr,
        int pendingAcksMax,
        int pendingFetchesMax,
        int replicaFetchBytesMax,
        long retryBackoffNanos,
        long diskFullBackoffNanos,
        long logEndQueryNanosMax) {
    /** The largest fetch of any follower. Its response must fit a gRPC message. */
    public static final int REPLICA_FETCH_BYTES_LIMIT = 8 << 20;

    private static final long MS = 1_000_000L;

    public static PartitionSettings defaults() {
        return new PartitionSettings(IsrSettings.defaults(), 65_536, 16_384, 1 << 20, 50 * MS, 500 * MS, 3_000 * MS);
    }
}
