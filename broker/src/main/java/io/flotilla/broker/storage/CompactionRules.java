package io.flotilla.broker.storage;

import com.google.common.math.LongMath;
import io.flotilla.model.image.CleanupPolicy;
import io.flotilla.model.image.CompactionSettings;

/**
 * The compaction settings of a log, with Kafka's meanings.
 *
 * @param policy {@code cleanup.policy}
 * @param dirtyRatioMin {@code min.cleanable.dirty.ratio}: the share of dirty bytes above which a log is cleaned
 * @param lagMsMin {@code min.compaction.lag.ms}: the minimum time for which a record stays uncompacted
 * @param lagMsMax {@code max.compaction.lag.ms}: an older dirty record forces a cleaning, whatever the ratio
 * @param deleteRetentionMs {@code delete.retention.ms}: how long a tombstone is retained after its first cleaning
 */
public record CompactionRules(
        CleanupPolicy policy, double dirtyRatioMin, long lagMsMin, long lagMsMax, long deleteRetentionMs) {
    /** Kafka's defaults. */
    public static final CompactionRules DEFAULT =
            new CompactionRules(CleanupPolicy.DELETE, 0.5, 0, Long.MAX_VALUE, 24 * 3_600_000L);

    /**
     * Kafka's default segment.ms: a tombstone can wait this long in the source's active segment, but not in its copy.
     */
    private static final long SOURCE_CLEANER_DELAY_MS = 7 * 24 * 3_600_000L;

    public CompactionRules {
        if (!(dirtyRatioMin >= 0 && dirtyRatioMin <= 1) || lagMsMin < 0 || lagMsMax < 1 || deleteRetentionMs < 0) {
            throw new IllegalArgumentException("min.cleanable.dirty.ratio=" + dirtyRatioMin
                    + " must be between 0 and 1, max.compaction.lag.ms=" + lagMsMax
                    + " at least 1, min.compaction.lag.ms=" + lagMsMin + " and delete.retention.ms="
                    + deleteRetentionMs + " at least 0");
        }
    }

    /** Whether records must be compacted by a deadline. */
    public boolean hasMaxLag() {
        return policy.compacts() && lagMsMax != Long.MAX_VALUE;
    }

    /** These rules for a mirror's copy. */
    CompactionRules forCopy() {
        return new CompactionRules(
                policy,
                dirtyRatioMin,
                lagMsMin,
                lagMsMax,
                LongMath.saturatedAdd(deleteRetentionMs, SOURCE_CLEANER_DELAY_MS));
    }

    /** These rules with the topic's overrides. */
    public CompactionRules with(CompactionSettings topic) {
        return new CompactionRules(
                topic.policy().orElse(policy),
                topic.dirtyRatioMin().orElse(dirtyRatioMin),
                topic.lagMsMin().orElse(lagMsMin),
                topic.lagMsMax().orElse(lagMsMax),
                topic.deleteRetentionMs().orElse(deleteRetentionMs));
    }
}
