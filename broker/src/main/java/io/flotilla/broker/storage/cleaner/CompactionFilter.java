package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Filters the batches of one cleaning. Retains the latest record of each key, and tombstones until their delete
 * horizon. Removes records without a key, and those of aborted transactions. Clears the transactional bit of committed
 * batches, so that they no longer need their marker. Not thread-safe.
 */
final class CompactionFilter implements BatchFilter {
    private final OffsetMap latest;
    private final Scope scope;
    private final LongPredicate isNeededByProducerState;
    private final boolean keepEncoding;

    private long recordsRead;
    private long recordsKept;
    private long keyless;
    private long unreadable;
    private long expiredTombstonesEnd;

    /** The offset range of the records that supersede one that could not be removed. Its tombstones never expire. */
    private long firstPinned = Long.MAX_VALUE;

    private long lastPinned = -1;

    /**
     * The range and times of a cleaning.
     *
     * @param start the log start offset; records below it are removed
     * @param end the first offset that the offset map does not cover; batches from here on are unchanged
     * @param nowMs milliseconds since the Unix epoch
     * @param expiryMs tombstones whose delete horizon is at or before this time are removed
     * @param deleteRetentionMs added to {@code nowMs} to set a new delete horizon
     * @param markersEnd no replica needs the transaction markers or tombstones below this offset
     * @param tombstonesEnd below this offset, a batch with only tombstones left does not wait for a finite horizon
     */
    record Scope(
            long start,
            long end,
            long nowMs,
            long expiryMs,
            long deleteRetentionMs,
            long markersEnd,
            long tombstonesEnd) {
        long horizonMs() {
            long horizon = nowMs + deleteRetentionMs;
            return horizon < nowMs ? Long.MAX_VALUE : horizon;
        }
    }

    /** @param isNeededByProducerState whether the producer state needs the batch with this base offset */
    CompactionFilter(OffsetMap latest, Scope scope, LongPredicate isNeededByProducerState, boolean keepEncoding) {
        this.latest = latest;
        this.scope = scope;
        this.isNeededByProducerState = isNeededByProducerState;
        this.keepEncoding = keepEncoding;
    }

    @Override
    public @Nullable ByteBuffer filter(BatchView batch, AbortedTransactions aborted) {
        if (batch.baseOffset() >= scope.end || batch.isControl()) {
            boolean obsolete = batch.baseOffset() < Math.min(scope.end, scope.markersEnd)
                    && !isNeededByProducerState.test(batch.baseOffset());
            recordsRead += batch.recordCount();
            recordsKept += obsolete ? 0 : batch.recordCount();
            return obsolete ? null : batch.entry();
        }
        boolean isAborted = aborted.contains(batch);
        recordsRead += isAborted ? batch.recordCount() : 0;
        ByteBuffer retained = isAborted ? emptied(batch) : filterReadable(batch);
        return retained != null && batch.isTransactional() ? withoutTransactionalBit(retained) : retained;
    }

    private static ByteBuffer withoutTransactionalBit(ByteBuffer entry) {
        ByteBuffer copy = ByteBuffer.allocate(entry.remaining()).put(entry).flip();
        BatchPatch.transactional(BatchView.at(copy, 0), false);
        return copy;
    }

    private @Nullable ByteBuffer filterReadable(BatchView batch) {
        try {
            return filterRecords(batch);
        } catch (CorruptBatchException e) { // malformed by the producer; consumers cannot read it either
            unreadable++;
            return batch.entry();
        }
    }

    private @Nullable ByteBuffer filterRecords(BatchView batch) {
        boolean pinned = batch.baseOffset() <= lastPinned && batch.lastOffset() >= firstPinned;
        long horizonMs = pinned ? Long.MAX_VALUE : batch.deleteHorizonMs();
        var kept = new BitSet();
        boolean tombstones = false;
        boolean values = false;
        int withoutKey = 0;
        var records = RecordReader.of(batch);
        for (int i = 0; records.next(); i++) {
            var key = records.key();
            withoutKey += key == null ? 1 : 0;
            boolean last = key != null && records.offset() >= scope.start && records.offset() >= latest.latest(key);
            boolean tombstone = records.value() == null;
            if (last && !(tombstone && hasExpired(batch, horizonMs))) {
                kept.set(i);
                tombstones |= tombstone;
                values |= !tombstone;
            } else if (last) {
                expiredTombstonesEnd = records.offset() + 1;
            }
        }
        boolean early = tombstones && !values && mayGoEarly(batch, horizonMs);
        int count = early ? 0 : kept.cardinality();
        recordsRead += batch.recordCount();
        recordsKept += count;
        keyless += withoutKey;
        if (count == 0) {
            return early ? markedFiller(batch) : emptied(batch);
        }
        long newHorizonMs = !tombstones
                ? BatchRewrite.NO_HORIZON
                : horizonMs == BatchRewrite.NO_HORIZON ? scope.horizonMs() : horizonMs;
        if (count == batch.recordCount() && newHorizonMs == batch.deleteHorizonMs()) {
            return batch.entry();
        }
        var rewritten = BatchRewrite.compact(batch, kept, newHorizonMs, keepEncoding);
        if (rewritten == null) { // a horizon lengthens every timestamp delta; without one, the tombstones stay
            rewritten = BatchRewrite.compact(batch, kept, BatchRewrite.NO_HORIZON, keepEncoding);
        }
        if (rewritten == null) {
            recordsKept += batch.recordCount() - count;
            pinSuccessors(batch);
            return batch.entry();
        }
        return rewritten;
    }

    /** Later cleanings will not know that these records are superseded, so the tombstones must record it. */
    private void pinSuccessors(BatchView batch) {
        for (var records = RecordReader.of(batch); records.next(); ) {
            var key = records.key();
            long successor = key == null ? -1 : latest.latest(key);
            if (successor > batch.lastOffset()) {
                firstPinned = Math.min(firstPinned, successor);
                lastPinned = Math.max(lastPinned, successor);
            }
        }
    }

    /** A replica that has not cleaned this far may still have the deleted value, and would revive it as leader. */
    private boolean hasExpired(BatchView batch, long horizonMs) {
        return horizonMs != BatchRewrite.NO_HORIZON
                && scope.expiryMs >= horizonMs
                && batch.nextOffset() <= scope.markersEnd;
    }

    private boolean mayGoEarly(BatchView batch, long horizonMs) {
        return batch.nextOffset() <= scope.tombstonesEnd
                && !batch.isIdempotent()
                && horizonMs != BatchRewrite.NO_HORIZON
                && horizonMs != Long.MAX_VALUE;
    }

    /** Shows a follower that was restored from an older copy that it has missed the batch. */
    private static ByteBuffer markedFiller(BatchView batch) {
        ByteBuffer filler = BatchRewrite.filler(batch, batch.lastOffset());
        BatchPatch.lastMarkerOffset(BatchView.at(filler, 0), batch.lastOffset());
        return filler;
    }

    private @Nullable ByteBuffer emptied(BatchView batch) {
        if (!batch.isIdempotent() || !isNeededByProducerState.test(batch.baseOffset())) {
            return null;
        }
        return batch.recordCount() == 0 ? batch.entry() : BatchRewrite.emptied(batch);
    }

    @Override
    public long expiredTombstonesEnd() {
        return expiredTombstonesEnd;
    }

    long recordsRead() {
        return recordsRead;
    }

    long recordsKept() {
        return recordsKept;
    }

    long keyless() {
        return keyless;
    }

    /** The batches retained unchanged because their records cannot be parsed. */
    long unreadable() {
        return unreadable;
    }
}
