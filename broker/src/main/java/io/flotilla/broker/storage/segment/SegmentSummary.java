package io.flotilla.broker.storage.segment;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of an index file. Valid only while the segment has exactly {@code sizeBytes}.
 *
 * @param nextOffset offset after the segment's last batch
 * @param maxTimestampMs largest timestamp, {@link LogSegment#NO_TIMESTAMP} for an empty segment
 * @param maxTimestampOffset base offset of the first batch that has it
 */
public record SegmentSummary(
        OffsetIndex index, int sizeBytes, long nextOffset, long maxTimestampMs, long maxTimestampOffset) {
    private static final int FIXED_BYTES = Integer.BYTES + 3 * Long.BYTES;

    /** Set in the size field if a {@link MarkerIndex} precedes the entries; from feature level 10. */
    private static final int HAS_MARKERS = 1 << 31;

    public List<MarkerIndex.Abort> aborts() {
        return index.markers().aborts();
    }

    public ByteBuffer encode() {
        boolean hasMarkers = index.markers().bounds().hasMarkers();
        ByteBuffer markers = hasMarkers ? index.markers().encode() : ByteBuffer.allocate(0);
        var bytes = ByteBuffer.allocate(FIXED_BYTES + markers.remaining() + index.count() * OffsetIndex.ENTRY_BYTES);
        bytes.putInt(hasMarkers ? sizeBytes | HAS_MARKERS : sizeBytes);
        bytes.putLong(nextOffset)
                .putLong(maxTimestampMs)
                .putLong(maxTimestampOffset)
                .put(markers);
        index.writeTo(bytes);
        return bytes.flip();
    }

    /** Reads what {@link #encode} wrote; null if malformed. */
    public static @Nullable SegmentSummary decode(ByteBuffer bytes, int indexIntervalBytes) {
        if (bytes.remaining() < FIXED_BYTES) {
            return null;
        }
        int sizeField = bytes.getInt();
        long next = bytes.getLong();
        long newest = bytes.getLong();
        long newestOffset = bytes.getLong();
        var markers = new MarkerIndex();
        if (((sizeField & HAS_MARKERS) != 0 && !markers.readFrom(bytes))
                || bytes.remaining() % OffsetIndex.ENTRY_BYTES != 0) {
            return null;
        }
        int size = sizeField & ~HAS_MARKERS;
        var index = OffsetIndex.readFrom(bytes, indexIntervalBytes, markers);
        return index.fits(size) ? new SegmentSummary(index, size, next, newest, newestOffset) : null;
    }
}
