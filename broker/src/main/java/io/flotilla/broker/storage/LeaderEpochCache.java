package io.flotilla.broker.storage;

import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.error.Invariant;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The start offset of each leader epoch in the log (KIP-101, KIP-279). Always equals the result of replaying the
 * batches, except that a log emptied by retention keeps its latest epoch, so replicas that end there do not appear to
 * diverge. Owned by the partition loop.
 */
public final class LeaderEpochCache {
    /** An epoch that has batches in the log, and the offset of the first. */
    public record EpochEntry(int epoch, long startOffset) {}

    private static final int START_BYTES = Integer.BYTES + Long.BYTES;

    /** Strictly increasing in epoch and offset. */
    private final ArrayList<EpochEntry> starts = new ArrayList<>();

    public LeaderEpochCache copy() {
        var copy = new LeaderEpochCache();
        copy.starts.addAll(starts);
        return copy;
    }

    /** Every epoch with its first offset, oldest first. */
    public List<EpochEntry> starts() {
        return List.copyOf(starts);
    }

    /** The epoch of the last batch, even if retention has deleted it; {@link EpochEnd#NO_EPOCH} if unknown. */
    public int latest() {
        return starts.isEmpty()
                ? EpochEnd.NO_EPOCH
                : starts.get(starts.size() - 1).epoch();
    }

    /** Epoch of the batch that holds the offset; {@link EpochEnd#NO_EPOCH} below the first batch. */
    public int epochAt(long offset) {
        for (int i = starts.size() - 1; i >= 0; i--) {
            if (starts.get(i).startOffset() <= offset) {
                return starts.get(i).epoch();
            }
        }
        return EpochEnd.NO_EPOCH;
    }

    /** The largest epoch at or below the requested one, and its end offset (R1). */
    public EpochEnd endOffsetFor(int requestedEpoch, long logStart, long logEnd) {
        for (int i = starts.size() - 1; i >= 0; i--) {
            if (starts.get(i).epoch() <= requestedEpoch) {
                long end = i + 1 < starts.size() ? starts.get(i + 1).startOffset() : logEnd;
                return new EpochEnd(starts.get(i).epoch(), end);
            }
        }
        return new EpochEnd(EpochEnd.NO_EPOCH, logStart);
    }

    /** Records a batch of {@code epoch} at {@code offset}. Epochs never decrease. */
    public void assign(int epoch, long offset) {
        int latest = latest();
        if (epoch == latest) {
            return;
        }
        Invariant.check(epoch > latest, "a batch of epoch %d at offset %d follows epoch %d", epoch, offset, latest);
        starts.add(new EpochEntry(epoch, offset));
    }

    /** Removes epochs that start at or after the new log end offset. */
    void truncateTo(long logEnd) {
        while (!starts.isEmpty() && starts.get(starts.size() - 1).startOffset() >= logEnd) {
            starts.remove(starts.size() - 1);
        }
    }

    /** Removes epochs that end at or before the new log start offset, and clamps the next one to it. */
    void truncateFromStart(long logStart, long logEnd) {
        while (starts.size() > 1 && starts.get(1).startOffset() <= logStart) {
            starts.remove(0);
        }
        if (!starts.isEmpty() && starts.get(0).startOffset() < logStart) {
            starts.set(0, new EpochEntry(starts.get(0).epoch(), logStart));
        }
    }

    void clear() {
        starts.clear();
    }

    /** Serializes the cache, which covers every batch below {@code coveredTo}. */
    public ByteBuffer encode(long coveredTo) {
        var bytes =
                ByteBuffer.allocate(Long.BYTES + starts.size() * START_BYTES).putLong(coveredTo);
        starts.forEach(start -> bytes.putInt(start.epoch()).putLong(start.startOffset()));
        return bytes.flip();
    }

    /** A decoded cache, which covers every batch below {@code coveredTo}. */
    public record Restored(LeaderEpochCache history, long coveredTo) {
        /** False if the epochs of the first batches from {@code logStart} on had been removed when it was written. */
        boolean reachesBackTo(long logStart) {
            return coveredTo <= logStart
                    || (!history.starts.isEmpty() && history.starts.get(0).startOffset() <= logStart);
        }
    }

    /** Reads what {@link #encode} wrote; null if malformed. */
    public static @Nullable Restored decode(ByteBuffer bytes) {
        if (bytes.remaining() < Long.BYTES || (bytes.remaining() - Long.BYTES) % START_BYTES != 0) {
            return null;
        }
        long coveredTo = bytes.getLong();
        var history = new LeaderEpochCache();
        while (bytes.hasRemaining()) {
            var start = new EpochEntry(bytes.getInt(), bytes.getLong());
            if (start.epoch() <= history.latest()) {
                return null;
            }
            history.starts.add(start);
        }
        return new Restored(history, coveredTo);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LeaderEpochCache history && history.starts.equals(starts);
    }

    @Override
    public int hashCode() {
        return starts.hashCode();
    }

    @Override
    public String toString() {
        return starts.toString();
    }
}
