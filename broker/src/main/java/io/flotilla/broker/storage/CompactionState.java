package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SegmentSummary;
import io.flotilla.broker.storage.segment.SegmentSwap;
import io.flotilla.model.disk.DiskException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the cleaner with a log's partition loop. The cleaner rewrites committed, inactive segments and swaps the
 * files under this lock. The loop installs the new segments later; until then readers use the old ones, which stay
 * open. If the loop truncates or deletes those segments it aborts the cleaning, waiting for at most one swap.
 */
public final class CompactionState {
    private static final long UNKNOWN = Long.MIN_VALUE;
    private static final long NOT_CLEANED = -1;
    private static final long UNSET = Long.MIN_VALUE;
    private static final long MS = 1_000_000L;

    private final PartitionLog log;
    private final LogStorage storage;
    private final IndexFiles indexFiles;
    private final Supplier<LogConfig> config;

    /** Swapped on disk but not yet installed by the loop. */
    private final ConcurrentLinkedQueue<Replaced> ready = new ConcurrentLinkedQueue<>();

    /** Segments taken from {@code ready} may not be in the published view yet, so no cleaning may start. */
    private volatile boolean installing;

    private volatile Runnable onReady = () -> {};

    private volatile Runnable onLagCheck = () -> {};

    /** Replaced segments that older views may still read. Guarded by itself, so the loop never waits for a swap. */
    private final List<Retired> retired = new ArrayList<>();

    /** Guarded by this: incremented by every truncation, which makes earlier claims stale. */
    private int changes;

    /** Guarded by this: the loop is truncating the log. */
    private boolean changing;

    /** Guarded by this: the segments below this offset have been removed from the log. */
    private long deletedBelow;

    /** Guarded by this. */
    private boolean claimed;

    /** Guarded by this. */
    private boolean closed;

    /** Guarded by this: how far the log was cleaned, or {@link #NOT_CLEANED}. */
    private long cleanedTo = UNKNOWN;

    /** {@code cleanedTo} as the cleaner last saw it, for the loop, which must not wait for this lock. */
    private volatile long cleanedOffset;
    /** See {@link #markerCleanupOffset}. Written by the loop. */
    private volatile long markerCleanupOffset;

    /** Guarded by this: the log end offset when the last cleaning finished. */
    private long endAtLastCleaning;

    private final AtomicLong tombstonesFrom;

    /** The result of a segment swap. */
    public enum Outcome {
        DONE,
        /** Retention has removed all the input segments. */
        NOT_WANTED,
        /** The log changed after the claim was taken. */
        VOID
    }

    private record Replaced(List<LogSegment> old, LogSegment cleaned) {}

    /** A replaced segment and when to close it; {@link #UNSET} until {@link #release} first sees it. */
    private record Retired(LogSegment segment, long dueNanos) {}

    CompactionState(PartitionLog log, LogStorage storage, IndexFiles indexFiles, Supplier<LogConfig> config) {
        this.log = log;
        this.storage = storage;
        this.indexFiles = indexFiles;
        this.config = config;
        this.tombstonesFrom = new AtomicLong(log.logEnd());
    }

    public LogStorage storage() {
        return storage;
    }

    /** Whether {@code cleanup.policy} includes compaction. Any thread. */
    public boolean isEnabled() {
        return config().compaction().policy().compacts();
    }

    public LogConfig config() {
        return config.get();
    }

    /** @param listener called on the cleaner thread when segments are ready to install; must not block */
    public void onReady(Runnable listener) {
        onReady = listener;
    }

    /** @param listener must have the loop call {@link PartitionLog#rollIfOverdue}, without blocking */
    public void onLagCheck(Runnable listener) {
        onLagCheck = listener;
    }

    /** No batch below this offset needs a marker: the cleaner has applied each transaction's outcome. Any thread. */
    public long cleanedOffset() {
        return cleanedOffset;
    }

    /**
     * No tombstone from this offset on has expired, in any view published so far. Of the records that were recovered or
     * fetched, that is not known. Any thread.
     */
    public long tombstonesFrom() {
        return tombstonesFrom.get();
    }

    /** Call before a view can lack a tombstone below the offset. Any thread. */
    public void advanceTombstonesFrom(long offset) {
        tombstonesFrom.accumulateAndGet(offset, Math::max);
    }

    /** No replica needs the transaction markers or tombstones below this offset. Any thread. */
    public long markerCleanupOffset() {
        return markerCleanupOffset;
    }

    /** @param offset the lowest {@link #cleanedOffset} of all assigned replicas. Loop only. */
    public void advanceMarkerCleanup(long offset) {
        if (offset > markerCleanupOffset) {
            markerCleanupOffset = offset;
        }
    }

