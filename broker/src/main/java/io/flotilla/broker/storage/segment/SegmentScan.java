package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scans a segment and validates checksums, contiguous offsets and non-decreasing epochs. Every length is checked
 * against the file size before use.
 */
public final class SegmentScan {
    private static final int CHUNK_BYTES = 1 << 20;

    private final DiskFile file;
    private final long fileBytes;
    private ByteBuffer chunk;

    /** Position in the file of the chunk's first byte. */
    private long chunkStart;

    private long position;
    private long nextOffset;
    private int epoch;
    private @Nullable BatchDefect defect;

    /** Starts at a position where the batch with {@code nextOffset} is expected, after batches of {@code epoch}. */
    public SegmentScan(DiskFile file, long position, long nextOffset, int epoch) {
        this.file = file;
        this.fileBytes = file.size();
        this.position = position;
        this.chunkStart = position;
        this.nextOffset = nextOffset;
        this.epoch = epoch;
        this.chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, Math.max(0, fileBytes - position)));
        this.chunk.limit(0);
    }

    /**
     * Visits valid batches and returns the first defect, or null at the end of the file. Concurrent scans take turns
     * with batches above 16 MiB, so that a broker with a small heap can read them.
     */
    public @Nullable BatchDefect run(Consumer<BatchView> visitor) {
        return runWhile(bytes -> true, batch -> {
            visitor.accept(batch);
            return true;
        });
    }

    /**
     * As {@link #run}, but stops when either predicate returns false.
     *
     * @param beforeRead receives the size of the next batch. Unlike the visitor, it can wait without delaying others
     */
    public @Nullable BatchDefect runWhile(IntPredicate beforeRead, Predicate<BatchView> visitor) {
        boolean more = true;
        while (more && position < fileBytes) {
            load(Math.min(BatchLayout.MAX_PREFIX_BYTES, fileBytes - position));
            defect = BatchCheck.prefix(chunk, at(), chunk.limit(), fileBytes - position);
            if (defect != null) {
                break;
            }
            int bytes = BatchView.at(chunk, at()).sizeBytes();
            more = beforeRead.test(bytes) && DecompressionLimit.runOnStored(bytes, () -> visit(bytes, visitor));
        }
        return defect;
    }

    private boolean visit(int bytes, Predicate<BatchView> visitor) {
        load(bytes);
        defect = BatchCheck.stored(chunk, at(), chunk.limit());
        var batch = defect == null ? BatchView.at(chunk, at()) : null;
        if (bytes > BatchLayout.BASE_ENTRY_BYTES) { // the next scan's turn needs the memory
            chunk = ByteBuffer.allocate(CHUNK_BYTES).limit(0);
        }
        if (batch != null) {
            defect = misplaced(batch);
        }
        if (batch == null || defect != null) {
            return false;
        }
        boolean more = visitor.test(batch);
        position += bytes;
        nextOffset = batch.nextOffset();
        epoch = batch.leaderEpoch();
        return more;
    }

    private @Nullable BatchDefect misplaced(BatchView batch) {
        if (batch.baseOffset() != nextOffset) {
            return new BatchDefect(
                    BatchDefect.Kind.BAD_FIELD,
                    "base_offset is " + batch.baseOffset() + ", the log continues at " + nextOffset);
        }
        if (batch.leaderEpoch() < epoch) {
            return new BatchDefect(
                    BatchDefect.Kind.BAD_FIELD,
                    "leader_epoch is " + batch.leaderEpoch() + " after batches of epoch " + epoch);
        }
        return null;
    }

    private int at() {
        return (int) (position - chunkStart);
    }

    /** Buffers the next {@code bytes}, which the file must contain. */
    private void load(long bytes) {
        if (position + bytes <= chunkStart + chunk.limit()) {
            return;
        }
        if (chunk.capacity() < bytes) {
            chunk = ByteBuffer.allocate((int) bytes);
        }
        chunk.clear();
        file.read(position, chunk);
        chunk.flip();
        chunkStart = position;
    }

    /** Position after the last valid batch. */
    public long position() {
        return position;
    }

    /** Offset after the last valid batch. */
    public long nextOffset() {
        return nextOffset;
    }
}
