package io.flotilla.broker.log;

import io.flotilla.broker.log.segment.LogSegment;

/** Consecutive bytes of a segment file. */
public record SegmentRange(LogSegment segment, int position, int length) {
    int endPosition() {
        return position + length;
    }
}
