package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.Flusher;
import io.flotilla.broker.storage.FollowerAppendResult;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.broker.storage.truncation.FollowerLog;
import io.flotilla.broker.storage.truncation.FollowerState;
import io.flotilla.broker.storage.truncation.FollowerStep;
import io.flotilla.broker.storage.truncation.LeaderResponse;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LogSettings;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchRegion;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a log between two directories of a broker (docs/design/storage-format.md). A future log replicates the live log
 * like a follower and replaces it during a short pause. Thread-safe; needs no closing. A {@link DiskException} of kind
 * FULL has no effect and is retriable; after any other, one of the directories is offline.
 */
public final class LogMove {
    /** The most bytes that are copied while the log is paused. */
    public static final int PAUSED_BYTES_MAX = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(LogMove.class);
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /** Used as the leader epoch, so that no batch is rejected as too new. */
    private static final int ANY_EPOCH = Integer.MAX_VALUE;

    private final LogDirectory from;
    private final LogDirectory to;
    private final PartitionId partition;
    private final PartitionLog copy;

    /** The source view that the future log matches; invalid after a truncation. */
    private @Nullable LogView matchedView;

    /** The log that {@link #matchedView} belongs to. */
    private @Nullable PartitionLog matchedLog;

    /** The log whose cleaning is paused until the move ends. */
    private @Nullable PartitionLog uncleaned;

    private boolean ended;

    private LogMove(LogDirectory from, LogDirectory to, PartitionId partition, PartitionLog copy) {
        this.from = from;
        this.to = to;
        this.partition = partition;
        this.copy = copy;
    }

    /** Durably starts a move, or resumes one after a restart. The directories must differ. Blocks. */
    public static LogMove begin(LogDirectory from, LogDirectory to, NamedPartition log, LogSettings topic) {
        var copy = to.futureLogs.open(log.partition(), log.topic());
        copy.configure(topic);
        return new LogMove(from, to, log.partition(), copy);
    }

    /** A partition and the topic name used for its folder. */
    public record NamedPartition(PartitionId partition, String topic) {}

    public LogDirectory from() {
        return from;
    }

    public LogDirectory to() {
        return to;
    }

    /** Whether the move was completed, aborted or suspended. */
    public synchronized boolean isDone() {
        return ended;
    }

    /** The future log, which is the current log once {@link #finish} returns true. */
    public PartitionLog copy() {
        return copy;
    }

    // ---- while the log is live ----

    /**
     * Copies up to {@code bytesMax}, but at least one batch, and returns the bytes copied. Returns 0 if caught up, or
     * if {@link #finish} must first check for divergence, as at the start or after a truncation. The source may be
     * truncated concurrently.
     */
    public synchronized int copyNext(PartitionLog log, int bytesMax) {
        var sameHistory = matchedView;
        if (ended || sameHistory == null || matchedLog != log || log.corruption() != null) {
            return 0;
        }
        var batches = read(log.view(), bytesMax);
        if (!batches.hasRemaining() || !sameHistory.isCurrent()) {
            return 0;
        }
        int bytes = batches.remaining();
        append(batches);
        copy.updateHighWatermark(Math.min(log.highWatermark(), copy.logEnd())); // or it would track every marker
        to.space().onAppended(bytes);
        if (copy.bytesUnsynced() >= Flusher.UNSYNCED_BYTES_MAX) {
            sync();
        }
        return bytes;
    }

    /**
     * Keeps the pause short: flushes the future log, waits for running directory changes such as a large deletion, and
     * checks that both catalogues can be written. Blocks.
     */
    public synchronized void prepare() {
        if (!ended) {
            sync();
            to.futureLogs.rewriteCatalogue();
            from.futureLogs.rewriteCatalogue();
        }
    }

    /** Flushes the future log; false if there is no space to record its recovery point. */
    private boolean sync() {
        return !ended && to.futureLogs.sync(copy);
    }

    /** Corrupt batches are not copied, but reported for the log to verify. */
    private ByteBuffer read(LogView view, int bytesMax) {
        long next = Math.max(copy.logEnd(), view.logStart());
        try (var slice = view.read(next, bytesMax, view.logEnd())) {
            if (slice == null) {
                return NOTHING;
            }
            var batches = slice.copy();
            var defect = BatchCheck.storedRegion(batches);
            if (defect != null) {
                view.reportCorruption(new LogCorruption(next, slice.location() + ": " + defect.message()));
                return NOTHING;
            }
            return batches;
        } catch (LogTruncatedException | CorruptLogException | DiskException e) { // also if the log was closed
            return NOTHING;
        }
    }

    private void append(ByteBuffer batches) {
        long first = BatchRegion.of(batches).iterator().next().baseOffset();
        boolean startsWithin = copy.logStart() == copy.logEnd() && first < copy.logEnd();
        if (startsWithin || first > copy.logEnd()) { // the source's start offset has advanced
            copy.truncateFullyAndStartAt(first);
        }
        if (copy.appendAsFollower(batches, ANY_EPOCH) instanceof FollowerAppendResult.Rejected refused) {
            LOG.warn("Restarting the copy of {} to {}: {}", copy.folder(), to.name(), refused.reason());
            copy.truncateFullyAndStartAt(first);
        }
    }

