package io.flotilla.broker.storage.segment;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One segment file of a log. The partition loop writes; any thread that retains it may read and fsync. The file is
 * opened lazily and closed when the last reference is released.
 */
public final class LogSegment {
    public static final long NO_TIMESTAMP = Long.MIN_VALUE;
    /** An index unused for this long is evicted. Reloading it blocks a loop for milliseconds. */
    public static final long IDLE_NANOS = 60_000_000_000L;

    private static final long NOT_LOADED = Long.MAX_VALUE;

    private static final Logger LOG = LoggerFactory.getLogger(LogSegment.class);

    private final Disk disk;
    private final String folder;
    private final long baseOffset;
    private final int indexIntervalBytes;
    private final VerifiedRanges verified = new VerifiedRanges();
    private final VerifiedRanges loadedRanges = new VerifiedRanges();
    private final SegmentTail tail = new SegmentTail();

    /** Empty for a rolled segment that was not read recently. */
    private final CachedIndex cachedIndex = new CachedIndex();

    /** Held while the index is read from disk, so that loops need not wait for this segment's own lock. */
    private final Object loadLock = new Object();

    private volatile MarkerIndex.Bounds markers = MarkerIndex.Bounds.NONE;
    /** Whether the index was used since the last idle check. */
    private volatile boolean indexUsed;

    /** The time of the last idle check that found the index in use. */
    private volatile long idleSinceNanos;

    /** The index file is unusable, so the rebuilt index is never evicted. */
    private volatile boolean indexRebuilt;

    /** The index file was found unusable and has not been rewritten yet. */
    private volatile boolean indexFileInvalid;

    /** Bytes of whole batches in the file. Written by the loop; readers bound themselves by the log's view. */
    private volatile int sizeBytes;

    /** Offset after the last batch; the base offset when there is none. */
    private long nextOffset;

    /** Largest timestamp of any batch, and the base offset of the first batch that has it. */
    private volatile long maxTimestampMs = NO_TIMESTAMP;

    private long maxTimestampOffset = -1;

    /** Latest append time of the batches indexed since start-up. */
    private volatile long maxAppendMs = NO_TIMESTAMP;

    /** The latest append time of the batches that recovery skipped; {@link #NOT_LOADED} until it is read from disk. */
    private volatile long restoredAppendMs = NO_TIMESTAMP;

    /** The first batch's timestamp, as used for rolling; {@link #NO_TIMESTAMP} until it is known. */
    private long firstMs = NO_TIMESTAMP;

    /** Guarded by this. Includes the log's own reference. */
    private int refCount = 1;

    /** Guarded by this. */
    private @Nullable DiskFile file;

    /** Guarded by this: the file is on the disk; false for the first segment of a log that nothing was appended to. */
    private boolean exists;

    /** Guarded by this: {@link #createDeferredFile} has yet to try. */
    private boolean deferred;

    /** Replaced by a cleaned segment, or the log moved to another directory. */
    private volatile boolean replaced;

    private volatile boolean releasedByLog;

    /** It has no index file, and {@code folder} is its own path. */
    private boolean detached;

    /** Guarded by this: the file was renamed to {@code .deleted}. */
    private boolean markedDeleted;

    private LogSegment(Disk disk, String folder, long baseOffset, int indexIntervalBytes, boolean exists) {
        this.disk = disk;
        this.folder = folder;
        this.baseOffset = baseOffset;
        this.indexIntervalBytes = indexIntervalBytes;
        cachedIndex.set(new OffsetIndex(indexIntervalBytes), false);
        this.nextOffset = baseOffset;
        this.exists = exists;
    }

    public static LogSegment create(Disk disk, String folder, long baseOffset, int indexIntervalBytes) {
        var segment = planned(disk, folder, baseOffset, indexIntervalBytes);
        segment.createFile();
        return segment;
    }

    /** An empty segment whose file does not exist before {@link #createFile}. */
    public static LogSegment planned(Disk disk, String folder, long baseOffset, int indexIntervalBytes) {
        return new LogSegment(disk, folder, baseOffset, indexIntervalBytes, false);
    }

