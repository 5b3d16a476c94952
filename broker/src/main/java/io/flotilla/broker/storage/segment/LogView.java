package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a log for readers on any thread; the loop publishes a new one on every change. Immutable, except that a
 * truncation can change file content below {@link #logEnd}.
 */
public final class LogView {
    private final SegmentList list;
    private final LogSegment[] segments;
    private final long logStart;
    private final long logEnd;

    /** Bytes of the last segment that belong to this view. */
    private final int lastSegmentBytes;

    private final TruncationTracker.Generation current;

    public LogView(
            SegmentList list, long logStart, long logEnd, int lastSegmentBytes, TruncationTracker.Generation current) {
        this.list = list;
        this.segments = list.segments;
        this.logStart = logStart;
        this.logEnd = logEnd;
        this.lastSegmentBytes = lastSegmentBytes;
        this.current = current;
    }

    public long logStart() {
        return logStart;
    }

    public long logEnd() {
        return logEnd;
    }

    /** Reads from disk what {@link #extents} needs to cap timestamps after a restart. Not on a loop. */
    public void loadAppendTimes(long nowMs) {
        for (LogSegment segment : segments) {
            segment.loadAppendTime(nowMs);
        }
    }

    /** One entry per segment, oldest first; never empty. Entries are computed on access. */
    public List<SegmentExtent> extents() {
        return new AbstractList<>() {
            @Override
            public SegmentExtent get(int i) {
                long next = i + 1 < segments.length ? segments[i + 1].baseOffset() : logEnd;
                return new SegmentExtent(segments[i].baseOffset(), next, bytesOf(i), segments[i].newestMs());
            }

            @Override
            public int size() {
                return segments.length;
            }
        };
    }

    /**
     * Reads whole batches from the one containing {@code fromOffset} up to {@code upperOffset}: at least one, then as
     * many as fit {@code maxBytes}. Empty if there are none yet; null if the offset is out of range or being deleted.
     * The caller closes the slice.
     *
     * @throws LogTruncatedException if the log was truncated since this view was published
     * @throws CorruptLogException if the segment is corrupt
     */
    public @Nullable LogSlice read(long fromOffset, int maxBytes, long upperOffset) {
        if (fromOffset < logStart || fromOffset > logEnd) {
            return null;
        }
        long upper = Math.min(upperOffset, logEnd);
        if (fromOffset >= upper) {
            return LogSlice.empty(fromOffset);
        }
        int i = segmentAt(fromOffset);
        var segment = segments[i];
        if (!tryRetain(segment)) {
            return null;
        }
        LogSlice slice = null;
        try {
            slice = readSegment(i, fromOffset, maxBytes, upper);
            return slice;
        } finally {
            if (slice == null || slice.isEmpty()) {
                segment.release();
            }
        }
    }

    /** As {@link #read}, and sets {@link LogSlice#aborted}. The upper offset is at most the last stable offset. */
    public @Nullable LogSlice readCommitted(long fromOffset, int maxBytes, long upperOffset) {
        LogSlice slice = read(fromOffset, maxBytes, upperOffset);
        if (slice != null && !slice.isEmpty()) {
            try {
                slice.setAborted(abortedIn(slice.baseOffset(), slice.nextOffset()));
            } catch (RuntimeException e) {
                slice.close();
                throw e;
            }
        }
        return slice;
    }

    /**
     * The aborted transactions that overlap {@code [from, to)}, a range below the last stable offset. May read the
     * indexes of later segments, which hold the markers. Throws as {@link #read} does.
     */
    public AbortedTransactions abortedIn(long from, long to) {
        AbortedTransactions found = null;
        for (int i = segmentAt(from); i < segments.length; i = list.nextAborting(i, to)) {
            if (segments[i].firstAbortedOffset() < to) {
                found = found == null ? new AbortedTransactions() : found;
                collectAborted(segments[i], from, to, found);
            }
        }
        current.check();
        return found == null ? AbortedTransactions.NONE : found;
    }

    private void collectAborted(LogSegment segment, long from, long to, AbortedTransactions target) {
        if (!segment.retain()) {
            throw new LogTruncatedException();
        }
        try {
            int expected = segment.markers().aborts();
            MarkerIndex index = segment.index().markers();
            if (index.bounds().aborts() < expected) { // the index was rebuilt from a corrupt file
                throw current.corrupt(segment.baseOffset(), segment.path() + " has a corrupt transaction marker");
            }
            index.collect(from, to, target);
        } finally {
            segment.release();
        }
    }

    /**
     * Whether a read from this offset, which must be in the log, is unlikely to wait for the disk: the bytes were
     * appended recently, the file is open, and the indexes that it needs are in memory. Does no I/O.
     */
    boolean isInTail(long offset, long cacheNanos) {
        int first = segmentAt(offset);
        if (!segments[first].tail().contains(offset, cacheNanos, current)) {
            return false;
        }
        for (int i = first; i < segments.length; i = list.nextAborting(i, logEnd)) {
            if ((i == first || segments[i].firstAbortedOffset() < logEnd) && !segments[i].hasIndexInMemory()) {
                return false;
            }
        }
        return segments[first].hasOpenFile();
    }

    void extendTail(long baseOffset, int bytes, long cacheNanos) {
        segments[segments.length - 1].tail().onAppend(baseOffset, lastSegmentBytes - bytes, cacheNanos, current);
    }

    /** Whether at most this many bytes follow the offset, if its segment's records are of one size. Does no I/O. */
    public boolean isNearEnd(long offset, long bytesMax) {
        return estimateBytesFrom(offset, bytesMax) <= bytesMax;
    }

    /** The bytes of {@code [from, to)}, if the records of each segment are of one size. Does no I/O. */
    public long estimateBytes(long from, long to) {
        return from >= to ? 0 : estimateBytesFrom(from) - estimateBytesFrom(to);
    }

    private long estimateBytesFrom(long offset) {
        return offset >= logEnd ? 0 : estimateBytesFrom(Math.max(offset, logStart), Long.MAX_VALUE);
    }

    private long estimateBytesFrom(long offset, long bytesMax) {
        int i = segmentAt(offset);
        long next = i + 1 < segments.length ? segments[i + 1].baseOffset() : logEnd;
        long bytes = bytesOf(i) * (next - offset) / Math.max(1, next - segments[i].baseOffset());
        while (++i < segments.length && bytes <= bytesMax) {
            bytes += bytesOf(i);
        }
        return bytes;
    }

    /** Whether a later view of the partition still has this offset, in the same file and untruncated. */
    public boolean readsLike(LogView later, long offset) {
        return isCurrent()
                && offset >= later.logStart
                && offset < later.logEnd
                && segments[segmentAt(offset)] == later.segments[later.segmentAt(offset)];
    }

    /**
     * Like {@link #read} from the end of an earlier slice, which may be closed, to the log end. If all of that is in
     * the active segment and fits, no batch header is read, so the receiver must check them.
     */
    public @Nullable LogSlice readAfter(LogSlice previous, int maxBytes) {
        var active = segments[segments.length - 1];
        int start = previous.endPositionIn(active);
        int length = lastSegmentBytes - start;
        long offset = previous.nextOffset();
        return start >= 0 && length > 0 && length <= maxBytes && offset >= logStart && tryRetain(active)
                ? new LogSlice(active, start, length, offset, logEnd, true, current)
                : read(offset, maxBytes, logEnd);
    }

    private LogSlice readSegment(int i, long fromOffset, int maxBytes, long upper) {
        var segment = segments[i];
        int size = bytesOf(i);
        var cursor = readerAtOrBelow(i, fromOffset);
        boolean found = cursor.advance();
        while (found && cursor.batch().nextOffset() <= fromOffset) {
            found = cursor.advance();
        }
        if (!found || cursor.batch().baseOffset() > fromOffset) { // logs have no gaps, so this is corruption
            throw current.corrupt(
                    fromOffset,
                    segment.path() + " is damaged: it should hold offset " + fromOffset + ", and "
                            + (found ? "goes on at " + cursor.batch().baseOffset() : "ends before it"));
        }
        if (cursor.batch().nextOffset() > logEnd) { // corrupt header
            throw current.corrupt(
                    fromOffset,
                    segment.path() + " is damaged at byte " + cursor.position() + ": a batch reaches to offset "
                            + cursor.batch().nextOffset() + ", the log to " + logEnd);
        }
        if (cursor.batch().nextOffset() > upper) {
            // The bound is normally a batch boundary, so verify this batch: a corrupt one would stall the reader.
            cursor.wholeBatch();
            return LogSlice.empty(fromOffset);
        }
        long baseOffset = cursor.batch().baseOffset();
        int start = (int) cursor.position();
        if (upper == logEnd && i == segments.length - 1 && size - start <= maxBytes) {
            return new LogSlice(segment, start, size - start, baseOffset, logEnd, true, current);
        }
        return upTo(i, cursor, Math.min(size, (long) start + maxBytes), upper);
    }

    /** Prefers the start of the tail to an earlier index entry, whose page may not be cached in a quiet log. */
    private SegmentReader readerAtOrBelow(int i, long offset) {
        var segment = segments[i];
        int indexed = segment.index().positionAtOrBelow(offset - segment.baseOffset());
        var mark = segment.tail().markAtOrBelow(offset, current);
        return mark != null && mark.position() > indexed
                ? new SegmentReader(segment, mark, bytesOf(i), logEnd)
                : reader(i, indexed);
    }

    /** Whole batches from the cursor on; only the first may exceed the byte limit. */
    private LogSlice upTo(int i, SegmentReader first, long limit, long upper) {
        var segment = segments[i];
        int start = (int) first.position();
        long baseOffset = first.batch().baseOffset();
        long end = first.nextPosition();
        long nextOffset = first.batch().nextOffset();
        var cursor = first;
        OffsetIndex index = segment.index();
        int jump = index.positionAtOrBelow(upper - 1 - segment.baseOffset(), (int) limit);
        if (jump > end) {
            cursor = reader(i, jump);
            end = jump;
            nextOffset = segment.baseOffset() + index.offsetAtOrBefore(jump);
        }
        // Base offsets are covered by the header CRC, so a gap means that the previous batch's last offset is corrupt.
        long previousOffset = cursor == first ? baseOffset : nextOffset;
        while (cursor.advance()
                && cursor.nextPosition() <= limit
                && cursor.batch().nextOffset() <= upper) {
            if (cursor.batch().baseOffset() != nextOffset || cursor.batch().nextOffset() <= nextOffset) {
                throw current.corrupt( // following a corrupt header could skip records or loop forever
                        cursor.batch().baseOffset() == nextOffset ? nextOffset : previousOffset,
                        segment.path() + " is damaged at byte " + end + ": where offset " + nextOffset
                                + " should be, a batch says that it begins at "
                                + cursor.batch().baseOffset() + " and ends before "
                                + cursor.batch().nextOffset());
            }
            previousOffset = nextOffset;
            end = cursor.nextPosition();
            nextOffset = cursor.batch().nextOffset();
        }
        return new LogSlice(
                segment, start, (int) end - start, baseOffset, nextOffset, i == segments.length - 1, current);
    }

    /** Evicts the indexes of idle segments below the offset, from which index files can be stale. Any thread. */
    public void dropIdleIndexes(long nowNanos, long pendingFrom) {
        for (int i = 0; i + 1 < segments.length; i++) {
            if (segments[i].baseOffset() < pendingFrom) {
                segments[i].dropIdleIndex(nowNanos);
            }
            segments[i].verified().dropExpired(nowNanos);
            if (!segments[i].hasIndexInMemory()) {
                segments[i].loadedRanges().clear();
            }
        }
    }

    /** Marks the last {@code bytes} as verified. The loop calls it after appending batches that it has checksummed. */
    public void markAppended(int bytes, long nowNanos) {
        segments[segments.length - 1]
                .verified()
                .add(current.verificationEpoch(), lastSegmentBytes - bytes, lastSegmentBytes, nowNanos);
    }

    public long sizeBytes() {
        return list.rolledBytes + lastSegmentBytes;
    }

    /** The first record with a timestamp at or after the given one, below {@code upperOffset}. */
    public Optional<TimestampedOffset> findByTimestamp(long timestampMs, long upperOffset) {
        return new TimestampSearch(this, upperOffset).firstFrom(timestampMs);
    }

    /** The first record with the largest timestamp below {@code upperOffset}. */
    public Optional<TimestampedOffset> maxTimestamp(long upperOffset) {
        return new TimestampSearch(this, upperOffset).newest();
    }

    /** Reads a retained segment from a batch boundary. */
    SegmentReader reader(int i, int from) {
        return new SegmentReader(segments[i], from, bytesOf(i), logEnd, current);
    }

    public LogSegment activeSegment() {
        return segments[segments.length - 1];
    }

    LogSegment segment(int i) {
        return segments[i];
    }

    int segmentCount() {
        return segments.length;
    }

    /** False once a truncation has started, in which case invalid bytes are not corruption. */
    public boolean isCurrent() {
        return current.isCurrent();
    }

    /** Reports suspected corruption to the log. */
    public void reportCorruption(LogCorruption found) {
        current.reportCorruption(found);
    }

    /** A view without the records below the offset. */
    public LogView from(long offset) {
        return new LogView(list, Math.max(logStart, offset), logEnd, lastSegmentBytes, current);
    }

    /** The first offset that is not in a segment which the log has deleted since. */
    public long retainedStart() {
        for (LogSegment segment : segments) {
            if (!segment.isReleasedByLog()) {
                return Math.max(logStart, segment.baseOffset());
            }
        }
        return logEnd;
    }

    /** A view that ends before the batch containing the offset. */
    public LogView below(long offset) {
        if (offset >= logEnd) {
            return this;
        }
        int last = segmentAt(offset);
        var segment = segments[last];
        long end = segment.baseOffset();
        long position = 0;
        try {
            OffsetIndex index = segment.index();
            int from = index.positionAtOrBelow(offset - 1 - end);
            end += index.offsetAtOrBefore(from);
            position = from;
            var cursor = new BatchCursor(segment.file(), from, bytesOf(last));
            while (cursor.advance() && cursor.batch().nextOffset() <= offset) {
                end = cursor.nextOffset();
                position = cursor.nextPosition();
            }
        } catch (DiskException e) {
            end = segment.baseOffset(); // hide the unreadable segment
            position = 0;
        }
        return new LogView(
                new SegmentList(Arrays.copyOf(segments, last + 1)),
                Math.min(logStart, end),
                end,
                (int) position,
                current);
    }

    /** Keeps the log's current view readable until {@link #release}, unless the log is truncated. Loop only. */
    public void retain() {
        for (LogSegment segment : segments) {
            Invariant.check(segment.retain(), "%s is closed", segment);
        }
    }

    public void release() {
        for (LogSegment segment : segments) {
            segment.release();
        }
    }

    /** False for a deleted segment. Throws for a replaced one, whose data is in a newer view. */
    static boolean tryRetain(LogSegment segment) {
        if (segment.retain()) {
            return true;
        }
        if (segment.isReplaced()) {
            throw new LogTruncatedException();
        }
        return false;
    }

    /** The inactive segments that end at or before the offset. */
    public List<LogSegment> segmentsBelow(long offset) {
        return Collections.unmodifiableList(Arrays.asList(segments).subList(0, segmentAt(offset)));
    }

    private int bytesOf(int i) {
        return i == segments.length - 1 ? lastSegmentBytes : segments[i].sizeBytes();
    }

    /** Index of the last segment whose base offset is at or below the offset. */
    int segmentAt(long offset) {
        int low = 0;
        int high = segments.length - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (segments[middle].baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
