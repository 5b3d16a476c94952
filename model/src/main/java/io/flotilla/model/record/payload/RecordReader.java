package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.ProtoCursor;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.compress.Decompression;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of one batch, in either encoding, without an object per record: {@link #next} advances, and
 * the accessors read the current record. Keys and values are views of the batch's memory, or of the decompressed copy.
 * A payload that does not match the batch's fields causes a {@link CorruptBatchException}. Not thread-safe.
 */
public abstract sealed class RecordReader permits ProtobufRecordReader, KafkaRecordReader {
    static final int ABSENT = -1;

    private final BatchView batch;
    private final long baseOffset;
    private final int lastOffsetDelta;
    private final boolean appendTimestamps;

    /** With append timestamps, that of every record. */
    private final long baseTimestampMs;

    private final int payloadStart;
    private final int payloadEnd;
    private int nextRecord;
    private int recordsRead;

    final ByteBuffer payload;
    final ProtoCursor cursor;

    // The current record. Positions are absolute in the payload buffer.
    int recordStart;
    int recordEnd;
    int offsetDelta = ABSENT;
    long timestampDeltaMs;
    int keyPosition;
    int keyLength;
    int valuePosition;
    int valueLength;
    int headerCount;

    // The current header.
    int headerKeyPosition;
    int headerKeyLength;
    int headerValuePosition;
    int headerValueLength;

    /** @param decompressed null if the reader is to decompress the batch itself */
    RecordReader(BatchView batch, @Nullable ByteBuffer decompressed) {
        boolean compressed = batch.codec() != Codec.NONE;
        this.batch = batch;
        this.baseOffset = batch.baseOffset();
        this.lastOffsetDelta = batch.lastOffsetDelta();
        this.appendTimestamps = batch.hasAppendTimestamps();
        this.baseTimestampMs = appendTimestamps ? batch.maxTimestampMs() : batch.baseTimestampMs();
        this.payload =
                !compressed ? batch.buffer() : decompressed == null ? Decompression.records(batch) : decompressed;
        this.payloadStart = compressed ? 0 : batch.recordsPosition();
        this.payloadEnd = compressed ? payload.limit() : batch.end();
        this.nextRecord = payloadStart;
        this.cursor = new ProtoCursor(payload, payloadStart, payloadEnd);
    }

    /**
     * Opens a batch that {@code BatchCheck} has passed, decompressing it into at most its {@code uncompressed_size}.
     */
    public static RecordReader of(BatchView batch) {
        return of(batch, null);
    }

    /** @param decompressed the batch's {@link Decompression#records}, if at hand. Readers do not change them */
    public static RecordReader of(BatchView batch, @Nullable ByteBuffer decompressed) {
        return batch.isKafkaEncoded()
                ? new KafkaRecordReader(batch, decompressed)
                : new ProtobufRecordReader(batch, decompressed);
    }

    /** Reads the length prefix of the record at the cursor, and checks that the record fits in the payload. */
    abstract int readRecordLength();

    /** Sets the fields of the record that the cursor spans, and returns its unchecked offset delta. */
    abstract long parseRecord();

    /** Goes to before the first header of the current record. */
    abstract void rewindHeaders();

    /** Sets the fields of the next header; false after the last one. */
    abstract boolean nextHeader();

    /** Moves to the next record; false after the last one. */
    public boolean next() {
        if (nextRecord >= payloadEnd) {
            if (recordsRead != batch.recordCount()) {
                throw CorruptBatchException.records(
                        "the payload has " + recordsRead + " records, record_count is " + batch.recordCount());
            }
            return false;
        }
        cursor.move(nextRecord, payloadEnd);
        int length = readRecordLength();
        recordStart = cursor.position();
        recordEnd = recordStart + length;
        nextRecord = recordEnd;
        recordsRead++;
        cursor.move(recordStart, recordEnd);
        long delta = parseRecord();
        if (delta <= offsetDelta || delta > lastOffsetDelta) {
            throw CorruptBatchException.records("offset_delta " + delta + " follows " + offsetDelta
                    + ", it must increase and not exceed last_offset_delta " + lastOffsetDelta);
        }
        offsetDelta = (int) delta;
        return true;
    }

    /** Goes back to before the first record. */
    public void rewind() {
        nextRecord = payloadStart;
        recordsRead = 0;
        offsetDelta = ABSENT;
    }

    public long offset() {
        return baseOffset + offsetDelta;
    }

    /** How many records of the batch precede the current one. */
    public int number() {
        return recordsRead - 1;
    }

    /** The encoded size of the record. */
    public int sizeBytes() {
        return recordEnd - recordStart;
    }

    /** Milliseconds since the Unix epoch: the producer's, or the leader's on topics with append timestamps. */
    public long timestampMs() {
        return appendTimestamps ? baseTimestampMs : baseTimestampMs + timestampDeltaMs;
    }

    public boolean hasKey() {
        return keyPosition != ABSENT;
    }

    /** The key, a view of the same memory; null when there is none, which is not the same as empty. */
    public @Nullable ByteBuffer key() {
        return keyPosition == ABSENT ? null : payload.slice(keyPosition, keyLength);
    }

    /** The value, a view of the same memory; null is a tombstone on a compacted topic. */
    public @Nullable ByteBuffer value() {
        return valuePosition == ABSENT ? null : payload.slice(valuePosition, valueLength);
    }

    public byte @Nullable [] keyBytes() {
        return copy(keyPosition, keyLength);
    }

    public byte @Nullable [] valueBytes() {
        return copy(valuePosition, valueLength);
    }

    private byte @Nullable [] copy(int position, int length) {
        if (position == ABSENT) {
            return null;
        }
        var bytes = new byte[length];
        payload.get(position, bytes);
        return bytes;
    }

    /** The encoded size of the record without its key and value, which is mostly that of its headers. */
    public int overheadBytes() {
        return sizeBytes() - (keyPosition == ABSENT ? 0 : keyLength) - (valuePosition == ABSENT ? 0 : valueLength);
    }

    public int headerCount() {
        return headerCount;
    }

    /** The headers in their order; their values are views of the same memory. */
    public List<RecordHeader> headers() {
        if (headerCount == 0) {
            return List.of();
        }
        var headers = new ArrayList<RecordHeader>(headerCount);
        forEachHeader((key, value) ->
                headers.add(new RecordHeader(StandardCharsets.UTF_8.decode(key).toString(), value)));
        return headers;
    }

    /** Visits the headers in their order, as views of the same memory; uses constant memory. */
    public void forEachHeader(HeaderVisitor visitor) {
        rewindHeaders();
        while (nextHeader()) {
            visitor.visit(
                    payload.slice(headerKeyPosition, headerKeyLength),
                    headerValuePosition == ABSENT ? null : payload.slice(headerValuePosition, headerValueLength));
        }
    }

    @FunctionalInterface
    public interface HeaderVisitor {
        void visit(ByteBuffer key, @Nullable ByteBuffer value);
    }

    /** Throws if {@link #headers} would, but allocates nothing, since a record can have millions of headers. */
    public void checkHeaders() {
        rewindHeaders();
        while (nextHeader()) {
            // Parsing is the check.
        }
    }
}
