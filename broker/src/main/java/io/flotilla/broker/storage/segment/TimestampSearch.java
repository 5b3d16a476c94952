package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.payload.RecordReader;
import java.util.Optional;

/**
 * Looks up offsets by timestamp in a log view, below an upper offset. Segment timestamps and indexes keep the I/O
 * independent of the log size. Every batch that is examined is read in full, because the header CRC does not cover its
 * timestamp. Blocks: not on a loop.
 */
final class TimestampSearch {
    private final LogView view;
    private final long logStart;
    private final long upper;

    TimestampSearch(LogView view, long upperOffset) {
        this.view = view;
        this.logStart = view.logStart();
        this.upper = Math.min(upperOffset, view.logEnd());
    }

    private enum Match {
        FIRST,
        /** The largest timestamp; the first record wins a tie. */
        NEWEST
    }

    private interface SegmentLookup {
        Optional<TimestampedOffset> at(int number);
    }

    /** The first record with a timestamp at or after the given one. */
    Optional<TimestampedOffset> firstFrom(long timestampMs) {
        for (int i = view.segmentAt(logStart); i < view.segmentCount(); i++) {
            if (view.segment(i).maxTimestampMs() >= timestampMs) {
                var found = withRetained(i, number -> firstFrom(number, timestampMs));
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    /** The first record with the largest timestamp. Starts at the newest segment, which usually has it. */
    Optional<TimestampedOffset> newest() {
        Optional<TimestampedOffset> newest = Optional.empty();
        int first = view.segmentAt(logStart);
        for (int i = view.segmentCount() - 1; i >= first; i--) {
            long least = newest.map(TimestampedOffset::timestampMs).orElse(Long.MIN_VALUE);
            if (view.segment(i).maxTimestampMs() >= least) {
                var found = withRetained(i, this::newest);
                newest = found.isPresent() && found.get().timestampMs() >= least ? found : newest;
            }
        }
        return newest;
    }

    private Optional<TimestampedOffset> withRetained(int number, SegmentLookup look) {
        var segment = view.segment(number);
        if (segment.baseOffset() >= upper || !LogView.tryRetain(segment)) {
            return Optional.empty();
        }
        try {
            return look.at(number);
        } finally {
            segment.release();
        }
    }

    private Optional<TimestampedOffset> firstFrom(int number, long timestampMs) {
        var segment = view.segment(number);
        int from = Math.max(
                segment.index().positionBefore(timestampMs),
                segment.index().positionAtOrBelow(logStart - segment.baseOffset()));
        var reader = view.reader(number, from);
        while (reader.advance() && reader.batch().baseOffset() < upper) {
            var batch = reader.wholeBatch();
            if (batch.maxTimestampMs() >= timestampMs && batch.nextOffset() > logStart) {
                var found = record(batch, timestampMs, Match.FIRST);
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    private Optional<TimestampedOffset> newest(int number) {
        var found = firstFrom(number, newestMsOf(number));
        return found.isPresent() ? found : walk(number);
    }

    /** The segment's largest batch timestamp, from the index and the batches after its last entry. */
    private long newestMsOf(int number) {
        var segment = view.segment(number);
        OffsetIndex index = segment.index();
        int from = index.positionAtOrBelow(upper - 1 - segment.baseOffset());
        long newestMs = index.maxTimestampBefore(from);
        var reader = view.reader(number, from);
        while (reader.advance() && reader.batch().baseOffset() < upper) {
            newestMs = Math.max(newestMs, reader.wholeBatch().maxTimestampMs());
        }
        return newestMs;
    }

    /** Scans the whole segment; used when the record with its largest timestamp is deleted or unreadable. */
    private Optional<TimestampedOffset> walk(int number) {
        Optional<TimestampedOffset> newest = Optional.empty();
        var segment = view.segment(number);
        var reader = view.reader(number, segment.index().positionAtOrBelow(logStart - segment.baseOffset()));
        while (reader.advance() && reader.batch().baseOffset() < upper) {
            long leastMs = newest.map(found -> found.timestampMs() + 1).orElse(Long.MIN_VALUE);
            var batch = reader.wholeBatch();
            if (batch.maxTimestampMs() >= leastMs && batch.nextOffset() > logStart) {
                var found = record(batch, leastMs, Match.NEWEST);
                newest = found.isPresent() ? found : newest;
            }
        }
        return newest;
    }

    /** A record of the batch at or after the timestamp. */
    private Optional<TimestampedOffset> record(BatchView batch, long timestampMs, Match wanted) {
        return DecompressionLimit.run(batch, () -> scan(batch, timestampMs, wanted));
    }

    private Optional<TimestampedOffset> scan(BatchView batch, long timestampMs, Match wanted) {
        TimestampedOffset found = null;
        try {
            var records = RecordReader.of(batch);
            long leastMs = timestampMs;
            while (!batch.isControl() && records.next() && records.offset() < upper) {
                if (records.timestampMs() >= leastMs && records.offset() >= logStart) {
                    found = new TimestampedOffset(records.offset(), records.timestampMs(), batch.leaderEpoch());
                    if (wanted == Match.FIRST) {
                        break;
                    }
                    leastMs = records.timestampMs() + 1;
                }
            }
        } catch (CorruptBatchException e) { // malformed by the producer; consumers cannot read it either
            return Optional.empty();
        }
        return Optional.ofNullable(found);
    }
}
