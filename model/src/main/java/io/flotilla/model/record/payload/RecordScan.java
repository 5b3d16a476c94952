package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.ProtoCursor;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the records of a produced batch, without allocation per record. Stricter than {@link RecordReader}: it
 * also refuses what protobuf libraries reject or disagree on, namely header keys that are not UTF-8, known fields of
 * another wire type, and overlong varints. It checks each {@link RecordDelay} too.
 */
final class RecordScan {
    private static final int UNUSUAL = -1;
    private static final int VARINT_BYTES_MAX = 10;

    private final ByteBuffer bytes;
    private final ProtoCursor cursor;
    private final long baseTimestampMs;
    private final @Nullable SchemaIdScan schemaIds;
    private @Nullable Utf8Check utf8;
    private int count;
    private long minTimestampMs = Long.MAX_VALUE;
    private long maxTimestampMs = Long.MIN_VALUE;
    private int firstKeyless = -1;
    private boolean delayed;

    private RecordScan(ByteBuffer bytes, long baseTimestampMs, @Nullable SchemaIdScan schemaIds) {
        this.bytes = bytes;
        this.schemaIds = schemaIds;
        this.cursor = new ProtoCursor(bytes, 0, 0);
        this.baseTimestampMs = baseTimestampMs;
    }

    /**
     * Scans the uncompressed payload of a batch, a buffer at position 0.
     *
     * @throws CorruptBatchException BAD_RECORDS, naming the first invalid record
     */
    static RecordScan of(BatchView batch, ByteBuffer records, @Nullable SchemaIdScan schemaIds) {
        var scan = new RecordScan(records, batch.baseTimestampMs(), schemaIds);
        try {
            scan.records(0, records.limit());
        } catch (CorruptBatchException e) {
            // A payload that is no RecordSet fails at its first record. One with a delay header is a RecordSet.
            String remedy = scan.count == 0 && !scan.delayed ? BatchDefect.PLAIN_VALUES_REMEDY : "";
            throw CorruptBatchException.records("record " + scan.count + ": " + e.getMessage() + remedy);
        }
        if (scan.count != batch.recordCount()) {
            throw CorruptBatchException.records(
                    "the payload has " + scan.count + " records, record_count is " + batch.recordCount());
        }
        return scan;
    }

    /** The smallest timestamp other than -1; Long.MAX_VALUE if there is none. */
    long minTimestampMs() {
        return minTimestampMs;
    }

    long maxTimestampMs() {
        return maxTimestampMs;
    }

    /** Index of the first record without a key, or -1. */
    int firstKeyless() {
        return firstKeyless;
    }

    boolean isDelayed() {
        return delayed;
    }

    private void records(int start, int limit) {
        int at = start;
        while (at < limit) {
            int next = usualRecord(at, limit);
            at = next == UNUSUAL ? anyRecord(at, limit) : next;
        }
    }

    /**
     * The fast path: fields in order, varints of up to three bytes. Returns the end of the record, or {@link #UNUSUAL}
     * to leave the decision to {@link #anyRecord}.
     */
    private int usualRecord(int start, int limit) {
        int length = shortVarint(start + 1);
        int at = start + 1 + width(length);
        int end = at + value(length);
        if (bytes.get(start) != ProtobufRecordReader.RECORDS_TAG || end > limit) {
            return UNUSUAL;
        }
        int offsetDelta = 0;
        int timestampDelta = 0;
        if (at < end && bytes.get(at) == ProtobufRecordReader.OFFSET_DELTA_TAG) {
            offsetDelta = shortVarint(at + 1);
            at += 1 + width(offsetDelta);
        }
        if (at < end && bytes.get(at) == ProtobufRecordReader.TIMESTAMP_DELTA_TAG) {
            timestampDelta = shortVarint(at + 1);
            at += 1 + width(timestampDelta);
        }
        int key = at;
        boolean hasKey = at < end && bytes.get(at) == ProtobufRecordReader.KEY_TAG;
        if (hasKey) {
            at = endOfField(at);
        }
        int value = at;
        if (at < end && bytes.get(at) == ProtobufRecordReader.VALUE_TAG) {
            at = endOfField(at);
        }
        if (timestampDelta == UNUSUAL || value(offsetDelta) != count || (at != end && !usualHeaders(at, end))) {
            return UNUSUAL;
        }
        if (schemaIds != null) {
            schemaIds.onRecord(
                    bytes, startOfValue(key), lengthOf(key, value), startOfValue(value), lengthOf(value, at));
        }
        accept(value(timestampDelta), hasKey);
        return end;
    }

