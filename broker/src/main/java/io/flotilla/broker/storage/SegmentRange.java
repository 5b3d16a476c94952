package io.flotilla.broker.storage;

import io.flotilla.broker.storage.segment.LogSegment;

/** Consecutive bytes of a segment file. */
public record SegmentRange(LogSegment segment, int position, int length) {
    int endPosition() {
        return position + length;
    }
}
