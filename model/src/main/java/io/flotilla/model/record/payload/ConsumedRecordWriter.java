package io.flotilla.model.record.payload;

import static io.flotilla.model.record.payload.ProtobufRecordReader.HEADER_KEY_TAG;
import static io.flotilla.model.record.payload.ProtobufRecordReader.HEADER_VALUE_TAG;

import io.flotilla.model.record.ProtoCursor;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the stored records of one partition as {@code ConsumedRecord} messages, without an object per record. The
 * bytes equal those of the generated class. Not thread-safe.
 */
public final class ConsumedRecordWriter {
    /** Of {@code records}, in both ReadResponse and ConsumeResponse. */
    private static final int RECORDS_TAG = 1 << 3 | ProtoCursor.WIRE_BYTES;

    private static final int TOPIC_TAG = 1 << 3 | ProtoCursor.WIRE_BYTES;
    private static final int PARTITION_TAG = 2 << 3 | ProtoCursor.WIRE_VARINT;
    private static final int OFFSET_TAG = 3 << 3 | ProtoCursor.WIRE_VARINT;
    private static final int TIMESTAMP_TAG = 4 << 3 | ProtoCursor.WIRE_VARINT;
    private static final int KEY_TAG = 5 << 3 | ProtoCursor.WIRE_BYTES;
    private static final int VALUE_TAG = 6 << 3 | ProtoCursor.WIRE_BYTES;
    private static final int HEADERS_TAG = 7 << 3 | ProtoCursor.WIRE_BYTES;

    /** A tag and the longest varint. */
    private static final int NUMBER_BYTES_MAX = 11;

    /** The bits of a number that the first byte of its varint holds. */
    private static final int LOW_BITS = 0x7F;

    /**
     * The topic, partition, offset and timestamp fields of a recent record. Those of the next records mostly differ
     * only in the first byte of each varint, and patching that is faster than encoding them.
     */
    private final byte[] prefix;

    private final int offsetTagAt;
    private int timestampTagAt;
    private int prefixBytes;
    private long prefixOffset;
    private long prefixTimestampMs;

    public ConsumedRecordWriter(String topic, int partition) {
        byte[] name = topic.getBytes(StandardCharsets.UTF_8);
        prefix = new byte[fieldBytes(name.length) + 3 * NUMBER_BYTES_MAX];
        int at = putBytes(prefix, 0, TOPIC_TAG, ByteBuffer.wrap(name), 0, name.length);
        offsetTagAt = putNumber(prefix, at, PARTITION_TAG, partition);
        encodePrefix(0, 0);
    }

    private void encodePrefix(long offset, long timestampMs) {
        prefixOffset = offset;
        prefixTimestampMs = timestampMs;
        timestampTagAt = putNumber(prefix, offsetTagAt, OFFSET_TAG, offset & ~LOW_BITS);
        prefixBytes = putNumber(prefix, timestampTagAt, TIMESTAMP_TAG, timestampMs & ~LOW_BITS);
    }

    /** Makes the prefix match these numbers apart from their low bits, which are 0 there. Returns its length. */
    private int preparePrefix(long offset, long timestampMs) {
        if ((((offset ^ prefixOffset) | (timestampMs ^ prefixTimestampMs)) & ~LOW_BITS) != 0) {
            encodePrefix(offset, timestampMs);
        }
        return timestampMs == 0 ? timestampTagAt : prefixBytes;
    }

    /**
     * The size of the reader's current record as a message.
     *
     * @throws CorruptBatchException if a header is malformed
     */
    public int messageBytes(RecordReader record) {
        int bytes = preparePrefix(record.offset(), record.timestampMs())
                + optionalBytes(record.keyPosition, record.keyLength)
                + optionalBytes(record.valuePosition, record.valueLength);
        record.rewindHeaders();
        while (record.nextHeader()) {
            ByteBuffer key = nonAsciiKey(record);
            bytes += fieldBytes(headerBytes(record, key == null ? record.headerKeyLength : key.limit()));
        }
        return bytes;
    }

    /** The size of a length-delimited field with this much content. */
    public static int fieldBytes(int length) {
        return 1 + Varint.widthOf(length) + length;
    }

    /** Writes the current record as an element of a response's {@code records}, and returns the position after it. */
    public int writeField(RecordReader record, int messageBytes, byte[] target, int position) {
        return writeMessage(record, target, putNumber(target, position, RECORDS_TAG, messageBytes));
    }

    /** Writes the {@link #messageBytes} of the current record, and returns the position after them. */
    public int writeMessage(RecordReader record, byte[] target, int position) {
        long offset = record.offset();
        long timestampMs = record.timestampMs();
        int length = preparePrefix(offset, timestampMs);
        System.arraycopy(prefix, 0, target, position, length);
        target[position + offsetTagAt + 1] = (byte) (prefix[offsetTagAt + 1] | (offset & LOW_BITS));
        if (timestampMs != 0) {
            target[position + timestampTagAt + 1] = (byte) (prefix[timestampTagAt + 1] | (timestampMs & LOW_BITS));
        }
        int at = putBytes(target, position + length, KEY_TAG, record.payload, record.keyPosition, record.keyLength);
        at = putBytes(target, at, VALUE_TAG, record.payload, record.valuePosition, record.valueLength);
        record.rewindHeaders();
        while (record.nextHeader()) {
            at = putHeader(record, target, at);
        }
        return at;
    }

    private static int putHeader(RecordReader record, byte[] target, int position) {
        ByteBuffer key = nonAsciiKey(record);
        int keyLength = key == null ? record.headerKeyLength : key.limit();
        int at = putNumber(target, position, HEADERS_TAG, headerBytes(record, keyLength));
        if (key != null) {
            at = putBytes(target, at, HEADER_KEY_TAG, key, 0, keyLength);
        } else if (keyLength > 0) {
            at = putBytes(target, at, HEADER_KEY_TAG, record.payload, record.headerKeyPosition, keyLength);
        }
        return putBytes(
                target, at, HEADER_VALUE_TAG, record.payload, record.headerValuePosition, record.headerValueLength);
    }

    /**
     * The header's key, or null if it is ASCII. Replaces invalid UTF-8, because protobuf parsers reject a response with
     * a malformed string.
     */
    private static @Nullable ByteBuffer nonAsciiKey(RecordReader record) {
        int start = record.headerKeyPosition;
        int length = record.headerKeyLength;
        if (Utf8Check.isAscii(record.payload, start, start + length)) {
            return null;
        }
        ByteBuffer key = record.payload.slice(start, length);
        return new Utf8Check(key).isValid(0, length)
                ? key
                : StandardCharsets.UTF_8.encode(StandardCharsets.UTF_8.decode(key));
    }

    private static int headerBytes(RecordReader record, int keyLength) {
        return (keyLength == 0 ? 0 : fieldBytes(keyLength))
                + optionalBytes(record.headerValuePosition, record.headerValueLength);
    }

    private static int optionalBytes(int position, int length) {
        return position == RecordReader.ABSENT ? 0 : fieldBytes(length);
    }

    private static int putNumber(byte[] target, int position, int tag, long value) {
        target[position] = (byte) tag;
        return Varint.write(target, position + 1, value);
    }

    private static int putBytes(byte[] target, int position, int tag, ByteBuffer source, int from, int length) {
        if (from == RecordReader.ABSENT) {
            return position;
        }
        int at = putNumber(target, position, tag, length);
        source.get(from, target, at, length);
        return at + length;
    }
}
