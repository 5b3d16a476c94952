package io.flotilla.broker.storage.cleaner;

import io.flotilla.broker.storage.CompactionState;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.ShareRetention.Cleaned;
import io.flotilla.broker.storage.segment.SegmentExtent;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Chooses the segments of a claimed log from which to remove finished records. A segment is due once half of its
 * records are finished, which bounds the copying. Records differ in size, so in a full log any finished one is enough.
 */
record FinishedSegments(PartitionLog log, CompactionState.Claim claim, long nowNanos) {
    /** The least time between two cleanings of a segment that is due only because the log is full. */
    private static final long FULL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Segments below this fraction of segment.bytes are merged. */
    private static final int SMALL_DIVISOR = 16;

    /** The oldest run of due segments, with the small ones before it. May be empty. */
    CleanableRange nextRange() {
        List<SegmentExtent> segments = claim.view().extents();
        notes().keySet()
                .retainAll(segments.stream().map(SegmentExtent::baseOffset).collect(Collectors.toSet()));
        boolean full = log.shareRetention().isFull();
        long excess = log.shareRetention().excessBytes();
        long from = segments.get(0).baseOffset();
        long end = -1;
        for (SegmentExtent segment : segments.subList(0, segments.size() - 1)) {
            if (excess <= 0 || segment.nextOffset() > claim.limit()) {
                break;
            }
            if (segment.nextOffset() <= claim.finished().firstUnfinished()) { // the leader deletes it whole
                excess -= segment.sizeBytes();
                from = segment.nextOffset();
            } else if (isDue(segment, full)) {
                excess -= segment.sizeBytes();
                end = segment.nextOffset();
            } else if (end >= 0) {
                break;
            } else if (segment.sizeBytes() > log.compaction().config().segmentBytes() / SMALL_DIVISOR) {
                from = segment.nextOffset();
            }
        }
        return new CleanableRange(from, Math.max(from, end), end < 0 ? 0 : 1, false);
    }

    private boolean isDue(SegmentExtent segment, boolean full) {
        Cleaned last = notes().get(segment.baseOffset());
        if (last == null || last.nextOffset() != segment.nextOffset()) {
            last = new Cleaned(
                    segment.nextOffset(), segment.nextOffset() - segment.baseOffset(), nowNanos - FULL_INTERVAL_NANOS);
        }
        long unfinished = unfinishedIn(segment);
        return unfinished < last.records()
                && (unfinished <= last.records() / 2 || (full && nowNanos - last.atNanos() >= FULL_INTERVAL_NANOS));
    }

    void onCleaned(CleanableRange range) {
        for (SegmentExtent segment : claim.view().extents()) {
            if (segment.baseOffset() >= range.from() && segment.baseOffset() < range.end()) {
                notes().put(segment.baseOffset(), new Cleaned(segment.nextOffset(), unfinishedIn(segment), nowNanos));
            }
        }
    }

    private long unfinishedIn(SegmentExtent segment) {
        return claim.finished().unfinishedIn(segment.baseOffset(), segment.nextOffset());
    }

    private Map<Long, Cleaned> notes() {
        return log.shareRetention().cleaned();
    }
}
