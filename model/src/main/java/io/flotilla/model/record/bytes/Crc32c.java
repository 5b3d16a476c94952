package io.flotilla.model.record.bytes;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes the CRC32C of a range of a heap or direct buffer. */
public final class Crc32c {
    private Crc32c() {}

    /** Checksum of {@code [from, to)} in absolute positions; the buffer's position and limit do not change. */
    public static int of(ByteBuffer buffer, int from, int to) {
        var crc = new CRC32C();
        if (buffer.hasArray()) {
            crc.update(buffer.array(), buffer.arrayOffset() + from, to - from);
        } else {
            crc.update(buffer.slice(from, to - from));
        }
        return (int) crc.getValue();
    }
}
