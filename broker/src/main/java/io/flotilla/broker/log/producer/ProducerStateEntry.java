package io.flotilla.broker.log.producer;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One producer's epoch, last five batches (oldest first), open transaction and last marker in one log. */
public final class ProducerStateEntry {
    static final int BATCHES_MAX = 5;
    static final int BYTES = Integer.BYTES * 2 + Long.BYTES + BATCHES_MAX * (Integer.BYTES * 2 + Long.BYTES);

    /** What a snapshot with transactions adds to each entry. */
    static final int TRANSACTION_BYTES = 3 * Long.BYTES + Integer.BYTES + 1;

    private static final long NONE = -1;

    private int epoch;
    private int count;
    /** The append time of the producer's last batch, on the clock of the leader that appended it. */
    private long lastAppendMs;

    private final int[] baseSequences = new int[BATCHES_MAX];
    private final int[] lastSequences = new int[BATCHES_MAX];
    private final long[] baseOffsets = new long[BATCHES_MAX];

    private long firstOpenOffset = NONE;
    private long markerOffset = NONE;
    private long markerNumber;
    private int coordinatorEpoch = -1;
    /** The last batch is a marker that raised the epoch, so no batch of this producer can be a duplicate. */
    private boolean fenced;

    ProducerStateEntry(int epoch) {
        this.epoch = epoch;
    }

    public int epoch() {
        return epoch;
    }

    /** The base offset of the producer's last batch or marker. */
    long lastBaseOffset() {
        return Math.max(markerOffset, count == 0 ? NONE : baseOffsets[count - 1]);
    }

    public boolean hasOpenTransaction() {
        return firstOpenOffset != NONE;
    }

    /** The first offset of the open transaction, whose epoch is {@link #epoch}; -1 if there is none. */
    public long firstOpenOffset() {
        return firstOpenOffset;
    }

    /** The offset of the last marker; -1 if there is none. */
    public long markerOffset() {
        return markerOffset;
    }

    /** The highest transaction number of any marker; 0 if there is none. */
    public long markerNumber() {
        return markerNumber;
    }

    /** The coordinator epoch of the last marker; -1 if there is none. */
    public int coordinatorEpoch() {
        return coordinatorEpoch;
    }

    boolean isFenced() {
        return fenced;
    }

    /** The last sequence in the current epoch; -1 if the epoch has no batch. */
    public int lastSequence() {
        return count == 0 ? BatchLayout.NO_SEQUENCE : lastSequences[count - 1];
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
        var bytes = ByteBuffer.allocate(BYTES + TRANSACTION_BYTES);
        writeTo(bytes, true);
        var copy = readFrom(bytes.flip(), true);
        copy.firstOpenOffset = firstOpenOffset < offset ? firstOpenOffset : NONE;
        if (markerOffset >= offset) {
            copy.markerOffset = NONE;
            copy.markerNumber = 0;
            copy.fenced = false;
        }
        while (copy.count > 0 && lastOffset(copy.count - 1) >= offset) {
            copy.count--;
        }
        return copy.count == 0 && copy.markerOffset == NONE ? null : copy;
    }

    private long lastOffset(int batch) {
        return baseOffsets[batch] + ((lastSequences[batch] - baseSequences[batch]) & Integer.MAX_VALUE);
    }

    long lastSparseSequence() {
        return count == 0 ? SparseSequence.NONE : SparseSequence.of(epoch, baseSequences[count - 1]);
    }

    /**
     * Base offset of the oldest cached batch at or above the sequence, which must not exceed the last one. Searches
     * backwards, because sequences start over if a leader had forgotten the producer.
     */
    long ceilingOffset(long sparseSequence) {
        int i = count - 1;
        while (i > 0
                && baseSequences[i - 1] < baseSequences[i]
                && SparseSequence.of(epoch, baseSequences[i - 1]) >= sparseSequence) {
            i--;
        }
        return baseOffsets[i];
    }

    void append(BatchView batch) {
        if (batch.producerEpoch() != epoch) {
            epoch = batch.producerEpoch();
            count = 0;
        }
        if (count == BATCHES_MAX) {
            System.arraycopy(baseSequences, 1, baseSequences, 0, BATCHES_MAX - 1);
            System.arraycopy(lastSequences, 1, lastSequences, 0, BATCHES_MAX - 1);
            System.arraycopy(baseOffsets, 1, baseOffsets, 0, BATCHES_MAX - 1);
            count--;
        }
        baseSequences[count] = batch.baseSequence();
        lastSequences[count] = batch.lastSequence();
        baseOffsets[count] = batch.baseOffset();
        count++;
        lastAppendMs = batch.appendTimeMs();
        fenced = false;
        if (batch.isTransactional() && !hasOpenTransaction()) {
            firstOpenOffset = batch.baseOffset();
        }
    }

