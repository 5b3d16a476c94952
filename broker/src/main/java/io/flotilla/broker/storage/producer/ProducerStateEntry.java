package io.flotilla.broker.storage.producer;

import io.flotilla.broker.storage.producer.ProducerStateBudget.Owner;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One producer's epoch, last five batches (oldest first), open transaction and last marker in one log. */
public final class ProducerStateEntry {
    static final int BATCHES_MAX = 5;
    static final int BYTES = Integer.BYTES * 2 + Long.BYTES + BATCHES_MAX * (Integer.BYTES * 2 + Long.BYTES);

    /** What a snapshot with transactions adds to each entry. */
    static final int TRANSACTION_BYTES = 3 * Long.BYTES + Integer.BYTES + 1;

    /** The heap of an entry with one batch, and of its slot in the log's list, with compressed pointers. */
    static final int HEAP_BYTES = 62;

    private static final int HISTORY_HEAP_BYTES = 136;
    private static final int TRANSACTION_HEAP_BYTES = 88;

    private static final long NONE = -1;
    /** Never modified. */
    private static final History NO_HISTORY = new History();

    /** What a producer that wrote a single batch, as most short-lived ones do, does not need. */
    private static final class History {
        /** The sequences and base offset of each batch before the last, oldest first. */
        final long[] batches = new long[2 * (BATCHES_MAX - 1)];

        int count;
        long firstOpenOffset = NONE;
        long markerOffset = NONE;
        long markerNumber;
        int coordinatorEpoch = -1;
        /** The last batch is a marker that raised the epoch, so no batch of this producer can be a duplicate. */
        boolean fenced;
    }

    private final long producerId;
    private int epoch;
    /** The append time of the producer's last batch, on the clock of the leader that appended it. */
    private long lastAppendMs;
    /** Of the last batch: the base sequence in the upper half, and the last sequence in the lower. */
    private long sequences;
    /** Of the last batch; -1 if the epoch has none. */
    private long baseOffset = NONE;

    private History history = NO_HISTORY;
    private @Nullable Owner owner;

    ProducerStateEntry(long producerId, int epoch) {
        this.producerId = producerId;
        this.epoch = epoch;
    }

    long producerId() {
        return producerId;
    }

    @Nullable
    Owner owner() {
        return owner;
    }

    void setOwner(@Nullable Owner owner) {
        this.owner = owner;
    }

    int heapBytes() {
        return heapBytes(history != NO_HISTORY, hasOpenTransaction() || markerOffset() != NONE);
    }

    static int heapBytes(boolean severalBatches, boolean transactional) {
        return HEAP_BYTES
                + (severalBatches || transactional ? HISTORY_HEAP_BYTES : 0)
                + (transactional ? TRANSACTION_HEAP_BYTES : 0);
    }

    /** From when no retry is expected. The coordinator rejects those of a fenced producer. */
    long evictableAtMs(long idleMinMs) {
        return hasOpenTransaction() ? Long.MAX_VALUE : lastAppendMs + (isFenced() ? 0 : idleMinMs);
    }

    private History writableHistory() {
        if (history == NO_HISTORY) {
            history = new History();
        }
        return history;
    }

    private int count() {
        return baseOffset == NONE ? 0 : history.count + 1;
    }

    private long sequencesOf(int batch) {
        return batch < history.count ? history.batches[2 * batch] : sequences;
    }

    private int baseSequenceOf(int batch) {
        return (int) (sequencesOf(batch) >> Integer.SIZE);
    }

    private int lastSequenceOf(int batch) {
        return (int) sequencesOf(batch);
    }

    private long baseOffsetOf(int batch) {
        return batch < history.count ? history.batches[2 * batch + 1] : baseOffset;
    }

