package io.flotilla.broker.remote.backup;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.model.record.BatchView;
import io.flotilla.proto.internal.v1.SavedBatches;
import io.flotilla.proto.internal.v1.SavedLog;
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
 * Decides what a checkpoint round must upload of one log. Reads the disk. Valid until the mark is released; the caller
 * closes it.
 *
 * <p>The inputs are the log's saved copy, which is a list of batch ranges in the bucket, and its {@link LogMark}, which
 * holds the log as of the round's high watermark. Normally the plan keeps the saved ranges, and uploads the batches
 * between their end and that high watermark. It uploads the log from its start instead if the local log does not
 * continue the saved one, if the saved one has more than twice its size, or if the cleaner may have removed a tombstone
 * or a transaction marker that the saved batches need.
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

    /** Whether the ranges may hold records below the log start offset. */
    static boolean beginsBelow(List<SavedBatches> saved, long start) {
        return !saved.isEmpty() && saved.get(0).getBaseOffset() < start;
    }

    /** Whether a range at the end of the log may yet be uploaded again, together with the later ones. */
    static boolean mayMerge(SavedLog log, SavedBatches range, int rangeBytes) {
        return !range.hasPage()
                && range.getBaseOffset() >= log.getCleanedOffset()
                && range.getRange().getSizeBytes() < rangeBytes / 4;
    }

    /**
     * @param damaged the objects whose ranges are uploaded again
     * @param bytesMax the plan may end before the mark once it has this size
     */
    void planBatches(Set<String> damaged, Purge.@Nullable Scope purge, long bytesMax) {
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
                || !replaceDamaged(damaged, compacted, limit)
                || (purge != null && !purge(purge, compacted))) {
            kept.clear();
            uploads.clear();
            sizeBytes = 0;
            add(
                    mark.start(),
                    read(mark.start(), mark.end(), limit)
                            .orElseThrow(() -> new IllegalStateException(
                                    "high watermark " + mark.end() + " of " + mark.id() + " is inside a batch")));
            result.setCleanedOffset(mark.compacted() ? mark.end() : 0);
        }
        result.setProducersOffset(-1).setExcluded(mark.excluded());
    }

    /** Adds the new batches, with the small ranges before them. False if they do not fit the saved ones. */
    private boolean addTail(SavedLog saved, boolean compacted, long bytesMax) {
        long from = saved.getEndOffset();
        List<LogSlice> tail = read(from, mark.end(), bytesMax).orElse(null);
        if (tail == null || tail.isEmpty()) {
            return tail != null;
        } else if (compacted && !hasAllDeletions(from, tail)) {
            return false;
        }
        long following = tail.stream()
                .mapToLong(slice -> part(from, List.of(slice)).sizeBytes())
                .sum();
        long merged = from;
        for (int i = kept.size() - 1; i >= 0 && mayMerge(saved, kept.get(i), rangeBytes); i--) {
            long size = kept.get(i).getRange().getSizeBytes();
            merged = size * MERGE_FACTOR <= following ? kept.get(i).getBaseOffset() : merged;
            following += size;
        }
        long mergedFrom = merged;
        Optional<List<LogSlice>> longer = merged == from
                ? Optional.of(tail)
                : read(merged, tail.get(tail.size() - 1).nextOffset(), Long.MAX_VALUE)
                        .filter(slices -> !compacted || hasAllDeletions(mergedFrom, slices));
        if (longer.isPresent()) {
            kept.removeIf(range -> range.getBaseOffset() >= mergedFrom);
            add(merged, longer.get());
        } else if (compacted) {
            result.setCleanedOffset(from); // later ranges merge without those
            add(from, tail);
        }
        return longer.isPresent() || compacted;
    }

    /**
     * Whether the slices have every tombstone and marker that the saved batches below the offset may need. A record
     * that a later one has superseded is not needed. The cleaner's checkpoint cannot tell: it is written after the
     * segments are replaced, and a replica may have fetched cleaned batches.
     */
    private boolean hasAllDeletions(long from, List<LogSlice> slices) {
        for (LogSlice slice : slices) {
            var cursor = new SliceCursor(slice);
            for (BatchView batch = cursor.next(); batch != null; batch = cursor.next()) {
                if (batch.recordCount() <= batch.lastOffsetDelta()
                        && !batch.isControl()
                        && !batch.isMirrorFiller()
                        && (Math.max(from, batch.baseOffset()) < mark.tombstonesFrom()
                                || batch.lastMarkerOffset() >= from)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** False if the cleaner has changed one of the ranges. */
    private boolean replaceDamaged(Set<String> damaged, boolean compacted, long bytesMax) {
        for (SavedBatches range : List.copyOf(kept)) {
            if (sizeBytes < bytesMax && damaged.contains(range.getRange().getName())) {
                var slices = read(range.getBaseOffset(), range.getNextOffset(), Long.MAX_VALUE);
                if (slices.isEmpty()
                        || (compacted && range.hasPage())
                        || (compacted
                                && !part(range.getBaseOffset(), slices.get()).matches(range.getRange()))) {
                    return false;
                }
                kept.remove(range);
                add(range.getBaseOffset(), slices.get());
            }
        }
        return true;
    }

    /**
     * Drops the batches below the log start offset. False if the cleaner has removed records, and those must go too.
     */
    private boolean purge(Purge.Scope scope, boolean compacted) {
        if (compacted) {
            return scope != Purge.Scope.ALSO_COMPACTED
                    || read(mark.start(), mark.end(), Long.MAX_VALUE)
                            .filter(all ->
                                    all.stream().mapToLong(LogSlice::length).sum()
                                            == SavedLogs.sizeBytes(kept) + sizeBytes)
                            .isPresent();
        } else if (beginsBelow(kept, mark.start()) && !kept.get(0).hasPage()) {
            var slices = read(mark.start(), kept.get(0).getNextOffset(), Long.MAX_VALUE);
            if (slices.isPresent()
                    && slices.get().get(0).baseOffset() > kept.get(0).getBaseOffset()) {
                kept.remove(0);
                add(mark.start(), slices.get());
            }
        }
        return true;
    }

    /** Empty if either offset is inside a batch. The log start offset may be, and the first may be inside a filler. */
    private Optional<List<LogSlice>> read(long from, long to, long bytesMax) {
        List<LogSlice> slices = new ArrayList<>();
        long bytes = 0;
        for (long offset = Math.max(from, mark.start()); offset < to && bytes < bytesMax; ) {
            LogSlice slice = Objects.requireNonNull(mark.view().read(offset, rangeBytes, to));
            opened.add(slice);
            if (slice.isEmpty()
                    || (slice.baseOffset() != offset
                            && offset > mark.start()
                            && !Objects.requireNonNull(new SliceCursor(slice).next())
                                    .isFiller())) {
                return Optional.empty();
            }
            slices.add(slice);
            bytes += slice.length();
            offset = slice.nextOffset();
        }
        return Optional.of(slices);
    }

    /** @param from the offset from which the slices were read */
    private void add(long from, List<LogSlice> contiguous) {
        for (List<LogSlice> range : Packs.split(contiguous, LogSlice::length, rangeBytes)) {
            Packs.Part part = part(from, range);
            uploads.add(new Upload(
                    baseOffset(from, range.get(0)), range.get(range.size() - 1).nextOffset(), part));
            sizeBytes += part.sizeBytes();
        }
    }

    private long baseOffset(long from, LogSlice slice) {
        return from > mark.start() ? Math.max(from, slice.baseOffset()) : slice.baseOffset();
    }

    private Packs.Part part(long from, List<LogSlice> slices) {
        var part = new Packs.Part();
        for (LogSlice slice : slices) {
            long base = baseOffset(from, slice);
            if (mark.excluded()) {
                SliceContent.addFillers(part, slice, base);
            } else {
                SliceContent.addBatches(part, slice, base);
            }
        }
        return part;
    }

    void planProducers(Set<String> damaged) {
        ByteBuffer snapshot = mark.producers();
        result.setProducersOffset(mark.start());
        if (snapshot == null) {
            result.clearProducers();
        } else {
            var part = Packs.Part.of(snapshot);
            boolean saved = part.matches(result.getProducers())
                    && !damaged.contains(result.getProducers().getName());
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
