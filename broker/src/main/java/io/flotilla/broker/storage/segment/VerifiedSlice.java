package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.wire.RegionBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The leading batches of a slice that match their checksums. They are verified before a response starts, because gRPC
 * sends the length first and an error cannot follow it. Not thread-safe.
 *
 * <p>The bytes stay in a buffer of the verifying thread, so a response that the same thread sends at once is read from
 * the file only once. Anything sent later is read again, and a slow client holds no memory.
 */
public final class VerifiedSlice implements RegionBytes {
    /** The default fetch size. */
    private static final int WINDOW_BYTES = 1 << 20;

    private static final ThreadLocal<Window> WINDOW = ThreadLocal.withInitial(Window::new);

    private final LogSlice slice;
    private final Thread verifier = Thread.currentThread();
    private final Window window = WINDOW.get();
    private final long generation = ++window.generation;

    /** Position in the slice of the window's first byte. */
    private int windowStart;

    private int validBytes;
    private long nextOffset;
    private boolean hasKafkaBatches;
    private boolean hasMarkers;

    private static final class Window {
        /** Direct, so that it replaces the JDK's temporary buffer and adds no copy. */
        final ByteBuffer bytes = ByteBuffer.allocateDirect(WINDOW_BYTES);

        /** Identifies the slice that the bytes belong to. */
        long generation;
    }

    private VerifiedSlice(LogSlice slice) {
        this.slice = slice;
        this.nextOffset = slice.baseOffset();
        window.bytes.limit(0);
    }

    /**
     * Reads the slice and reports corruption to its log. Closing the result closes the slice. Blocks: not on a loop.
     *
     * @throws CorruptLogException if the first batch is corrupt
     * @throws LogTruncatedException if the log was truncated since the slice was created
     */
    public static VerifiedSlice of(LogSlice slice) {
        var verified = new VerifiedSlice(slice);
        try {
            while (verified.validBytes < slice.length()) {
                verified.verifyNextBatch();
            }
        } catch (CorruptLogException e) {
            if (verified.validBytes == 0) {
                throw e;
            }
        }
        return verified;
    }

    private void verifyNextBatch() {
        int left = slice.length() - validBytes;
        int at = load(validBytes, Math.min(left, BatchLayout.MAX_PREFIX_BYTES));
        var defect = BatchCheck.prefix(window.bytes, at, window.bytes.limit(), left);
        if (defect != null) {
            throw slice.corrupt(nextOffset, validBytes, defect.message());
        }
        var batch = BatchView.at(window.bytes, at);
        if (!batch.headerCrcMatches() || batch.baseOffset() != nextOffset) {
            throw slice.corrupt(nextOffset, validBytes, "expected a valid header for offset " + nextOffset);
        }
        // Computing the checksum may move the window past the header.
        int expected = batch.crc();
        int end = validBytes + batch.sizeBytes();
        long endOffset = batch.nextOffset();
        hasKafkaBatches |= batch.isKafkaEncoded();
        hasMarkers |= batch.isControl();
        if (crc(windowStart + batch.bodyPosition() + BatchLayout.CRC_START, end) != expected) {
            throw slice.corrupt(nextOffset, validBytes, "the batch does not match its crc");
        }
        validBytes = end;
        nextOffset = endOffset;
    }

    private int crc(int from, int to) {
        var crc = new CRC32C();
        for (int position = from; position < to; ) {
            int at = load(position, 1);
            int bytes = Math.min(to - position, window.bytes.limit() - at);
            crc.update(window.bytes.slice(at, bytes));
            position += bytes;
        }
        return (int) crc.getValue();
    }

    /** Moves the window to the range if necessary, and returns where the range starts in it. */
    private int load(int position, int bytes) {
        if (!isInWindow(position, bytes)) {
            window.bytes.limit(0); // stays empty if the read fails
            window.bytes.limit(slice.read(position, window.bytes.duplicate().clear()));
            windowStart = position;
        }
        return position - windowStart;
    }

    private boolean isInWindow(int position, int bytes) {
        return position >= windowStart && position + bytes <= windowStart + window.bytes.limit();
    }

    /** False if no batch is Kafka-encoded. Known only here, because verification reads every header. */
    public boolean hasKafkaBatches() {
        return hasKafkaBatches;
    }

    /** False if no batch is a transaction marker. */
    public boolean hasMarkers() {
        return hasMarkers;
    }

    @Override
    public int sizeBytes() {
        return validBytes;
    }

    @Override
    public int read(int position, ByteBuffer target) throws IOException {
        int length = target.remaining();
        if (Thread.currentThread().equals(verifier)
                && window.generation == generation
                && isInWindow(position, length)) {
            target.put(window.bytes.slice(position - windowStart, length));
            return length;
        }
        try {
            return slice.read(position, target);
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        slice.close();
    }
}
