package io.flotilla.broker.replication.partition.request;

/**
 * The parameters of an OffsetsForLeaderEpoch request for one partition.
 *
 * @param leaderEpoch the leader epoch known to the client; -1 skips the check
 * @param requestedEpoch the epoch whose end offset is requested
 * @param deadlineNanos when to stop waiting for the ISR to confirm the log end, on the monotonic clock
 */
public record EpochEndParams(int leaderEpoch, int requestedEpoch, long deadlineNanos) {}
