package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a {@code KafkaBatch}. A record is its length, an unused attributes byte, the timestamp and
 * offset deltas, the key, the value and the headers. All numbers are zigzag varints, and a negative length means null.
 */
final class KafkaRecordReader extends RecordReader {
    int offsetDeltaPosition;
    private int headersPosition;
    private int headersLeft;

    KafkaRecordReader(BatchView batch) {
        this(batch, null);
    }

    KafkaRecordReader(BatchView batch, @Nullable ByteBuffer decompressed) {
        super(batch, decompressed);
    }

    @Override
    int readRecordLength() {
        int length = readInt();
        if (length < 0 || length > cursor.remaining()) {
            throw CorruptBatchException.records(
                    "a record declares " + length + " bytes, the payload has " + cursor.remaining() + " left");
        }
        return length;
    }

    @Override
    long parseRecord() {
        cursor.advance(1);
        timestampDeltaMs = Varint.unZigZag(cursor.readVarint());
        offsetDeltaPosition = cursor.position();
        int delta = readInt();
        keyLength = readInt();
        keyPosition = keyLength < 0 ? ABSENT : cursor.advance(keyLength);
        valueLength = readInt();
        valuePosition = valueLength < 0 ? ABSENT : cursor.advance(valueLength);
        headerCount = readInt();
        headersPosition = cursor.position();
        if (headerCount < 0 || headerCount > cursor.remaining() / 2 || (headerCount == 0 && cursor.hasMore())) {
            throw CorruptBatchException.records(
                    "a record declares " + headerCount + " headers in " + cursor.remaining() + " bytes");
        }
        return delta;
    }

    @Override
    void rewindHeaders() {
        cursor.move(headersPosition, recordEnd);
        headersLeft = headerCount;
    }

    @Override
    boolean nextHeader() {
        if (headersLeft == 0) {
            checkRecordEnd();
            return false;
        }
        headersLeft--;
        headerKeyLength = readInt();
        if (headerKeyLength < 0) {
            throw CorruptBatchException.records("a header key is null");
        }
        headerKeyPosition = cursor.advance(headerKeyLength);
        headerValueLength = readInt();
        headerValuePosition = headerValueLength < 0 ? ABSENT : cursor.advance(headerValueLength);
        return true;
    }

    private void checkRecordEnd() {
        if (cursor.hasMore()) {
            throw CorruptBatchException.records(cursor.remaining() + " bytes follow the last header of a record");
        }
    }

    /** Like Kafka's readers, drops the bits above the 32nd. */
    private int readInt() {
        int encoded = (int) cursor.readVarint();
        return (encoded >>> 1) ^ -(encoded & 1);
    }
}