    private void addBatch(long newSequences, long newBaseOffset) {
        if (baseOffset != NONE) {
            long[] earlier = writableHistory().batches;
            if (count() == BATCHES_MAX) {
                System.arraycopy(earlier, 2, earlier, 0, earlier.length - 2);
                history.count--;
            }
            earlier[2 * history.count] = sequences;
            earlier[2 * history.count + 1] = baseOffset;
            history.count++;
        }
        sequences = newSequences;
        baseOffset = newBaseOffset;
    }

    private void startEpoch(int newEpoch) {
        epoch = newEpoch;
        baseOffset = NONE;
        writableHistory().count = 0;
    }

    public int epoch() {
        return epoch;
    }

    /** The base offset of the producer's last batch or marker. */
    long lastBaseOffset() {
        return Math.max(history.markerOffset, baseOffset);
    }

    public boolean hasOpenTransaction() {
        return history.firstOpenOffset != NONE;
    }

    /** The first offset of the open transaction, whose epoch is {@link #epoch}; -1 if there is none. */
    public long firstOpenOffset() {
        return history.firstOpenOffset;
    }

    /** The offset of the last marker; -1 if there is none. */
    public long markerOffset() {
        return history.markerOffset;
    }

    /** The highest transaction number of any marker; 0 if there is none. */
    public long markerNumber() {
        return history.markerNumber;
    }

    /** The coordinator epoch of the last marker; -1 if there is none. */
    public int coordinatorEpoch() {
        return history.coordinatorEpoch;
    }

    boolean isFenced() {
        return history.fenced;
    }

    /** The last sequence in the current epoch; -1 if the epoch has no batch. */
    public int lastSequence() {
        return count() == 0 ? BatchLayout.NO_SEQUENCE : lastSequenceOf(count() - 1);
    }

    public long lastAppendMs() {
        return lastAppendMs;
    }

    /** Sequence that the next batch of the same epoch must begin with. */
    public int nextSequence() {
        return (lastSequence() + 1) & Integer.MAX_VALUE;
    }

    /** A copy with only the batches and the marker that end below the offset; null if there are none. */
    @Nullable
    ProducerStateEntry below(long offset) {
        var copy = new ProducerStateEntry(producerId, epoch);
        copy.lastAppendMs = lastAppendMs;
        for (int i = 0; i < count() && lastOffset(i) < offset; i++) {
            copy.addBatch(sequencesOf(i), baseOffsetOf(i));
        }
        History kept = copy.writableHistory();
        kept.firstOpenOffset = firstOpenOffset() < offset ? firstOpenOffset() : NONE;
        kept.coordinatorEpoch = coordinatorEpoch();
        if (markerOffset() < offset) {
            kept.markerOffset = markerOffset();
            kept.markerNumber = markerNumber();
            kept.fenced = isFenced();
        }
        return copy.lastBaseOffset() == NONE ? null : copy;
    }

    private long lastOffset(int batch) {
        return baseOffsetOf(batch) + ((lastSequenceOf(batch) - baseSequenceOf(batch)) & Integer.MAX_VALUE);
    }

    long lastSparseSequence() {
        return count() == 0 ? SparseSequence.NONE : SparseSequence.of(epoch, baseSequenceOf(count() - 1));
    }

    /**
     * Base offset of the oldest cached batch at or above the sequence, which must not exceed the last one. Searches
     * backwards, because sequences start over if a leader had forgotten the producer.
     */
    long ceilingOffset(long sparseSequence) {
        int i = count() - 1;
        while (i > 0
                && baseSequenceOf(i - 1) < baseSequenceOf(i)
                && SparseSequence.of(epoch, baseSequenceOf(i - 1)) >= sparseSequence) {
            i--;
        }
        return baseOffsetOf(i);
    }

    void append(BatchView batch) {
        if (batch.producerEpoch() != epoch) {
            startEpoch(batch.producerEpoch());
        }
        addBatch(
                ((long) batch.baseSequence() << Integer.SIZE) | Integer.toUnsignedLong(batch.lastSequence()),
                batch.baseOffset());
        lastAppendMs = batch.appendTimeMs();
        if (isFenced()) {
            history.fenced = false;
        }
        if (batch.isTransactional() && !hasOpenTransaction()) {
            writableHistory().firstOpenOffset = batch.baseOffset();
        }
    }

