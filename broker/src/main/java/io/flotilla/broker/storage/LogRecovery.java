package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.broker.storage.segment.SegmentSummary;
import io.flotilla.broker.storage.segment.SegmentSwap;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchView;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens a log after a clean or unclean shutdown. Valid batches above the recovery point are kept and fsynced, since
 * they may be only in the page cache; the rest is a torn write and is truncated. Missing or invalid data below the
 * recovery point is corruption, and the files stay untouched (R19). A log with a corruption marker is not modified
 * either, and is validated at least from the marked offset on.
 */
public final class LogRecovery {
    /** Stands in for the end offset of the active segment. */
    private static final long ACTIVE = -1;

    private final LogStorage storage;
    private final LogOffsets checkpointed;
    /** The folder's file names, listed once because a directory may hold ten thousand small logs. */
    private final NavigableSet<String> files;

    private final List<LogSegment> segments = new ArrayList<>();
    private LeaderEpochCache epochs = new LeaderEpochCache();
    private ProducerState producers;
    /** From the corruption marker. */
    private final @Nullable LogCorruption markedCorruption;

    private @Nullable LogCorruption corruption;
    private boolean folderChanged;
    /** The process crashed during a truncation, whose effects may not be durable. */
    private boolean truncationInterrupted;

    /** The highest offset covered by a producer snapshot or the epoch checkpoint. */
    private long indexFilesEnd;

    /** Bytes replayed because no index file covers them. */
    private long bytesRead;

    /** The snapshots contradict the batches and are ignored. */
    private boolean snapshotsContradicted;

    /** The state that a log opens with; {@code durableEnd} is its recorded recovery point. */
    record Result(
            List<LogSegment> segments,
            LeaderEpochCache epochs,
            ProducerState producers,
            long logStart,
            long bytesRead,
            long durableEnd,
            @Nullable LogCorruption corruption) {}

    private LogRecovery(LogStorage storage, LogOffsets checkpointed) {
        this.storage = storage;
        this.checkpointed = checkpointed;
        this.producers = new ProducerState(storage.config().producers());
        this.files = new SegmentSwap(storage.disk(), storage.folder()).recover(storage.files());
        this.markedCorruption = files.contains(CorruptionMarker.FILE) ? CorruptionMarker.read(storage) : null;
    }

    /** Opens the log; a missing or empty folder gives an empty log. */
    public static PartitionLog open(LogStorage storage, LogOffsets checkpointed) {
        return new LogRecovery(storage, checkpointed).open();
    }

    private PartitionLog open() {
        findSegments();
        deleteSegmentsBelowStart();
        if (segments.isEmpty()) {
            startEmpty();
        } else {
            recover();
        }
        if (corruption == null) {
            corruption = markedCorruption;
        }
        long end = segments.get(segments.size() - 1).nextOffset();
        if (corruption == null) {
            syncTail();
            long sure = Math.min(end, trustedEnd());
            if (indexFilesEnd > sure) { // a crash may have interrupted their deletion
                IndexFiles.deleteAbove(storage, sure);
                bytesRead = Math.max(bytesRead, storage.config().indexFilesThresholdBytes()); // rewrite them later
            }
        } else if (markedCorruption != null) {
            storage.disk().syncDirectory(storage.folder()); // after a crash, the marker may not be durable yet
        }
        long logStart = Math.max(checkpointed.logStart(), segments.get(0).baseOffset());
        epochs.truncateFromStart(logStart, end);
        var offsets = checkpointStart(logStart);
        return new PartitionLog(
                storage,
                new Result(segments, epochs, producers, logStart, bytesRead, checkpointEnd(logStart, end), corruption),
                offsets);
    }

    /**
     * Snapshots up to this offset are valid. A full truncation deletes all earlier ones before it creates its segment,
     * so its own counts even if the crash came before its checkpoint.
     */
    private long trustedEnd() {
        long first = segments.get(0).baseOffset();
        boolean restarted = first > checkpointed.logStart() && checkpointed.recoveryPoint() <= checkpointed.logStart();
        return restarted ? first : checkpointed.recoveryPoint();
    }

    /** Records the fsynced tail and returns the durable end, which does not advance on a full disk. */
    private long checkpointEnd(long logStart, long end) {
        boolean counts = corruption != null || storage.checkpoint().recordSync(() -> end);
        return counts ? end : Math.max(logStart, Math.min(checkpointed.recoveryPoint(), end));
    }

    /**
     * After an interrupted full truncation the log may start above its checkpoint. The start is written before any
     * recovery point, or the next recovery would take the gap for corruption.
     */
    private LogOffsets checkpointStart(long logStart) {
        if (corruption != null || logStart <= checkpointed.logStart()) {
            return checkpointed;
        }
        var now = new LogOffsets(logStart, trustedEnd(), checkpointed.highWatermark());
        storage.checkpoint().replace(() -> now);
        return now;
    }

