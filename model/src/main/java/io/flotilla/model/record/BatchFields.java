package io.flotilla.model.record;

import io.flotilla.model.record.bytes.LittleEndian;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;

/** Collects a batch's header fields 6 to 14, and writes the header in front of a payload that is already in place. */
public final class BatchFields {
    private int attributes;
    private int lastOffsetDelta;
    private int recordCount;
    private int uncompressedSize;
    private long producerId = BatchLayout.NO_PRODUCER_ID;
    private int producerEpoch = BatchLayout.NO_PRODUCER_EPOCH;
    private int baseSequence = BatchLayout.NO_SEQUENCE;
    private long baseTimestampMs;
    private long maxTimestampMs;

    public BatchFields attributes(int value) {
        attributes = value;
        return this;
    }

    public BatchFields counts(int offsetDelta, int records, int uncompressed) {
        lastOffsetDelta = offsetDelta;
        recordCount = records;
        uncompressedSize = uncompressed;
        return this;
    }

    public BatchFields producer(long id, int epoch, int sequence) {
        producerId = id;
        producerEpoch = epoch;
        baseSequence = sequence;
        return this;
    }

    public BatchFields timestamps(long baseMs, long maxMs) {
        baseTimestampMs = baseMs;
        maxTimestampMs = maxMs;
        return this;
    }

    /**
     * Writes the whole header at {@code start}, with both checksums and with fields 1 to 3 set to 0. The payload must
     * already be in place right after the header.
     */
    public void writeAround(byte[] bytes, int start, int payloadLength) {
        var buffer = ByteBuffer.wrap(bytes);
        writePrefix(buffer, start, payloadLength);
        var batch = BatchView.at(buffer, start);
        BatchPatch.updateCrc(batch);
        BatchPatch.assignFields(batch, 0, 0, 0);
    }

    /** Writes tag, length and fields 6 to 14 from {@code start} on. Fields 1 to 5 keep whatever the buffer held. */
    void writePrefix(ByteBuffer buffer, int start, int payloadLength) {
        int bodyLength = BatchLayout.PAYLOAD_LENGTH + Varint.widthOf(payloadLength) + payloadLength;
        buffer.put(start, BatchLayout.ENTRY_TAG);
        int body = Varint.write(buffer, start + 1, bodyLength);
        for (int number = 1; number <= BatchLayout.fixedFieldCount(); number++) {
            var field = BatchLayout.fixedField(number);
            buffer.put(body + field.tagPosition(), field.tag());
        }
        buffer.put(body + BatchLayout.PAYLOAD_TAG, BatchLayout.PAYLOAD_TAG_BYTE);
        Varint.write(buffer, body + BatchLayout.PAYLOAD_LENGTH, payloadLength);
        LittleEndian.writeInt(buffer, body + BatchLayout.ATTRIBUTES, attributes);
        LittleEndian.writeInt(buffer, body + BatchLayout.LAST_OFFSET_DELTA, lastOffsetDelta);
        LittleEndian.writeInt(buffer, body + BatchLayout.RECORD_COUNT, recordCount);
        LittleEndian.writeInt(buffer, body + BatchLayout.UNCOMPRESSED_SIZE, uncompressedSize);
        LittleEndian.writeLong(buffer, body + BatchLayout.PRODUCER_ID, producerId);
        LittleEndian.writeInt(buffer, body + BatchLayout.PRODUCER_EPOCH, producerEpoch);
        LittleEndian.writeInt(buffer, body + BatchLayout.BASE_SEQUENCE, baseSequence);
        LittleEndian.writeLong(buffer, body + BatchLayout.BASE_TIMESTAMP_MS, baseTimestampMs);
        LittleEndian.writeLong(buffer, body + BatchLayout.MAX_TIMESTAMP_MS, maxTimestampMs);
    }
}
