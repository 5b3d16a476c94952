package io.flotilla.broker.storage;

import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.segment.LogSegment;
import io.flotilla.broker.storage.segment.LogView;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The reads of a truncation, which cover a whole segment if producer state must be rebuilt. The loop creates the plan,
 * another thread runs {@link #read}, and the loop passes it to {@link PartitionLog#truncationSteps}. Needs no closing.
 */
public final class TruncationPlan {
    private final LogStorage storage;
    private final LogView view;
    private final long offset;

    /** Up to and including {@link #segment}. */
    private final List<LogSegment> kept;

    private final LogSegment segment;
    private final ProducerState liveProducers;
    private volatile @Nullable Result result;

    /** Where to truncate, and the producer state there; null if the truncation does not change it. */
    record Result(Truncation cut, @Nullable ProducerState producers) {}

    TruncationPlan(LogStorage storage, LogSegments segments, LogView view, ProducerState liveProducers, long offset) {
        this.storage = storage;
        this.view = view;
        this.offset = offset;
        this.segment = segments.containing(offset);
        var all = segments.all();
        this.kept = all.subList(0, all.indexOf(segment) + 1);
        this.liveProducers = liveProducers;
    }

    public long offset() {
        return offset;
    }

    /** The base offset of the segment to truncate. */
    public long segmentOffset() {
        return segment.baseOffset();
    }

    /** Blocks, and changes nothing in the log. What it throws may be due to a concurrent change of the log. */
    public void read() {
        var retained = kept.stream().filter(LogSegment::retain).toList();
        try {
            var cut = Truncation.at(segment, offset);
            result = new Result(
                    cut,
                    liveProducers.isUnaffectedByTruncation(cut.end())
                            ? null
                            : ProducerStateLoader.after(storage, kept, cut));
        } finally {
            retained.forEach(LogSegment::release);
        }
    }

    /** Null unless {@link #read} has succeeded. */
    @Nullable
    Result result() {
        return result;
    }

    /** Deleting or cleaning earlier segments does not change producer state, but may be why the read failed. */
    boolean appliesTo(LogSegments segments, long logEnd) {
        return view.isCurrent()
                && view.logEnd() == logEnd
                && segments.containing(offset) == segment
                && (result != null || Set.copyOf(segments.all()).containsAll(kept));
    }
}
