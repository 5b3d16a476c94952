package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.Disk;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A copy of batches, in a file of its own, that is read like a log of one segment. It belongs to no log and is never
 * fsynced, so its failures affect only its readers. One thread at a time fills it; any may then read or delete it.
 */
public final class DetachedSegment {
    private static final int INDEX_INTERVAL_BYTES = 16 << 10;

    private final Disk disk;
    private final LogSegment segment;
    private final TruncationTracker tracker = new TruncationTracker();

    public DetachedSegment(Disk disk, String path, long baseOffset) {
        this.disk = disk;
        this.segment = LogSegment.detached(disk, path, baseOffset, INDEX_INTERVAL_BYTES);
    }

    public synchronized void append(ByteBuffer bytes) {
        if (!segment.exists() && !segment.isReplaced()) {
            segment.createFile();
        }
        segment.append(bytes);
    }

    /**
     * Verifies and indexes what was appended.
     *
     * @param laterAborts those that abort these batches with a later marker, by marker offset
     * @throws CorruptLogException unless the file has exactly the batches below the offset
     */
    public LogView open(int sizeBytes, long nextOffset, List<MarkerIndex.Abort> laterAborts, long nowNanos) {
        var current = tracker.currentGeneration();
        LogView.tryRetain(segment); // throws once it is deleted
        try (var slice = new LogSlice(segment, 0, sizeBytes, segment.baseOffset(), nextOffset, true, current)) {
            var cursor = new SliceCursor(slice);
            cursor.readAhead(SliceCursor.READ_BYTES);
            for (BatchView header = cursor.next(); header != null; header = cursor.next()) {
                if (header.sizeBytes() <= SliceCursor.READ_BYTES) {
                    segment.indexBatch(cursor.readBatch());
                } else { // not a marker, so its header is enough
                    cursor.checkFields();
                    segment.indexBatch(header);
                    cursor.verify();
                }
            }
            if (cursor.nextOffset() != nextOffset) {
                throw slice.corrupt(cursor.nextOffset(), sizeBytes, "expected the end at offset " + nextOffset);
            }
            slice.markVerified(sizeBytes, nowNanos);
        }
        laterAborts.forEach(segment::indexAbort);
        return new LogView(new SegmentList(segment), segment.baseOffset(), nextOffset, sizeBytes, current);
    }

    /** @param listener called on the thread of a reader that finds corruption; must not block */
    public void onCorruption(Runnable listener) {
        tracker.onCorruption(found -> listener.run());
    }

    /** Idempotent. Open slices stay readable; later reads may throw {@link LogTruncatedException}. */
    public synchronized void delete() {
        if (!segment.isReplaced()) {
            segment.markReplaced();
            segment.releaseFromLog();
            disk.deleteIfExists(segment.path());
        }
    }
}
