package io.flotilla.broker.storage.segment;

import org.jspecify.annotations.Nullable;

/**
 * A log's segments, with totals of the rolled ones. Views share it until a segment is added or removed, so that appends
 * and fetches do no work per segment. Immutable.
 */
public final class SegmentList {
    final LogSegment[] segments;
    final long rolledBytes;

    /** The lowest offset that is aborted in each rolled segment or a later one; null if none has an abort. */
    private final long @Nullable [] firstAbortedFrom;

    /** @param segments in offset order, the active one last; not copied */
    public SegmentList(LogSegment... segments) {
        long bytes = 0;
        long lowest = Long.MAX_VALUE;
        long[] aborted = null;
        for (int i = segments.length - 2; i >= 0; i--) {
            bytes += segments[i].sizeBytes();
            lowest = Math.min(lowest, segments[i].firstAbortedOffset());
            if (lowest != Long.MAX_VALUE) {
                aborted = aborted == null ? new long[i + 1] : aborted;
                aborted[i] = lowest;
            }
        }
        this.segments = segments;
        this.rolledBytes = bytes;
        this.firstAbortedFrom = aborted;
    }

    /** The next segment after {@code i} that may abort an offset below the given one. The active one always may. */
    int nextAborting(int i, long offset) {
        int next = i + 1;
        boolean inRolled =
                firstAbortedFrom != null && next < firstAbortedFrom.length && firstAbortedFrom[next] < offset;
        return inRolled ? next : Math.max(next, segments.length - 1);
    }
}
