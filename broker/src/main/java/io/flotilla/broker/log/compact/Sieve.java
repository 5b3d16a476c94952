package io.flotilla.broker.log.compact;

import io.flotilla.model.record.BatchRewrite;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Filters the batches of one cleaning. Retains the latest record of each key, and tombstones until their delete
 * horizon. Removes records without a key. Not thread-safe.
 */
public final class Sieve {
    private final KeyOffsets latest;
    private final Scope scope;
    private final LongPredicate isRemembered;

    private long recordsRead;
    private long recordsKept;
    private long keyless;
    private long unreadable;

    /**
     * The range and times of a cleaning.
     *
     * @param start the log start offset; records below it are removed
     * @param end the first offset that the offset map does not cover; batches from here on are unchanged
     * @param nowMs milliseconds since the Unix epoch
     * @param expiryMs tombstones whose delete horizon is at or before this time are removed
     * @param deleteRetentionMs added to {@code nowMs} to set a new delete horizon
     */
    public record Scope(long start, long end, long nowMs, long expiryMs, long deleteRetentionMs) {
        long horizonMs() {
            long horizon = nowMs + deleteRetentionMs;
            return horizon < nowMs ? Long.MAX_VALUE : horizon;
        }
    }

    /**
     * The result for one batch.
     *
     * @param entry the retained batch; null if only its offsets remain
     */
    public record Sifted(@Nullable ByteBuffer entry) {
        private static final Sifted GONE = new Sifted(null);
    }

    /** @param isRemembered whether the producer state needs the batch with this base offset */
    public Sieve(KeyOffsets latest, Scope scope, LongPredicate isRemembered) {
        this.latest = latest;
        this.scope = scope;
        this.isRemembered = isRemembered;
    }

    /** Filters the next batch of the log. */
    public Sifted sift(BatchView batch) {
        if (batch.baseOffset() >= scope.end || batch.isControl()) {
            recordsRead += batch.recordCount();
            recordsKept += batch.recordCount();
            return asItIs(batch);
        }
        try {
            return siftRecords(batch);
        } catch (CorruptBatchException e) { // its producer's doing: no consumer reads it, nor do we
            unreadable++;
            return asItIs(batch);
        }
    }

    private Sifted siftRecords(BatchView batch) {
        long horizonMs = batch.deleteHorizonMs();
        var kept = new BitSet();
        boolean tombstones = false;
        int withoutKey = 0;
        var records = RecordReader.of(batch);
        for (int i = 0; records.next(); i++) {
            var key = records.key();
            withoutKey += key == null ? 1 : 0;
            boolean last = key != null && records.offset() >= scope.start && records.offset() >= latest.latest(key);
            boolean tombstone = records.value() == null;
            if (last && !(tombstone && isPast(horizonMs))) {
                kept.set(i);
                tombstones |= tombstone;
            }
        }
        int count = kept.cardinality();
        recordsRead += batch.recordCount();
        recordsKept += count;
        keyless += withoutKey;
        if (count == 0) {
            return emptied(batch);
        }
        long horizonToBe = !tombstones
                ? BatchRewrite.NO_HORIZON
                : horizonMs == BatchRewrite.NO_HORIZON ? scope.horizonMs() : horizonMs;
        if (count == batch.recordCount() && horizonToBe == horizonMs) {
            return asItIs(batch);
        }
        var rewritten = BatchRewrite.retainRecords(batch, kept, horizonToBe);
        return rewritten == null ? asItIs(batch) : new Sifted(rewritten);
    }

    private boolean isPast(long horizonMs) {
        return horizonMs != BatchRewrite.NO_HORIZON && scope.expiryMs >= horizonMs;
    }

    private Sifted emptied(BatchView batch) {
        if (!batch.isIdempotent() || !isRemembered.test(batch.baseOffset())) {
            return Sifted.GONE;
        }
        return batch.recordCount() == 0 ? asItIs(batch) : new Sifted(BatchRewrite.emptied(batch));
    }

    private static Sifted asItIs(BatchView batch) {
        return new Sifted(batch.entry());
    }

    /** The records in all batches so far. */
    public long recordsRead() {
        return recordsRead;
    }

    public long recordsKept() {
        return recordsKept;
    }

    /** The records removed because they have no key. */
    public long keyless() {
        return keyless;
    }

    /** The batches retained unchanged because their records cannot be parsed. */
    public long unreadable() {
        return unreadable;
    }
}
