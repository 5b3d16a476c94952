package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.proto.v1.TrashCause;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * DeleteRecords requests that wait until every replica eligible to lead next has durably advanced its log start offset.
 * One per leader epoch; loop thread only.
 */
final class PendingDeleteRecords {
    private static final long NOTHING = -1;

    private record Waiting(long offset, long deadlineNanos, ResultCallback<Long> callback) {}

    private final PartitionContext context;
    private final LeaderState leader;
    /** The durable log start offset that each follower last reported in this epoch. */
    private final Map<Integer, Long> starts = new TreeMap<>();

    private final List<Waiting> waiting = new ArrayList<>();

    PendingDeleteRecords(PartitionContext context, LeaderState leader) {
        this.context = context;
        this.leader = leader;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /**
     * Advances the local log start offset: immediately, or after the manifest's if the partition is tiered. The
     * response, the low watermark, waits for the followers.
     */
    void delete(DeleteRecordsParams params, ResultCallback<Long> callback) {
        long committed = leader.highWatermark();
        long offset = params.offset() == DeleteRecordsParams.HIGH_WATERMARK ? committed : params.offset();
        LogCorruption corruption = context.log().corruption();
        if (corruption != null) {
            callback.onFailure(context.errors().corrupt(corruption));
        } else if (offset < 0 || offset > committed) {
            callback.onFailure(context.errors().deletionOutOfRange(offset, committed));
        } else if (waiting.size() >= context.settings().pendingFetchesMax()) {
            callback.onFailure(
                    context.errors().overloaded("deletions", context.settings().pendingFetchesMax()));
        } else {
            waiting.add(new Waiting(offset, params.deadlineNanos(), callback)); // first, in case the log fails
            TieredLeader tiered = context.tieredLeader();
            if (tiered != null) {
                tiered.requestStart(offset);
            } else {
                context.trashBelow(offset, TrashCause.TRASH_CAUSE_DELETE_RECORDS, "a DeleteRecords request");
            }
            context.markDirty();
        }
    }

    /** Records a follower's durable log start offset. */
    void updateFollowerLogStart(int brokerId, long logStart) {
        starts.put(brokerId, logStart);
    }

    /** The log start offset in the follower's last fetch. */
    long followerLogStart(int brokerId) {
        return starts.getOrDefault(brokerId, NOTHING);
    }

    /**
     * Whether a follower may be in the ISR. To join, it must have reached the leader's log start offset, or its
     * election could restore deleted records. Existing members stay, and deletions wait for them.
     */
    boolean isIsrEligible(int brokerId) {
        return starts.getOrDefault(brokerId, NOTHING) >= context.log().logStart()
                || leader.maximalIsr().contains(brokerId);
    }

    /**
     * Completes the requests that the whole maximal ISR has applied. None completes below min ISR, where a replica
     * outside the ISR, whose log start offset is unknown, may be elected.
     */
    void complete() {
        if (waiting.isEmpty() || leader.committed().belowMinIsr()) {
            return;
        }
        long low = lowWatermark();
        for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
            Waiting next = all.next();
            if (next.offset() <= low) {
                all.remove();
                next.callback().onResult(low);
            }
        }
    }

    private long lowWatermark() {
        long low = context.log().pendingDeletion().checkpointedStart();
        for (int member : leader.maximalIsr()) {
            low = member == context.services().brokerId() ? low : Math.min(low, starts.getOrDefault(member, NOTHING));
        }
        return Math.min(low, logStart());
    }

    private long logStart() {
        return context.tiered().logStart(context.log().logStart());
    }

    void expire(long nowNanos) {
        for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
            Waiting next = all.next();
            if (nowNanos - next.deadlineNanos() >= 0) {
                all.remove();
                next.callback()
                        .onFailure(
                                context.tiered().isTiered() && logStart() < next.offset()
                                        ? context.errors().manifestDeletionTimedOut(next.offset())
                                        : context.errors().deletionTimedOut(next.offset(), lowWatermark()));
            }
        }
    }

    /** Fails all requests with an unknown outcome: they were applied locally, but the next leader may undo them. */
    void fail() {
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(one ->
                one.callback().onFailure(context.errors().deletionInterrupted(one.offset(), leader.leaderEpoch())));
    }
}