    /** Whether the range is exactly a run of headers with ASCII keys, and without a delay. */
    private boolean usualHeaders(int start, int limit) {
        int at = start;
        while (at < limit && bytes.get(at) == ProtobufRecordReader.HEADERS_TAG) {
            int end = endOfField(at);
            int key = startOfValue(at);
            if (end > limit || key >= end || bytes.get(key) != ProtobufRecordReader.HEADER_KEY_TAG) {
                return false;
            }
            at = endOfField(key);
            int keyStart = startOfValue(key);
            if (at > end || !Utf8Check.isAscii(bytes, keyStart, at) || RecordDelay.isKey(bytes, keyStart, at)) {
                return false;
            }
            if (at < end && (bytes.get(at) != ProtobufRecordReader.HEADER_VALUE_TAG || endOfField(at) != end)) {
                return false;
            }
            if (schemaIds != null) {
                schemaIds.onHeader(bytes, keyStart, at - keyStart, startOfValue(at), lengthOf(at, end));
            }
            at = end;
        }
        return at == limit;
    }

    /** The length of the value of the field in this range; -1 if the range is empty. */
    private int lengthOf(int tagPosition, int end) {
        return tagPosition == end ? -1 : end - startOfValue(tagPosition);
    }

    private int startOfValue(int tagPosition) {
        return tagPosition + 1 + width(shortVarint(tagPosition + 1));
    }

    private int endOfField(int tagPosition) {
        int length = shortVarint(tagPosition + 1);
        return tagPosition + 1 + width(length) + value(length);
    }

    /** Returns {@code value << 2 | width}, or UNUSUAL, whose value of 2^30 - 1 fails every length and offset check. */
    private int shortVarint(int at) {
        if (at + 2 >= bytes.limit()) {
            return UNUSUAL;
        }
        int first = bytes.get(at);
        if (first >= 0) {
            return (first << 2) | 1;
        }
        int second = bytes.get(at + 1);
        if (second >= 0) {
            return (second << 9) | ((first & 0x7F) << 2) | 2;
        }
        int third = bytes.get(at + 2);
        return third < 0 ? UNUSUAL : (third << 16) | ((second & 0x7F) << 9) | ((first & 0x7F) << 2) | 3;
    }

    private static int value(int packed) {
        return packed >>> 2;
    }

    private static int width(int packed) {
        return packed & 3;
    }

    private int anyRecord(int start, int limit) {
        cursor.move(start, limit);
        if (tag() != ProtobufRecordReader.RECORDS_TAG) {
            throw CorruptBatchException.records("expected field 1; the payload must be a serialised RecordSet");
        }
        int length = length();
        int end = cursor.position() + length;
        cursor.move(cursor.position(), end);
        long offsetDelta = 0;
        long timestampDelta = 0;
        int key = 0;
        int keyLength = -1;
        int value = 0;
        int valueLength = -1;
        while (cursor.hasMore()) {
            int tag = tag();
            switch (tag) {
                case ProtobufRecordReader.OFFSET_DELTA_TAG -> offsetDelta = varint();
                case ProtobufRecordReader.TIMESTAMP_DELTA_TAG -> timestampDelta = varint();
                case ProtobufRecordReader.KEY_TAG -> {
                    keyLength = length();
                    key = cursor.advance(keyLength);
                }
                case ProtobufRecordReader.VALUE_TAG -> {
                    valueLength = length();
                    value = cursor.advance(valueLength);
                }
                case ProtobufRecordReader.HEADERS_TAG -> header(length(), end);
                default -> skipUnknown(tag, ProtobufRecordReader.HEADERS_TAG);
            }
        }
        if (offsetDelta != count) {
            throw CorruptBatchException.records("offset_delta is " + offsetDelta + ", expected " + count
                    + "; number the records of a batch from 0");
        }
        if (schemaIds != null) {
            schemaIds.onRecord(bytes, key, keyLength, value, valueLength);
        }
        accept(timestampDelta, keyLength >= 0);
        return end;
    }

