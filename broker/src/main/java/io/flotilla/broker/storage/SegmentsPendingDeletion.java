package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.trash.LogTrash;
import io.flotilla.model.disk.DiskException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Deletes segments below the log start offset asynchronously. The loop queues them; another thread checkpoints the new
 * start, renames the files to {@code .deleted}, and deletes them after a delay. Recovery therefore finds each file
 * either below the checkpointed start or renamed. A full disk is retried; other failures take the directory offline.
 */
public final class SegmentsPendingDeletion {
    private static final long MS = 1_000_000L;

    private final LogStorage storage;
    private final Supplier<LogOffsets> offsets;
    private final Supplier<RetentionPolicy> retention;
    private final Supplier<LogView> view;
    private final LogTrash trash;

    /** Oldest first. */
    private final ConcurrentLinkedQueue<LogSegment> toRename = new ConcurrentLinkedQueue<>();

    /** Guarded by this; oldest first. */
    private final ArrayDeque<ScheduledDeletion> toDelete = new ArrayDeque<>(0);

    /** Guarded by this. */
    private boolean closed;

    /** A lower bound of the durable log start offset. Written under this. */
    private volatile long checkpointedStart;

    private record ScheduledDeletion(LogSegment segment, long dueNanos) {}

    /**
     * @param checkpointedStart the recovered log start; not written back, as that could hide a lost first segment
     * @param offsets supplies the offsets to checkpoint
     */
    SegmentsPendingDeletion(
            LogStorage storage,
            long checkpointedStart,
            Supplier<LogOffsets> offsets,
            Supplier<RetentionPolicy> retention,
            Supplier<LogView> view,
            LogTrash trash) {
        this.trash = trash;
        this.storage = storage;
        this.checkpointedStart = checkpointedStart;
        this.offsets = offsets;
        this.retention = retention;
        this.view = view;
    }

    /** After a restart the log starts here or later. At most the log start offset. Any thread. */
    public long checkpointedStart() {
        return checkpointedStart;
    }

    /** Queues the segments entirely below the offset; true if any. On the loop, after the start has advanced. */
    boolean takeFrom(LogSegments segments, long below) {
        var taken = segments.takeBelow(below);
        toRename.addAll(taken);
        return !taken.isEmpty();
    }

    /** Optional before {@link #markDeleted}: the logs that have called this share one checkpoint write. Blocks. */
    public synchronized void stage() {
        runIfOnline(() -> {
            flushTrash();
            createSuccessor();
            storage.checkpoint().stageReplace(offsets);
        });
    }

    private void flushTrash() {
        if (!closed) {
            trash.flush();
        }
    }

    /** Recovery restores the epochs and producers of an emptied log only if it has a segment file. */
    private void createSuccessor() {
        if (!closed) {
            view.get().activeSegment().createDeferredFile();
        }
    }

    /** Checkpoints the log start offset and renames the queued files. Blocks: not on the loop. */
    public void markDeleted(long nowNanos) {
        runIfOnline(() -> checkpointAndRename(nowNanos));
    }

    /** Does {@link #markDeleted}, then deletes the files whose {@code file.delete.delay.ms} has passed. Blocks. */
    public void delete(long nowNanos) {
        markDeleted(nowNanos);
        deleteMarked(nowNanos, false);
    }

    /** @param urgent ignores the delay, because the disk is nearly full */
    public void deleteMarked(long nowNanos, boolean urgent) {
        runIfOnline(() -> {
            boolean more = true;
            while (more) {
                more = deleteOne(nowNanos, urgent);
            }
        });
    }

    /** Whether {@link #markDeleted} has anything to do. Any thread. */
    public boolean needsMarking() {
        return !toRename.isEmpty() || view.get().logStart() > checkpointedStart;
    }

    private void runIfOnline(Runnable step) {
        if (!storage.health().isOffline()) {
            storage.health().tryRun(step);
        }
    }

    private synchronized void checkpointAndRename(long nowNanos) {
        var segments = List.copyOf(toRename); // copy first, so the start read next is above all of them
        flushTrash();
        long start = offsets.get().logStart();
        if (closed || (segments.isEmpty() && start <= checkpointedStart)) {
            return;
        }
        createSuccessor();
        storage.checkpoint().replaceStart(offsets);
        checkpointedStart = start;
        for (var segment : segments) {
            ignoreMissing(segment::markDeleted);
            toDelete.add(
                    new ScheduledDeletion(segment, nowNanos + retention.get().deleteDelayMs() * MS));
            toRename.remove();
        }
    }

    /** Deletes one file per call, to hold the lock only briefly. */
    private synchronized boolean deleteOne(long nowNanos, boolean urgent) {
        var next = toDelete.peek();
        if (closed || next == null || (!urgent && nowNanos - next.dueNanos() < 0)) {
            return false;
        }
        ignoreMissing(next.segment()::deleteMarked);
        toDelete.remove();
        return true;
    }

    /** Renames the queued files now, because a full truncation may reuse their offsets. */
    synchronized void beforeFullTruncation() {
        if (!toRename.isEmpty()) {
            storage.checkpoint().replace(offsets);
            for (var segment = toRename.poll(); segment != null; segment = toRename.poll()) {
                ignoreMissing(segment::markDeleted);
                toDelete.add(new ScheduledDeletion(segment, Long.MIN_VALUE / 2));
            }
        }
    }

    /** Called once the new start is checkpointed. */
    synchronized void onFullTruncation(long offset) {
        checkpointedStart = offset;
    }

    /** Stops all file access, so the folder can be deleted. */
    synchronized void close() {
        closed = true;
    }

    /** An operator may already have deleted the file. */
    private static void ignoreMissing(Runnable step) {
        try {
            step.run();
        } catch (DiskException e) {
            if (e.kind() != DiskException.Kind.NOT_FOUND) {
                throw e;
            }
        }
    }
}
