package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Appends that await acknowledgement in one leader epoch (R14). All fail when the epoch ends, so that a later leader's
 * high watermark never completes them. Loop thread only.
 */
final class PendingAcks {
    /** @param endOffset the offset to reach: the last record's plus one */
    private record Pending(long endOffset, long deadlineNanos, AppendResult result, AppendCallback callback) {}

    private final int sizeMax;
    /** Appends with acks=1, by end offset. They wait until the leader stores them at the topic's durability. */
    private final ArrayDeque<Pending> forLeader = new ArrayDeque<>(0);
    /** Appends with acks=all, by end offset. They wait for the high watermark. */
    private final ArrayDeque<Pending> forAll = new ArrayDeque<>(0);
    /** A lower bound of all pending deadlines. */
    private long firstDeadlineNanos = Long.MAX_VALUE;

    private @Nullable Runnable onEmpty;

    PendingAcks(int sizeMax) {
        this.sizeMax = sizeMax;
    }

    boolean isFull() {
        return size() >= sizeMax;
    }

    boolean isEmpty() {
        return forLeader.isEmpty() && forAll.isEmpty();
    }

    int size() {
        return forLeader.size() + forAll.size();
    }

    /** Runs the task once, when no append is left. */
    void whenEmpty(Runnable task) {
        Runnable earlier = onEmpty;
        onEmpty = earlier == null
                ? task
                : () -> {
                    earlier.run();
                    task.run();
                };
        notifyIfEmpty();
    }

    private void notifyIfEmpty() {
        Runnable task = onEmpty;
        if (task != null && isEmpty()) {
            onEmpty = null;
            task.run();
        }
    }

    /** Queues an append. A duplicate of older records queues too, so that responses keep the request order. */
    void add(Acks acks, long deadlineNanos, AppendResult result, AppendCallback callback) {
        ArrayDeque<Pending> queue = acks == Acks.ALL ? forAll : forLeader;
        Pending last = queue.peekLast();
        long endOffset = result.lastOffset() + 1;
        queue.add(new Pending(
                last == null ? endOffset : Math.max(endOffset, last.endOffset()), deadlineNanos, result, callback));
        firstDeadlineNanos = Math.min(firstDeadlineNanos, deadlineNanos);
    }

    /** Whether an append with acks=1 ends at or below the offset. */
    boolean hasLeaderAcksUpTo(long offset) {
        Pending first = forLeader.peek();
        return first != null && first.endOffset() <= offset;
    }

    /** Acknowledges the appends that these offsets cover. */
    void complete(long ownReported, long highWatermark) {
        complete(forLeader, ownReported);
        complete(forAll, highWatermark);
        notifyIfEmpty();
    }

    /** Fails appends whose deadline has passed. They are in the log, so their outcome is unknown. */
    void expire(long nowNanos) {
        if (isEmpty() || firstDeadlineNanos == Long.MAX_VALUE || nowNanos - firstDeadlineNanos < 0) {
            return;
        }
        firstDeadlineNanos = Long.MAX_VALUE;
        expire(forLeader, nowNanos);
        expire(forAll, nowNanos);
        notifyIfEmpty();
    }

    void fail(FlotillaError error) {
        fail(forLeader, error);
        fail(forAll, error);
        notifyIfEmpty();
    }

    private static void complete(ArrayDeque<Pending> queue, long reached) {
        for (Pending next = queue.peek(); next != null && next.endOffset() <= reached; next = queue.peek()) {
            queue.remove();
            next.callback().onAcknowledged(next.result());
        }
    }

    private void expire(ArrayDeque<Pending> queue, long nowNanos) {
        for (Iterator<Pending> all = queue.iterator(); all.hasNext(); ) {
            Pending pending = all.next();
            boolean expired = pending.deadlineNanos() != Long.MAX_VALUE && nowNanos - pending.deadlineNanos() >= 0;
            if (expired) {
                all.remove();
                pending.callback().onFailed(timedOut(pending));
            } else {
                firstDeadlineNanos = Math.min(firstDeadlineNanos, pending.deadlineNanos());
            }
        }
    }

    private static FlotillaError timedOut(Pending pending) {
        return FlotillaError.unknown(
                ErrorCode.REQUEST_TIMED_OUT,
                "the batches were appended at offset " + pending.result().baseOffset()
                        + " but not replicated in time; they may still be committed");
    }

    private static void fail(ArrayDeque<Pending> queue, FlotillaError error) {
        for (Pending next = queue.poll(); next != null; next = queue.poll()) {
            next.callback().onFailed(error);
        }
    }
}