    private void header(int length, int recordEnd) {
        cursor.move(cursor.position(), cursor.position() + length);
        int keyStart = 0;
        int keyLength = 0;
        int valueStart = 0;
        int valueLength = -1;
        while (cursor.hasMore()) {
            int tag = tag();
            switch (tag) {
                case ProtobufRecordReader.HEADER_KEY_TAG -> {
                    keyLength = length();
                    keyStart = cursor.advance(keyLength);
                    checkUtf8(keyStart, cursor.position());
                }
                case ProtobufRecordReader.HEADER_VALUE_TAG -> {
                    valueLength = length();
                    valueStart = cursor.advance(valueLength);
                }
                default -> skipUnknown(tag, ProtobufRecordReader.HEADER_VALUE_TAG);
            }
        }
        if (schemaIds != null) {
            schemaIds.onHeader(bytes, keyStart, keyLength, valueStart, valueLength);
        }
        if (RecordDelay.isKey(bytes, keyStart, keyStart + keyLength)) {
            delayed = true;
            RecordDelay.validate(bytes.slice(valueStart, Math.max(0, valueLength)))
                    .ifPresent(defect -> {
                        throw CorruptBatchException.records(defect);
                    });
        }
        cursor.move(cursor.position(), recordEnd);
    }

    private void accept(long zigZagDelta, boolean hasKey) {
        long timestampMs;
        try {
            timestampMs = Math.addExact(baseTimestampMs, Varint.unZigZag(zigZagDelta));
        } catch (ArithmeticException e) {
            throw CorruptBatchException.records("base_timestamp_ms " + baseTimestampMs + " plus timestamp_delta_ms "
                    + Varint.unZigZag(zigZagDelta) + " overflows 64 bits");
        }
        if (timestampMs > maxTimestampMs) {
            maxTimestampMs = timestampMs;
        }
        if (timestampMs < minTimestampMs && timestampMs != BatchRewrite.NO_TIMESTAMP) {
            minTimestampMs = timestampMs;
        }
        if (!hasKey && firstKeyless < 0) {
            firstKeyless = count;
        }
        count++;
    }

    private void skipUnknown(int tag, int lastKnownTag) {
        if (tag >>> 3 <= lastKnownTag >>> 3) {
            throw CorruptBatchException.records("field " + (tag >>> 3) + " has the wrong wire type " + (tag & 7));
        }
        switch (tag & 7) {
            case ProtoCursor.WIRE_VARINT -> varint();
            case ProtoCursor.WIRE_BYTES -> cursor.advance(length());
            default -> cursor.skip(tag);
        }
    }

    private int tag() {
        return within32Bits(cursor.position(), cursor.readTag());
    }

    private int length() {
        return within32Bits(cursor.position(), cursor.readLength());
    }

    private int within32Bits(int start, int value) {
        if (cursor.position() - start > Varint.MAX_LENGTH_BYTES) {
            throw CorruptBatchException.records("a tag or length takes more than 5 bytes");
        }
        return value;
    }

    private long varint() {
        int start = cursor.position();
        long value = cursor.readVarint();
        if (cursor.position() - start == VARINT_BYTES_MAX && bytes.get(cursor.position() - 1) != 1) {
            throw CorruptBatchException.records("a varint of 10 bytes must end in 0x01");
        }
        return value;
    }

    private void checkUtf8(int from, int to) {
        if (Utf8Check.isAscii(bytes, from, to)) {
            return;
        }
        if (utf8 == null) {
            utf8 = new Utf8Check(bytes);
        }
        if (!utf8.isValid(from, to)) {
            throw CorruptBatchException.records("a header key is not valid UTF-8");
        }
    }
}
