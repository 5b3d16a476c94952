package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.CleanedSegment;
import io.flotilla.broker.storage.CompactionRules;
import io.flotilla.broker.storage.CompactionState;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.ProducerStateLoader;
import io.flotilla.broker.storage.directory.DirectorySpace;
import io.flotilla.broker.storage.directory.LogDirectory;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.segment.AbortedTransactions;
import io.flotilla.broker.storage.segment.BatchCursor;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.broker.storage.trash.DeletionCause;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.RecordReader;
import io.flotilla.model.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Cleans one log: builds the offset map of the dirty range, then rewrites the segments without superseded records. A
 * cleaned segment is swapped in only after all earlier ones are durable, so a tombstone outlives the values it deletes.
 * Single-threaded; the caller releases the claim.
 */
final class CleanerTask {
    private final PartitionLog log;
    private final CompactionState.Claim claim;
    private final CleanableRange part;
    private final CompactionRules rules;
    private final Limits limits;
    private final CleanerThrottler throttler;
    private final DirectorySpace space;
    private final boolean keepEncoding;
    private final boolean removesTombstonesEarly;
    private final long nowMs;
    private final long expiryMs;

    /** Of the segment that is being scanned. */
    private AbortedTransactions aborted = AbortedTransactions.NONE;

    private long bytesBefore;
    private long bytesAfter;
    /** Written since the last wait for the throttle, which must not happen while a large batch is held. */
    private int unthrottledBytes;

    /** Null unless aborted. */
    private CleanerStats.@Nullable Outcome abortReason;

    /**
     * @param keysMax capacity of the offset map
     * @param cleanedBytesMax maximum size of one cleaned segment
     */
    record Limits(int keysMax, int cleanedBytesMax) {}

    CleanerTask(
            PartitionLog log,
            CompactionState.Claim claim,
            CleanableRange part,
            Limits limits,
            CleanerThrottler throttler,
            LogDirectory directory,
            Clock clock) {
        this.log = log;
        this.claim = claim;
        this.part = part;
        this.rules = log.compaction().config().compaction();
        this.limits = limits;
        this.throttler = throttler;
        this.space = directory.space();
        this.keepEncoding = directory.cleanerKeepsEncoding();
        this.removesTombstonesEarly = directory.removesTombstonesEarly();
        this.nowMs = clock.wallMs();
        this.expiryMs = clock.expiryMs();
    }

    /** The cleanable range of a claimed log. Throws {@link DiskException} if a read fails. */
    static CleanableRange cleanableRange(PartitionLog log, CompactionState.Claim claim, Clock clock) {
        var rules = log.compaction().config().compaction();
        claim.view().loadAppendTimes(clock.wallMs());
        long expiryMs = clock.expiryMs(); // a wrong clock must not shorten min.compaction.lag.ms
        long limit = Math.min(claim.limit(), claim.finished().firstUnfinished());
        var part = CleanableRange.of(claim.view().extents(), claim.cleanedTo(), limit, rules, expiryMs);
        if (part.isEmpty() || part.isDue(rules) || rules.lagMsMax() == Long.MAX_VALUE) {
            return part;
        }
        long oldestMs = Long.MAX_VALUE;
        for (var segment : claim.view().segmentsBelow(part.end())) {
            if (segment.nextOffset() > part.from() && segment.retain()) {
                try {
                    oldestMs = Math.min(oldestMs, segment.oldestMs());
                } finally {
                    segment.release();
                }
            }
        }
        return oldestMs == Long.MAX_VALUE ? part : part.withOldest(oldestMs, rules, expiryMs);
    }

    /**
     * Cleans the log. A full disk or a read error leaves it valid and possibly partly cleaned; any other
     * {@link DiskException} takes the directory offline.
     */
    CleanerStats run() {
        return withSegments(this::clean);
    }

    /** Like {@link #run}, but removes the finished records of the range, whatever their keys. Counts only bytes. */
    CleanerStats removeFinished() {
        return withSegments(segments -> {
            write(
                    segments.stream()
                            .filter(segment -> segment.baseOffset() >= part.from())
                            .toList(),
                    new FinishedFilter(claim.finished(), retainedProducerBatches(segments), keepEncoding));
            return abortReason != null
                    ? CleanerStats.aborted(abortReason)
                    : new CleanerStats(
                            CleanerStats.Outcome.WHOLE,
                            part.from(),
                            part.end(),
                            bytesBefore,
                            bytesAfter,
                            0,
                            0,
                            0,
                            0,
                            0,
                            0);
        });
    }

    private CleanerStats withSegments(Function<List<LogSegment>, CleanerStats> cleaning) {
        var held = new ArrayList<LogSegment>();
        try {
            for (var segment : claim.view().segmentsBelow(part.end())) {
                if (segment.retain()) {
                    held.add(segment);
                } else if (!held.isEmpty()) {
                    return CleanerStats.aborted(CleanerStats.Outcome.LOG_CHANGED);
                }
            }
            return held.isEmpty() ? CleanerStats.aborted(CleanerStats.Outcome.LOG_CHANGED) : cleaning.apply(held);
        } catch (CorruptLogException e) {
            return CleanerStats.aborted(abortAsCorrupt(e.corruption()));
        } catch (LogTruncatedException e) {
            return CleanerStats.aborted(CleanerStats.Outcome.LOG_CHANGED);
        } finally {
            held.forEach(LogSegment::release);
        }
    }

