package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.BatchRewrite;
import io.flotilla.model.record.payload.RecordReader;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Removes the records that share groups have finished. Keeps transaction markers and transactional bits, because other
 * batches of the transaction may be in segments that are not cleaned.
 */
record FinishedFilter(FinishedOffsets finished, LongPredicate isNeededByProducerState, boolean keepEncoding)
        implements BatchFilter {
    @Override
    public @Nullable ByteBuffer filter(BatchView batch, AbortedTransactions aborted) {
        long unfinished = finished.unfinishedIn(batch.baseOffset(), batch.nextOffset());
        if (batch.isControl() || unfinished == batch.nextOffset() - batch.baseOffset()) {
            return batch.entry();
        }
        try {
            BitSet kept = unfinished == 0 ? new BitSet() : unfinishedRecords(batch);
            if (kept.isEmpty()) {
                boolean needed = batch.isIdempotent() && isNeededByProducerState.test(batch.baseOffset());
                return needed ? BatchRewrite.emptied(batch) : null;
            }
            ByteBuffer rewritten = kept.cardinality() == batch.recordCount()
                    ? null
                    : BatchRewrite.compact(batch, kept, batch.deleteHorizonMs(), keepEncoding);
            return rewritten == null ? batch.entry() : rewritten;
        } catch (CorruptBatchException e) { // malformed by the producer
            return batch.entry();
        }
    }

    private BitSet unfinishedRecords(BatchView batch) {
        var kept = new BitSet();
        var records = RecordReader.of(batch);
        for (int i = 0; records.next(); i++) {
            kept.set(i, !finished.contains(records.offset()));
        }
        return kept;
    }
}
