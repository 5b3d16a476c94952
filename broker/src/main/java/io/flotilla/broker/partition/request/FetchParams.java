package io.flotilla.broker.partition.request;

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
 */
public record FetchParams(
        int leaderEpoch,
        long offset,
        int maxBytes,
        int minBytes,
        long deadlineNanos,
        int maxBatchBytes,
        boolean readCommitted) {
    /** A read_uncommitted fetch. */
    public FetchParams(
            int leaderEpoch, long offset, int maxBytes, int minBytes, long deadlineNanos, int maxBatchBytes) {
        this(leaderEpoch, offset, maxBytes, minBytes, deadlineNanos, maxBatchBytes, false);
    }
}
