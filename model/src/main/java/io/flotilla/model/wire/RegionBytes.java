package io.flotilla.model.wire;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The stored batches at the end of an outgoing message. The message owns the region, and closing or discarding the
 * message must close it. Used by one thread at a time.
 */
public interface RegionBytes extends AutoCloseable {
    /** Stands for "no batches". */
    RegionBytes NONE = of(ByteBuffer.allocate(0));

    /** The bytes between the buffer's position and limit, which must not change before the message has gone out. */
    static RegionBytes of(ByteBuffer buffer) {
        return new BufferRegion(buffer.slice());
    }

    /** The regions one after the other. Closing the result closes them all. */
    static RegionBytes concat(List<RegionBytes> parts) {
        return new ConcatenatedRegion(parts);
    }

    /** Size of the region; fixed. */
    int sizeBytes();

    /**
     * Copies bytes from {@code position} of the region into the target, advancing the target's position.
     *
     * @param target has room for at least one byte, and for at most what is left of the region
     * @return the number of bytes, at least 1
     * @throws IOException when the bytes cannot be read
     */
    int read(int position, ByteBuffer target) throws IOException;

    /** Releases the underlying resource, such as a segment. Idempotent. */
    @Override
    void close();

    /** Writes the region from {@code position}, using {@code chunk} as a buffer, and returns the number of bytes. */
    default int writeTo(OutputStream out, int position, byte[] chunk) throws IOException {
        int at = position;
        while (at < sizeBytes()) {
            int read = read(at, ByteBuffer.wrap(chunk, 0, Math.min(chunk.length, sizeBytes() - at)));
            if (read <= 0) {
                throw new IOException("stored batches end at byte " + at + " instead of " + sizeBytes());
            }
            out.write(chunk, 0, read);
            at += read;
        }
        return at - position;
    }
}
