package io.flotilla.broker.storage.truncation;

/** The action that a follower takes on a leader's response. */
public sealed interface FollowerStep {
    /** Ignore the response: it is stale or from another leader epoch. */
    record Discard(String reason) implements FollowerStep {}

    /**
     * Truncate the log to the offset, then fetch again.
     *
     * @param belowHighWatermark whether this removes committed records, which happens only after an unclean election
     */
    record TruncateTo(long offset, boolean belowHighWatermark) implements FollowerStep {}

    /**
     * Delete the whole log, restart it at the offset, then fetch again.
     *
     * @param belowHighWatermark whether this removes committed records at or above the leader's log start offset
     */
    record RestartAt(long offset, boolean belowHighWatermark) implements FollowerStep {}

    /** Append the batches, if any, then adopt the leader's high watermark. */
    record Append() implements FollowerStep {}
}
