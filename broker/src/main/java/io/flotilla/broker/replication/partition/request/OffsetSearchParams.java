package io.flotilla.broker.replication.partition.request;

/**
 * The parameters of a ListOffsets request for one partition.
 *
 * @param leaderEpoch the leader epoch known to the client; -1 skips the check
 * @param timestampMs for {@link OffsetSpec#TIMESTAMP}, milliseconds since the Unix epoch
 * @param deadlineNanos when to stop waiting for the ISR to confirm the log end, on the monotonic clock
 * @param readCommitted whether the last stable offset takes the place of the high watermark
 */
public record OffsetSearchParams(
        int leaderEpoch, OffsetSpec spec, long timestampMs, long deadlineNanos, boolean readCommitted) {
    /** A read_uncommitted request. */
    public OffsetSearchParams(int leaderEpoch, OffsetSpec spec, long timestampMs, long deadlineNanos) {
        this(leaderEpoch, spec, timestampMs, deadlineNanos, false);
    }
}