    private void findSegments() {
        for (var name : files) {
            if (name.endsWith(LogFileNames.TEMPORARY) || name.endsWith(LogFileNames.DELETED)) {
                storage.disk().delete(storage.path(name));
            }
            truncationInterrupted |= name.equals(LogFileNames.TRUNCATION_MARKER);
            LogFileNames.parseOffset(name, LogFileNames.PRODUCERS)
                    .ifPresent(offset -> indexFilesEnd = Math.max(indexFilesEnd, offset));
            LogFileNames.parseOffset(name, LogFileNames.SEGMENT)
                    .ifPresent(offset -> segments.add(LogSegment.existing(
                            storage.disk(),
                            storage.folder(),
                            offset,
                            storage.config().indexIntervalBytes())));
        }
    }

    /** Completes interrupted segment deletions. Any subset of the segments below the checkpointed start may remain. */
    private void deleteSegmentsBelowStart() {
        while (segments.size() > 1 && segments.get(1).baseOffset() <= checkpointed.logStart()) {
            segments.remove(0).delete();
        }
    }

    /** Offsets from the checkpointed start up to here were fsynced and must exist. */
    private long requiredEnd() {
        return checkpointed.recoveryPoint() > checkpointed.logStart() ? checkpointed.recoveryPoint() : Long.MIN_VALUE;
    }

    private void startEmpty() {
        if (checkpointed.recoveryPoint() > checkpointed.logStart()) {
            corruption = new LogCorruption(
                    checkpointed.logStart(),
                    storage.folder() + " holds no segment, but was synced up to " + checkpointed.recoveryPoint());
        }
        segments.add(LogSegment.planned(
                storage.disk(),
                storage.folder(),
                checkpointed.logStart(),
                storage.config().indexIntervalBytes()));
        folderChanged = storage.logFolder().exists(); // segments deleted just before a crash could reappear
    }

    private void recover() {
        long first = segments.get(0).baseOffset();
        if (first > checkpointed.logStart() && checkpointed.recoveryPoint() > checkpointed.logStart()) {
            corruption = new LogCorruption(
                    checkpointed.logStart(),
                    storage.folder() + " begins at " + first + " instead of " + checkpointed.logStart());
        }
        long start = startingPoint();
        if (start == first && first > 0 && producers.size() == 0) {
            // Only a snapshot has the producers of deleted batches. At the first offset it needs no epoch checkpoint.
            var snapshot = ProducerStateLoader.newestSnapshot(storage, files, Math.min(first, trustedEnd()));
            if (snapshot != null && snapshot.offset() == first) {
                producers = snapshot.producers();
            }
        }
        long end = readFrom(start);
        // A snapshot above a corrupt log's end may count transactions as ended whose markers are lost.
        if (snapshotsContradicted || (end < start && producers.lastMarkerOffset() >= end)) {
            segments.forEach(LogSegment::reset);
            epochs = new LeaderEpochCache();
            producers = new ProducerState(storage.config().producers());
            end = readFrom(first);
        }
        if (end < requiredEnd() && corruption == null) {
            corruption = new LogCorruption(
                    end,
                    storage.folder() + " ends at " + end + ", but was synced up to " + checkpointed.recoveryPoint());
        }
        if (corruption == null && markedCorruption == null && end < checkpointed.logStart()) {
            restartAtLogStart();
        }
    }

    /** Loads all segments, replays batches from {@code start} on, and returns the log end offset. */
    private long readFrom(long start) {
        long next = segments.get(0).baseOffset();
        for (int i = 0; i < segments.size(); i++) {
            var segment = segments.get(i);
            if (segment.baseOffset() != next) {
                defect(i, next, "the log continues at " + next + ", the next segment is " + segment.path());
                return next;
            }
            long followedAt = i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : ACTIVE;
            String defect = load(segment, followedAt, start);
            next = segment.nextOffset();
            if (defect != null) {
                defect(i + 1, next, defect);
                return next;
            }
        }
        return next;
    }

    /**
     * The offset to replay from; a snapshot covers everything before it. It may lie inside a segment without an index,
     * which is then scanned: a replay from the first segment would forget the producers of deleted batches.
     */
    private long startingPoint() {
        long first = segments.get(0).baseOffset();
        var bytes = files.contains(LogFileNames.EPOCHS)
                ? ChecksummedFile.read(storage.disk(), storage.path(LogFileNames.EPOCHS))
                        .bytes()
                : null;
        var restored = bytes == null ? null : LeaderEpochCache.decode(bytes);
        indexFilesEnd = restored == null ? indexFilesEnd : Math.max(indexFilesEnd, restored.coveredTo());
        if (restored == null || !restored.reachesBackTo(Math.max(first, checkpointed.logStart()))) {
            return first;
        }
        long trusted = markedCorruption == null
                ? checkpointed.recoveryPoint()
                : Math.min(checkpointed.recoveryPoint(), markedCorruption.offset());
        var snapshot = ProducerStateLoader.newestSnapshot(storage, files, Math.min(trusted, restored.coveredTo()));
        if (snapshot == null || snapshot.offset() < first) {
            return first;
        }
        epochs = restored.history();
        epochs.truncateTo(snapshot.offset());
        producers = snapshot.producers();
        return snapshot.offset();
    }

