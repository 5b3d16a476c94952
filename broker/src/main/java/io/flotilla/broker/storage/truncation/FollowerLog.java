package io.flotilla.broker.storage.truncation;

import org.jspecify.annotations.Nullable;

/**
 * The offsets of a follower's log.
 *
 * @param lastEpoch the epoch of its last batch, or -1 if it is empty
 * @param reportedOffset its durable end offset on synced topics, its log end offset on replicated ones
 */
public record FollowerLog(long logStart, long logEnd, int lastEpoch, long reportedOffset) {
    /**
     * The diverging epoch (R1). Null if this log matches the leader's, or ends before the leader's log start offset.
     */
    public @Nullable EpochEnd divergence(long leadersStart, long leadersEnd, EpochEnds leaders) {
        if (logEnd < leadersStart) {
            return null;
        }
        if (lastEpoch == EpochEnd.NO_EPOCH) {
            return logEnd > leadersEnd ? new EpochEnd(EpochEnd.NO_EPOCH, leadersStart) : null;
        }
        EpochEnd end = leaders.endOf(lastEpoch);
        return end.epoch() == lastEpoch && end.endOffset() >= logEnd ? null : end;
    }
}
