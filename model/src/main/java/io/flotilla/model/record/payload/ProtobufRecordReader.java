package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.ProtoCursor;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads a {@code RecordSet}. Accepts any protobuf encoding of it, and skips unknown fields. */
final class ProtobufRecordReader extends RecordReader {
    static final int RECORDS_TAG = 1 << 3 | ProtoCursor.WIRE_BYTES;
    static final int OFFSET_DELTA_TAG = 1 << 3 | ProtoCursor.WIRE_VARINT;
    static final int TIMESTAMP_DELTA_TAG = 2 << 3 | ProtoCursor.WIRE_VARINT;
    static final int KEY_TAG = 3 << 3 | ProtoCursor.WIRE_BYTES;
    static final int VALUE_TAG = 4 << 3 | ProtoCursor.WIRE_BYTES;
    static final int HEADERS_TAG = 5 << 3 | ProtoCursor.WIRE_BYTES;
    static final int HEADER_KEY_TAG = 1 << 3 | ProtoCursor.WIRE_BYTES;
    static final int HEADER_VALUE_TAG = 2 << 3 | ProtoCursor.WIRE_BYTES;

    ProtobufRecordReader(BatchView batch) {
        this(batch, null);
    }

    ProtobufRecordReader(BatchView batch, @Nullable ByteBuffer decompressed) {
        super(batch, decompressed);
    }

    @Override
    int readRecordLength() {
        int tag = cursor.readTag();
        if (tag != RECORDS_TAG) {
            throw CorruptBatchException.records("found field " + (tag >>> 3) + " where a record was expected");
        }
        return cursor.readLength();
    }

    @Override
    long parseRecord() {
        long delta = 0;
        timestampDeltaMs = 0;
        keyPosition = ABSENT;
        valuePosition = ABSENT;
        headerCount = 0;
        while (cursor.hasMore()) {
            int tag = cursor.readTag();
            switch (tag) {
                case OFFSET_DELTA_TAG -> delta = cursor.readVarint() & 0xFFFF_FFFFL;
                case TIMESTAMP_DELTA_TAG -> timestampDeltaMs = Varint.unZigZag(cursor.readVarint());
                case KEY_TAG -> {
                    keyLength = cursor.readLength();
                    keyPosition = cursor.advance(keyLength);
                }
                case VALUE_TAG -> {
                    valueLength = cursor.readLength();
                    valuePosition = cursor.advance(valueLength);
                }
                case HEADERS_TAG -> {
                    cursor.advance(cursor.readLength());
                    headerCount++;
                }
                default -> cursor.skip(tag);
            }
        }
        return delta;
    }

    /** The record as it is encoded, without its length, a view of the same memory. */
    ByteBuffer encoded() {
        return payload.slice(recordStart, recordEnd - recordStart);
    }

    @Override
    void rewindHeaders() {
        cursor.move(headerCount == 0 ? recordEnd : recordStart, recordEnd);
    }

    @Override
    boolean nextHeader() {
        while (cursor.hasMore()) {
            int tag = cursor.readTag();
            if (tag == HEADERS_TAG) {
                int start = cursor.advance(cursor.readLength());
                cursor.move(start, cursor.position());
                parseHeader();
                cursor.move(cursor.position(), recordEnd);
                return true;
            }
            cursor.skip(tag);
        }
        return false;
    }

    private void parseHeader() {
        headerKeyPosition = cursor.position();
        headerKeyLength = 0;
        headerValuePosition = ABSENT;
        while (cursor.hasMore()) {
            int tag = cursor.readTag();
            if (tag == HEADER_KEY_TAG) {
                headerKeyLength = cursor.readLength();
                headerKeyPosition = cursor.advance(headerKeyLength);
            } else if (tag == HEADER_VALUE_TAG) {
                headerValueLength = cursor.readLength();
                headerValuePosition = cursor.advance(headerValueLength);
            } else {
                cursor.skip(tag);
            }
        }
    }
}
