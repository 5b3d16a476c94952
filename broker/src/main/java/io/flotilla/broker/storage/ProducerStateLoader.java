package io.flotilla.broker.storage;

import io.flotilla.broker.storage.file.ChecksummedFile;
import io.flotilla.broker.storage.file.LogFileNames;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.BatchCursor;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.record.BatchView;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Rebuilds producer state from the newest valid snapshot and the batches after it. */
public final class ProducerStateLoader {
    private ProducerStateLoader() {}

    /** A snapshot: the state after all batches below the offset. */
    record Snapshot(long offset, ProducerState producers) {}

    /** The state after all batches below {@code end}. */
    public static ProducerState upTo(LogStorage storage, List<LogSegment> segments, long end) {
        return load(storage, segments, LogSegment::sizeBytes, end);
    }

    /** The state after a truncation of the last of these segments. Reads none of the bytes that it will remove. */
    static ProducerState after(LogStorage storage, List<LogSegment> segments, Truncation cut) {
        return load(storage, segments, each -> each == cut.segment() ? cut.position() : each.sizeBytes(), cut.end());
    }

    private static ProducerState load(
            LogStorage storage, List<LogSegment> segments, ToIntFunction<LogSegment> sizes, long end) {
        var snapshot = newestSnapshot(storage, new TreeSet<>(storage.files()), end);
        var producers = snapshot == null ? new ProducerState(storage.config().producers()) : snapshot.producers();
        long from = snapshot == null ? segments.get(0).baseOffset() : snapshot.offset();
        replay(segments, sizes, from, batch -> {
            if (batch.baseOffset() < end) {
                producers.update(batch);
            }
        });
        return producers;
    }

    /** The start of the oldest open transaction whose first batch is already cleaned; Long.MAX_VALUE if none. */
    static long firstCleanedOpenOffset(ProducerState producers, List<LogSegment> segments, long logStart) {
        var offsets =
                new TreeSet<>(producers.openTransactions().tailMap(logStart).keySet());
        offsets.add(Long.MAX_VALUE);
        replay(segments, offsets.first(), batch -> {
            if (batch.isTransactional()) {
                offsets.remove(batch.baseOffset());
            }
        });
        return offsets.first();
    }

    /** Visits the headers of the batches from this offset on. Transaction markers are whole and verified. */
    static void replay(List<LogSegment> segments, long from, Consumer<BatchView> visitor) {
        replay(segments, LogSegment::sizeBytes, from, visitor);
    }

    private static void replay(
            List<LogSegment> segments, ToIntFunction<LogSegment> sizes, long from, Consumer<BatchView> visitor) {
        for (var segment : segments) {
            if (segment.nextOffset() > from && segment.exists()) {
                int position = segment.index().positionAtOrBelow(from - segment.baseOffset());
                var cursor = new BatchCursor(segment.file(), position, sizes.applyAsInt(segment));
                for (long expected = segment.baseOffset(); cursor.advance(); expected = cursor.nextOffset()) {
                    if (cursor.isCorruptMarker()) {
                        throw new CorruptLogException(expected, segment + " is corrupt at byte " + cursor.position());
                    }
                    if (cursor.batch().baseOffset() >= from) {
                        visitor.accept(cursor.batch());
                    }
                }
                if (cursor.defect() != null) {
                    throw new CorruptLogException(
                            Math.max(segment.baseOffset(), cursor.nextOffset()),
                            segment + " is damaged at byte " + cursor.nextPosition());
                }
            }
        }
    }

    /** The newest valid snapshot among the files at or below the offset; null if none. */
    static @Nullable Snapshot newestSnapshot(LogStorage storage, NavigableSet<String> files, long atMost) {
        for (var name : files.descendingSet()) {
            var offset = LogFileNames.parseOffset(name, LogFileNames.PRODUCERS);
            if (offset.isPresent() && offset.getAsLong() <= atMost) {
                var bytes =
                        ChecksummedFile.read(storage.disk(), storage.path(name)).bytes();
                var state = bytes == null
                        ? null
                        : ProducerState.decode(bytes, storage.config().producers());
                if (state != null) {
                    state.setSnapshotOffset(offset.getAsLong());
                    return new Snapshot(offset.getAsLong(), state);
                }
            }
        }
        return null;
    }
}