    void appendMarker(BatchView batch) {
        var marker = TransactionMarker.of(batch);
        if (marker.producerEpoch() > epoch) {
            startEpoch(marker.producerEpoch());
        }
        writableHistory().firstOpenOffset = NONE;
        history.markerOffset = batch.baseOffset();
        history.markerNumber = Math.max(history.markerNumber, marker.number());
        history.coordinatorEpoch = marker.coordinatorEpoch();
        history.fenced = count() == 0;
        lastAppendMs = batch.appendTimeMs();
    }

    /** The batch with exactly these sequences among the last five, null without one. */
    SequenceCheckResult.@Nullable Duplicate findDuplicate(int baseSequence, int lastSequence) {
        for (int i = count() - 1; i >= 0; i--) {
            if (baseSequenceOf(i) == baseSequence && lastSequenceOf(i) == lastSequence) {
                return new SequenceCheckResult.Duplicate(baseOffsetOf(i), lastOffset(i));
            }
        }
        return null;
    }

    /** Offsets at which the last batches begin, oldest first. */
    public List<Long> baseOffsets() {
        return IntStream.range(0, count()).mapToObj(this::baseOffsetOf).toList();
    }

    /** The batches, oldest first, each as {@code baseSequence-lastSequence@baseOffset}. */
    public List<String> batches() {
        return IntStream.range(0, count())
                .mapToObj(i -> baseSequenceOf(i) + "-" + lastSequenceOf(i) + "@" + baseOffsetOf(i))
                .toList();
    }

    void writeTo(ByteBuffer target, boolean withTransactions) {
        target.putInt(epoch).putInt(count()).putLong(lastAppendMs);
        for (int i = 0; i < BATCHES_MAX; i++) {
            target.putLong(i < count() ? sequencesOf(i) : 0).putLong(i < count() ? baseOffsetOf(i) : 0);
        }
        if (withTransactions) {
            target.putLong(history.firstOpenOffset)
                    .putLong(history.markerOffset)
                    .putLong(history.markerNumber)
                    .putInt(history.coordinatorEpoch)
                    .put((byte) (history.fenced ? 1 : 0));
        }
    }

    static ProducerStateEntry readFrom(long producerId, ByteBuffer source, boolean withTransactions) {
        var entry = new ProducerStateEntry(producerId, source.getInt());
        int count = source.getInt();
        if (count < (withTransactions ? 0 : 1) || count > BATCHES_MAX) {
            throw new IllegalArgumentException("a producer has " + count + " batches");
        }
        entry.lastAppendMs = source.getLong();
        for (int i = 0; i < count; i++) {
            entry.addBatch(source.getLong(), source.getLong());
        }
        source.position(source.position() + (BATCHES_MAX - count) * 2 * Long.BYTES);
        if (withTransactions) {
            History read = entry.writableHistory();
            read.firstOpenOffset = source.getLong();
            read.markerOffset = source.getLong();
            read.markerNumber = source.getLong();
            read.coordinatorEpoch = source.getInt();
            read.fenced = source.get() != 0;
            if (read.count == 0 && read.firstOpenOffset == NONE && read.markerOffset == NONE) {
                entry.history = NO_HISTORY;
            }
        }
        return entry;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProducerStateEntry that
                && that.producerId == producerId
                && that.epoch == epoch
                && that.lastAppendMs == lastAppendMs
                && that.firstOpenOffset() == firstOpenOffset()
                && that.markerOffset() == markerOffset()
                && that.markerNumber() == markerNumber()
                && that.batches().equals(batches());
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(producerId) + epoch;
    }

    @Override
    public String toString() {
        return "producer " + producerId + ", epoch " + epoch + ", batches " + batches()
                + (hasOpenTransaction() ? ", transaction open from " + firstOpenOffset() : "");
    }
}
