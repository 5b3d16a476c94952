package io.flotilla.quorum.liveness;

import java.util.List;

/**
 * Decides when a Raft leader with a stalled disk resigns: only if the other voters' disks are much faster. It measures
 * them by timing no-op entries, which the leader replicates without waiting for its own fsync. Not thread-safe.
 */
public final class DiskFailover {
    /** The leader resigns only if its stall is at least this many times as long as each of the last two no-ops. */
    private static final int SPEEDUP_MIN = 3;

    private static final long NONE = -1;

    /** The leader's next step. */
    public enum Action {
        WAIT,
        APPEND_NO_OP,
        RESIGN
    }

    /**
     * The leader's view of the quorum.
     *
     * @param ready whether it has applied the first entry of its term, and so accepts no-ops
     * @param lastIndex end of its log, fsynced or not
     * @param matchIndexes the last index that each of the other voters has fsynced
     */
    public record Leader(long term, boolean ready, long lastIndex, List<Long> matchIndexes) {
        boolean majorityWithoutLeaderHas(long index) {
            return matchIndexes.stream().filter(match -> match >= index).count() > (matchIndexes.size() + 1) / 2;
        }
    }

    private long term = NONE;
    private long awaitedIndex = NONE;
    private long appendedAtNanos;
    private long previousLatencyNanos = NONE;

    /** Called on the leader after each {@link DiskStall#tick}. */
    public Action tick(DiskStall disk, Leader leader, long nowNanos) {
        if (leader.term() != term || leader.matchIndexes().size() < 2 || disk.pendingNanos() < disk.limitNanos() / 2) {
            term = leader.term();
            awaitedIndex = NONE;
            previousLatencyNanos = NONE;
            return Action.WAIT;
        }
        if (!leader.ready()) {
            return disk.isStalled() && leader.majorityWithoutLeaderHas(leader.lastIndex())
                    ? Action.RESIGN
                    : Action.WAIT;
        }
        if (awaitedIndex != NONE && awaitedIndex <= leader.lastIndex()) {
            if (!leader.majorityWithoutLeaderHas(awaitedIndex)) {
                return Action.WAIT;
            }
            long latency = nowNanos - appendedAtNanos;
            boolean othersAreFaster = previousLatencyNanos != NONE
                    && SPEEDUP_MIN * Math.max(latency, previousLatencyNanos) <= disk.pendingNanos();
            previousLatencyNanos = latency;
            if (disk.isStalled() && othersAreFaster) {
                awaitedIndex = NONE;
                return Action.RESIGN;
            }
        }
        awaitedIndex = leader.lastIndex() + 1;
        appendedAtNanos = nowNanos;
        return Action.APPEND_NO_OP;
    }
}
