package io.flotilla.broker.storage.segment;

import io.flotilla.model.disk.DiskException;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.wire.RegionBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The leading batches of a slice that match their checksums. They are verified before a response starts, because gRPC
 * sends the length first and an error cannot follow it. Not thread-safe.
 *
 * <p>The bytes stay in a buffer of the verifying thread, so a response that the same thread sends at once is read from
 * the file only once. Anything sent later is read again, and a slow client holds no memory.
 */
public final class VerifiedSlice implements RegionBytes {
    private final SliceCursor cursor;
    private int validBytes;

    private VerifiedSlice(SliceCursor cursor) {
        this.cursor = cursor;
    }

    /**
     * Reads the slice and reports corruption to its log. Closing the result closes the slice. Blocks: not on a loop.
     *
     * @throws CorruptLogException if the first batch is corrupt
     * @throws LogTruncatedException if the log was truncated since the slice was created
     */
    public static VerifiedSlice of(LogSlice slice) {
        return Objects.requireNonNull(unlessAny(new SliceCursor(slice), header -> false));
    }

    /**
     * As {@link #of}, for a caller that parses the batches: reads them to the start of the target, checks that copy and
     * its fields, and sets the limit after the last valid batch. Leaves the slice open.
     */
    public static void copy(LogSlice slice, ByteBuffer target) {
        slice.read(0, target.duplicate());
        var cursor = new SliceCursor(slice, target);
        VerifiedSlice verified = unlessAny(cursor, header -> {
            cursor.checkFields();
            return false;
        });
        target.limit(Objects.requireNonNull(verified).validBytes);
    }

    /** As {@link #of} for the slice of a new cursor, but returns null at the first header that matches. */
    public static @Nullable VerifiedSlice unlessAny(SliceCursor cursor, Predicate<BatchView> excluded) {
        var verified = new VerifiedSlice(cursor);
        try {
            for (BatchView header = cursor.next(); header != null; header = cursor.next()) {
                if (excluded.test(header)) {
                    return null;
                }
                cursor.verify();
                verified.validBytes = cursor.end();
            }
        } catch (CorruptLogException e) {
            if (verified.validBytes == 0) {
                throw e;
            }
        }
        return verified;
    }

    @Override
    public int sizeBytes() {
        return validBytes;
    }

    @Override
    public int read(int position, ByteBuffer target) throws IOException {
        int length = target.remaining();
        try {
            return cursor.tryCopy(position, target) ? length : cursor.slice().read(position, target);
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        cursor.slice().close();
    }
}
