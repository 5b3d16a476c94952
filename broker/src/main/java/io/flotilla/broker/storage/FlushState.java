package io.flotilla.broker.storage;

import io.flotilla.model.error.Invariant;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** A log's durable end offset and in-flight flushes. Owned by the loop; any thread may read the offset. */
final class FlushState {
    /** A log is busy if it gets this many bytes during one flush. */
    private static final int BUSY_BYTES_MIN = 32 << 10;

    /** Writers that wait for their responses often all join one flush, so that nothing arrives during the next few. */
    private static final int BUSY_FLUSHES = 16;

    private final PartitionLog log;
    private final LogStorage storage;
    private final LogSegments segments;
    private final ArrayList<FlushTask> inFlight = new ArrayList<>();

    /** Offsets below survive a power loss. At most the log end offset. */
    private volatile long end;

    /** No transaction that began below this offset is open after a power loss. At most {@code end}. */
    private volatile long stableEnd;

    /** The value of {@link LogSegments#folderChanges} that the last fsync of the folder covered. */
    private long folderChangesSynced;

    /** The durable part of the active segment; null from a truncation until the next flush. */
    private @Nullable SegmentRange tail;

    /** The last flush went to the commit journal. */
    private boolean journaled;

    /** For how many more flushes the log counts as busy. */
    private int busyFlushes;

    /** Bytes appended since the last flush began. */
    private long bytesUnsynced;

    /** @param end the durably recorded recovery point */
    FlushState(PartitionLog log, LogStorage storage, LogSegments segments, long end) {
        this.log = log;
        this.storage = storage;
        this.segments = segments;
        this.end = end;
        // The first flush finds it if a marker is not durable.
        this.stableEnd = log.producers().lastMarkerOffset() < end ? stableEndAt(end) : 0;
        var active = segments.active();
        this.tail = end == active.nextOffset() ? new SegmentRange(active, 0, active.sizeBytes()) : null;
    }

    long end() {
        return end;
    }

    long stableEnd() {
        return stableEnd;
    }

    private long stableEndAt(long offset) {
        return Math.min(offset, log.producers().firstOpenOffset());
    }

    boolean isJournaled() {
        return journaled;
    }

    long bytesUnsynced() {
        return bytesUnsynced;
    }

    void countAppend(int bytes) {
        bytesUnsynced += bytes;
    }

    boolean isBehind(long logEnd) {
        return end < logEnd || folderChangesSynced < segments.folderChanges();
    }

    FlushTask begin(long logEnd, IndexFiles.PendingWrite indexFiles, boolean commit) {
        var dirty = segments.from(end - 1); // includes a segment truncated and rolled at this offset
        dirty.forEach(segment -> Invariant.check(segment.retain(), "%s is closed", segment));
        long changes = segments.folderChanges();
        var flushTask = new FlushTask(log, storage, logEnd, dirty, indexFiles, changes, changes > folderChangesSynced);
        flushTask.lowerStableEnd(stableEndAt(logEnd));
        if (commit) {
            flushTask.markAsCommit(tail, busyFlushes > 0 && bytesUnsynced >= BUSY_BYTES_MIN);
        }
        inFlight.add(flushTask);
        bytesUnsynced = 0;
        return flushTask;
    }

    /** Advances the durable end, bounded by truncations since the flush began; false if it was not checkpointed. */
    boolean complete(FlushTask flushTask) {
        Invariant.check(
                flushTask.isDone() && inFlight.remove(flushTask),
                "flush task for %s belongs to another log",
                storage.folder());
        if (!flushTask.isCheckpointed()) {
            return false;
        }
        folderChangesSynced = Math.max(folderChangesSynced, flushTask.folderChanges());
        end = Math.max(end, flushTask.end());
        stableEnd = Math.max(stableEnd, flushTask.stableEnd());
        tail = flushTask.tail();
        journaled = flushTask.isJournaled();
        busyFlushes = bytesUnsynced >= BUSY_BYTES_MIN ? BUSY_FLUSHES : Math.max(0, busyFlushes - 1);
        return true;
    }

    /** Lowers the durable end, including that of in-flight flushes. */
    void lowerTo(long offset) {
        tail = null;
        end = Math.min(end, offset);
        inFlight.forEach(flushTask -> flushTask.lowerEnd(offset));
        lowerStableEnd(offset);
    }

    /** Also call it after a truncation, with the first offset of the transactions whose markers it has removed. */
    void lowerStableEnd(long offset) {
        stableEnd = Math.min(stableEnd, offset);
        inFlight.forEach(flushTask -> flushTask.lowerStableEnd(offset));
    }

    /** Resets the state after a durable full truncation. */
    void restartAt(long offset) {
        end = offset;
        stableEnd = offset;
        folderChangesSynced = segments.folderChanges();
    }
}
