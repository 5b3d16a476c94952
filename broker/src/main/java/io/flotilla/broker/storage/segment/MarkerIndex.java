package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * What a segment's transaction markers say: whether there are any, and which offsets they abort. It is stored with the
 * {@link OffsetIndex}, and rebuilt from the markers alone. One writer, concurrent readers.
 */
public final class MarkerIndex {
    /** The producer id, the transaction's first offset and the marker's offset. */
    private static final int FIELDS = 3;

    private static final long[] EMPTY = {};

    /** The aborts by marker offset. The array is replaced when it grows; entries below the count never change. */
    private volatile long[] aborts = EMPTY;

    private volatile Bounds bounds = Bounds.NONE;

    /**
     * The part that stays in memory when a segment's index is evicted.
     *
     * @param hasMarkers may stay true after a truncation has removed them
     * @param firstAbortedOffset the lowest offset that a marker aborts, possibly in an earlier segment
     * @param spanMax the largest distance from an aborted transaction's first offset to its marker
     */
    record Bounds(boolean hasMarkers, int aborts, long firstAbortedOffset, long spanMax) {
        static final Bounds NONE = new Bounds(false, 0, Long.MAX_VALUE, 0);
        static final Bounds NO_ABORTS = new Bounds(true, 0, Long.MAX_VALUE, 0);
    }

    /** An aborted transaction that has batches in this log. */
    public record Abort(long producerId, long firstOffset, long markerOffset) {}

    Bounds bounds() {
        return bounds;
    }

    long heapBytes() {
        return (long) aborts.length * Long.BYTES;
    }

    /** A copy of the aborts, by marker offset. */
    public List<Abort> aborts() {
        return IntStream.range(0, bounds.aborts())
                .mapToObj(i -> new Abort(aborts[i * FIELDS], aborts[i * FIELDS + 1], aborts[i * FIELDS + 2]))
                .toList();
    }

    /** Indexes the batch if it is a marker. */
    public void maybeAppend(BatchView batch) {
        if (TransactionMarker.isMarker(batch)) {
            var marker = TransactionMarker.of(batch);
            if (!marker.commit() && marker.firstOffset() != TransactionMarker.NO_OFFSET) {
                append(marker.producerId(), marker.firstOffset(), batch.baseOffset());
            } else if (!bounds.hasMarkers()) {
                bounds = Bounds.NO_ABORTS;
            }
        }
    }

    void append(long producerId, long firstOffset, long markerOffset) {
        Bounds before = bounds;
        int at = before.aborts() * FIELDS;
        long[] array = at < aborts.length ? aborts : Arrays.copyOf(aborts, Math.max(FIELDS, 2 * at));
        array[at] = producerId;
        array[at + 1] = firstOffset;
        array[at + 2] = markerOffset;
        aborts = array;
        bounds = new Bounds(
                true,
                before.aborts() + 1,
                Math.min(before.firstAbortedOffset(), firstOffset),
                Math.max(before.spanMax(), markerOffset - firstOffset));
    }

    /** Adds the aborted transactions that overlap {@code [from, to)}. */
    void collect(long from, long to, AbortedTransactions target) {
        Bounds known = bounds;
        long[] array = aborts;
        int low = 0;
        for (int high = known.aborts(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (array[middle * FIELDS + 2] < from) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        for (int at = low * FIELDS;
                at < known.aborts() * FIELDS && array[at + 2] - known.spanMax() < to;
                at += FIELDS) {
            if (array[at + 1] < to) {
                target.add(array[at], array[at + 1], array[at + 2]);
            }
        }
    }

    /** A copy without the aborts whose markers are at or above the offset. */
    MarkerIndex truncatedTo(long offset) {
        var kept = new MarkerIndex();
        kept.bounds = bounds.hasMarkers() ? Bounds.NO_ABORTS : Bounds.NONE;
        for (int at = 0; at < bounds.aborts() * FIELDS && aborts[at + 2] < offset; at += FIELDS) {
            kept.append(aborts[at], aborts[at + 1], aborts[at + 2]);
        }
        return kept;
    }

    /** The number of aborts, then the aborts. */
    ByteBuffer encode() {
        int count = bounds.aborts();
        var bytes = ByteBuffer.allocate(Integer.BYTES + count * FIELDS * Long.BYTES);
        bytes.putInt(count).asLongBuffer().put(aborts, 0, count * FIELDS);
        return bytes.rewind();
    }

    /** Reads what {@link #encode} wrote; false if it is malformed. */
    boolean readFrom(ByteBuffer source) {
        int count = source.remaining() < Integer.BYTES ? -1 : source.getInt();
        if (count < 0 || count > source.remaining() / (FIELDS * Long.BYTES)) {
            return false;
        }
        bounds = Bounds.NO_ABORTS;
        for (int i = 0; i < count; i++) {
            append(source.getLong(), source.getLong(), source.getLong());
        }
        return true;
    }
}
