package io.flotilla.broker.storage.segment;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** The sparse offset and time index of a segment, rebuildable from it. One writer, concurrent readers. */
public final class OffsetIndex {
    static final int ENTRY_BYTES = 16;
    static final int THINNED_CAPACITY_MIN = 32;

    private static final int FIRST_CAPACITY = 8;

    /** The arrays are replaced when they grow; entries below {@code count} never change. */
    private record Entries(int[] relativeOffsets, int[] positions, long[] newestBeforeMs) {
        Entries(int capacity) {
            this(new int[capacity], new int[capacity], new long[capacity]);
        }

        Entries grown() {
            int capacity = positions.length * 2;
            return new Entries(
                    Arrays.copyOf(relativeOffsets, capacity),
                    Arrays.copyOf(positions, capacity),
                    Arrays.copyOf(newestBeforeMs, capacity));
        }
    }

    private final int intervalBytes;
    private volatile Entries entries = new Entries(FIRST_CAPACITY);
    private volatile int count;

    private final MarkerIndex markers;

    public OffsetIndex(int intervalBytes) {
        this(intervalBytes, new MarkerIndex());
    }

    private OffsetIndex(int intervalBytes, MarkerIndex markers) {
        this.intervalBytes = intervalBytes;
        this.markers = markers;
    }

    /** Loaded and evicted with this index. */
    MarkerIndex markers() {
        return markers;
    }

    /** Indexes a batch unless it is within the index interval. The timestamp is the largest of all earlier batches. */
    public void maybeAppend(int relativeOffset, int position, long newestBeforeMs) {
        int size = count;
        var current = entries;
        if (size > 0 && position - current.positions[size - 1] < intervalBytes) {
            return;
        }
        if (size == current.positions.length) {
            current = current.grown();
            entries = current;
        }
        current.relativeOffsets[size] = relativeOffset;
        current.positions[size] = position;
        current.newestBeforeMs[size] = newestBeforeMs;
        count = size + 1;
    }

    /** Position of the last entry at or below the offset; 0 if none. */
    public int positionAtOrBelow(long relativeOffset) {
        int size = count;
        var current = entries;
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (current.relativeOffsets[middle] <= relativeOffset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? 0 : current.positions[low - 1];
    }

    /** Position of the last entry at or below both the offset and the position; 0 if none. */
    public int positionAtOrBelow(long relativeOffset, int position) {
        int byOffset = positionAtOrBelow(relativeOffset);
        if (byOffset <= position) {
            return byOffset;
        }
        int size = count;
        var current = entries;
        int last = lastAtOrBefore(current, size, position);
        return last < 0 ? 0 : current.positions[last];
    }

    private static int lastAtOrBefore(Entries entries, int size, int position) {
        int at = Arrays.binarySearch(entries.positions, 0, size, position);
        return at >= 0 ? at : -at - 2;
    }

    /** Relative offset of the last entry at or before the position; 0 if none. */
    public int offsetAtOrBefore(long position) {
        int size = count;
        var current = entries;
        int last = lastAtOrBefore(current, size, (int) Math.min(position, Integer.MAX_VALUE));
        return last < 0 ? 0 : current.relativeOffsets[last];
    }

    /** The largest timestamp preceding the last entry at or before the position. */
    public long maxTimestampBefore(int position) {
        int size = count;
        var current = entries;
        int last = lastAtOrBefore(current, size, position);
        return last < 0 ? LogSegment.NO_TIMESTAMP : current.newestBeforeMs[last];
    }

    /** Where to start looking for the first batch with a timestamp at or after the given one. */
    public int positionBefore(long timestampMs) {
        int size = count;
        var current = entries;
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (current.newestBeforeMs[middle] < timestampMs) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? 0 : current.positions[low - 1];
    }

    /** A copy for the segment truncated to this position and end offset. */
    OffsetIndex truncatedTo(int position, long endOffset) {
        var cut = new OffsetIndex(intervalBytes, markers.truncatedTo(endOffset));
        var current = entries;
        for (int i = 0; i < count && current.positions[i] < position; i++) {
            cut.maybeAppend(current.relativeOffsets[i], current.positions[i], current.newestBeforeMs[i]);
        }
        return cut;
    }

    /**
     * A copy with this capacity. A quarter holds the last entries, which most reads use, and up to half the first entry
     * of each stretch of the segment. Stretches are powers of two, so that thinning again keeps the gaps even.
     */
    OffsetIndex thinnedTo(int capacity) {
        var thinned = new OffsetIndex(intervalBytes, markers);
        thinned.entries = new Entries(capacity);
        var current = entries;
        int[] positions = current.positions;
        int shift = 0;
        while (positions[count - 1] >> shift >= capacity / 2) {
            shift++;
        }
        for (int i = 0; i < count; i++) {
            if (i == 0 || i >= count - capacity / 4 || positions[i] >> shift != positions[i - 1] >> shift) {
                thinned.maybeAppend(current.relativeOffsets[i], positions[i], current.newestBeforeMs[i]);
            }
        }
        return thinned;
    }

    int capacity() {
        return entries.positions.length;
    }

    public int count() {
        return count;
    }

    public interface Visitor {
        void entry(int relativeOffset, int position, long newestBeforeMs);
    }

    public void forEach(Visitor visitor) {
        int size = count;
        var current = entries;
        for (int i = 0; i < size; i++) {
            visitor.entry(current.relativeOffsets[i], current.positions[i], current.newestBeforeMs[i]);
        }
    }

    /** Whether the entries are strictly increasing and within a segment of this size. */
    boolean fits(int sizeBytes) {
        int relativeOffset = -1;
        int position = -1;
        for (int i = 0; i < count; i++) {
            if (entries.relativeOffsets[i] <= relativeOffset || entries.positions[i] <= position) {
                return false;
            }
            relativeOffset = entries.relativeOffsets[i];
            position = entries.positions[i];
        }
        return position < sizeBytes;
    }

    void writeTo(ByteBuffer target) {
        forEach((relativeOffset, position, newestBeforeMs) ->
                target.putInt(relativeOffset).putInt(position).putLong(newestBeforeMs));
    }

    /** Reads what {@link #writeTo} wrote, up to the buffer's limit. */
    static OffsetIndex readFrom(ByteBuffer source, int intervalBytes, MarkerIndex markers) {
        var index = new OffsetIndex(intervalBytes, markers);
        int count = source.remaining() / ENTRY_BYTES;
        var entries = new Entries(Math.max(FIRST_CAPACITY, count));
        for (int i = 0; i < count; i++) {
            entries.relativeOffsets[i] = source.getInt();
            entries.positions[i] = source.getInt();
            entries.newestBeforeMs[i] = source.getLong();
        }
        index.entries = entries;
        index.count = count;
        return index;
    }
}
