package io.flotilla.broker.request.network;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.wire.RegionBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Stored batches that the transport may send with sendfile instead of reading them: they are in the page cache, and the
 * receiver checks their CRCs. Not thread-safe.
 *
 * @param bytes reads the batches, which start at the slice's first byte; closing it closes the slice
 */
public record FileBackedBytes(RegionBytes bytes, LogSlice slice) implements RegionBytes {
    @Override
    public int sizeBytes() {
        return bytes.sizeBytes();
    }

    @Override
    public int read(int position, ByteBuffer target) throws IOException {
        return bytes.read(position, target);
    }

    /** Null if the batches must be read instead. */
    @Nullable
    SliceFileRegion tryOpenRegion() {
        SliceFileRegion whole = SliceFileRegion.tryOpen(slice);
        if (whole == null || whole.count() == sizeBytes()) {
            return whole;
        }
        try {
            return whole.retainedSlice(0, sizeBytes());
        } finally {
            whole.release();
        }
    }

    @Override
    public void close() {
        bytes.close();
    }
}
