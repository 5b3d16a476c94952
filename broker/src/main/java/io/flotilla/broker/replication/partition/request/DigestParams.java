package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.truncation.EpochEnd;
import org.jspecify.annotations.Nullable;

/**
 * Selects the range of a replica to digest.
 *
 * @param startOffset -1 for the log start offset
 * @param endOffset -1 for the high watermark
 * @param leaderEpoch the required leader epoch for a scrub, which digests the stored bytes of the committed part of the
 *     range; -1 for VerifyReplicas, which on a compacted topic digests only the last record of each key
 */
public record DigestParams(long startOffset, long endOffset, int leaderEpoch) {
    public boolean isScrub() {
        return leaderEpoch != EpochEnd.NO_EPOCH;
    }

    /** Returns null if VerifyReplicas gave an end offset, and part of the range is deleted or uncommitted. */
    public @Nullable DigestRange resolve(PartitionLog log, long highWatermark) {
        if (isScrub()) {
            long start = Math.max(startOffset, log.logStart());
            return new DigestRange(log.view(), start, Math.max(start, Math.min(endOffset, highWatermark)), false);
        }
        // Replicas agree on the last record of a key only below the last stable offset.
        long limit = log.compaction().isEnabled() ? log.lastStableOffset(highWatermark) : highWatermark;
        if (endOffset < 0) { // the log start may have passed the caller's continuation offset
            long start = Math.max(startOffset, log.logStart());
            return new DigestRange(
                    log.view(), start, Math.max(start, limit), log.compaction().isEnabled());
        }
        long start = startOffset < 0 ? log.logStart() : startOffset;
        return start < log.logStart() || endOffset > limit || start > endOffset
                ? null
                : new DigestRange(log.view(), start, endOffset, log.compaction().isEnabled());
    }
}
