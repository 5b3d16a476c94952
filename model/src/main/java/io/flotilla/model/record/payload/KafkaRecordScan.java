package io.flotilla.model.record.payload;

import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the uncompressed records of a Kafka batch. Accepts only what Kafka's own producer would write: minimal
 * varints, -1 as the only negative length, no attributes, increasing offset deltas, and header keys in UTF-8. Clients
 * decode anything else differently.
 */
final class KafkaRecordScan {
    /** Returned for an invalid varint; so low that every caller's range check rejects it. */
    private static final long MALFORMED = Long.MIN_VALUE;

    /** With -1 as the lower bound, no sum or difference of two timestamps overflows. */
    static final long TIMESTAMP_MS_MAX = Long.MAX_VALUE / 2;

    /** The most bytes that conversion to protobuf adds per record and per header. */
    static final int RECORD_GROWTH_BYTES = 8;

    static final int HEADER_GROWTH_BYTES = 8;

    private final ByteBuffer bytes;
    private final long baseTimestampMs;
    private final @Nullable SchemaIdScan schemaIds;
    private @Nullable Utf8Check utf8;
    private int position;
    private long offsetDelta = -1;
    private long growthBytes;
    private long minTimestampMs = Long.MAX_VALUE;
    private long maxTimestampMs = Long.MIN_VALUE;
    private int firstKeyless = -1;
    private boolean delayed;

    /** @param bytes the records, from position 0 to the limit */
    KafkaRecordScan(ByteBuffer bytes, long baseTimestampMs, @Nullable SchemaIdScan schemaIds) {
        this.bytes = bytes;
        this.schemaIds = schemaIds;
        this.baseTimestampMs = baseTimestampMs;
    }

    /** Whether the bytes are exactly this many acceptable records. Call it once, before the other methods. */
    boolean isRegular(int count, int lastOffsetDelta) {
        if (!isTimestamp(baseTimestampMs)) {
            return false;
        }
        for (int index = 0; index < count; index++) {
            if (!record(index)) {
                return false;
            }
        }
        growthBytes += (long) RECORD_GROWTH_BYTES * count;
        return position == bytes.limit() && offsetDelta <= lastOffsetDelta;
    }

    /** An upper bound of the size of the records in the protobuf encoding. */
    long protobufBytesMax() {
        return bytes.limit() + growthBytes;
    }

    KafkaBatchValidator.Valid summary() {
        return new KafkaBatchValidator.Valid(
                bytes.limit(), minTimestampMs, maxTimestampMs, firstKeyless, delayed, schemaIds);
    }

    private boolean record(int index) {
        long length = varint();
        if (length < 1 || length > bytes.limit() - position) {
            return false;
        }
        int end = position + (int) length;
        int attributes = bytes.get(position++);
        long timestampMs = baseTimestampMs + varint();
        long previousDelta = offsetDelta;
        offsetDelta = varint();
        if (attributes != 0 || !isTimestamp(timestampMs) || offsetDelta <= previousDelta) {
            return false;
        }
        long keyLength = varint();
        int key = position;
        if (!skip(keyLength)) {
            return false;
        }
        long valueLength = varint();
        int value = position;
        if (!skip(valueLength) || !headers(varint()) || position != end) {
            return false;
        }
        if (schemaIds != null) {
            schemaIds.onRecord(bytes, key, (int) keyLength, value, (int) valueLength);
        }
        maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
        if (timestampMs != BatchRewrite.NO_TIMESTAMP) {
            minTimestampMs = Math.min(minTimestampMs, timestampMs);
        }
        if (keyLength < 0 && firstKeyless < 0) {
            firstKeyless = index;
        }
        return true;
    }

    private static boolean isTimestamp(long timestampMs) {
        return timestampMs >= BatchRewrite.NO_TIMESTAMP && timestampMs <= TIMESTAMP_MS_MAX;
    }

    private boolean headers(long count) {
        if (count < 0 || count > KafkaBatchValidator.HEADERS_PER_RECORD_MAX) {
            return false;
        }
        for (int i = 0; i < (int) count; i++) {
            long keyLength = varint();
            int key = position;
            if (keyLength < 0 || !skip(keyLength) || !isUtf8(key, position) || !headerValue(key)) {
                return false;
            }
        }
        growthBytes += HEADER_GROWTH_BYTES * count;
        return true;
    }

    /** A malformed delay makes the batch irregular, so that {@link RecordScan} rejects it after its conversion. */
    private boolean headerValue(int keyStart) {
        int keyLength = position - keyStart;
        boolean isDelay = RecordDelay.isKey(bytes, keyStart, position);
        delayed |= isDelay;
        long length = varint();
        int start = position;
        if (schemaIds != null) {
            schemaIds.onHeader(bytes, keyStart, keyLength, start, (int) length);
        }
        return skip(length) && (!isDelay || RecordDelay.parse(bytes, start, position) != RecordDelay.NONE);
    }

    private boolean isUtf8(int from, int to) {
        if (Utf8Check.isAscii(bytes, from, to)) {
            return true;
        }
        if (utf8 == null) {
            utf8 = new Utf8Check(bytes);
        }
        return utf8.isValid(from, to);
    }

    /** Skips a key or a value; a length of -1 stands for null. */
    private boolean skip(long length) {
        if (length < -1 || length > bytes.limit() - position) {
            return false;
        }
        position += Math.max(0, (int) length);
        return true;
    }

    /** Reads a minimal zigzag varint of at most 9 bytes, or returns {@link #MALFORMED}. */
    private long varint() {
        int at = position;
        if (bytes.limit() - at >= 2) { // nearly all have one or two bytes
            int first = bytes.get(at);
            if (first >= 0) {
                position = at + 1;
                return Varint.unZigZag(first);
            }
            int second = bytes.get(at + 1);
            if (second > 0) {
                position = at + 2;
                return Varint.unZigZag((second << 7) | (first & 0x7F));
            }
        }
        return anyVarint();
    }

    private long anyVarint() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE - 1 && position < bytes.limit(); shift += 7) {
            int next = bytes.get(position++);
            value |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                return next == 0 && shift > 0 ? MALFORMED : Varint.unZigZag(value);
            }
        }
        return MALFORMED;
    }
}
