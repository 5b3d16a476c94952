package io.flotilla.model.record;

import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The header of Kafka's record batch (magic 2, KIP-98), and how such a batch becomes the payload of a stored one. The
 * stored payload is exactly what a Kafka consumer receives. Every Kafka batch here is a big-endian buffer from 0 to its
 * limit.
 */
public final class KafkaBatch {
    public static final int BASE_OFFSET = 0;

    /** Counts the bytes from {@link #LEADER_EPOCH} on. */
    public static final int LENGTH = 8;

    public static final int LEADER_EPOCH = 12;
    public static final int MAGIC = 16;

    /** CRC32C of the bytes from {@link #ATTRIBUTES} on. */
    public static final int CRC = 17;

    /** 16 bits. Bits 0 to 6 mean the same as in {@link BatchLayout}. */
    public static final int ATTRIBUTES = 21;

    public static final int LAST_OFFSET_DELTA = 23;
    public static final int BASE_TIMESTAMP_MS = 27;
    public static final int MAX_TIMESTAMP_MS = 35;
    public static final int PRODUCER_ID = 43;
    public static final int PRODUCER_EPOCH = 51;
    public static final int BASE_SEQUENCE = 53;
    public static final int RECORD_COUNT = 57;

    /** The records follow, compressed as a whole. */
    public static final int HEADER_BYTES = 61;

    public static final byte MAGIC_VALUE = 2;

    private static final int SHARED_ATTRIBUTES = 0x7F;

    private KafkaBatch() {}

    /** Bytes that an entry has before a payload of this size. */
    public static int prefixBytes(int payloadBytes) {
        int fields = BatchLayout.PAYLOAD_LENGTH + Varint.widthOf(payloadBytes);
        return 1 + Varint.widthOf((long) fields + payloadBytes) + fields;
    }

    /** As {@link #wrapInPlace}, on a heap copy of the bytes between the position and the limit. */
    public static ByteBuffer wrap(ByteBuffer batch, int uncompressedSize) {
        int length = batch.remaining();
        int prefix = prefixBytes(length);
        ByteBuffer entry = ByteBuffer.allocate(prefix + length).put(prefix, batch, batch.position(), length);
        return wrapInPlace(entry, prefix, length, uncompressedSize);
    }

    /**
     * Turns a validated Kafka batch into an entry by overwriting the {@link #prefixBytes} before it. The entry has no
     * valid checksums until {@link BatchPatch#assign} is called, which the log does when it appends it.
     *
     * @param position absolute position of the Kafka batch in the buffer
     * @param uncompressedSize bytes of the records after decompression
     * @return the entry, a view of the same memory from 0 to its limit
     */
    public static ByteBuffer wrapInPlace(ByteBuffer buffer, int position, int length, int uncompressedSize) {
        ByteBuffer batch = buffer.slice(position, length);
        var fields = new BatchFields()
                .attributes((batch.getShort(ATTRIBUTES) & SHARED_ATTRIBUTES) | BatchLayout.KAFKA_ENCODING)
                .counts(batch.getInt(LAST_OFFSET_DELTA), batch.getInt(RECORD_COUNT), uncompressedSize)
                .timestamps(batch.getLong(BASE_TIMESTAMP_MS), batch.getLong(MAX_TIMESTAMP_MS));
        if (batch.getLong(PRODUCER_ID) >= 0) { // some clients leave the epoch and sequence at 0 without an id
            fields.producer(batch.getLong(PRODUCER_ID), batch.getShort(PRODUCER_EPOCH), batch.getInt(BASE_SEQUENCE));
        }
        int prefix = prefixBytes(length);
        ByteBuffer entry = buffer.slice(position - prefix, prefix + length);
        fields.writePrefix(entry, 0, length);
        return entry;
    }

    public static boolean crcMatches(ByteBuffer batch) {
        return batch.getInt(CRC) == Crc32c.of(batch, ATTRIBUTES, batch.limit());
    }

    /** Sets the largest timestamp and the timestamp type, and recomputes Kafka's CRC, which the caller has checked. */
    public static void setMaxTimestamp(ByteBuffer batch, long timestampMs, boolean logAppendTime) {
        int attributes = batch.getShort(ATTRIBUTES) & ~BatchLayout.APPEND_TIMESTAMPS;
        batch.putShort(ATTRIBUTES, (short) (attributes | (logAppendTime ? BatchLayout.APPEND_TIMESTAMPS : 0)));
        batch.putLong(MAX_TIMESTAMP_MS, timestampMs);
        updateCrc(batch);
    }

    public static void updateCrc(ByteBuffer batch) {
        batch.putInt(CRC, Crc32c.of(batch, ATTRIBUTES, batch.limit()));
    }

    /** Kafka's CRC does not cover these two fields, so it stays valid. */
    static void assign(ByteBuffer batch, long baseOffset, int leaderEpoch) {
        batch.putLong(BASE_OFFSET, baseOffset).putInt(LEADER_EPOCH, leaderEpoch);
    }

    /** Whether the payload is exactly one non-empty Kafka batch whose header agrees with the entry's own fields. */
    static boolean matchesFields(BatchView entry) {
        ByteBuffer bytes = bigEndian(entry.buffer());
        int at = entry.payloadPosition();
        return entry.end() - at > HEADER_BYTES
                && bytes.getInt(at + LENGTH) == entry.end() - at - LEADER_EPOCH
                && bytes.get(at + MAGIC) == MAGIC_VALUE
                && ((bytes.getShort(at + ATTRIBUTES) ^ entry.attributes()) & SHARED_ATTRIBUTES) == 0
                && bytes.getInt(at + LAST_OFFSET_DELTA) == entry.lastOffsetDelta()
                && bytes.getInt(at + RECORD_COUNT) == entry.recordCount()
                && bytes.getLong(at + BASE_TIMESTAMP_MS) == entry.baseTimestampMs()
                && bytes.getLong(at + MAX_TIMESTAMP_MS) == entry.maxTimestampMs();
    }

    /** Whether both headers have the same producer id, epoch and sequence. {@link #matchesFields} must hold. */
    public static boolean matchesProducer(BatchView entry) {
        ByteBuffer batch = entry.payload();
        return batch.getLong(PRODUCER_ID) == entry.producerId()
                && batch.getShort(PRODUCER_EPOCH) == entry.producerEpoch()
                && batch.getInt(BASE_SEQUENCE) == entry.baseSequence();
    }

    /** Whether both headers have the same base offset and leader epoch. {@link #matchesFields} must hold. */
    static boolean matchesAssignedFields(BatchView entry) {
        ByteBuffer bytes = bigEndian(entry.buffer());
        int at = entry.payloadPosition();
        return bytes.getLong(at + BASE_OFFSET) == entry.baseOffset()
                && bytes.getInt(at + LEADER_EPOCH) == entry.leaderEpoch();
    }

    /** Avoids a view of the payload, which a fetch would allocate for every batch. */
    private static ByteBuffer bigEndian(ByteBuffer buffer) {
        return buffer.order().equals(ByteOrder.BIG_ENDIAN) ? buffer : buffer.duplicate();
    }
}
