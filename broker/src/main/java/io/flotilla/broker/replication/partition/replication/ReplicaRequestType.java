package io.flotilla.broker.replication.partition.replication;

/** The type of a follower's request, with its type-specific fields. */
public sealed interface ReplicaRequestType {
    /**
     * Fetches records from the follower's log end offset.
     *
     * @param reportedOffset its durable end on synced topics, its log end on replicated ones
     * @param lastEpoch the leader epoch of its last batch, -1 if there is none
     * @param logStart its durable log start offset
     * @param maxBytes size limit of all responses together; a response's first batch is returned even if it is larger
     * @param maxResponses how many responses the leader may send for it; at least 1. Above 1, the leader may also renew
     *     the fetch
     * @param cleanedOffset its cleaner has applied the outcome of every transaction below this offset
     */
    record Fetch(
            long logEnd,
            long reportedOffset,
            int lastEpoch,
            long logStart,
            int maxBytes,
            int maxResponses,
            long cleanedOffset)
            implements ReplicaRequestType {
        /** A fetch with one response. */
        public Fetch(long logEnd, long reportedOffset, int lastEpoch, long logStart, int maxBytes) {
            this(logEnd, reportedOffset, lastEpoch, logStart, maxBytes, 1, 0);
        }

        /** This fetch from a later offset. */
        public Fetch renewedAt(long offset) {
            return new Fetch(offset, reportedOffset, lastEpoch, logStart, maxBytes, maxResponses, cleanedOffset);
        }

        /** The remainder of this fetch after a response of this size that ends at the offset. */
        public Fetch after(long nextOffset, int bytes) {
            return new Fetch(
                    nextOffset, reportedOffset, lastEpoch, logStart, maxBytes - bytes, maxResponses - 1, cleanedOffset);
        }
    }

    /** Requests the end offset of an epoch in the leader's log. */
    record EpochEndOf(int requestedEpoch) implements ReplicaRequestType {}

    /** Reports progress only. A pending fetch stays pending. */
    record Report(long reportedOffset) implements ReplicaRequestType {}

    /**
     * Reports progress and invalid batches received from this fetch offset, so that the leader re-reads its log. Has no
     * response.
     */
    record CorruptionReport(long offset, long reportedOffset) implements ReplicaRequestType {}

    /** Stops fetching this partition. */
    record Stop() implements ReplicaRequestType {}
}
