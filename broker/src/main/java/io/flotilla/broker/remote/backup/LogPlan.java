package io.flotilla.broker.remote.backup;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.broker.storage.segment.SliceInputStream;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which saved ranges of a log are kept, and which are uploaded from its mark. Reads the disk. Valid until the mark is
 * released; the caller closes it.
 */
final class LogPlan {
    /** A small range is uploaded again once this many times its size follows it, so at most once per quadrupling. */
    private static final int MERGE_FACTOR = 3;

    private record Upload(long baseOffset, long nextOffset, Packs.Part part) {}

    private final LogMark mark;
    private final int rangeBytes;
    private final SavedLog.Builder result;
    private final List<SavedBatches> kept = new ArrayList<>();
    private final List<Upload> uploads = new ArrayList<>();
    private final List<LogSlice> opened = new ArrayList<>();
    private Packs.@Nullable Part producers;
    private long sizeBytes;

    LogPlan(LogMark mark, SavedLog saved, int rangeBytes) {
        this.mark = mark;
        this.rangeBytes = rangeBytes;
        this.result = saved.toBuilder().clearStaleSinceMs();
    }

    static boolean isOversized(List<SavedBatches> saved, LogView view) {
        return SavedLogs.sizeBytes(saved) > 2 * view.sizeBytes();
    }

    /**
     * @param sparse the objects whose ranges should move
     * @param bytesMax the plan may end before the mark once it has this size
     */
    void planBatches(Set<String> sparse, long bytesMax) {
        SavedLog saved = result.build();
        // The cleaner removes a record because of a later one, so a prefix of its output is not a valid log.
        boolean compacted = mark.compacted() || saved.getCleanedOffset() > mark.start();
        long limit = compacted ? Long.MAX_VALUE : bytesMax;
        saved.getBatchesList().stream()
                .filter(range -> range.getNextOffset() > mark.start())
                .forEach(kept::add);
        if (!mark.continues(saved)
                || isOversized(kept, mark.view())
                || !addTail(saved, compacted, limit)
                || !moveRanges(sparse, compacted, limit)) {
            kept.clear();
            uploads.clear();
            sizeBytes = 0;
            add(read(mark.start(), mark.end(), limit)
                    .orElseThrow(() -> new IllegalStateException(
                            "high watermark " + mark.end() + " of " + mark.id() + " is inside a batch")));
            result.setCleanedOffset(mark.compacted() ? mark.end() : 0);
        }
        result.setProducersOffset(-1);
    }

    /** Adds the new batches, with the small ranges before them. False if they do not fit the saved ones. */
    private boolean addTail(SavedLog saved, boolean compacted, long bytesMax) {
        List<LogSlice> tail = read(saved.getEndOffset(), mark.end(), bytesMax).orElse(null);
        if (tail == null || tail.isEmpty()) {
            return tail != null;
        }
        long following = tail.stream().mapToLong(LogSlice::length).sum();
        long from = saved.getEndOffset();
        for (int i = kept.size() - 1; i >= 0 && kept.get(i).getBaseOffset() >= saved.getCleanedOffset(); i--) {
            long size = kept.get(i).getRange().getSizeBytes();
            if (size >= rangeBytes / 4) {
                break;
            }
            from = size * MERGE_FACTOR <= following ? kept.get(i).getBaseOffset() : from;
            following += size;
        }
        long merged = from;
        if (kept.removeIf(range -> range.getBaseOffset() >= merged)) {
            tail = read(merged, tail.get(tail.size() - 1).nextOffset(), Long.MAX_VALUE)
                    .orElse(null);
        }
        if (tail == null || (compacted && !tail.stream().allMatch(LogPlan::hasAllRecords))) {
            return false;
        }
        add(tail);
        return true;
    }

    /**
     * A missing record may be a tombstone or marker that the saved batches need. The cleaner's checkpoint cannot tell:
     * it is written after the segments are replaced, and a replica may have fetched cleaned batches.
     */
    private static boolean hasAllRecords(LogSlice slice) {
        var cursor = new SliceCursor(slice);
        for (BatchView batch = cursor.next(); batch != null; batch = cursor.next()) {
            if (batch.recordCount() <= batch.lastOffsetDelta() && !batch.isControl() && !batch.isMirrorFiller()) {
                return false;
            }
        }
        return true;
    }