    /** As {@link #planned}, but the file is needed even if nothing is appended. */
    public static LogSegment deferred(Disk disk, String folder, long baseOffset, int indexIntervalBytes) {
        var segment = planned(disk, folder, baseOffset, indexIntervalBytes);
        segment.deferred = true;
        return segment;
    }

    /** As {@link #planned}, for a {@link DetachedSegment}. */
    static LogSegment detached(Disk disk, String path, long baseOffset, int indexIntervalBytes) {
        var segment = planned(disk, path, baseOffset, indexIntervalBytes);
        segment.detached = true;
        return segment;
    }

    /** An existing file, to be loaded with {@link #restore} or {@link #indexBatch}. */
    public static LogSegment existing(Disk disk, String folder, long baseOffset, int indexIntervalBytes) {
        return new LogSegment(disk, folder, baseOffset, indexIntervalBytes, true);
    }

    public synchronized boolean exists() {
        return exists;
    }

    /** Creates the file unless it exists, deleting any stale index left by a power loss. */
    public synchronized void createFile() {
        if (!exists) {
            if (!detached) {
                deleteIndexFile();
            }
            file = disk.create(path());
            exists = true;
        }
    }

    /**
     * Creates the file of a {@link #deferred} segment, off the loop. If the disk is full, that is left to the first
     * append, whose flush also fsyncs the folder.
     */
    public synchronized void createDeferredFile() {
        if (deferred && !releasedByLog) {
            deferred = false;
            DirectoryHealth.runIfSpace(this::createFile);
        }
    }

    /** Fsyncs the file. Never retry after a failure. */
    public void sync() {
        if (exists()) {
            file().sync();
        }
    }

    public long baseOffset() {
        return baseOffset;
    }