    private CleanerStats clean(List<LogSegment> segments) {
        if (!segments.stream().allMatch(this::hasRoomFor)) { // fail before reading anything
            return CleanerStats.aborted(CleanerStats.Outcome.NO_SPACE);
        }
        var keys = new OffsetMap(keysIn(segments));
        long end = buildOffsetMap(segments, keys);
        if (abortReason == null && end <= part.from()) {
            abortReason = CleanerStats.Outcome.KEYS_DO_NOT_FIT;
        }
        if (abortReason != null) {
            return CleanerStats.aborted(abortReason);
        }
        var filter = new CompactionFilter(
                keys,
                new CompactionFilter.Scope(
                        claim.checkpointedStart(),
                        end,
                        nowMs,
                        expiryMs,
                        rules.deleteRetentionMs(),
                        log.compaction().markerCleanupOffset(),
                        removesTombstonesEarly ? log.compaction().tombstoneCleanupOffset() : 0),
                retainedProducerBatches(segments),
                keepEncoding);
        var inputs =
                segments.stream().filter(segment -> segment.baseOffset() < end).toList();
        log.trash().beforeCompaction(claim.view(), inputs, claim.cleanedTo());
        write(inputs, filter);
        if (abortReason != null) {
            return CleanerStats.aborted(abortReason);
        }
        log.compaction().checkpointCleaned(claim, end);
        log.trash().count(DeletionCause.COMPACTION, filter.recordsRead() - filter.recordsKept());
        return new CleanerStats(
                end == part.end() ? CleanerStats.Outcome.WHOLE : CleanerStats.Outcome.PART,
                part.from(),
                end,
                bytesBefore,
                bytesAfter,
                filter.recordsRead(),
                filter.recordsKept(),
                filter.keyless(),
                filter.unreadable(),
                keys.size(),
                keys.memoryBytes());
    }

    /** The offset map capacity: the record count of a small dirty range, otherwise the maximum. */
    private int keysIn(List<LogSegment> segments) {
        long bytes = 0;
        long records = 0;
        for (var segment : segments) {
            bytes += segment.nextOffset() > part.from() ? segment.sizeBytes() : 0;
        }
        if (bytes >= (long) limits.keysMax() * 16) {
            return limits.keysMax();
        }
        for (var segment : segments) {
            if (segment.nextOffset() > part.from()) {
                var cursor = new BatchCursor(segment.file(), 0, segment.sizeBytes());
                while (cursor.advance()) {
                    records += cursor.batch().recordCount();
                }
            }
        }
        return (int) Math.min(limits.keysMax(), records);
    }

    /** Base offsets of the batches needed to rebuild the producer state at the end of the range. */
    private LongPredicate retainedProducerBatches(List<LogSegment> segments) {
        var offsets = LongStream.builder();
        ProducerStateLoader.upTo(
                        log.compaction().storage(),
                        segments,
                        segments.get(segments.size() - 1).nextOffset())
                .forEach((id, entry) -> {
                    entry.baseOffsets().forEach(offsets::add);
                    offsets.add(entry.markerOffset());
                });
        long[] sorted = offsets.build().sorted().toArray();
        return offset -> Arrays.binarySearch(sorted, offset) >= 0;
    }

    /** Fills the offset map and returns the first offset that it does not cover. */
    private long buildOffsetMap(List<LogSegment> segments, OffsetMap keys) {
        long[] end = {part.from()};
        for (var segment : segments) {
            if (segment.nextOffset() > part.from()) {
                boolean all = scan(segment, batch -> {
                    if (batch.nextOffset() <= part.from()) {
                        return true;
                    }
                    if (!DecompressionLimit.run(batch, () -> buildOffsetMap(batch, keys))) {
                        return false;
                    }
                    end[0] = batch.nextOffset();
                    return true;
                });
                if (!all) {
                    return end[0];
                }
            }
        }
        return end[0];
    }

    /** Returns false if the map is full. */
    private boolean buildOffsetMap(BatchView batch, OffsetMap keys) {
        if (batch.isControl() || batch.recordCount() == 0 || aborted.contains(batch)) {
            return true;
        }
        try {
            var records = RecordReader.of(batch);
            while (records.next()) { // validate first: an unreadable batch supersedes nothing
                records.checkHeaders();
            }
            records.rewind();
            while (records.next()) {
                var key = records.key();
                if (key != null && records.offset() >= claim.checkpointedStart() && !keys.put(key, records.offset())) {
                    return false;
                }
            }
        } catch (CorruptBatchException e) {
            return true;
        }
        return true;
    }

