package io.flotilla.sim.check;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The valid, contiguous batches of a log, parsed directly from its files as recovery would find them. Immutable; a log
 * that has only grown shares its batches with the previous snapshot.
 */
public final class StoredLog {
    /** A missing or empty log. */
    public static final StoredLog EMPTY = new StoredLog(0, new ArrayList<>(), 0);

    private final long logStart;
    /** Shared with later snapshots, which append after {@code count}. */
    private final ArrayList<StoredBatch> shared;

    private final int count;

    private StoredLog(long logStart, ArrayList<StoredBatch> shared, int count) {
        this.logStart = logStart;
        this.shared = shared;
        this.count = count;
    }

    /**
     * Reads segments in order.
     *
     * @param baseOffsets of the segments, ascending
     * @param contents the bytes of each segment
     */
    public static StoredLog of(List<Long> baseOffsets, List<byte[]> contents) {
        long start = baseOffsets.isEmpty() ? 0 : baseOffsets.get(0);
        ArrayList<StoredBatch> found = new ArrayList<>();
        long next = start;
        for (int i = 0; i < baseOffsets.size() && baseOffsets.get(i) == next; i++) {
            next = read(contents.get(i), next, found);
        }
        return new StoredLog(start, found, found.size());
    }

    private static long read(byte[] content, long from, List<StoredBatch> into) {
        ByteBuffer bytes = ByteBuffer.wrap(content);
        long next = from;
        int position = 0;
        while (position < bytes.limit() && BatchCheck.stored(bytes, position, bytes.limit()) == null) {
            BatchView view = BatchView.at(bytes, position);
            if (view.baseOffset() != next) {
                break;
            }
            into.add(new StoredBatch(view));
            next = view.nextOffset();
            position = view.end();
        }
        return next;
    }

    /**
     * Returns this log extended by bytes appended to its last segment, or to a new one.
     *
     * @param base the base offset of that segment
     * @param more the bytes after those already parsed
     */
    public StoredLog grown(long base, byte[] more) {
        if (end() < base) {
            return this;
        }
        ArrayList<StoredBatch> all = shared.size() == count ? shared : new ArrayList<>(shared.subList(0, count));
        read(more, end(), all);
        return new StoredLog(logStart, all, all.size());
    }

    /** The total size in bytes of the batches that start at or after the offset. */
    public long bytesIn(long base) {
        long bytes = 0;
        for (int i = count - 1; i >= 0 && shared.get(i).baseOffset() >= base; i--) {
            bytes += shared.get(i).sizeBytes();
        }
        return bytes;
    }

    /** A token that is the same object while the log only grows, so that checks can resume where they stopped. */
    public Object lineage() {
        return shared;
    }

    /** The base offset of the first segment. */
    public long logStart() {
        return logStart;
    }

    /** The batches in offset order, without gaps. */
    public List<StoredBatch> batches() {
        return Collections.unmodifiableList(shared.subList(0, count));
    }

    public int size() {
        return count;
    }

    public StoredBatch get(int index) {
        return shared.get(index);
    }

    /** Offset after the last batch. */
    public long end() {
        return count == 0 ? logStart : shared.get(count - 1).nextOffset();
    }

    /** The batch that holds the offset. */
    public Optional<StoredBatch> at(long offset) {
        int index = indexOf(offset);
        return index < count && shared.get(index).baseOffset() <= offset
                ? Optional.of(shared.get(index))
                : Optional.empty();
    }

    /** Index in {@link #batches} of the batch that holds the offset, or of the first one after it. */
    public int indexOf(long offset) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (shared.get(middle).nextOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
