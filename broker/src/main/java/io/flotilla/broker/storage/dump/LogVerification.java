package io.flotilla.broker.storage.dump;

import io.flotilla.broker.storage.LeaderEpochCache;
import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.producer.ProducerLimits;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.MarkerIndex;
import io.flotilla.broker.storage.segment.SegmentScan;
import io.flotilla.broker.storage.segment.SegmentSummary;
import io.flotilla.broker.storage.segment.SegmentSwap;
import io.flotilla.model.disk.Disk;
import io.flotilla.model.record.BatchView;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Validates every batch of a log, and checks its indexes, epoch checkpoint and producer snapshots against them.
 * Read-only. The tail may look torn if a broker appends concurrently.
 */
public final class LogVerification {
    private final Disk disk;
    private final String folder;
    private final List<String> findings = new ArrayList<>();
    private final LeaderEpochCache epochs = new LeaderEpochCache();
    private final TreeMap<Long, ProducerState> snapshots = new TreeMap<>();
    private LeaderEpochCache.@Nullable Restored history;

    /** Null until a snapshot supplies the state from before the first segment. */
    private @Nullable ProducerState producers;

    private long firstOffset;
    private long nextOffset;

    /** Base offset of the current segment. */
    private long segmentStart;

    private long batches;
    private long bytes;

    private LogVerification(Disk disk, String folder) {
        this.disk = disk;
        this.folder = folder;
    }

    /** The verified range, and the problems found in offset order. */
    public record Result(
            long startOffset, long endOffset, int segments, long batches, long bytes, List<String> findings) {
        public Result {
            findings = List.copyOf(findings);
        }
    }

    /** Whether the name is that of a log folder. */
    public static boolean isLog(String folder) {
        return LogFolder.parse(folder) != null;
    }

    /** Verifies the log in a folder of the disk; {@code ""} means the disk's root. */
    public static Result of(Disk disk, String folder) {
        return new LogVerification(disk, folder).run();
    }

    private Result run() {
        var bases = new ArrayList<Long>();
        var superfluous = new SegmentSwap(disk, folder).obsoleteSegments();
        for (String name : disk.list(folder)) {
            LogFileNames.parseOffset(name, LogFileNames.SEGMENT).ifPresent(bases::add);
            LogFileNames.parseOffset(name, LogFileNames.PRODUCERS).ifPresent(offset -> loadSnapshot(name, offset));
        }
        bases.removeAll(superfluous);
        loadHistory();
        firstOffset = bases.isEmpty() ? 0 : bases.get(0);
        nextOffset = firstOffset;
        producers = firstOffset == 0 ? new ProducerState(unlimited()) : null;
        compareProducers();
        for (long base : bases) {
            if (base != nextOffset) {
                findings.add("the log continues at " + nextOffset + ", the next segment is "
                        + path(LogFileNames.name(base, LogFileNames.SEGMENT)));
                nextOffset = base;
            }
            segment(base);
        }
        if (history != null && history.coveredTo() > nextOffset) {
            findings.add(path(LogFileNames.EPOCHS) + " covers batches up to " + history.coveredTo()
                    + ", the log ends at " + nextOffset);
        }
        snapshots
                .tailMap(nextOffset, false)
                .keySet()
                .forEach(offset -> findings.add(path(LogFileNames.name(offset, LogFileNames.PRODUCERS))
                        + " covers batches up to " + offset + ", the log ends at " + nextOffset));
        return new Result(firstOffset, nextOffset, bases.size(), batches, bytes, findings);
    }

    private static ProducerLimits unlimited() {
        return new ProducerLimits(Integer.MAX_VALUE, 0);
    }

    private String path(String name) {
        return folder.isEmpty() ? name : folder + "/" + name;
    }

    private void loadSnapshot(String name, long offset) {
        var content = ChecksummedFile.read(disk, path(name));
        var state = content.bytes() == null ? null : ProducerState.decode(content.bytes(), unlimited());
        if (state == null) {
            findings.add(unreadable(name, content));
        } else {
            snapshots.put(offset, state);
        }
    }

    private void loadHistory() {
        var content = ChecksummedFile.read(disk, path(LogFileNames.EPOCHS));
        history = content.bytes() == null ? null : LeaderEpochCache.decode(content.bytes());
        if (history == null && (content.bytes() != null || content.corruption() != null)) {
            findings.add(unreadable(LogFileNames.EPOCHS, content));
        }
    }

    private String unreadable(String name, ChecksummedFile.Content content) {
        return content.corruption() == null ? ChecksummedFile.wrongFormatMessage(path(name)) : content.corruption();
    }

