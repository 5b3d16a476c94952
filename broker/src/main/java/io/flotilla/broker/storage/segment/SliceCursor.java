package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.KafkaBatch;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies the batches of a slice in one pass, without an allocation or a system call per batch. It reads
 * into its thread's window, so it is valid only on that thread, and until the thread creates another cursor.
 *
 * <p>Methods throw what {@link LogSlice#read} throws. Corruption is both thrown and reported to the log.
 */
public final class SliceCursor {
    /** The default fetch size. */
    public static final int WINDOW_BYTES = 1 << 20;

    /** Amortizes the system call, and is still in the processor's cache when it is checksummed and copied. */
    public static final int READ_BYTES = 256 << 10;

    /** The stored header of a batch, and Kafka's. */
    private static final int HEADERS_BYTES = BatchLayout.MAX_PREFIX_BYTES + KafkaBatch.HEADER_BYTES;

    /** Direct, so that it replaces the JDK's temporary buffer and adds no copy. */
    private static final ThreadLocal<Window> WINDOW =
            ThreadLocal.withInitial(() -> new Window(ByteBuffer.allocateDirect(WINDOW_BYTES)));

    private final LogSlice slice;
    private final Window window;
    private final ByteBuffer bytes;
    private final long generation;
    private final CRC32C crc = new CRC32C();
    private final BatchView batch;
    private int readBytes = WINDOW_BYTES;
    private @Nullable Checksum digest;

    /** Positions in the slice: of the window's first byte, of the current batch, and after that batch. */
    private int windowStart;

    private int start;
    private int end;

    private long baseOffset;
    private long nextOffset;

    private static final class Window {
        final Thread thread = Thread.currentThread();
        final ByteBuffer bytes;
        private final ByteBuffer range;

        /** Identifies the cursor that the bytes belong to. */
        long generation;

        Window(ByteBuffer bytes) {
            this.bytes = bytes;
            this.range = bytes.duplicate();
        }

        /** Valid until the next call. */
        ByteBuffer range(int from, int to) {
            return range.limit(to).position(from);
        }
    }

    public SliceCursor(LogSlice slice) {
        this(slice, WINDOW.get(), 0);
    }

    /** Uses a copy of the whole slice as its window, and so reads nothing. */
    SliceCursor(LogSlice slice, ByteBuffer copy) {
        this(slice, new Window(copy), slice.length());
    }

    private SliceCursor(LogSlice slice, Window window, int loadedBytes) {
        this.slice = slice;
        this.window = window;
        this.bytes = window.bytes.limit(loadedBytes);
        this.generation = ++window.generation;
        this.batch = BatchView.movable(bytes);
        this.nextOffset = slice.baseOffset();
    }

    public LogSlice slice() {
        return slice;
    }

    /** Adds every byte that is read to the checksum: the whole slice, in order, if each batch is verified. */
    public void digestTo(Checksum checksum) {
        digest = checksum;
    }

    /** Moves before the batch that has this position in the slice, and this base offset. */
    public void seek(int position, long offset) {
        end = position;
        nextOffset = offset;
    }

    /** Sets the size of the following reads, unless a batch needs more. By default they fill the window. */
    public void readAhead(int length) {
        readBytes = length;
    }

    /**
     * Moves to the next batch, and checks its form, base offset and {@code header_crc}. Its other fields may be corrupt
     * until {@link #verify} or {@link #readBatch} has returned.
     *
     * @return its header, valid until the cursor next moves or reads; null at the end of the slice
     */
    public @Nullable BatchView next() {
        int left = slice.length() - end;
        if (left == 0) {
            return null;
        }
        start = end;
        baseOffset = nextOffset;
        int at = load(start, Math.min(left, HEADERS_BYTES));
        check(BatchCheck.prefix(bytes, at, bytes.limit(), left));
        int body = batch.moveTo(at).bodyPosition();
        if (crcOf(body, body + BatchLayout.HEADER_CRC_END) != batch.headerCrc() || batch.baseOffset() != baseOffset) {
            throw slice.corrupt(baseOffset, start, "expected a valid header for offset " + baseOffset);
        }
        end = start + batch.sizeBytes();
        nextOffset = batch.nextOffset();
        return batch;
    }

    /**
     * Moves to the next batch if the window has all of it, and its base offset and both checksums are right. That
     * proves that these are the bytes that were validated at the append, so the fields are not checked again.
     *
     * @return the whole batch, valid until the cursor moves; null if the caller must use {@link #next} instead
     */
    public @Nullable BatchView nextVerified(int bytesMax) {
        if (!isInWindow(end, 1) || !batch.tryMoveTo(end - windowStart) || batch.sizeBytes() > bytesMax) {
            return null;
        }
        int body = batch.bodyPosition();
        if (batch.baseOffset() != nextOffset
                || crcOf(body, body + BatchLayout.HEADER_CRC_END) != batch.headerCrc()
                || crcOf(body + BatchLayout.CRC_START, batch.end()) != batch.crc()) {
            return null;
        }
        start = end;
        baseOffset = nextOffset;
        end += batch.sizeBytes();
        nextOffset += batch.lastOffsetDelta() + 1L;
        return batch;
    }

    private int crcOf(int from, int to) {
        crc.reset();
        crc.update(window.range(from, to));
        return (int) crc.getValue();
    }

    /** The position in the slice after the current batch. */
    public int end() {
        return end;
    }

    /** The offset after the current batch. */
    public long nextOffset() {
        return nextOffset;
    }

    /** Checks the current header's fields against each other and against Kafka's header. Reads nothing. */
    public void checkFields() {
        check(BatchCheck.storedFields(batch));
    }

    /** Checks the {@code crc} of the current batch, which need not fit the window. At most once for a batch. */
    public void verify() {
        int expected = batch.crc();
        crc.reset();
        for (int position = windowStart + batch.bodyPosition() + BatchLayout.CRC_START; position < end; ) {
            int at = load(position, isInWindow(position, 1) ? 1 : Math.min(end - position, READ_BYTES));
            int length = Math.min(end - position, bytes.limit() - at);
            crc.update(window.range(at, at + length));
            position += length;
        }
        if ((int) crc.getValue() != expected) {
            throw slice.corrupt(baseOffset, start, "the batch does not match its crc");
        }
    }

    /**
     * Instead of {@link #verify}: returns the whole current batch, checked as by {@link BatchCheck#stored}. It is valid
     * until the cursor moves.
     */
    public BatchView readBatch() {
        if (end - start > WINDOW_BYTES) {
            return readToHeap();
        }
        if (batch.end() > bytes.limit()) {
            batch.moveTo(load(start, end - start));
        }
        verify();
        checkFields();
        return batch;
    }

    private BatchView readToHeap() {
        ByteBuffer whole = ByteBuffer.allocate(end - start);
        for (int done = 0; done < whole.limit(); done += READ_BYTES) {
            int length = Math.min(READ_BYTES, whole.limit() - done);
            whole.put(done, bytes, load(start + done, length), length);
        }
        check(BatchCheck.stored(whole, 0, whole.limit()));
        return BatchView.at(whole, 0);
    }

    /** Fills the target from this position of the slice, if the window still has those bytes. Any thread. */
    boolean tryCopy(int position, ByteBuffer target) {
        int length = target.remaining();
        boolean present = Thread.currentThread().equals(window.thread)
                && window.generation == generation
                && isInWindow(position, length);
        if (present) {
            target.put(bytes.slice(position - windowStart, length));
        }
        return present;
    }

    private void check(@Nullable BatchDefect defect) {
        if (defect != null) {
            throw slice.corrupt(baseOffset, start, defect.message());
        }
    }

    /** Moves the window to the range if necessary, and returns where the range starts in it. */
    private int load(int position, int length) {
        if (!isInWindow(position, length)) {
            moveWindow(position, length);
        }
        return position - windowStart;
    }

    /** Keeps the bytes that were already read, and includes the header that follows the range. */
    private void moveWindow(int position, int length) {
        int kept = isInWindow(position, 0) ? windowStart + bytes.limit() - position : 0;
        bytes.put(0, bytes, bytes.limit() - kept, kept).limit(kept);
        windowStart = position;
        int limit = Math.min(WINDOW_BYTES, Math.max(readBytes, length + HEADERS_BYTES));
        bytes.limit(kept + slice.read(position + kept, window.range(kept, limit)));
        if (digest != null) {
            digest.update(window.range(kept, bytes.limit()));
        }
    }

    private boolean isInWindow(int position, int length) {
        return position >= windowStart && position + length <= windowStart + bytes.limit();
    }
}