    // ---- the cleaner's side ----

    /**
     * The snapshot of the log that one cleaning works on.
     *
     * @param checkpointedStart the durable log start offset; deleted records from here on may reappear after a restart
     * @param limit all records below this offset are stable, durable with their markers, and have index files
     * @param finished no other record may be removed
     */
    public record Claim(
            LogView view, long checkpointedStart, long limit, long cleanedTo, int changes, FinishedOffsets finished) {}

    /** Asks the loop to roll the active segment if it is overdue, since no append may come to do so. */
    public void requestLagCheck() {
        if (config().compaction().hasMaxLag()) {
            var extents = log.view().extents();
            if (extents.get(extents.size() - 1).sizeBytes() > 0) {
                onLagCheck.run();
            }
        }
    }

    /** Claims the log. Returns false if it is closed, claimed, or has cleaned segments still to install. */
    public synchronized boolean claim() {
        if (claimed || closed || !ready.isEmpty() || installing) { // flag last: it is set before a dequeue
            return false;
        }
        claimed = !storage.checkpoint().mayRepeatReplay();
        return claimed;
    }

    public synchronized void unclaim() {
        claimed = false;
    }

    /** Takes a snapshot for cleaning. The first call reads the cleaner checkpoint. */
    public synchronized Claim snapshot() {
        int known = changes;
        long stable = log.stableOffset(); // first, so that the view has the markers of all stable transactions
        var view = log.view();
        long settled = Math.min(stable, log.durableStableOffset());
        cleanedOffset = Math.max(0, cleanedTo());
        long start = Math.min(view.logStart(), log.pendingDeletion().checkpointedStart());
        return new Claim(
                view,
                start,
                Math.min(settled, indexFiles.pendingFrom()),
                cleanedTo(),
                known,
                log.shareRetention().finished());
    }

    /**
     * The tombstones below this offset need not wait for delete.retention.ms, because no replica has the values that
     * they delete. A loading coordinator may have read one before the last cleaning; an append shows that its load is
     * over.
     */
    public synchronized long tombstoneCleanupOffset() {
        return LogFolder.hasShortLivedKeys(log.folder()) && log.view().logEnd() > endAtLastCleaning
                ? Math.min(markerCleanupOffset, cleanedOffset)
                : 0;
    }

    /** Creates the output file; null if the claim is stale. */
    public synchronized @Nullable CleanedSegment create(Claim claim, long baseOffset) {
        return isStale(claim) ? null : CleanedSegment.create(storage, baseOffset);
    }

    private boolean isStale(Claim claim) {
        return closed
                || changing
                || claim.changes() != changes
                || log.corruption() != null
                || storage.health().isOffline();
    }

    /**
     * Swaps a finished file in for the segments. A {@link DiskException} of kind FULL means that nothing changed; any
     * other takes the directory offline.
     */
    public synchronized Outcome replace(Claim claim, List<LogSegment> segments, CleanedSegment file) {
        if (isStale(claim)
                || (file.baseOffset() < deletedBelow && file.segment().nextOffset() > deletedBelow)) {
            return Outcome.VOID;
        }
        if (file.segment().nextOffset() <= deletedBelow) {
            return Outcome.NOT_WANTED;
        }
        if (!log.shareRetention()
                .finished()
                .containsAll(claim.finished(), file.baseOffset(), file.segment().nextOffset())) {
            return Outcome.VOID; // a group was reset or added, or a redrive has reopened a record
        }
        segments.forEach(LogSegment::detach); // done first, since a read error must not fail the directory
        storage.health()
                .runOrFailUnlessFull(() -> new SegmentSwap(storage.disk(), storage.folder())
                        .replace(segments, file.segment(), claim.limit()));
        file.segment().restore(file.segment().summary(), true);
        ready.add(new Replaced(segments, file.segment()));
        onReady.run();
        return Outcome.DONE;
    }

    /** Deletes an unused output file, unless the folder may belong to another log by now. */
    public synchronized void discard(CleanedSegment file) {
        file.close();
        if (!closed && !storage.health().isOffline()) {
            storage.health().runOrFailUnlessFull(file::delete);
        }
    }

    /** Writes the cleaner checkpoint; durable on return. */
    public synchronized void checkpointCleaned(Claim claim, long offset) {
        if (!isStale(claim)) {
            storage.health().runOrFailUnlessFull(() -> {
                ChecksummedFile.replace(
                        storage.disk(),
                        storage.path(LogFileNames.CLEANER_CHECKPOINT),
                        ByteBuffer.allocate(Long.BYTES).putLong(0, offset));
                storage.disk().syncDirectory(storage.folder());
            });
            cleanedTo = offset;
            endAtLastCleaning = log.view().logEnd();
            cleanedOffset = offset;
        }
    }