    public long nextOffset() {
        return nextOffset;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    MarkerIndex.Bounds markers() {
        return markers;
    }

    /** The lowest offset that a transaction marker in this segment aborts; Long.MAX_VALUE if there is none. */
    public long firstAbortedOffset() {
        return markers.firstAbortedOffset();
    }

    VerifiedRanges loadedRanges() {
        return loadedRanges;
    }

    SegmentTail tail() {
        return tail;
    }

    String diskName() {
        return disk.name();
    }

    VerifiedRanges verified() {
        return verified;
    }

    long maxTimestampMs() {
        return maxTimestampMs;
    }

    /** The timestamp used by retention and compaction: see {@link #capped}. */
    long newestMs() {
        long timestampMs = maxTimestampMs;
        return capped(timestampMs, Math.max(maxAppendMs, restoredAppendMs));
    }

    /** The producer's timestamp capped at the append time, or the append time if the timestamp is not positive. */
    public static long capped(long timestampMs, long appendTimeMs) {
        return timestampMs > 0 ? Math.min(timestampMs, appendTimeMs) : appendTimeMs;
    }

    /** Reads the append time of a recovered segment whose timestamp is missing or in the future. Not on a loop. */
    void loadAppendTime(long nowMs) {
        if (restoredAppendMs != NOT_LOADED || newestMs() <= nowMs || !retain()) {
            return;
        }
        try {
            var known = cachedIndex.get();
            var stored = known == null ? storedSummary() : null; // not cached: every segment of a log may need this
            var positions = stored == null ? index() : stored.index();
            var cursor = new BatchCursor(file(), positions.positionAtOrBelow(Integer.MAX_VALUE), sizeBytes);
            long latestMs = NO_TIMESTAMP;
            while (cursor.advance() && cursor.batch().headerCrcMatches()) {
                latestMs = Math.max(latestMs, cursor.batch().appendTimeMs());
            }
            if (latestMs != NO_TIMESTAMP) {
                restoredAppendMs = latestMs;
            }
        } catch (DiskException e) {
            LOG.warn("cannot read the append time of {}/{}, will retry: {}", disk.name(), path(), e.getMessage());
        } finally {
            release();
        }
    }

    /** Counts the index against the budget until the last reference to the segment is released. */
    public void chargeIndexTo(@Nullable IndexBudget budget) {
        cachedIndex.chargeTo(budget);
    }

    /** The next call may return a sparser index. The caller must hold a reference to the segment. */
    public OffsetIndex index() {
        if (!indexUsed) {
            indexUsed = true;
        }
        var known = cachedIndex.get();
        return known == null ? loadIndex() : known;
    }

    /** Evicts the index of an idle rolled segment if it can be reloaded from its file. Any thread. */
    void dropIdleIndex(long nowNanos) {
        boolean used = indexUsed;
        if (used) {
            indexUsed = false;
            idleSinceNanos = nowNanos;
        }
        boolean drops = nowNanos - idleSinceNanos >= IDLE_NANOS || (!used && cachedIndex.areTooMany(markers.aborts()));
        if (hasIndexInMemory()
                && (drops || cachedIndex.awaitsFile())
                && !replaced
                && !indexRebuilt
                && disk.exists(indexPath())) {
            cachedIndex.markStored();
            if (drops) {
                cachedIndex.evictIfStored();
            }
        }
    }

    public boolean hasIndexInMemory() {
        return cachedIndex.get() != null;
    }

    private OffsetIndex loadIndex() {
        synchronized (loadLock) {
            var loaded = cachedIndex.get();
            if (loaded == null) {
                var summary = checkIndexFile();
                indexRebuilt = summary == null;
                loaded = summary == null ? rebuildIndex() : summary.index();
                cachedIndex.set(loaded, summary != null);
            }
            return loaded;
        }
    }

    /** Reads the index file; null if it is missing or unreadable, in which case it is rebuilt. */
    public @Nullable SegmentSummary storedSummary() {
        try {
            var content = ChecksummedFile.read(disk, indexPath());
            var bytes = content.bytes();
            var summary = bytes == null ? null : SegmentSummary.decode(bytes, indexIntervalBytes);
            if (summary == null && (bytes != null || content.corruption() != null)) {
                onInvalidIndexFile("is corrupt");
            }
            return summary;
        } catch (DiskException e) {
            onInvalidIndexFile("cannot be read (" + e.getMessage() + ")");
            return null;
        }
    }

    /** For the recovery of a rolled segment: as {@link #storedSummary}, but possibly without the index entries. */
    public @Nullable SegmentSummary storedBounds(long followedAt) {
        SegmentSummary bounds;
        try (DiskFile index = disk.open(indexPath())) {
            bounds = SegmentSummary.readBounds(index, file(), followedAt);
        } catch (DiskException e) {
            bounds = null; // the full read reports it
        }
        return bounds != null ? bounds : storedSummary();
    }

    private void onInvalidIndexFile(String defect) {
        if (!indexFileInvalid) {
            indexFileInvalid = true;
            LOG.warn(
                    "Index {}/{} {}; rebuilding it from its segment. No records are affected; check the disk",
                    disk.name(),
                    indexPath(),
                    defect);
        }
    }

    /** Reads a rolled segment's index file. Unless it matches the segment, flags it for repair and returns null. */
    public @Nullable SegmentSummary checkIndexFile() {
        var summary = storedSummary();
        boolean valid = summary != null && summary.sizeBytes() == sizeBytes && summary.nextOffset() == nextOffset;
        indexFileInvalid = !valid;
        return valid ? summary : null;
    }

    public boolean isIndexFileInvalid() {
        return indexFileInvalid;
    }

    /** Ends an attempt to rewrite the index file. A failed one is repeated after the next check. */
    public void onIndexRepairEnded(boolean rewritten) {
        synchronized (loadLock) {
            indexFileInvalid = false;
            indexRebuilt &= !rewritten;
        }
    }

    private OffsetIndex rebuildIndex() {
        var rebuilt = new OffsetIndex(indexIntervalBytes);
        long newestMs = NO_TIMESTAMP;
        var cursor = new BatchCursor(file(), 0, sizeBytes);
        while (cursor.advance()) {
            var batch = cursor.batch();
            rebuilt.maybeAppend((int) (batch.baseOffset() - baseOffset), (int) cursor.position(), newestMs);
            newestMs = Math.max(newestMs, batch.maxTimestampMs());
            if (!cursor.isCorruptMarker()) {
                rebuilt.markers().maybeAppend(batch);
            }
        }
        return rebuilt;
    }

    public String path() {
        return detached ? folder : folder + "/" + LogFileNames.name(baseOffset, LogFileNames.SEGMENT);
    }

    /** Writes a region at the end; {@link #indexBatch} each of its batches after that. */
    public void append(ByteBuffer region) {
        file().append(region);
    }

    /** Updates the index and bounds for the next batch in the file. */
    public void indexBatch(BatchView batch) {
        markers =
                cachedIndex.append(index(), batch, (int) (batch.baseOffset() - baseOffset), sizeBytes, maxTimestampMs);
        firstMs = sizeBytes == 0 ? timeOf(batch) : firstMs;
        if (batch.appendTimeMs() > maxAppendMs) {
            maxAppendMs = batch.appendTimeMs();
        }
        if (batch.maxTimestampMs() > maxTimestampMs) {
            maxTimestampMs = batch.maxTimestampMs();
            maxTimestampOffset = batch.baseOffset();
        }
        nextOffset = batch.nextOffset();
        sizeBytes += batch.sizeBytes();
    }

    /** Adds an abort whose marker follows the last batch, in a segment that is read without its successors. */
    void indexAbort(MarkerIndex.Abort abort) {
        index().markers().append(abort.producerId(), abort.firstOffset(), abort.markerOffset());
        markers = index().markers().bounds();
    }

    /** Whether a non-empty region can be appended without rolling for size, time, aborts or offset overflow. */
    public boolean fits(BatchRegion batches, int segmentBytes, long segmentMs) {
        if (sizeBytes == 0) {
            return true;
        }
        long lastOffset = baseOffset;
        long newestMs = NO_TIMESTAMP;
        for (var batch : batches) {
            lastOffset = batch.lastOffset();
            newestMs = Math.max(newestMs, timeOf(batch));
        }
        return (long) sizeBytes + batches.sizeBytes() <= segmentBytes
                && lastOffset - baseOffset <= Integer.MAX_VALUE
                && !cachedIndex.areTooMany(markers.aborts())
                && !spans(segmentMs, newestMs);
    }

    /** The timestamp used for rolling; the same on every replica. */
    private static long timeOf(BatchView batch) {
        return capped(batch.maxTimestampMs(), batch.appendTimeMs());
    }

    /** Reads the header that {@link #fits} needs after {@link #restore}. If that fails, the next append reads it. */
    public void loadFirstTimestamp() {
        try {
            firstMs = oldestMs();
        } catch (DiskException e) {
            LOG.warn("Cannot read the first batch of {}/{}: {}", disk.name(), path(), e.getMessage());
        }
    }

    /** Whether the first batch is more than {@code limitMs} older than {@code newestMs}. Loop only; not if empty. */
    public boolean spans(long limitMs, long newestMs) {
        if (firstMs == NO_TIMESTAMP) {
            var cursor = new BatchCursor(file(), 0, sizeBytes);
            firstMs = cursor.advance() ? timeOf(cursor.batch()) : newestMs;
        }
        return firstMs >= 0 && newestMs > firstMs && newestMs - firstMs > limitMs;
    }

    /** Truncates at a batch boundary. The caller resets the maximum timestamp. */
    public void truncateTo(int position, long offset) {
        file().truncate(position);
        cachedIndex.set(index().truncatedTo(position, offset), false);
        markers = index().markers().bounds();
        sizeBytes = position;
        nextOffset = offset;
    }

    public void resetMaxTimestamp(long timestampMs, long offset) {
        maxTimestampMs = timestampMs;
        maxTimestampOffset = offset;
    }

    /** Truncates any bytes that a failed append left after the last whole batch. */
    public void dropPartialAppend() {
        if (exists()) {
            file().truncate(sizeBytes);
        }
    }

    /** Clears the in-memory state before a rescan. */
    public void reset() {
        restoredAppendMs = NO_TIMESTAMP;
        cachedIndex.set(new OffsetIndex(indexIntervalBytes), false);
        markers = MarkerIndex.Bounds.NONE;
        sizeBytes = 0;
        nextOffset = baseOffset;
        resetMaxTimestamp(NO_TIMESTAMP, -1);
    }

    /** Loads the state from an index file. A rolled segment reloads the index itself on demand. */
    public void restore(SegmentSummary summary, boolean finished) {
        if (maxAppendMs == NO_TIMESTAMP && summary.sizeBytes() > 0) {
            restoredAppendMs = NOT_LOADED;
        }
        cachedIndex.set(finished ? null : summary.index(), finished);
        markers = summary.index().markers().bounds();
        firstMs = NO_TIMESTAMP;
        sizeBytes = summary.sizeBytes();
        nextOffset = summary.nextOffset();
        resetMaxTimestamp(summary.maxTimestampMs(), summary.maxTimestampOffset());
    }

    public SegmentSummary summary() {
        return new SegmentSummary(index(), sizeBytes, nextOffset, maxTimestampMs, maxTimestampOffset);
    }

    /** The file size, including any partial batch. */
    public long fileBytes() {
        return file().size();
    }

    /** The open file. The caller must hold a reference to the segment. */
    public synchronized DiskFile file() {
        if (refCount == 0) {
            throw new DiskException(DiskException.Kind.CLOSED, disk.name() + "/" + path() + " is closed");
        }
        if (file == null) {
            file = disk.open(markedDeleted ? deletedPath() : path());
        }
        return file;
    }

    /** Whether the file can be read without opening it. */
    synchronized boolean hasOpenFile() {
        return file != null && !file.isEvicted();
    }

    /** Keeps the file open until {@link #release}; false when it is closed already. */
    public synchronized boolean retain() {
        if (refCount == 0) {
            return false;
        }
        refCount++;
        return true;
    }

    public synchronized void release() {
        Invariant.check(refCount > 0, "%s is released more often than retained", this);
        refCount--;
        if (refCount == 0) {
            cachedIndex.chargeTo(null);
        }
        if (refCount == 0 && file != null) {
            file.close();
            file = null;
        }
    }

    /** Deletes the file and index and releases the log's reference. Other references stay readable. */
    public void delete() {
        synchronized (this) {
            deferred = false; // or a running flush could create the file afterwards
        }
        if (exists()) {
            var unused = file(); // open it now for other references, such as a running flush
            disk.delete(path());
        }
        deleteIndexFile();
        releaseFromLog();
    }

    /** Releases the log's own reference, when the log drops the segment or closes. */
    public void releaseFromLog() {
        releasedByLog = true;
        release();
    }

    /** Whether the log has dropped this segment, so that remaining references only keep its disk space in use. */
    boolean isRemoved() {
        return releasedByLog || replaced;
    }

    /** Returns whether the index file existed. */
    public boolean deleteIndexFile() {
        return disk.deleteIfExists(indexPath());
    }

    /** Renames the file to {@code .deleted} after the log has released it. Other references stay readable. */
    public synchronized void markDeleted() {
        if (exists && !markedDeleted) {
            disk.rename(path(), deletedPath());
            markedDeleted = true;
            deleteIndexFile();
        }
    }

    public boolean isReleasedByLog() {
        return releasedByLog;
    }

    /** Deletes the renamed file. Existing references stay readable. */
    public synchronized void deleteMarked() {
        if (refCount > 0) {
            var unused = file(); // open it now for other references
        }
        disk.delete(deletedPath());
        deleteIndexFile(); // a sync that was under way may have written it
    }

    private String deletedPath() {
        return path() + LogFileNames.DELETED;
    }

    /** Opens the file and index before a swap reuses their names, so existing references stay readable. */
    public void detach() {
        cachedIndex.pin();
        var unusedIndex = index();
        var unusedFile = file();
        replaced = true;
    }

    /** Called when the log has moved to another directory. */
    public void markReplaced() {
        cachedIndex.pin();
        replaced = true;
    }

    public boolean isReplaced() {
        return replaced;
    }

    /** Reads the first batch's timestamp from the file; {@link #NO_TIMESTAMP} if empty. */
    public long oldestMs() {
        var cursor = new BatchCursor(file(), 0, sizeBytes);
        return cursor.advance() ? timeOf(cursor.batch()) : NO_TIMESTAMP;
    }

    public String indexPath() {
        return folder + "/" + LogFileNames.name(baseOffset, LogFileNames.INDEX);
    }

    @Override
    public String toString() {
        return path() + " [" + baseOffset + "," + nextOffset + ") " + sizeBytes + " bytes";
    }
}
