package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;

/** Iterates over a retained segment for one reader. Corruption is both thrown and reported to the log. */
final class SegmentReader {
    private final LogSegment segment;
    private final BatchCursor cursor;

    /** The log end offset of the reader's view. */
    private final long logEnd;

    private final TruncationTracker.Generation current;

    /** The base offset of the first batch; -1 if the index has it. */
    private long firstOffset = -1;

    /** {@code from} must be a batch boundary. */
    SegmentReader(LogSegment segment, int from, int to, long logEnd, TruncationTracker.Generation current) {
        this.segment = segment;
        this.cursor = new BatchCursor(segment.file(), from, to);
        this.logEnd = logEnd;
        this.current = current;
    }

    /** Starts at a batch that may have no index entry. */
    SegmentReader(LogSegment segment, SegmentTail.Mark from, int to, long logEnd) {
        this(segment, from.position(), to, logEnd, from.generation());
        this.firstOffset = from.offset();
    }

    /**
     * Moves to the next batch; false at the end.
     *
     * @throws LogTruncatedException on invalid data after a concurrent truncation
     * @throws CorruptLogException on any other invalid data
     */
    boolean advance() {
        long expected = cursor.nextOffset();
        try {
            if (cursor.advance()) {
                if (!cursor.batch().headerCrcMatches()) {
                    throw current.corrupt(
                            offsetAt(position(), expected),
                            segment.path() + " is damaged at byte " + position() + ": header_crc does not match");
                }
                return true;
            }
        } catch (DiskException e) {
            throw current.unreadable(nextOffset(), segment.path(), e);
        }
        var defect = cursor.defect();
        if (defect != null) {
            throw current.corrupt(
                    nextOffset(),
                    segment.path() + " is damaged at byte " + cursor.nextPosition() + ": " + defect.message());
        }
        return false;
    }

    /** The current batch, header only. */
    BatchView batch() {
        return cursor.batch();
    }

    /** File position of the current batch. */
    long position() {
        return cursor.position();
    }

    /** File position of the next batch. */
    long nextPosition() {
        return cursor.nextPosition();
    }

    /** Reads and validates the whole current batch. */
    BatchView wholeBatch() {
        var bytes = ByteBuffer.allocate(cursor.batch().sizeBytes());
        long offset = clamp(cursor.batch().baseOffset());
        try {
            segment.file().read(cursor.position(), bytes);
        } catch (DiskException e) {
            throw current.unreadable(offset, segment.path(), e);
        }
        var defect = BatchCheck.storedRegion(bytes.flip());
        if (defect != null) {
            throw current.corrupt(
                    offset, segment.path() + " is damaged at byte " + cursor.position() + ": " + defect.message());
        }
        return BatchView.at(bytes, 0);
    }

    private long nextOffset() {
        return offsetAt(cursor.nextPosition(), cursor.nextOffset());
    }

    /** The offset of an unreadable batch. {@code precedingEnd}, -1 if unknown, is unverified and therefore clamped. */
    private long offsetAt(long position, long precedingEnd) {
        long known = precedingEnd < 0 ? firstOffset : precedingEnd;
        return clamp(known < 0 ? segment.baseOffset() + segment.index().offsetAtOrBefore(position) : known);
    }

    private long clamp(long offset) {
        return Math.max(segment.baseOffset(), Math.min(offset, logEnd));
    }
}
