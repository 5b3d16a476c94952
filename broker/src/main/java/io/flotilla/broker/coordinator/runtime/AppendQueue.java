package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.time.Clock;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends the records of a shard's operations in order, and defers each response until its own records and all earlier
 * ones are committed (R18). Loop thread only.
 *
 * <p>Operations that arrive while no further append may be sent share the next append, and so one fsync. An append is
 * sent only after the previous one is in the local log, so a failure cannot leave a gap. An append that the partition
 * rejects as OVERLOADED is retried; any other failure is reported to the owner, which closes the queue.
 */
final class AppendQueue {
    private final ShardLog log;
    private final Loop loop;
    private final Clock clock;
    private final Limits limits;
    private final Consumer<FlotillaError> onFailure;

    /** Sent and not yet committed, oldest first. All but the last are in the local log. */
    private final ArrayDeque<Append> inFlight = new ArrayDeque<>();

    /** Collects records for the next append. */
    private Append open;

    private boolean closed;

    /**
     * @param pendingMax deferred operations at which the queue is full
     * @param bytesMax unsent record bytes at which the queue is full
     * @param batchBytes size at which a record batch is closed
     * @param inFlightMax appends in flight; at least 1
     */
    record Limits(int pendingMax, int bytesMax, int batchBytes, int inFlightMax) {
        /** With two appends in flight, one is written while the other is fsynced. */
        static final Limits DEFAULT = new Limits(10_000, 16 << 20, 256 << 10, 2);
    }

    /** The records of one append, and the operations that wait for its commit. */
    private static final class Append {
        final RecordBatches records;
        final List<Pending> pending = new ArrayList<>();

        /** Kept for a retry until the log has accepted them. */
        @Nullable
        ByteBuffer bytes;

        boolean appendedLocally;
        boolean needsRetry;

        Append(Limits limits) {
            this.records = new RecordBatches(limits.batchBytes());
        }
    }

    private record Pending(boolean hasRecords, DeferredEvent event) {}

    /** @param onFailure called on the loop when an append fails, unless the queue is already closed */
    AppendQueue(ShardLog log, Loop loop, Clock clock, Limits limits, Consumer<FlotillaError> onFailure) {
        this.clock = clock;
        this.log = log;
        this.loop = loop;
        this.limits = limits;
        this.onFailure = onFailure;
        this.open = new Append(limits);
    }

    /** Whether new operations must be rejected. */
    boolean isFull() {
        int pending = open.pending.size();
        for (Append append : inFlight) {
            pending += append.pending.size();
        }
        return pending >= limits.pendingMax() || open.records.sizeBytes() >= limits.bytesMax();
    }

    /** Whether the partition rejected an append as OVERLOADED, so that {@link #flush} must send it again. */
    boolean needsRetry() {
        Append last = inFlight.peekLast();
        return last != null && last.needsRetry;
    }

    /** Adds an operation. One without records completes with the last earlier write, or at once if there is none. */
    void add(List<CoordinatorRecord> records, DeferredEvent event) {
        Append last = inFlight.peekLast();
        if (!records.isEmpty()) {
            open.records.add(records, clock.wallMs());
            open.pending.add(new Pending(true, event));
        } else if (!open.records.isEmpty()) {
            open.pending.add(new Pending(false, event));
        } else if (last != null) {
            last.pending.add(new Pending(false, event));
        } else {
            event.complete();
        }
    }

    /** Sends the next append or a retry, if the limits allow it. Called at the end of a loop iteration. */
    void flush() {
        if (closed) {
            return;
        }
        Append last = inFlight.peekLast();
        if (last != null && last.needsRetry && last.bytes != null) {
            send(last, last.bytes);
        } else if (!open.records.isEmpty()
                && (last == null || last.appendedLocally)
                && inFlight.size() < limits.inFlightMax()) {
            Append next = open;
            open = new Append(limits);
            inFlight.add(next);
            send(next, next.records.build());
        }
    }

    private void send(Append append, ByteBuffer bytes) {
        append.bytes = bytes;
        append.needsRetry = false;
        log.append(bytes, new AppendCallback() {
            @Override
            public void onLocalAppend() {
                loop.execute(() -> onAppendedLocally(append));
            }

            @Override
            public void onAcknowledged(AppendResult result) {
                loop.execute(() -> onCommitted(append));
            }

            @Override
            public void onFailed(FlotillaError error) {
                loop.execute(() -> onAppendFailed(append, error));
            }
        });
    }

    private void onAppendedLocally(Append append) {
        append.appendedLocally = true;
        append.bytes = null;
        scheduleFlush();
    }

    private void onCommitted(Append append) {
        inFlight.remove(append);
        append.pending.forEach(each -> each.event().complete());
        scheduleFlush();
    }

    /** Flushes after the tasks already queued on the loop, so that their records share the append. */
    private void scheduleFlush() {
        loop.execute(this::flush);
    }

    private void onAppendFailed(Append append, FlotillaError error) {
        if (error.code() == ErrorCode.OVERLOADED && error.outcome() == Outcome.NOT_APPLIED && !closed) {
            append.needsRetry = true;
            return;
        }
        inFlight.remove(append);
        // An operation without records had no effect, even if the outcome of the append is unknown.
        var notApplied = new FlotillaError(
                error.code(), error.message(), Outcome.NOT_APPLIED, error.leader(), error.retryAfterMs());
        append.pending.forEach(each -> each.event().fail(each.hasRecords() ? error : notApplied));
        if (!closed) {
            onFailure.accept(error);
        }
    }

    /**
     * Fails the operations that were not sent to the log. Those in flight still complete with the log's result.
     *
     * @param reason has the outcome NOT_APPLIED
     */
    void close(FlotillaError reason) {
        closed = true;
        if (needsRetry()) {
            inFlight.removeLast().pending.forEach(each -> each.event().fail(reason));
        }
        Append unsent = open;
        open = new Append(limits);
        unsent.pending.forEach(each -> each.event().fail(reason));
    }
}
