package io.flotilla.broker.replication.partition.request;

/**
 * The parameters of a consumer fetch for one partition.
 *
 * @param leaderEpoch the leader epoch known to the client; -1 skips the check
 * @param offset the fetch offset, at least 0
 * @param maxBytes size limit of the result; the first batch is returned even if it is larger
 * @param minBytes bytes to wait for, at least 1
 * @param deadlineNanos when to stop waiting, on the monotonic clock
 * @param maxBatchBytes the largest batch that the client accepts; a larger one fails with MESSAGE_TOO_LARGE
 * @param readCommitted whether to stop at the last stable offset, and to look up the aborted transactions
 * @param replica {@link #LEADER}, {@link #LOCAL_REPLICA}, or the id of a follower to which the leader may redirect the
 *     consumer (KIP-392)
 */
public record FetchParams(
        int leaderEpoch,
        long offset,
        int maxBytes,
        int minBytes,
        long deadlineNanos,
        int maxBatchBytes,
        boolean readCommitted,
        int replica) {
    /** Only the leader serves the fetch. */
    public static final int LEADER = -1;

    /** This broker serves the fetch even as a follower. */
    public static final int LOCAL_REPLICA = -2;

    /** A fetch from the leader. */
    public FetchParams(
            int leaderEpoch,
            long offset,
            int maxBytes,
            int minBytes,
            long deadlineNanos,
            int maxBatchBytes,
            boolean readCommitted) {
        this(leaderEpoch, offset, maxBytes, minBytes, deadlineNanos, maxBatchBytes, readCommitted, LEADER);
    }

    /** A read_uncommitted fetch. */
    public FetchParams(
            int leaderEpoch, long offset, int maxBytes, int minBytes, long deadlineNanos, int maxBatchBytes) {
        this(leaderEpoch, offset, maxBytes, minBytes, deadlineNanos, maxBatchBytes, false);
    }

    public FetchParams withReplica(int selected, long newDeadlineNanos) {
        return new FetchParams(
                leaderEpoch, offset, maxBytes, minBytes, newDeadlineNanos, maxBatchBytes, readCommitted, selected);
    }
}
