package io.flotilla.model.wire;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * An outgoing message made of newly encoded fields followed by the unchanged bytes of stored batches. Each stored batch
 * starts with the tag of field 1, so the result is a valid protobuf message. gRPC drains it into its frames and closes
 * it. Not thread-safe.
 *
 * <p>gRPC sends the message length first, so the stream fails if the region has fewer bytes than it declared.
 */
public final class SplicedMessage extends InputStream implements Drainable, KnownLength {
    private static final int CHUNK_BYTES = 64 * 1024;
    /** A copy buffer per thread; safe because a thread drains one message completely before it starts the next. */
    private static final ThreadLocal<byte[]> CHUNK = ThreadLocal.withInitial(() -> new byte[CHUNK_BYTES]);

    private final byte[] fields;
    private final RegionBytes region;
    /** The number of bytes read so far. */
    private int position;

    /** @param region closed with this stream */
    public SplicedMessage(byte[] fields, RegionBytes region) {
        this.fields = fields;
        this.region = region;
    }

    /** The stored batches, for a transport that can send them without reading them. */
    public RegionBytes region() {
        return region;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
        int start = position;
        if (position < fields.length) {
            target.write(fields, position, fields.length - position);
            position = fields.length;
        }
        position += region.writeTo(target, position - fields.length, CHUNK.get());
        return position - start;
    }

    @Override
    public int available() {
        return fields.length + region.sizeBytes() - position;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        return length == 0 ? 0 : read(ByteBuffer.wrap(target, offset, length));
    }

    /** Reads at least one byte into a target that has room. Returns the number of bytes, or -1 at the end. */
    public int read(ByteBuffer target) throws IOException {
        int wanted = Math.min(target.remaining(), available());
        if (wanted == 0) {
            return -1;
        }
        int read;
        if (position < fields.length) {
            read = Math.min(wanted, fields.length - position);
            target.put(fields, position, read);
        } else {
            read = region.read(position - fields.length, target.slice(target.position(), wanted));
            if (read <= 0) {
                throw new IOException("stored batches end early at byte " + (position - fields.length));
            }
            target.position(target.position() + read);
        }
        position += read;
        return read;
    }

    @Override
    public long skip(long bytes) {
        int skipped = (int) Math.max(0, Math.min(bytes, available()));
        position += skipped;
        return skipped;
    }

    @Override
    public void close() {
        region.close();
    }
}
