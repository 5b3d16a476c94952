package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One flush of a log: begun on the loop, run by the flusher, completed on the loop. It covers everything not known to
 * be durable, so a later task subsumes an earlier one.
 */
public final class FlushTask {
    /** Above this size, an fsync of the segment costs less than also writing the bytes to the commit journal. */
    private static final int JOURNAL_BYTES_MAX = 256 << 10;

    private final PartitionLog log;
    private final LogStorage storage;
    private final List<LogSegment> segments;
    private final IndexFiles.PendingWrite indexFiles;
    private final long folderChanges;
    private final boolean folderChanged;
    private final long durableEndAtBegin;

    /** Offsets below are durable once this task has run. Truncations lower it, on the loop. */
    private volatile long end;

    /** The value of {@link FlushState#stableEnd} once this task has run. Loop only. */
    private long stableEnd = Long.MAX_VALUE;

    /** The part of the active segment that this task makes durable; null after a truncation. */
    private volatile @Nullable SegmentRange tail;

    /** The bytes to copy to the commit journal; null if the task must fsync the segments instead. */
    private volatile @Nullable SegmentRange journalRange;

    private volatile boolean commit;
    private volatile boolean busy;
    private volatile boolean journaled;
    private volatile @Nullable DiskException failure;
    private volatile boolean checkpointed;
    private volatile boolean done;

    /** The caller has retained the segments; the task releases them. */
    FlushTask(
            PartitionLog log,
            LogStorage storage,
            long end,
            List<LogSegment> segments,
            IndexFiles.PendingWrite indexFiles,
            long folderChanges,
            boolean folderChanged) {
        this.log = log;
        this.storage = storage;
        this.segments = segments;
        this.indexFiles = indexFiles;
        this.folderChanges = folderChanges;
        this.folderChanged = folderChanged;
        this.durableEndAtBegin = log.durableEnd();
        this.end = end;
        var active = segments.get(segments.size() - 1);
        this.tail = new SegmentRange(active, 0, active.sizeBytes());
    }

    /** A commit uses the journal if all that is not yet durable is a short run of bytes after {@code durable}. */
    void markAsCommit(@Nullable SegmentRange durable, boolean logIsBusy) {
        commit = true;
        busy = logIsBusy;
        if (durable == null) {
            return;
        }
        var segment = durable.segment();
        int length = segment.sizeBytes() - durable.endPosition();
        boolean onlyAppended = segments.get(segments.size() - 1) == segment && !folderChanged && indexFiles.isEmpty();
        if (onlyAppended && length > 0 && length <= JOURNAL_BYTES_MAX) {
            journalRange = new SegmentRange(segment, durable.endPosition(), length);
        }
    }

    public PartitionLog log() {
        return log;
    }

    /** Whether acknowledgements wait for this task. */
    boolean isCommit() {
        return commit;
    }

    /**
     * The journal writes the bytes a second time, and saves an fsync for each log. That pays for a log whose writers
     * wait for the fsync, and for many logs. A few busy ones just write more in each flush.
     */
    boolean prefersJournal(boolean fewLogs) {
        return journalRange != null && !(busy && fewLogs);
    }

    /** Like {@link #run}, but copies the bytes to the commit journal. If it returns false, the task has yet to run. */
    public boolean tryJournal() {
        try {
            if (journalRange == null || !storage.checkpoint().recordData(end, () -> journalRange)) {
                return false;
            }
            journaled = true;
            checkpointed = true;
        } catch (RuntimeException e) {
            failDirectory(e);
        }
        finish();
        return true;
    }

    /**
     * Fsyncs the log and records its recovery point, which the flusher fsyncs before any callback. Call once, off the
     * loop. A failure is not thrown: it takes the directory offline and is returned by {@link #failure}.
     */
    public void run() {
        Invariant.check(!done, "flush task for %s ran twice", storage.folder());
        try {
            storage.health().checkOnline();
            syncAll();
            checkpointed = storage.checkpoint().recordSync(this::end);
        } catch (RuntimeException e) {
            failDirectory(e);
        } finally {
            finish();
        }
    }

    private void failDirectory(RuntimeException e) {
        var cause = e instanceof DiskException known
                ? known
                : new DiskException(DiskException.Kind.IO, "flush of " + storage.folder() + " failed: " + e, e);
        storage.health().fail(cause);
        failure = cause;
    }

    private void finish() {
        segments.forEach(LogSegment::release);
        done = true;
    }

    private void syncAll() {
        for (var segment : segments) {
            segment.createDeferredFile();
            segment.sync();
        }
        storage.checkpoint().syncJournaledSegment(segments); // retention may have removed it from the log
        if (folderChanged) {
            storage.syncFolder();
        }
        if (!indexFiles.isEmpty()) {
            writeIndexFiles();
        }
    }

    private void writeIndexFiles() {
        try {
            DirectoryHealth.runIfSpace(
                    () -> { // optional: without them, the next start replays the batches
                        indexFiles.write(storage);
                        IndexFiles.deleteOldSnapshots(storage, Math.min(durableEndAtBegin, end));
                    });
        } catch (LogTruncatedException overtaken) {
            // The files covered truncated offsets; a later flush writes new ones.
        }
    }

    /** Completes the task without running it, with the result of a later, finished task of the same log. */
    void completeWith(FlushTask later) {
        Invariant.check(
                later.log == log && later.done,
                "flush task for %s is not covered by a completed flush of the same log",
                storage.folder());
        failure = later.failure;
        checkpointed = later.checkpointed;
        journaled = later.journaled;
        finish();
    }

    /** Called after {@link #run} if the journal could not be fsynced. FULL only makes the flush need a retry. */
    void fail(DiskException cause) {
        if (cause.isFull()) {
            checkpointed = false;
        } else if (failure == null) {
            failure = cause;
        }
    }

    /** Fails the task without running it, because the directory is offline. */
    void abandon(DiskException cause) {
        failure = cause;
        finish();
    }

    public boolean isDone() {
        return done;
    }

    /** Why the sync failed; null when it did not. */
    public @Nullable DiskException failure() {
        return failure;
    }

    /** Whether the recovery point was recorded. False without a {@link #failure} means a full disk: flush again. */
    public boolean isCheckpointed() {
        return checkpointed && failure == null;
    }

    long end() {
        return end;
    }

    boolean isJournaled() {
        return journaled;
    }

    @Nullable
    SegmentRange tail() {
        return tail;
    }

    void lowerEnd(long offset) {
        journalRange = null;
        tail = null;
        end = Math.min(end, offset);
    }

    long stableEnd() {
        return stableEnd;
    }

    void lowerStableEnd(long offset) {
        stableEnd = Math.min(stableEnd, offset);
    }

    long folderChanges() {
        return folderChanges;
    }

    IndexFiles.PendingWrite indexFiles() {
        return indexFiles;
    }
}
