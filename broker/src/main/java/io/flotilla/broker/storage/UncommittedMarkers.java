package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The transactions whose markers are in the log but not yet committed. They still hold back the last stable offset,
 * because a new leader may not have the markers. Owned by the partition loop.
 */
final class UncommittedMarkers {
    private record Ended(long firstOffset, long markerOffset) {}

    /** By marker offset. */
    private final ArrayDeque<Ended> ended = new ArrayDeque<>(0);

    /** Finds the markers at or above the high watermark of a recovered log. */
    void load(List<LogSegment> segments, long highWatermark, long lastMarkerOffset) {
        if (lastMarkerOffset >= highWatermark) {
            try {
                ProducerStateLoader.replay(segments, highWatermark, this::maybeAdd);
            } catch (CorruptLogException e) { // the next reader of these batches reports it
                ended.add(new Ended(0, lastMarkerOffset));
            }
        }
    }

    /** Tracks the batch if it is a marker. */
    void maybeAdd(BatchView batch) {
        long firstOffset = TransactionMarker.isMarker(batch)
                ? TransactionMarker.of(batch).firstOffset()
                : TransactionMarker.NO_OFFSET;
        if (firstOffset != TransactionMarker.NO_OFFSET) {
            ended.add(new Ended(firstOffset, batch.baseOffset()));
        }
    }

    void truncateTo(long logEnd) {
        ended.removeIf(each -> each.markerOffset() >= logEnd);
    }

    /** Forgets the committed markers, and returns the lowest first offset of the others, or Long.MAX_VALUE. */
    long firstOffset(long highWatermark) {
        while (!ended.isEmpty() && ended.element().markerOffset() < highWatermark) {
            ended.remove();
        }
        long first = Long.MAX_VALUE;
        if (!ended.isEmpty()) {
            for (Ended each : ended) {
                first = Math.min(first, each.firstOffset());
            }
        }
        return first;
    }
}
