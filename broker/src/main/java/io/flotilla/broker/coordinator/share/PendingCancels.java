package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.CancelledRecord;
import io.flotilla.proto.internal.v1.ShareState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The requests to cancel single records of one share partition. Each waits until the leader's scans have made its
 * record resident. Loop thread only.
 */
final class PendingCancels {
    /** Leaves time for the write within the sender's timeout. */
    private static final long SCAN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ShareContext context;
    private final List<Cancel> cancels = new ArrayList<>();

    private record Cancel(long offset, long deadlineNanos, CompletableFuture<CancelledRecord> result) {
        void fail(FlotillaError error) {
            result.completeExceptionally(error.exception());
        }
    }

    PendingCancels(ShareContext context) {
        this.context = context;
    }

    void add(long offset, CompletableFuture<CancelledRecord> result) {
        cancels.add(new Cancel(offset, context.ports.clock().nanos() + SCAN_NANOS, result));
    }

    boolean isEmpty() {
        return cancels.isEmpty();
    }

    /** The lowest offset that a request waits for. There must be one. */
    long firstOffset() {
        return cancels.stream().mapToLong(Cancel::offset).min().orElseThrow();
    }

    /** Call it after a scan, before any record is delivered or parked. */
    void advance(SharePartition state, ShareStateWriter writer, ShareLogReader reader) {
        List<Cancel> pending = List.copyOf(cancels);
        cancels.clear();
        for (Cancel cancel : pending) {
            long logEnd = reader.log().view().logEnd();
            if (cancel.offset() < 0 || cancel.offset() >= logEnd) {
                cancel.fail(FlotillaError.notApplied(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        context + " has no offset " + cancel.offset() + ", since its log ends at " + logEnd
                                + "; use the partition and offset that the producer got"));
                continue;
            } else if (state.locks().isLockedInOrder(cancel.offset())) {
                cancel.fail(FlotillaError.notApplied(
                        ErrorCode.INVALID_RECORD_STATE,
                        "a worker holds offset " + cancel.offset() + " of " + context
                                + ", and share.ordering=key allows"
                                + " no other job of its key meanwhile; cancel it when its lock has ended"));
                continue;
            }
            ShareState before = state.progress().cancel(cancel.offset());
            if (before != null) {
                var response = CancelledRecord.newBuilder().setState(before).build();
                writer.afterCommit(() -> cancel.result().complete(response), cancel::fail);
            } else if (context.ports.clock().nanos() >= cancel.deadlineNanos()) {
                cancel.fail(notReached(cancel.offset(), state, reader));
            } else {
                cancels.add(cancel);
            }
        }
    }

    private FlotillaError notReached(long offset, SharePartition state, ShareLogReader reader) {
        String subject = "offset " + offset + " of " + context;
        if (offset >= reader.readableEnd() && offset < reader.log().highWatermark()) {
            return FlotillaError.notApplied(
                    ErrorCode.INVALID_TXN_STATE,
                    subject + " waits for an open transaction at offset " + reader.readableEnd()
                            + "; cancel it when the transaction has ended");
        } else if (offset >= state.progress().nextOffset() && !state.canScanAhead()) {
            return FlotillaError.notApplied(
                    ErrorCode.POLICY_VIOLATION,
                    subject + " is beyond offset " + state.progress().nextOffset()
                            + ", where the leader's memory for unfinished"
                            + " records ends; cancel it when the backlog is shorter");
        }
        return FlotillaError.notApplied(
                ErrorCode.OFFSET_NOT_AVAILABLE, "the leader has not read " + subject + " yet; retry later");
    }

    void failAll(FlotillaError reason) {
        cancels.forEach(cancel -> cancel.fail(reason));
        cancels.clear();
    }
}
