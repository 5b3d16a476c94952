package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.internal.v1.CancelledRecord;
import io.flotilla.proto.internal.v1.LockedRecord;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The requests to cancel or lock single records of one share partition. Each waits until the leader's scans have made
 * its record resident. Loop thread only.
 */
final class PendingRecordRequests {
    /** Leaves time for the write within the sender's timeout. */
    private static final long SCAN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ShareContext context;
    private final List<Request<?>> requests = new ArrayList<>();

    /** @param operation returns null, and changes nothing, if it needs a scan. May throw a FlotillaException */
    private record Request<R>(
            long offset,
            long deadlineNanos,
            Function<SharePartition, @Nullable R> operation,
            CompletableFuture<R> result) {
        /** Returns false if the request has to wait for a scan. */
        boolean apply(SharePartition state, ShareStateWriter writer) {
            try {
                R response = operation.apply(state);
                if (response != null) {
                    writer.afterCommit(() -> result.complete(response), this::fail);
                }
                return response != null;
            } catch (FlotillaException e) {
                fail(e.error());
                return true;
            }
        }

        void fail(FlotillaError error) {
            result.completeExceptionally(error.exception());
        }
    }

    PendingRecordRequests(ShareContext context) {
        this.context = context;
    }

    void addCancel(long offset, CompletableFuture<CancelledRecord> result) {
        requests.add(new Request<>(offset, deadlineNanos(), state -> cancel(state, offset), result));
    }

    void addLock(long offset, int lockMs, CompletableFuture<LockedRecord> result) {
        requests.add(new Request<>(offset, deadlineNanos(), state -> lock(state, offset, lockMs), result));
    }

    private long deadlineNanos() {
        return context.ports.clock().nanos() + SCAN_NANOS;
    }

    private @Nullable CancelledRecord cancel(SharePartition state, long offset) {
        if (state.locks().isLockedInOrder(offset)) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_RECORD_STATE,
                            "a worker holds offset " + offset + " of " + context + ", and share.ordering=key allows"
                                    + " no other job of its key meanwhile; cancel it when its lock has ended")
                    .exception();
        }
        ShareState before = state.progress().cancel(offset);
        return before == null
                ? null
                : CancelledRecord.newBuilder().setState(before).build();
    }

    private @Nullable LockedRecord lock(SharePartition state, long offset, int lockMs) {
        if (state.progress().isFinished(offset)) {
            return LockedRecord.getDefaultInstance();
        } else if (state.locks().isHeld(offset)) {
            throw FlotillaError.notApplied(
                            ErrorCode.REQUEST_TIMED_OUT,
                            "another redrive or consumer holds offset " + offset + " of " + context
                                    + "; retry when its lock has ended")
                    .exception();
        }
        OptionalLong lockId = state.locks().acquire(offset, lockMs, context.now());
        return lockId.isEmpty()
                ? null
                : LockedRecord.newBuilder()
                        .setReceipt(new Receipt(context.id, offset, lockId.getAsLong(), Receipt.hash(context.group))
                                .encode())
                        .build();
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    /** The lowest offset that a request waits for. There must be one. */
    long firstOffset() {
        return requests.stream().mapToLong(Request::offset).min().orElseThrow();
    }

    /** Call it after a scan, before any record is delivered or parked. */
    void advance(SharePartition state, ShareStateWriter writer, ShareLogReader reader) {
        List<Request<?>> pending = List.copyOf(requests);
        requests.clear();
        for (Request<?> request : pending) {
            long logEnd = reader.log().view().logEnd();
            if (request.offset() < 0 || request.offset() >= logEnd) {
                request.fail(FlotillaError.notApplied(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        context + " has no offset " + request.offset() + ", since its log ends at " + logEnd
                                + "; use an offset below that"));
            } else if (request.apply(state, writer)) {
                continue;
            } else if (context.ports.clock().nanos() >= request.deadlineNanos()) {
                request.fail(notReached(request.offset(), state, reader));
            } else {
                requests.add(request);
            }
        }
    }

    private FlotillaError notReached(long offset, SharePartition state, ShareLogReader reader) {
        String subject = "offset " + offset + " of " + context;
        if (offset >= reader.readableEnd() && offset < reader.log().highWatermark()) {
            return FlotillaError.notApplied(
                    ErrorCode.INVALID_TXN_STATE,
                    subject + " waits for an open transaction at offset " + reader.readableEnd()
                            + "; retry when the transaction has ended");
        } else if (offset >= state.progress().nextOffset() && !state.canScanAhead()) {
            return FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    subject + " is beyond offset " + state.progress().nextOffset()
                            + ", where the leader's memory for unfinished"
                            + " records ends; retry when the backlog is shorter");
        }
        return FlotillaError.notApplied(
                ErrorCode.OFFSET_NOT_AVAILABLE, "the leader has not read " + subject + " yet; retry later");
    }

    void failAll(FlotillaError reason) {
        requests.forEach(request -> request.fail(reason));
        requests.clear();
    }
}
