package io.flotilla.broker.storage.segment;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.model.disk.DiskFile;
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

    /** A smaller index file is read faster in one piece than by {@link #readBounds}. */
    private static final int PARTIAL_READ_BYTES_MIN = 32 << 10;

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

    /**
     * Reads a rolled segment's summary without the index entries. The file's CRC covers all of those, so the fields are
     * compared with the segment instead. Only {@code maxTimestampOffset} is not, which no lookup uses.
     *
     * @return null if the file is small, lists aborts, or differs from the segment; read all of it then
     */
    static @Nullable SegmentSummary readBounds(DiskFile index, DiskFile segment, long followedAt) {
        long fileBytes = index.size();
        if (fileBytes < PARTIAL_READ_BYTES_MIN) {
            return null;
        }
        // Without aborts, only their count can lie between the fixed fields and the entries.
        int countBytes = (int) ((fileBytes - ChecksummedFile.CRC_BYTES - FIXED_BYTES) % OffsetIndex.ENTRY_BYTES);
        var ends = ByteBuffer.allocate(FIXED_BYTES + countBytes + 2 * OffsetIndex.ENTRY_BYTES);
        index.read(ChecksummedFile.CRC_BYTES, ends.limit(ends.capacity() - OffsetIndex.ENTRY_BYTES));
        index.read(fileBytes - OffsetIndex.ENTRY_BYTES, ends.limit(ends.capacity()));
        var summary = decode(ends.flip(), 1);
        boolean valid = summary != null
                && summary.aborts().isEmpty()
                && ends.getLong(FIXED_BYTES + countBytes + Long.BYTES)
                        == LogSegment.NO_TIMESTAMP // an entry, not an abort
                && summary.nextOffset == followedAt
                && summary.matchesEndOf(segment);
        return valid ? summary : null;
    }

    /** Whether the last index entry and the batches from there on give this summary. */
    private boolean matchesEndOf(DiskFile segment) {
        int position = index.positionAtOrBelow(Integer.MAX_VALUE);
        long newestMs = index.maxTimestampBefore(position);
        var cursor = new BatchCursor(segment, position, segment.size());
        while (cursor.advance()) {
            newestMs = Math.max(newestMs, cursor.batch().maxTimestampMs());
        }
        return cursor.nextPosition() == sizeBytes && cursor.nextOffset() == nextOffset && newestMs == maxTimestampMs;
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
