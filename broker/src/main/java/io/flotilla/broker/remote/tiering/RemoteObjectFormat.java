package io.flotilla.broker.remote.tiering;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.proto.internal.v1.RemoteFooter;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a tiered object: batches as in a segment, a {@link RemoteFooter}, and a trailer of four big-endian
 * ints: the footer's length, its CRC-32C, the version and a magic number.
 */
public final class RemoteObjectFormat {
    static final int TRAILER_BYTES = 16;
    static final int VERSION = 1;
    private static final int MAGIC = 0x464c524f; // FLRO
    private static final byte TOPIC_TAG = RemoteFooter.TOPIC_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private RemoteObjectFormat() {}

    /** The bytes that follow the batches. */
    public static byte[] encodeFooter(RemoteFooter footer) {
        return withTrailer(footer.toByteArray());
    }

    /**
     * As {@link #encodeFooter}, padded to the length; null if it is longer, or shorter by just one byte. The padding is
     * earlier values of the topic field, which every parser overwrites with the last one.
     */
    static byte @Nullable [] encodeFooter(RemoteFooter footer, int length) {
        int padding = length - TRAILER_BYTES - footer.getSerializedSize();
        if (padding < 0 || padding == 1) {
            return null;
        }
        var bytes = ByteBuffer.allocate(length - TRAILER_BYTES);
        if (padding % 2 == 1) {
            bytes.put(TOPIC_TAG).put((byte) 1).put((byte) ' ');
        }
        while (bytes.position() < padding) {
            bytes.put(TOPIC_TAG).put((byte) 0);
        }
        return withTrailer(bytes.put(footer.toByteArray()).array());
    }

    private static byte[] withTrailer(byte[] bytes) {
        return ByteBuffer.allocate(bytes.length + TRAILER_BYTES)
                .put(bytes)
                .putInt(bytes.length)
                .putInt(crc(bytes, bytes.length))
                .putInt(VERSION)
                .putInt(MAGIC)
                .array();
    }

    /** Reads what {@link #encodeFooter} wrote, or throws an {@link ObjectStoreException} that names the object. */
    public static RemoteFooter decodeFooter(byte[] bytes, String uri) {
        int length = footerLength(bytes, uri);
        if (length != bytes.length - TRAILER_BYTES || ByteBuffer.wrap(bytes).getInt(length + 4) != crc(bytes, length)) {
            throw corrupt(uri, "its footer does not match its checksum");
        }
        try {
            return RemoteFooter.parser().parseFrom(bytes, 0, length);
        } catch (InvalidProtocolBufferException e) {
            throw corrupt(uri, "its footer is malformed: " + e.getMessage());
        }
    }

    /** The unverified length in the trailer, given the last bytes of an object. */
    static int footerLength(byte[] tail, String uri) {
        var bytes = ByteBuffer.wrap(tail);
        if (tail.length < TRAILER_BYTES || bytes.getInt(tail.length - 4) != MAGIC) {
            throw corrupt(uri, "it does not end with a trailer");
        }
        int version = bytes.getInt(tail.length - 8);
        if (version != VERSION) {
            throw corrupt(uri, "it has format version " + version + ", and this release reads version " + VERSION);
        }
        return bytes.getInt(tail.length - TRAILER_BYTES);
    }

    private static int crc(byte[] bytes, int length) {
        var crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    private static ObjectStoreException corrupt(String uri, String defect) {
        return new ObjectStoreException(
                ObjectStoreException.Kind.CORRUPT, "object " + uri + " is corrupt: " + defect, null);
    }
}