    // ---- while the log is paused ----

    /**
     * Truncates the future log to match the source and, if it is nearly caught up, completes and durably promotes it.
     * Returns false if the source is still the current log. Blocks.
     *
     * @param paused the source, which is not written or flushed and has no segments renamed during the pause
     * @param bytesMax the most to copy; at most {@link #PAUSED_BYTES_MAX} to bound client latency
     * @param commitPause called just before the commit; true if the pause will last until this method returns
     */
    public synchronized boolean finish(PausedLog paused, int bytesMax, long nowNanos, BooleanSupplier commitPause) {
        if (ended || paused.log().corruption() != null || from.health().isOffline() || !pauseCleaning(paused.log())) {
            return false;
        }
        truncateToMatch(paused);
        matchedView = paused.view();
        matchedLog = paused.log();
        return catchUp(paused, bytesMax, nowNanos) && tryCommit(paused.log(), commitPause);
    }

    /**
     * Locks both directories, which may be slow, before {@code commitPause} disables the pause's timeout. No other code
     * locks two directories, so this cannot deadlock.
     */
    private boolean tryCommit(PartitionLog log, BooleanSupplier commitPause) {
        synchronized (from) {
            synchronized (to) {
                if (!commitPause.getAsBoolean()) {
                    return false;
                }
                replace(log);
                return true;
            }
        }
    }

    private void replace(PartitionLog log) {
        var back = from.futureLogs.commitMove(partition, to.id());
        try {
            to.futureLogs.promote(partition);
        } catch (DiskException e) {
            ended = !e.isFull() || !back.getAsBoolean();
            throw e;
        }
        ended = true;
        copy.inherit(log);
        from.futureLogs.releaseSource(partition);
    }

    /** Cleaning during the move could remove a tombstone whose value was already copied. */
    private boolean pauseCleaning(PartitionLog log) {
        if (uncleaned != log) {
            if (!log.compaction().claim()) {
                return false;
            }
            resumeCleaning();
            uncleaned = log;
        }
        return true;
    }

    private void resumeCleaning() {
        if (uncleaned != null) {
            uncleaned.compaction().unclaim();
            uncleaned = null;
        }
    }

    /** Resolves divergence as a follower does: see {@link FollowerState}. */
    private void truncateToMatch(PausedLog log) {
        boolean cleanedSince = matchedLog != log.log() && log.log().compaction().isEnabled();
        boolean restartCopy = cleanedSince && copy.logEnd() > copy.logStart();
        if (restartCopy || copy.logStart() > log.logStart()) { // or it was copied from a log since replaced
            copy.truncateFullyAndStartAt(log.logStart());
        }
        boolean agrees = false;
        while (!agrees) {
            var own = new FollowerLog(copy.logStart(), copy.logEnd(), copy.lastEpoch(), copy.durableEnd());
            var response = new LeaderResponse(
                    ANY_EPOCH,
                    0,
                    copy.logEnd(),
                    EpochEnd.NO_EPOCH,
                    0,
                    log.logStart(),
                    0,
                    Optional.ofNullable(own.divergence(log.logStart(), log.logEnd(), log::endOffsetForEpoch)));
            var step = new FollowerState(ANY_EPOCH, own, () -> 0, 0).onResponse(response, copy::endOffsetForEpoch);
            if (step instanceof FollowerStep.TruncateTo cut) {
                copy.truncateTo(cut.offset());
            } else if (step instanceof FollowerStep.RestartAt restart) {
                copy.truncateFullyAndStartAt(restart.offset());
            } else {
                agrees = true;
            }
        }
    }

    /** Copies a small remainder and makes the future log's data and offsets durable. */
    private boolean catchUp(PausedLog log, int bytesMax, long nowNanos) {
        int bytes = 0;
        while (copy.logEnd() < log.logEnd()) {
            int more = bytes < bytesMax ? copyNext(log.log(), bytesMax - bytes) : 0;
            if (more == 0) {
                return false;
            }
            bytes += more;
        }
        if (copy.logEnd() > log.logEnd()) { // the pause timed out and the source grew
            return false;
        }
        copy.advanceLogStart(log.logStart());
        copy.updateHighWatermark(log.highWatermark());
        if (!sync()) {
            return false;
        }
        copy.pendingDeletion().markDeleted(nowNanos);
        to.futureLogs.checkpoint(partition, copy);
        return copy.pendingDeletion().checkpointedStart() >= log.logStart() && copy.durableEnd() == copy.logEnd();
    }

    // ---- afterwards ----

    /** Deletes the source after the future log has replaced it. Blocks. */
    public void cleanUp() {
        from.futureLogs.deleteSource(partition);
    }

    /** Stops after a directory failure, keeping the future log for the next start. */
    public synchronized void suspend() {
        ended = true;
        resumeCleaning();
    }

    /** Cancels the move and deletes the future log. Blocks. */
    public synchronized void abort() {
        if (!ended) {
            ended = true;
            resumeCleaning();
            to.futureLogs.drop(partition);
        }
    }
}
