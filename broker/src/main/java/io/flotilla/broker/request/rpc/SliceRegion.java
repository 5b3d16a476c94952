package io.flotilla.broker.request.rpc;

import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.wire.RegionBytes;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A log slice as the tail of an outgoing message; closing it releases the segment. Not thread-safe. */
public record SliceRegion(LogSlice slice) implements RegionBytes {
    @Override
    public int sizeBytes() {
        return slice.length();
    }

    @Override
    public int read(int position, ByteBuffer target) throws IOException {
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