    private void write(List<LogSegment> segments, BatchFilter filter) {
        int first = 0;
        while (first < segments.size() && abortReason == null) {
            int count = writeGroup(segments.subList(first, segments.size()), filter);
            if (abortReason == CleanerStats.Outcome.SEGMENT_TOO_LARGE && count > 0) {
                // Merge only the segments that fitted. The next one may fit in a file of its own.
                abortReason = null;
                count = writeGroup(segments.subList(first, first + count), filter);
            }
            first += count;
        }
    }

    /** Cleans as many segments as fit into one file, swaps it in, and returns their number. */
    private int writeGroup(List<LogSegment> segments, BatchFilter filter) {
        if (!hasRoomFor(segments.get(0))) {
            abortReason = CleanerStats.Outcome.NO_SPACE;
            return 0;
        }
        var file = log.compaction().create(claim, segments.get(0).baseOffset());
        if (file == null) {
            abortReason = CleanerStats.Outcome.LOG_CHANGED;
            return 0;
        }
        boolean placed = false;
        try {
            int count = 0;
            while (count < segments.size() && (count == 0 || fits(file, segments.get(count)))) {
                var segment = segments.get(count);
                if (!scan(segment, batch -> addTo(file, batch, filter))) {
                    return count;
                }
                bytesBefore += segment.sizeBytes();
                count++;
            }
            boolean changed = file.finish() || count > 1;
            bytesAfter += file.segment().sizeBytes();
            if (changed) {
                log.compaction().advanceTombstonesFrom(filter.expiredTombstonesEnd());
                var outcome = log.compaction().replace(claim, List.copyOf(segments.subList(0, count)), file);
                placed = outcome == CompactionState.Outcome.DONE;
                abortReason = outcome == CompactionState.Outcome.VOID ? CleanerStats.Outcome.LOG_CHANGED : null;
            }
            return count;
        } finally {
            if (placed) {
                file.close();
            } else {
                space.onDiscarded(file.sizeBytes());
                log.compaction().discard(file);
            }
        }
    }

    private boolean hasRoomFor(LogSegment next) {
        return LogFolder.isInternal(log.folder())
                ? space.hasRoomFor(SpaceUse.INTERNAL_LEADER, next.sizeBytes())
                : space.hasRoomFor(next.sizeBytes());
    }

    private boolean fits(CleanedSegment file, LogSegment next) {
        return hasRoomFor(next)
                && file.sizeBytes() + next.sizeBytes()
                        <= log.compaction().config().segmentBytes()
                && next.nextOffset() - file.baseOffset() <= Integer.MAX_VALUE;
    }

    private boolean addTo(CleanedSegment file, BatchView batch, BatchFilter filter) {
        long before = file.sizeBytes();
        var entry = DecompressionLimit.run(batch, () -> filter.filter(batch, aborted));
        // A rewritten batch can grow: its timestamp deltas may widen, and it is compressed at the broker's level.
        if (before + (entry == null ? 0 : entry.remaining()) > limits.cleanedBytesMax()) {
            abortReason = CleanerStats.Outcome.SEGMENT_TOO_LARGE;
            return false;
        }
        file.add(batch, entry);
        long added = file.sizeBytes() - before;
        space.onAppended(added);
        unthrottledBytes += (int) added;
        return true;
    }

    private boolean acquire(int bytes) {
        if (!throttler.acquire(bytes + unthrottledBytes)) {
            abortReason = CleanerStats.Outcome.STOPPED;
        }
        unthrottledBytes = 0;
        return abortReason == null;
    }

    /** Visits a segment's batches; false if the visitor stops early or the segment is corrupt. */
    private boolean scan(LogSegment segment, Predicate<BatchView> visitor) {
        var scan = new SegmentScan(segment.file(), 0, segment.baseOffset(), 0);
        try {
            aborted = claim.view().abortedIn(segment.baseOffset(), segment.nextOffset());
            boolean[] declined = {false};
            var defect = scan.runWhile(this::acquire, batch -> {
                declined[0] = !visitor.test(batch);
                return !declined[0];
            });
            if (defect != null) {
                abortAsCorrupt(new LogCorruption(
                        scan.nextOffset(), segment.path() + " at byte " + scan.position() + ": " + defect));
            }
            return defect == null && !declined[0] && abortReason == null && acquire(0);
        } catch (DiskException e) {
            if (e.kind() != DiskException.Kind.IO) {
                throw e;
            }
            abortAsCorrupt(new LogCorruption(scan.nextOffset(), segment.path() + " cannot be read: " + e.getMessage()));
            return false;
        }
    }

    /** Reports corruption for the log to verify, unless a concurrent truncation explains it. */
    private CleanerStats.Outcome abortAsCorrupt(LogCorruption found) {
        var end = CleanerStats.Outcome.LOG_CHANGED;
        if (claim.view().isCurrent()) {
            end = CleanerStats.Outcome.CORRUPT;
            claim.view().reportCorruption(found);
        }
        abortReason = end;
        return end;
    }
}
