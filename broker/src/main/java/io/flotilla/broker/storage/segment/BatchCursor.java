package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the batch headers of a segment, from a batch boundary to a limit. Small batches share a read; the
 * payload of large ones is skipped. Not thread-safe.
 */
public final class BatchCursor {
    private static final int WINDOW_BYTES = 4096;
    private static final int NEEDED_BYTES = Math.max(BatchLayout.MAX_PREFIX_BYTES, TransactionMarker.BYTES);

    private final DiskFile file;
    private final long limit;
    private final ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
    private final BatchView view = BatchView.movable(window);

    /** Position in the file of the window's first byte. */
    private long windowStart;

    private long next;
    private long nextOffset = -1;
    private @Nullable BatchView batch;
    private @Nullable BatchDefect defect;

    public BatchCursor(DiskFile file, long position, long limit) {
        this.file = file;
        this.limit = limit;
        this.next = position;
        this.windowStart = position;
        window.limit(0);
    }

    /** Moves to the next batch. Returns false at the limit, or at an invalid header, which sets {@link #defect}. */
    public boolean advance() {
        batch = null;
        if (next >= limit) {
            return false;
        }
        long needed = Math.min(NEEDED_BYTES, limit - next);
        if (next < windowStart || next + needed > windowStart + window.limit()) {
            load();
        }
        int at = (int) (next - windowStart);
        defect = BatchCheck.prefix(window, at, window.limit(), limit - next);
        if (defect != null) {
            return false;
        }
        batch = view.moveTo(at);
        next += view.sizeBytes();
        nextOffset = view.nextOffset();
        return true;
    }

    private void load() {
        window.clear();
        window.limit((int) Math.min(WINDOW_BYTES, limit - next));
        file.read(next, window);
        window.flip();
        windowStart = next;
    }

    /**
     * The current batch, until the cursor moves: its header, or all of it if it is no larger than a transaction marker.
     */
    public BatchView batch() {
        if (batch == null) {
            throw new IllegalStateException("the cursor is not positioned on a batch");
        }
        return batch;
    }

    /** Whether the current batch has the size of a transaction marker, and does not match its CRC. */
    public boolean isCorruptMarker() {
        return batch().sizeBytes() == TransactionMarker.BYTES
                && (batch().end() > window.limit() || !batch().crcMatches());
    }

    /** File position of the current batch. */
    public long position() {
        return next - batch().sizeBytes();
    }

    /** The offset after the last batch visited; -1 before the first. */
    public long nextOffset() {
        return nextOffset;
    }

    /** File position of the next batch. */
    public long nextPosition() {
        return next;
    }

    /** Why {@link #advance} stopped before the limit; null when it did not. */
    public @Nullable BatchDefect defect() {
        return defect;
    }
}
