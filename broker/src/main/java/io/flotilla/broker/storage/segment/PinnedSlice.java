package io.flotilla.broker.storage.segment;

import io.flotilla.broker.storage.disk.PinnedChannel;

/**
 * The open file and position of a {@link LogSlice}, for sendfile. It holds its own reference to the segment, so it
 * outlives the slice and the segment's deletion. The caller closes it exactly once, on any thread.
 */
public final class PinnedSlice implements AutoCloseable {
    private final LogSegment segment;
    private final PinnedChannel file;
    private final int position;
    private final TruncationTracker.Generation current;

    PinnedSlice(LogSegment segment, PinnedChannel file, int position, TruncationTracker.Generation current) {
        this.segment = segment;
        this.file = file;
        this.position = position;
        this.current = current;
    }

    public PinnedChannel file() {
        return file;
    }

    /** File position of the slice's first byte. */
    public int position() {
        return position;
    }

    /** False once a truncation of the log has begun: the file may then hold other bytes. */
    public boolean isCurrent() {
        return current.isCurrent();
    }

    /** Whether the segment was deleted or replaced. */
    public boolean isSegmentRemoved() {
        return segment.isRemoved();
    }

    @Override
    public void close() {
        file.close();
        segment.release();
    }

    @Override
    public String toString() {
        return segment.path();
    }
}
