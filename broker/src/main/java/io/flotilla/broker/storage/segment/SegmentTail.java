package io.flotilla.broker.storage.segment;

import org.jspecify.annotations.Nullable;

/**
 * Where the recent appends to a segment start. With two marks, the tail covers every append of the last half of
 * {@link #EXPIRY_NANOS}, and none that is older than all of it. The partition loop writes; any thread reads, without a
 * lock.
 */
final class SegmentTail {
    /** In {@linkplain LogReaders#cacheNanos cache time}. */
    static final long EXPIRY_NANOS = VerifiedRanges.EXPIRY_NANOS;

    private volatile @Nullable Mark older;
    private volatile @Nullable Mark newer;

    /** The first batch of an append. A truncation invalidates it. */
    record Mark(long offset, int position, long cacheNanos, TruncationTracker.Generation generation) {}

    void onAppend(long offset, int position, long cacheNanos, TruncationTracker.Generation generation) {
        Mark last = newer;
        if (last == null || !last.generation.equals(generation) || cacheNanos - last.cacheNanos >= EXPIRY_NANOS / 2) {
            older = last;
            newer = new Mark(offset, position, cacheNanos, generation);
        }
    }

    /** The last mark at or below the offset, expired or not; null if there is none. */
    @Nullable
    Mark markAtOrBelow(long offset, TruncationTracker.Generation generation) {
        Mark mark = newer;
        if (mark != null && mark.offset > offset) {
            mark = older;
        }
        return mark != null && mark.offset <= offset && mark.generation.equals(generation) ? mark : null;
    }

    boolean contains(long offset, long cacheNanos, TruncationTracker.Generation generation) {
        Mark mark = markAtOrBelow(offset, generation);
        return mark != null && cacheNanos - mark.cacheNanos < EXPIRY_NANOS;
    }
}
