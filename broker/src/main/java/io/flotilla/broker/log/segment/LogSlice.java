package io.flotilla.broker.log.segment;

import io.flotilla.model.disk.DiskException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A range of whole batches in a segment file, returned by {@link LogView#read}. Not thread-safe; the caller closes it.
 * It stays readable while open, even if retention deletes the file.
 */
public final class LogSlice implements AutoCloseable {
    private static final int CHUNK_BYTES = 64 << 10;

    private final @Nullable LogSegment segment;
    private final int position;
    private final int length;
    private final long baseOffset;
    private final long nextOffset;
    private final TruncationTracker.Generation current;
    private boolean open;

    /** Takes over the caller's reference to the segment. */
    LogSlice(
            @Nullable LogSegment segment,
            int position,
            int length,
            long baseOffset,
            long nextOffset,
            TruncationTracker.Generation current) {
        this.segment = segment;
        this.position = position;
        this.length = length;
        this.baseOffset = baseOffset;
        this.nextOffset = nextOffset;
        this.current = current;
        this.open = segment != null;
    }

    static LogSlice empty(long offset) {
        return new LogSlice(null, 0, 0, offset, offset, TruncationTracker.NONE);
    }

    public boolean isEmpty() {
        return length == 0;
    }

    /** Bytes of all batches. */
    public int length() {
        return length;
    }

    /** Base offset of the first batch; the requested offset if empty. */
    public long baseOffset() {
        return baseOffset;
    }

    /** Offset after the last batch; the requested offset if empty. */
    public long nextOffset() {
        return nextOffset;
    }

    /**
     * Reads from byte {@code from} until the target or the slice ends, and returns the number of bytes.
     *
     * @throws LogTruncatedException if the log was truncated since the slice was created; discard the bytes
     */
    public int read(int from, ByteBuffer target) {
        int wanted = Math.min(target.remaining(), length - from);
        if (wanted <= 0 || segment == null) {
            return 0;
        }
        if (!open) {
            throw new DiskException(DiskException.Kind.CLOSED, "the slice of " + segment.path() + " is closed");
        }
        int limit = target.limit();
        target.limit(target.position() + wanted);
        int read;
        try {
            read = segment.file().read((long) position + from, target);
        } catch (DiskException e) {
            throw current.unreadable(baseOffset, segment.path(), e);
        }
        target.limit(limit);
        current.check();
        if (read != wanted) {
            throw current.corrupt(
                    baseOffset, segment.path() + " ends at byte " + (position + from + read) + ", within a batch");
        }
        return read;
    }

    /** Reports and returns corruption of the batch that starts at byte {@code at} of this slice. */
    public CorruptLogException corrupt(long offset, int at, String defect) {
        return current.corrupt(
                offset,
                Objects.requireNonNull(segment).path() + " is corrupt at byte " + (position + at) + ": " + defect);
    }

    /** The file and position, for messages. */
    public String location() {
        return segment == null ? "nowhere" : segment.path() + " from byte " + position + " on";
    }

    /** All bytes, in a new heap buffer from 0 to its limit. */
    public ByteBuffer copy() {
        var bytes = ByteBuffer.allocate(length);
        read(0, bytes);
        return bytes.flip();
    }

    /** Writes all bytes, in chunks. */
    public void writeTo(OutputStream output) throws IOException {
        var chunk = ByteBuffer.allocate(Math.min(length, CHUNK_BYTES));
        for (int from = 0; from < length; from += chunk.limit()) {
            chunk.clear();
            read(from, chunk);
            chunk.flip();
            output.write(chunk.array(), 0, chunk.limit());
        }
    }

    @Override
    public void close() {
        if (open && segment != null) {
            open = false;
            segment.release();
        }
    }

    @Override
    public String toString() {
        return "slice [" + baseOffset + "," + nextOffset + ") of " + length + " bytes";
    }
}