    private void segment(long base) {
        segmentStart = base;
        String name = LogFileNames.name(base, LogFileNames.SEGMENT);
        var index = new IndexComparison(base);
        try (var file = disk.open(path(name))) {
            var scan = new SegmentScan(file, 0, base, Math.max(0, epochs.latest()));
            var defect = scan.run(batch -> {
                index.batch(batch, scan.position());
                take(batch);
            });
            bytes += scan.position();
            if (defect == null) {
                index.end(scan.position());
            } else {
                findings.add(path(name) + " at byte " + scan.position() + " of " + file.size() + ", offset "
                        + scan.nextOffset() + ": " + defect);
            }
        }
    }

    private void take(BatchView batch) {
        batches++;
        epochs.assign(batch.leaderEpoch(), batch.baseOffset());
        if (producers != null) {
            producers.update(batch);
        }
        nextOffset = batch.nextOffset();
        compareProducers();
        if (history != null && history.coveredTo() == nextOffset) {
            compareEpochs(history.history());
        }
    }

    /** A snapshot at the current offset must match the replayed state; the first one seeds it. */
    private void compareProducers() {
        var snapshot = snapshots.get(nextOffset);
        if (snapshot == null) {
            return;
        }
        if (producers != null && !snapshot.hasEvicted() && !sameProducers(snapshot, producers)) {
            findings.add(path(LogFileNames.name(nextOffset, LogFileNames.PRODUCERS)) + " does not match the batches: "
                    + snapshot.lastBatchesFrom(firstOffset) + " instead of " + producers.lastBatchesFrom(firstOffset));
        }
        producers = ProducerState.decode(snapshot.encode(), unlimited());
    }

    /** A power loss may restore deleted segments, so only producers of the current segment must be in both states. */
    private boolean sameProducers(ProducerState stored, ProducerState walked) {
        var known = stored.lastBatchesFrom(firstOffset);
        var expected = walked.lastBatchesFrom(firstOffset);
        known.keySet().retainAll(expected.keySet());
        expected.keySet().retainAll(known.keySet());
        return known.equals(expected)
                && stored.lastBatchesFrom(segmentStart).equals(walked.lastBatchesFrom(segmentStart));
    }

    /** The first stored epoch may be clamped to the log start offset, and an older file may list deleted epochs. */
    private void compareEpochs(LeaderEpochCache stored) {
        var starts = new ArrayList<>(stored.starts());
        while (starts.size() > 1 && starts.get(1).startOffset() <= firstOffset) {
            starts.remove(0);
        }
        if (starts.isEmpty()) {
            return;
        }
        var first = starts.get(0);
        var later = starts.subList(1, starts.size());
        boolean same = later.equals(epochs.starts().stream()
                        .filter(start -> start.epoch() > first.epoch())
                        .toList())
                && epochs.starts().stream()
                        .anyMatch(start -> start.epoch() == first.epoch()
                                && start.startOffset() <= Math.max(firstOffset, first.startOffset()));
        if (!same) {
            findings.add(
                    path(LogFileNames.EPOCHS) + " does not match the batches: " + stored + " instead of " + epochs);
        }
    }

    /** Checks a segment's index against its batches. */
    private final class IndexComparison {
        private final String name;
        private final long base;
        private final @Nullable SegmentSummary summary;
        private final List<long[]> entries = new ArrayList<>();
        private final MarkerIndex markers = new MarkerIndex();
        private int next;
        private long newestMs = LogSegment.NO_TIMESTAMP;
        private boolean wrong;

        IndexComparison(long base) {
            this.base = base;
            this.name = LogFileNames.name(base, LogFileNames.INDEX);
            var content = ChecksummedFile.read(disk, path(name));
            summary = content.bytes() == null ? null : SegmentSummary.decode(content.bytes(), 1);
            if (summary != null) {
                summary.index()
                        .forEach((offset, position, newest) -> entries.add(new long[] {offset, position, newest}));
            } else if (content.bytes() != null || content.corruption() != null) {
                findings.add(unreadable(name, content) + "; the broker rebuilds it at the next scrub or restart");
            }
        }

        void batch(BatchView batch, long position) {
            if (next < entries.size() && entries.get(next)[1] <= position) {
                long[] entry = entries.get(next++);
                wrong |= entry[1] != position || entry[0] != batch.baseOffset() - base || entry[2] != newestMs;
            }
            newestMs = Math.max(newestMs, batch.maxTimestampMs());
            markers.maybeAppend(batch);
        }

        /** Skips an index that records another segment size: it is stale, and the broker never uses it. */
        void end(long size) {
            if (summary != null
                    && summary.sizeBytes() == size
                    && (wrong
                            || next < entries.size()
                            || !summary.aborts().equals(markers.aborts())
                            || summary.nextOffset() != nextOffset
                            || summary.maxTimestampMs() != newestMs)) {
                findings.add(path(name)
                        + " does not match the batches; delete it and restart the broker, which rebuilds it");
            }
        }
    }
}
