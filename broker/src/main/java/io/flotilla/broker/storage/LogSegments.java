package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.SegmentList;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.Invariant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The segments of a log in offset order; the last is the active segment. Owned by the log's loop thread. */
public final class LogSegments {
    private final LogStorage storage;
    private final ArrayList<LogSegment> segments;

    /** Null from a change of the list until the next {@link #snapshot}. */
    private @Nullable SegmentList snapshot;

    /** The number of segment files created so far. Each needs an fsync of the folder to be durable. */
    private long folderChanges;

    public LogSegments(LogStorage storage, List<LogSegment> segments) {
        Invariant.check(!segments.isEmpty(), "log %s has no segment", storage.folder());
        this.storage = storage;
        this.segments = new ArrayList<>(segments);
        segments.forEach(segment -> segment.chargeIndexTo(storage.config().indexes()));
    }

    LogSegment active() {
        return segments.get(segments.size() - 1);
    }

    long folderChanges() {
        return folderChanges;
    }

    SegmentList snapshot() {
        if (snapshot == null) {
            snapshot = new SegmentList(segments.toArray(LogSegment[]::new));
        }
        return snapshot;
    }

    List<LogSegment> all() {
        return List.copyOf(segments);
    }

    /** Segments that hold offsets at or above the given one, and always the last. */
    List<LogSegment> from(long offset) {
        int first = segments.size() - 1;
        while (first > 0 && segments.get(first).baseOffset() > offset) {
            first--;
        }
        return List.copyOf(segments.subList(first, segments.size()));
    }

    /** The first or last segment, for an offset outside the log. */
    LogSegment containing(long offset) {
        return from(offset).get(0);
    }

    /** The active segment, after creating its file and the log's folder if they do not exist yet. */
    LogSegment writable() {
        var last = active();
        if (!last.exists()) {
            storage.logFolder().create();
            last.createFile();
            folderChanges++;
        }
        return last;
    }

    /** Rolls back a failed append. The directory goes offline unless the cause is FULL and the rollback succeeds. */
    void undoAppend(DiskException cause) {
        try {
            active().dropPartialAppend();
            active().sync(); // or a crash could restore batches that diverge from other replicas
            if (!cause.isFull()) {
                storage.health().fail(cause);
            }
        } catch (DiskException e) {
            storage.health().fail(cause);
        }
    }

    void roll(long baseOffset) {
        add(LogSegment.create(
                storage.disk(), storage.folder(), baseOffset, storage.config().indexIntervalBytes()));
    }

    /** Rolls without I/O; see {@link LogSegment#createDeferredFile}. */
    void rollDeferred(long baseOffset) {
        add(LogSegment.deferred(
                storage.disk(), storage.folder(), baseOffset, storage.config().indexIntervalBytes()));
    }

    private void add(LogSegment segment) {
        folderChanges++;
        segment.chargeIndexTo(storage.config().indexes());
        segments.add(segment);
        snapshot = null;
    }

    /**
     * Deletes segments that start above the offset, newest first so a crash leaves no gap. Fsyncs the folder so they
     * cannot reappear next to later appends.
     */
    void removeAbove(long offset) {
        boolean removed = false;
        while (segments.size() > 1 && active().baseOffset() > offset) {
            snapshot = null;
            segments.remove(segments.size() - 1).delete();
            removed = true;
        }
        if (removed) {
            storage.disk().syncDirectory(storage.folder());
        }
    }

    /** Durably replaces all segments with an empty one. On a full disk, the first append creates its file. */
    void restartAt(long baseOffset) {
        for (int i = segments.size() - 1; i >= 0; i--) {
            segments.get(i).delete();
        }
        segments.clear();
        if (!DirectoryHealth.runIfSpace(storage.logFolder()::create)) {
            add(LogSegment.planned(
                    storage.disk(),
                    storage.folder(),
                    baseOffset,
                    storage.config().indexIntervalBytes()));
            return;
        }
        storage.disk().syncDirectory(storage.folder());
        rollDeferred(baseOffset);
        active().createDeferredFile();
        storage.syncFolder();
    }

    /** Removes and releases the inactive segments entirely below the log start offset. */
    List<LogSegment> takeBelow(long logStart) {
        if (!holdsBelow(logStart)) {
            return List.of();
        }
        var below = segments.subList(0, segments.size() - from(logStart).size());
        var taken = List.copyOf(below);
        below.clear();
        snapshot = null;
        taken.forEach(LogSegment::releaseFromLog);
        return taken;
    }

    /** True when {@link #takeBelow} would take any. */
    boolean holdsBelow(long logStart) {
        return segments.size() > 1 && segments.get(1).baseOffset() <= logStart;
    }

    /** Replaces consecutive segments with one. The caller releases the old ones. */
    void replace(List<LogSegment> old, LogSegment by) {
        int first = segments.indexOf(old.get(0));
        Invariant.check(
                first >= 0
                        && first + old.size() < segments.size()
                        && segments.subList(first, first + old.size()).equals(old),
                "%s cannot replace %s in %s",
                by,
                old,
                segments);
        segments.subList(first, first + old.size()).clear();
        segments.add(first, by);
        snapshot = null;
        by.chargeIndexTo(storage.config().indexes());
    }

    void release() {
        segments.forEach(LogSegment::releaseFromLog);
    }
}
