package io.flotilla.broker.replication.partition.context;

import java.util.List;

/**
 * A snapshot of a partition after a recent loop iteration; for metrics and descriptions, never for decisions.
 *
 * @param leaderId -1 without a leader
 * @param isr the committed ISR; empty except on the leader
 * @param reportedOffset durable end on synced topics, log end on replicated ones
 * @param followerLagMax the largest lag, in records, of the followers that have contacted this leader; 0 in other roles
 * @param lastStableLag the high watermark minus the last stable offset; 0 except on the leader
 * @param markerBacklog the compacted offsets whose transaction markers must stay for another replica; 0 except on the
 *     leader
 */
public record PartitionStatus(
        Role role,
        int leaderId,
        int leaderEpoch,
        List<Integer> isr,
        long logStart,
        long logEnd,
        long reportedOffset,
        long highWatermark,
        long followerLagMax,
        long lastStableLag,
        long markerBacklog) {
    public enum Role {
        LEADER,
        FOLLOWER,
        /** There is no leader or no metadata yet, or the log is corrupt. */
        IDLE,
        /** Its log failed; nothing is served until the broker is restarted. */
        OFFLINE,
        STOPPED
    }

    /** The change in ISR size within one leader epoch; negative if it shrank. */
    public int isrGrowthSince(PartitionStatus before) {
        boolean same = role == Role.LEADER && before.role == Role.LEADER && leaderEpoch == before.leaderEpoch;
        return same ? isr.size() - before.isr.size() : 0;
    }
}
