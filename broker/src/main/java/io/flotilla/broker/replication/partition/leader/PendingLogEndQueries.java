package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Delays requests that depend on the log end until every other member of the maximal ISR has confirmed this leader
 * epoch after the request arrived (R15). One per leader epoch; loop thread only.
 */
final class PendingLogEndQueries {
    private record Waiting(long round, long deadlineNanos, Runnable onConfirmed, Consumer<FlotillaError> onError) {}

    private final int sizeMax;
    /** By round, ascending. */
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);

    PendingLogEndQueries(int sizeMax) {
        this.sizeMax = sizeMax;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Completes the request immediately if the log end is confirmed, and queues it otherwise. */
    void completeOrDelay(
            LeaderState leader,
            long nowNanos,
            long deadlineNanos,
            Runnable onConfirmed,
            Consumer<FlotillaError> onError) {
        if (waiting.size() >= sizeMax) {
            onError.accept(FlotillaError.notApplied(
                    ErrorCode.OVERLOADED,
                    waiting.size() + " log end offset requests are already pending; retry later"));
            return;
        }
        long round = leader.startReadRound(nowNanos);
        if (leader.isReadRoundConfirmed(round)) {
            onConfirmed.run();
        } else {
            waiting.add(new Waiting(round, deadlineNanos, onConfirmed, onError));
        }
    }

    /** Completes the requests whose round has been confirmed. */
    void completeConfirmed(LeaderState leader) {
        for (Waiting next = waiting.peek();
                next != null && leader.isReadRoundConfirmed(next.round());
                next = waiting.peek()) {
            waiting.remove();
            next.onConfirmed().run();
        }
    }

    void expire(long nowNanos) {
        for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
            Waiting query = all.next();
            if (nowNanos - query.deadlineNanos() >= 0) {
                all.remove();
                query.onError()
                        .accept(FlotillaError.notApplied(
                                ErrorCode.OFFSET_NOT_AVAILABLE,
                                "the in-sync replicas did not confirm the log end offset in time;"
                                        + " retry the request"));
            }
        }
    }

    void fail(FlotillaError error) {
        for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
            next.onError().accept(error);
        }
    }
}