    /** An unreadable checkpoint counts as missing, so the whole log is cleaned again. */
    synchronized long cleanedTo() {
        if (cleanedTo == UNKNOWN) {
            var bytes = ChecksummedFile.read(storage.disk(), storage.path(LogFileNames.CLEANER_CHECKPOINT))
                    .bytes();
            cleanedTo = bytes == null || bytes.remaining() != Long.BYTES ? NOT_CLEANED : bytes.getLong();
        }
        return cleanedTo;
    }

    // ---- the loop's side ----

    /** Installs the cleaned segments and publishes a new view. */
    public void install(LogSegments segments, Runnable show) {
        installInto(segments);
        show.run();
        onViewPublished();
    }

    /** The published view includes every installed segment. */
    void onViewPublished() {
        installing = false;
    }

    /** Installs the cleaned segments; true if there were any. */
    private boolean installInto(LogSegments segments) {
        boolean any = false;
        installing = true;
        for (var replaced = ready.poll(); replaced != null; replaced = ready.poll()) {
            segments.replace(replaced.old(), replaced.cleaned());
            retire(replaced.old());
            any = true;
        }
        return any;
    }

    private void retire(List<LogSegment> old) {
        synchronized (retired) {
            old.forEach(segment -> retired.add(new Retired(segment, UNSET)));
        }
    }

    /** Call before deleting segments, and {@link #onViewPublished} after. True if cleaned segments were installed. */
    synchronized boolean beforeDeleteBelow(long offset, LogSegments segments) {
        deletedBelow = Math.max(deletedBelow, offset);
        return installInto(segments);
    }

    /** Installs ready segments, then runs a change that aborts any concurrent cleaning. */
    long abortCleaningAndRun(LogSegments segments, LongSupplier change) {
        begin(segments);
        try {
            return change.getAsLong();
        } finally {
            end();
        }
    }

    private synchronized void begin(LogSegments segments) {
        changing = true;
        installInto(segments);
    }

    private synchronized void end() {
        onViewPublished();
        changing = false;
        changes++;
    }

    /** Durably drops a checkpoint above the truncation point, or later appends would count as clean. */
    synchronized void truncateCheckpoint(long end) {
        markerCleanupOffset = Math.min(markerCleanupOffset, end);
        if (cleanedTo() > end) {
            storage.disk().delete(storage.path(LogFileNames.CLEANER_CHECKPOINT));
            storage.disk().syncDirectory(storage.folder());
            cleanedTo = NOT_CLEANED;
            cleanedOffset = 0;
        }
    }

    synchronized void onFullTruncation(long offset) {
        deletedBelow = offset;
    }

    // ---- others ----

    /** Writes a rolled segment's index, unless the segment may have changed since the view was published. */
    synchronized boolean replaceIndex(LogView view, LogSegment segment, SegmentSummary summary) {
        if (closed
                || changing
                || !view.isCurrent()
                || segment.isReplaced()
                || summary.nextOffset() <= deletedBelow
                || storage.health().isOffline()) {
            return false;
        }
        return storage.health().tryRun(() -> {
            ChecksummedFile.replace(storage.disk(), segment.indexPath(), summary.encode());
            storage.syncFolder();
        });
    }

    /** Closes replaced segments {@code file.delete.delay.ms} after the first call that sees them. Not on a loop. */
    public void release(long nowNanos) {
        synchronized (retired) {
            if (retired.isEmpty()) {
                return;
            }
        }
        long dueNanos = nowNanos + config().retention().deleteDelayMs() * MS;
        takeRetired(nowNanos, dueNanos).forEach(LogSegment::release); // can be slow for large files
    }

    /** As {@link #release}, without the delay. A reader of an older view starts again. */
    public void releaseNow() {
        List<Retired> all;
        synchronized (retired) {
            all = List.copyOf(retired);
            retired.clear();
        }
        all.forEach(each -> each.segment().release());
    }

    private List<LogSegment> takeRetired(long nowNanos, long dueNanos) {
        var due = new ArrayList<LogSegment>();
        synchronized (retired) {
            retired.removeIf(
                    each -> each.dueNanos() != UNSET && nowNanos - each.dueNanos() >= 0 && due.add(each.segment()));
            retired.replaceAll(each -> each.dueNanos() == UNSET ? new Retired(each.segment(), dueNanos) : each);
        }
        return due;
    }

    /** Stops all file access, so the folder can be deleted. */
    synchronized void close(LogSegments segments) {
        closed = true;
        installInto(segments);
        releaseNow();
    }
}
