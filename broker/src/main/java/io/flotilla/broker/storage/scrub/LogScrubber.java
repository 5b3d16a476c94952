package io.flotilla.broker.storage.scrub;

import io.flotilla.broker.storage.IndexRepair;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.broker.storage.file.ScrubReport.Pass;
import io.flotilla.broker.storage.scrub.ReplicaComparator.Comparison;
import io.flotilla.broker.storage.scrub.ReplicaComparator.Outcome;
import io.flotilla.model.id.PartitionId;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Incrementally rereads the durable data of a directory's open logs, to find corruption while other replicas are
 * intact. Corruption is reported to the log. Valid ranges are compared with the other replicas, one at a time, before
 * reading continues. Not thread-safe; blocks, so never call it on a partition loop.
 */
public final class LogScrubber {
    private static final Logger LOG = LoggerFactory.getLogger(LogScrubber.class);
    /** Bytes covered by one comparison request. */
    private static final long PIECE_BYTES = 4 << 20;

    private final LogDirectory directory;
    private final ReplicaComparator copies;
    /** The log being read; null between two passes. */
    private @Nullable PartitionId current;

    private long nextOffset;
    /** Start offset of the range read but not yet compared. */
    private long pieceStart;

    private long pieceBytes;
    /** Whether the current log is still compared. False after a mismatch, which needs a refetch or an operator. */
    private boolean comparesCurrent;

    private @Nullable PendingComparison comparing;
    private Pass pass = Pass.NONE;

    private record PendingComparison(PartitionId partition, long bytes, CompletableFuture<Comparison> comparison) {}

    public LogScrubber(LogDirectory directory, ReplicaComparator copies) {
        this.directory = directory;
        this.copies = copies;
    }

    /** The directory name, for messages. */
    public String name() {
        return directory.name();
    }

    long storedBytes() {
        return directory.usage().bytes();
    }

    DirectoryHealth health() {
        return directory.health();
    }

    public void begin() {
        pass = Pass.NONE;
        advancePast(null);
    }

    /** Progress of the current or last pass. Any thread. */
    public Pass pass() {
        return pass;
    }

    /** True when the last log was read to its end, and before the first pass. */
    public boolean isDone() {
        return current == null && comparing == null;
    }

    /** True while a step would have to wait for other replicas. */
    public boolean isWaiting() {
        return comparing != null && !comparing.comparison().isDone();
    }

    /**
     * Reads up to {@code bytesMax}, but at least one batch, or handles the result of a finished comparison. Must not be
     * called while {@link #isWaiting}.
     *
     * @return bytes read, including by other replicas; 0 if it only advanced to the next log
     */
    public long step(int bytesMax) {
        var piece = comparing;
        if (piece != null) {
            comparing = null;
            return compared(piece, piece.comparison().join());
        }
        var id = current;
        var log = id == null ? null : directory.openLogs().get(id);
        if (id == null
                || log == null
                || log.corruption() != null
                || directory.health().isOffline()) {
            advancePast(id);
            return 0;
        }
        return read(id, log, bytesMax);
    }

    private long read(PartitionId id, PartitionLog log, int bytesMax) {
        var view = log.view();
        long from = Math.max(nextOffset, view.logStart());
        var check = StoredBatchCheck.of(view, from, Math.min(view.logEnd(), log.durableEnd()), bytesMax);
        var corruption = check.corruption();
        boolean over = corruption != null || check.bytes() == 0;
        pass = pass.plus(new Pass(over ? 1 : 0, check.bytes(), 0, corruption == null ? 0 : 1, 0));
        if (corruption != null) {
            LOG.warn(
                    "Scrub of {}: partition {} at offset {}: {}",
                    name(),
                    id,
                    corruption.offset(),
                    corruption.description());
            view.reportCorruption(corruption);
        } else {
            IndexRepair.check(log, from, check.nextOffset());
            pieceBytes += check.bytes();
            if (pieceBytes >= PIECE_BYTES || (over && pieceBytes > 0)) {
                compare(id, check.nextOffset());
            }
        }
        if (over) {
            advancePast(id);
        } else {
            nextOffset = check.nextOffset();
        }
        return check.bytes();
    }

    private void compare(PartitionId id, long endOffset) {
        if (comparesCurrent) {
            comparing = new PendingComparison(id, pieceBytes, copies.compare(id, pieceStart, endOffset));
        }
        pieceStart = endOffset;
        pieceBytes = 0;
    }

    private long compared(PendingComparison piece, Comparison comparison) {
        boolean different = comparison.outcome() == Outcome.DIFFERENT;
        long bytes = comparison.outcome() == Outcome.NOT_COMPARED ? 0 : piece.bytes();
        pass = pass.plus(new Pass(0, 0, bytes, 0, different ? 1 : 0));
        if (different && piece.partition().equals(current)) {
            comparesCurrent = false;
        }
        return comparison.bytesRead();
    }

    /** Advances to the next log in order, tolerating concurrent creation and deletion. */
    private void advancePast(@Nullable PartitionId last) {
        var logs = directory.openLogs();
        var next = last == null ? logs.firstEntry() : logs.higherEntry(last);
        current = next == null ? null : next.getKey();
        nextOffset = 0;
        pieceStart = 0;
        pieceBytes = 0;
        comparesCurrent = true;
    }
}
