package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.segment.BatchCursor;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.OffsetIndex;
import io.flotilla.model.record.BatchCheck;
import java.nio.ByteBuffer;

/**
 * A truncation at the start of the batch that contains an offset. The preceding batches are validated, so that
 * corruption cannot determine the truncation point.
 *
 * @param end the new log end offset
 * @param position the new size of the segment
 * @param newestMs largest timestamp remaining in the segment
 * @param newestOffset base offset of the first batch with that timestamp
 */
record Truncation(LogSegment segment, long end, int position, long newestMs, long newestOffset) {
    /** How many bytes before the offset are validated at least. The index stands in for the earlier ones. */
    private static final int VALIDATED_BYTES = 64 << 10;

    static Truncation at(LogSegment segment, long offset) {
        if (offset <= segment.baseOffset()) {
            return new Truncation(segment, offset, 0, LogSegment.NO_TIMESTAMP, -1);
        }
        OffsetIndex index = segment.index();
        long relative = offset - segment.baseOffset();
        int from = index.positionAtOrBelow(relative, index.positionAtOrBelow(relative) - VALIDATED_BYTES);
        try {
            return scan(segment, index, from, offset);
        } catch (CorruptLogException e) { // the index may have been rebuilt from an earlier corrupt batch
            return scan(segment, index, 0, offset);
        }
    }

    private static Truncation scan(LogSegment segment, OffsetIndex index, int from, long offset) {
        long newestMs = index.maxTimestampBefore(from);
        long newestOffset = firstOffsetWith(segment, index, newestMs, from);
        var cursor = new BatchCursor(segment.file(), from, segment.sizeBytes());
        long expected = segment.baseOffset() + (from == 0 ? 0 : index.offsetAtOrBefore(from));
        long before = expected;
        while (cursor.advance()) {
            var batch = cursor.batch();
            if (!batch.headerCrcMatches()) {
                throw corrupt(segment, expected, cursor.position());
            }
            if (batch.baseOffset() != expected) { // this header is valid, so the previous batch is corrupt
                throw corrupt(segment, before, cursor.position());
            }
            if (batch.nextOffset() > offset) {
                if (batch.baseOffset() < offset && !isValid(segment, cursor)) {
                    throw corrupt(segment, expected, cursor.position());
                }
                return new Truncation(segment, batch.baseOffset(), (int) cursor.position(), newestMs, newestOffset);
            }
            if (batch.maxTimestampMs() > newestMs) {
                newestMs = batch.maxTimestampMs();
                newestOffset = batch.baseOffset();
            }
            before = batch.baseOffset();
            expected = batch.nextOffset();
        }
        if (cursor.defect() != null) {
            throw corrupt(segment, expected, cursor.nextPosition());
        }
        return new Truncation(segment, segment.nextOffset(), segment.sizeBytes(), newestMs, newestOffset);
    }

    /** The base offset of the first batch before the position that has the timestamp; -1 if there is none. */
    private static long firstOffsetWith(LogSegment segment, OffsetIndex index, long timestampMs, int position) {
        var cursor = new BatchCursor(segment.file(), index.positionBefore(timestampMs), position);
        while (cursor.advance()) {
            if (cursor.batch().maxTimestampMs() >= timestampMs) {
                return cursor.batch().baseOffset();
            }
        }
        return -1;
    }

    /** A bit flip could make a batch appear to span the offset, which would truncate valid data after it. */
    private static boolean isValid(LogSegment segment, BatchCursor cursor) {
        var bytes = ByteBuffer.allocate(cursor.batch().sizeBytes());
        segment.file().read(cursor.position(), bytes);
        bytes.flip();
        return BatchCheck.stored(bytes, 0, bytes.limit()) == null;
    }

    private static CorruptLogException corrupt(LogSegment segment, long offset, long position) {
        return new CorruptLogException(offset, segment + " is damaged at byte " + position);
    }

    /** Durably marks the truncation as in progress, before any data is removed. */
    static void writeMarker(LogStorage storage) {
        String mark = storage.path(LogFileNames.TRUNCATION_MARKER);
        if (!storage.disk().exists(mark)) {
            storage.disk().create(mark).close();
        }
        storage.disk().syncDirectory(storage.folder());
    }

    void apply(LogStorage storage, LogSegments segments) {
        IndexFiles.deleteAbove(storage, end);
        segments.removeAbove(segment.baseOffset());
        if (position < segment.sizeBytes()) {
            if (segment.deleteIndexFile()) { // first: a stale index looks valid if the segment regrows
                storage.disk().syncDirectory(storage.folder());
            }
            segment.truncateTo(position, end);
            segment.sync(); // or a power loss could restore the tail, and it might line up with a later segment
            segment.resetMaxTimestamp(newestMs, newestOffset);
        }
        storage.disk().delete(storage.path(LogFileNames.TRUNCATION_MARKER));
    }
}
