package io.flotilla.broker.replication.isr;

import io.flotilla.model.error.Invariant;

/**
 * A leader's state at the start of its epoch.
 *
 * @param logEnd its log end offset, which is the epoch's start offset
 * @param reportedOffset its durable end offset on synced topics, logEnd on replicated ones; at most logEnd
 * @param highWatermark the last one known to it; at most logEnd
 */
public record LeaderStart(int brokerId, long brokerEpoch, long logEnd, long reportedOffset, long highWatermark) {
    public LeaderStart {
        Invariant.check(
                reportedOffset <= logEnd && highWatermark <= logEnd,
                "reported %d and high watermark %d must be at most the log end %d",
                reportedOffset,
                highWatermark,
                logEnd);
    }
}