    private @Nullable SegmentSummary storedSummary(LogSegment segment, long followedAt) {
        if (!files.contains(LogFileNames.name(segment.baseOffset(), LogFileNames.INDEX))) {
            return null;
        }
        return followedAt == ACTIVE ? segment.storedSummary() : segment.storedBounds(followedAt);
    }

    /** Loads a segment from its index and scans the remainder. Returns the defect, if any. */
    private @Nullable String load(LogSegment segment, long followedAt, long start) {
        segment.chargeIndexTo(storage.config().indexes());
        var summary = storedSummary(segment, followedAt);
        long fileBytes = segment.fileBytes();
        if (summary != null && trusted(summary, fileBytes, followedAt, start)) {
            segment.restore(summary, followedAt != ACTIVE);
            if (followedAt == ACTIVE) {
                segment.loadFirstTimestamp();
            }
        }
        if (followedAt == ACTIVE && segment.isIndexFileInvalid()) {
            segment.deleteIndexFile(); // written again when the segment rolls
        }
        folderChanged |= summary == null && followedAt != ACTIVE; // a cleaner's swap may not be durable yet
        if (segment.sizeBytes() == fileBytes) {
            return null;
        }
        int epoch = segment.nextOffset() > start ? Math.max(0, epochs.latest()) : 0;
        int known = segment.sizeBytes();
        var scan = new SegmentScan(segment.file(), known, segment.nextOffset(), epoch);
        String defect = scan(scan, batch -> replay(segment, batch, start));
        bytesRead += segment.sizeBytes() - known;
        return defect == null
                ? null
                : segment.path() + " at byte " + scan.position() + " of " + fileBytes + ": " + defect;
    }

    /** A read error in a log already marked corrupt is expected, and must not fail the directory. */
    private @Nullable String scan(SegmentScan scan, Consumer<BatchView> visitor) {
        try {
            var defect = scan.run(visitor);
            return defect == null ? null : defect.message();
        } catch (DiskException e) {
            if (markedCorruption == null || e.kind() != DiskException.Kind.IO) {
                throw e;
            }
            return "it cannot be read: " + e.getMessage();
        }
    }

    private void replay(LogSegment segment, BatchView batch, long start) {
        segment.indexBatch(batch);
        if (batch.baseOffset() < start) {
            return;
        }
        if (batch.leaderEpoch() < epochs.latest()) {
            snapshotsContradicted = true;
            return;
        }
        epochs.assign(batch.leaderEpoch(), batch.baseOffset());
        producers.update(batch);
    }

    /**
     * An index is trusted only for data that the producer snapshot covers: a whole rolled segment, or the active one up
     * to a clean shutdown. A rolled segment's index is stale unless it ends where the next segment starts.
     */
    private static boolean trusted(SegmentSummary summary, long fileBytes, long followedAt, long start) {
        return followedAt == ACTIVE
                ? summary.nextOffset() == start && summary.sizeBytes() <= fileBytes
                : summary.nextOffset() == followedAt && followedAt <= start && summary.sizeBytes() == fileBytes;
    }

    /** Ends the log at a defect, before segment {@code rest}. Truncates a torn write; changes no file if corrupt. */
    private void defect(int rest, long offset, String description) {
        if (offset < requiredEnd() || markedCorruption != null) {
            corruption = corruption == null ? new LogCorruption(offset, description) : corruption;
            while (segments.size() > Math.max(1, rest)) {
                segments.remove(segments.size() - 1).release();
            }
            return;
        }
        IndexFiles.deleteAbove(storage, offset);
        while (segments.size() > rest) {
            segments.remove(segments.size() - 1).delete();
            folderChanged = true;
        }
        var last = segments.get(segments.size() - 1);
        if (last.sizeBytes() < last.fileBytes()) {
            last.dropPartialAppend();
            last.file().sync();
        }
    }

    /** All data is below the checkpointed start: the log was emptied and not flushed since. */
    private void restartAtLogStart() {
        var list = new LogSegments(storage, segments);
        list.restartAt(checkpointed.logStart());
        segments.clear();
        segments.addAll(list.all());
        epochs = new LeaderEpochCache();
        producers = new ProducerState(storage.config().producers());
    }

    /** A file created just before a crash needs an fsync of its folder now, because no later flush will do one. */
    private boolean endsInAnEmptyFile() {
        var last = segments.get(segments.size() - 1);
        return last.exists() && last.sizeBytes() == 0;
    }

    /** Makes the accepted tail durable; the open log counts all of it as durable. */
    private void syncTail() {
        var last = segments.get(segments.size() - 1);
        for (var segment : segments) {
            boolean mayBeNew =
                    segment.nextOffset() > checkpointed.recoveryPoint() || (truncationInterrupted && segment == last);
            if (segment.exists() && mayBeNew) {
                segment.sync();
                folderChanged = true;
            }
        }
        if (folderChanged || truncationInterrupted || endsInAnEmptyFile()) {
            storage.disk().syncDirectory(storage.folder());
        }
        if (truncationInterrupted) {
            storage.disk().delete(storage.path(LogFileNames.TRUNCATION_MARKER));
        }
    }
}