    void appendMarker(BatchView batch) {
        var marker = TransactionMarker.of(batch);
        if (marker.producerEpoch() > epoch) {
            epoch = marker.producerEpoch();
            count = 0;
        }
        firstOpenOffset = NONE;
        markerOffset = batch.baseOffset();
        markerNumber = Math.max(markerNumber, marker.number());
        coordinatorEpoch = marker.coordinatorEpoch();
        fenced = count == 0;
        lastAppendMs = batch.appendTimeMs();
    }

    /** The batch with exactly these sequences among the last five, null without one. */
    SequenceCheckResult.@Nullable Duplicate findDuplicate(int baseSequence, int lastSequence) {
        for (int i = count - 1; i >= 0; i--) {
            if (baseSequences[i] == baseSequence && lastSequences[i] == lastSequence) {
                return new SequenceCheckResult.Duplicate(baseOffsets[i], lastOffset(i));
            }
        }
        return null;
    }

    /** Offsets at which the last batches begin, oldest first. */
    public List<Long> baseOffsets() {
        return Arrays.stream(baseOffsets, 0, count).boxed().toList();
    }

    /** The batches, oldest first, each as {@code baseSequence-lastSequence@baseOffset}. */
    public List<String> batches() {
        return IntStream.range(0, count)
                .mapToObj(i -> baseSequences[i] + "-" + lastSequences[i] + "@" + baseOffsets[i])
                .toList();
    }

    void writeTo(ByteBuffer target, boolean withTransactions) {
        target.putInt(epoch).putInt(count).putLong(lastAppendMs);
        for (int i = 0; i < BATCHES_MAX; i++) {
            target.putInt(baseSequences[i]).putInt(lastSequences[i]).putLong(baseOffsets[i]);
        }
        if (withTransactions) {
            target.putLong(firstOpenOffset)
                    .putLong(markerOffset)
                    .putLong(markerNumber)
                    .putInt(coordinatorEpoch)
                    .put((byte) (fenced ? 1 : 0));
        }
    }

    static ProducerStateEntry readFrom(ByteBuffer source, boolean withTransactions) {
        var entry = new ProducerStateEntry(source.getInt());
        entry.count = source.getInt();
        if (entry.count < (withTransactions ? 0 : 1) || entry.count > BATCHES_MAX) {
            throw new IllegalArgumentException("a producer has " + entry.count + " batches");
        }
        entry.lastAppendMs = source.getLong();
        for (int i = 0; i < BATCHES_MAX; i++) {
            entry.baseSequences[i] = source.getInt();
            entry.lastSequences[i] = source.getInt();
            entry.baseOffsets[i] = source.getLong();
        }
        if (withTransactions) {
            entry.firstOpenOffset = source.getLong();
            entry.markerOffset = source.getLong();
            entry.markerNumber = source.getLong();
            entry.coordinatorEpoch = source.getInt();
            entry.fenced = source.get() != 0;
        }
        return entry;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProducerStateEntry that
                && that.epoch == epoch
                && that.count == count
                && that.lastAppendMs == lastAppendMs
                && that.firstOpenOffset == firstOpenOffset
                && that.markerOffset == markerOffset
                && that.markerNumber == markerNumber
                && Arrays.equals(that.baseSequences, 0, count, baseSequences, 0, count)
                && Arrays.equals(that.lastSequences, 0, count, lastSequences, 0, count)
                && Arrays.equals(that.baseOffsets, 0, count, baseOffsets, 0, count);
    }

    @Override
    public int hashCode() {
        return 31 * epoch + count;
    }

    @Override
    public String toString() {
        return "epoch " + epoch + ", sequences " + Arrays.toString(Arrays.copyOf(baseSequences, count)) + " to "
                + Arrays.toString(Arrays.copyOf(lastSequences, count)) + " at "
                + Arrays.toString(Arrays.copyOf(baseOffsets, count))
                + (hasOpenTransaction() ? ", transaction open from " + firstOpenOffset : "");
    }
}
