package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.coordinator.share.core.SharePartition;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.internal.v1.PurgedRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The purges of one share partition. Each follows the leader's scans, so that it counts records and not markers,
 * aborted records or gaps. When its time is up, it skips the remaining offsets and counts them all, but fails at a
 * transaction that is still open. Loop thread only.
 */
final class PendingPurges {
    private static final Logger LOG = LoggerFactory.getLogger(PendingPurges.class);

    /** Leaves time for the last write within the sender's timeout. */
    private static final long SCAN_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final ShareContext context;
    private final List<Purge> purges = new ArrayList<>();

    private static final class Purge {
        final CompletableFuture<PurgedRecords> result;
        long end;
        long scanUntilNanos;
        long count;

        Purge(long end, long scanUntilNanos, CompletableFuture<PurgedRecords> result) {
            this.end = end;
            this.scanUntilNanos = scanUntilNanos;
            this.result = result;
        }

        void fail(FlotillaError error) {
            result.completeExceptionally(
                    (count == 0 ? error : FlotillaError.unknown(error.code(), error.message())).exception());
        }
    }

    PendingPurges(ShareContext context) {
        this.context = context;
    }

    /** @param end Long.MAX_VALUE for the high watermark */
    void add(long end, CompletableFuture<PurgedRecords> result) {
        purges.add(new Purge(end, context.ports.clock().nanos() + SCAN_NANOS, result));
    }

    boolean isEmpty() {
        return purges.isEmpty();
    }

    /** Removes the records that have been scanned. Call it before any of them is delivered. */
    void advance(SharePartition state, ShareStateWriter writer, ShareLogReader reader) {
        for (Purge purge : List.copyOf(purges)) {
            if (purge.end > reader.log().highWatermark()
                    && purge.end <= reader.log().view().logEnd()) {
                purges.remove(purge);
                purge.fail(FlotillaError.notApplied(
                        ErrorCode.OFFSET_NOT_AVAILABLE,
                        "the leader's high watermark is still below offset " + purge.end + "; retry later"));
                continue;
            }
            purge.end = Math.min(purge.end, reader.log().highWatermark());
            long reached = Math.min(
                    purge.end, Math.max(reader.readableEnd(), state.progress().nextOffset()));
            boolean last = purge.end <= state.progress().nextOffset()
                    || context.ports.clock().nanos() >= purge.scanUntilNanos;
            purge.count +=
                    state.progress().purge(last ? reached : state.progress().nextOffset(), context.leaderEpoch);
            if (last) {
                purges.remove(purge);
                LOG.info("Purging {} records below offset {} from {}", purge.count, reached, context);
                writer.afterCommit(() -> respond(purge, reached), purge::fail);
            }
        }
    }

    private void respond(Purge purge, long reached) {
        if (reached < purge.end) {
            purge.fail(FlotillaError.notApplied(
                    ErrorCode.INVALID_TXN_STATE,
                    "the purge of " + context + " removed " + purge.count
                            + " records, but an open transaction at offset " + reached + " kept it from offset "
                            + purge.end + "; purge again when the transaction has ended"));
        } else {
            purge.result.complete(PurgedRecords.newBuilder()
                    .setCount(purge.count)
                    .setEndOffset(reached)
                    .build());
        }
    }

    /** A purge must also get past a batch that cannot be read. */
    void onScanFailed() {
        purges.forEach(purge -> purge.scanUntilNanos = Long.MIN_VALUE);
    }

    void close(FlotillaError reason) {
        purges.forEach(purge -> purge.fail(reason));
        purges.clear();
    }
}