    /** False if the cleaner has changed one of the ranges. */
    private boolean moveRanges(Set<String> sparse, boolean compacted, long bytesMax) {
        for (var ranges = kept.iterator(); ranges.hasNext() && sizeBytes < bytesMax; ) {
            SavedBatches range = ranges.next();
            if (sparse.contains(range.getRange().getName())) {
                var slices = read(range.getBaseOffset(), range.getNextOffset(), Long.MAX_VALUE);
                if (slices.isEmpty() || (compacted && !part(slices.get()).matches(range.getRange()))) {
                    return false;
                }
                ranges.remove();
                add(slices.get());
            }
        }
        return true;
    }

    /** Empty if either offset is inside a batch, as the log start offset alone may be. */
    private Optional<List<LogSlice>> read(long from, long to, long bytesMax) {
        List<LogSlice> slices = new ArrayList<>();
        long bytes = 0;
        for (long offset = Math.max(from, mark.start()); offset < to && bytes < bytesMax; ) {
            LogSlice slice = Objects.requireNonNull(mark.view().read(offset, rangeBytes, to));
            opened.add(slice);
            if (slice.isEmpty() || (slice.baseOffset() != offset && offset > mark.start())) {
                return Optional.empty();
            }
            slices.add(slice);
            bytes += slice.length();
            offset = slice.nextOffset();
        }
        return Optional.of(slices);
    }

    private void add(List<LogSlice> contiguous) {
        for (List<LogSlice> range : Packs.split(contiguous, LogSlice::length, rangeBytes)) {
            Packs.Part part = part(range);
            uploads.add(new Upload(
                    range.get(0).baseOffset(), range.get(range.size() - 1).nextOffset(), part));
            sizeBytes += part.sizeBytes();
        }
    }

    private static Packs.Part part(List<LogSlice> slices) {
        var part = new Packs.Part();
        slices.forEach(slice -> part.add(slice.length(), () -> new SliceInputStream(slice)));
        return part;
    }

    void planProducers(Set<String> sparse) {
        ByteBuffer snapshot = mark.producers();
        result.setProducersOffset(mark.start());
        if (snapshot == null) {
            result.clearProducers();
        } else {
            var part = new Packs.Part()
                    .add(
                            snapshot.limit(),
                            () -> new ByteArrayInputStream(snapshot.array(), snapshot.arrayOffset(), snapshot.limit()));
            boolean saved = part.matches(result.getProducers())
                    && !sparse.contains(result.getProducers().getName());
            producers = saved ? null : part;
        }
    }

    /** Of the batches to upload. */
    long sizeBytes() {
        return sizeBytes;
    }

    Stream<Packs.Part> batches() {
        return uploads.stream().map(Upload::part);
    }

    Stream<Packs.Part> producers() {
        return Stream.ofNullable(producers);
    }

    /** Empty unless every part is stored. */
    Optional<SavedLog> result() {
        if (!Stream.concat(batches(), producers()).allMatch(Packs.Part::isStored)) {
            return Optional.empty();
        }
        List<SavedBatches> ranges = new ArrayList<>(kept);
        for (Upload upload : uploads) {
            ranges.add(SavedBatches.newBuilder()
                    .setBaseOffset(upload.baseOffset())
                    .setNextOffset(upload.nextOffset())
                    .setRange(upload.part().range())
                    .build());
        }
        ranges.sort(Comparator.comparingLong(SavedBatches::getBaseOffset));
        producers().forEach(part -> result.setProducers(part.range()));
        long end =
                ranges.isEmpty() ? mark.start() : ranges.get(ranges.size() - 1).getNextOffset();
        return Optional.of(result.setStartOffset(mark.start())
                .setEndOffset(end)
                .setLastEpoch(LogMark.epochBefore(mark.view(), mark.epochs(), end))
                .clearBatches()
                .addAllBatches(ranges)
                .build());
    }

    void close() {
        opened.forEach(LogSlice::close);
    }
}
