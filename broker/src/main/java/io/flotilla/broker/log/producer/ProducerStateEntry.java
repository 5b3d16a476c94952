package io.flotilla.broker.log.producer;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.SparseSequence;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One producer's epoch and last five batches in one log, oldest first. */
public final class ProducerStateEntry {
    static final int BATCHES_MAX = 5;
    static final int BYTES = Integer.BYTES * 2 + Long.BYTES + BATCHES_MAX * (Integer.BYTES * 2 + Long.BYTES);

    private int epoch;
    private int count;
    /** The append time of the producer's last batch, on the clock of the leader that appended it. */
    private long lastAppendMs;

    private final int[] baseSequences = new int[BATCHES_MAX];
    private final int[] lastSequences = new int[BATCHES_MAX];
    private final long[] baseOffsets = new long[BATCHES_MAX];

    ProducerStateEntry(int epoch) {
        this.epoch = epoch;
    }

    public int epoch() {
        return epoch;
    }

    long lastBaseOffset() {
        return baseOffsets[count - 1];
    }

    public long lastAppendMs() {
        return lastAppendMs;
    }

    /** Sequence that the next batch of the same epoch must begin with. */
    public int nextSequence() {
        return (lastSequences[count - 1] + 1) & Integer.MAX_VALUE;
    }

    /** A copy with only the batches that end below the offset; null if there are none. */
    @Nullable
    ProducerStateEntry below(long offset) {
        var bytes = ByteBuffer.allocate(BYTES);
        writeTo(bytes);
        var copy = readFrom(bytes.flip());
        while (copy.count > 0 && lastOffset(copy.count - 1) >= offset) {
            copy.count--;
        }
        return copy.count == 0 ? null : copy;
    }

    private long lastOffset(int batch) {
        return baseOffsets[batch] + ((lastSequences[batch] - baseSequences[batch]) & Integer.MAX_VALUE);
    }

    long lastSparseSequence() {
        return SparseSequence.of(epoch, baseSequences[count - 1]);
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

    void writeTo(ByteBuffer target) {
        target.putInt(epoch).putInt(count).putLong(lastAppendMs);
        for (int i = 0; i < BATCHES_MAX; i++) {
            target.putInt(baseSequences[i]).putInt(lastSequences[i]).putLong(baseOffsets[i]);
        }
    }

    static ProducerStateEntry readFrom(ByteBuffer source) {
        var entry = new ProducerStateEntry(source.getInt());
        entry.count = source.getInt();
        if (entry.count < 1 || entry.count > BATCHES_MAX) {
            throw new IllegalArgumentException("a producer has " + entry.count + " batches");
        }
        entry.lastAppendMs = source.getLong();
        for (int i = 0; i < BATCHES_MAX; i++) {
            entry.baseSequences[i] = source.getInt();
            entry.lastSequences[i] = source.getInt();
            entry.baseOffsets[i] = source.getLong();
        }
        return entry;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProducerStateEntry that
                && that.epoch == epoch
                && that.count == count
                && that.lastAppendMs == lastAppendMs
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
                + Arrays.toString(Arrays.copyOf(baseOffsets, count));
    }
}
