package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.SliceCursor;
import io.flotilla.model.record.BatchView;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Slices of a log whose batches were verified, to be streamed to the object store. They stay readable until the owner
 * closes this, even if their segments are deleted. Methods block, and throw what {@link LogSlice#read} throws. Once all
 * slices are added, any thread may open a stream.
 */
public final class VerifiedBatches implements AutoCloseable {
    private final List<LogSlice> slices = new ArrayList<>();
    private final CRC32C verified = new CRC32C();
    private long sizeBytes;

    /** Takes over the slice, also if it is corrupt, and passes the header of each batch to the visitor. */
    public void add(LogSlice slice, Consumer<BatchView> visitor) {
        slices.add(slice);
        var cursor = new SliceCursor(slice);
        cursor.readAhead(SliceCursor.READ_BYTES);
        cursor.digestTo(verified);
        for (BatchView batch = cursor.next(); batch != null; batch = cursor.next()) {
            visitor.accept(batch);
            cursor.verify();
        }
        sizeBytes += slice.length();
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    /** Reads the slices again. The last read fails if the disk has returned other bytes than those verified. */
    public InputStream open() {
        return new Stream();
    }

    @Override
    public void close() {
        slices.forEach(LogSlice::close);
    }

    private final class Stream extends InputStream {
        private final CRC32C crc = new CRC32C();
        private long remaining = sizeBytes;
        private int index;
        private int position;

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (remaining == 0) {
                return length == 0 ? 0 : -1;
            }
            while (position == slices.get(index).length()) {
                index++;
                position = 0;
            }
            int read = slices.get(index).read(position, ByteBuffer.wrap(target, offset, length));
            crc.update(target, offset, read);
            position += read;
            remaining -= read;
            if (remaining == 0 && crc.getValue() != verified.getValue()) {
                throw new IOException("the log has changed since it was verified: "
                        + slices.get(0).location());
            }
            return read;
        }
    }
}
