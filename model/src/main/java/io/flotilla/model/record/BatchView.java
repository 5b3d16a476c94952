package io.flotilla.model.record;

import io.flotilla.model.record.bytes.Crc32c;
import io.flotilla.model.record.bytes.LittleEndian;
import io.flotilla.model.record.bytes.Varint;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of one canonical batch in place, without copying. Only for entries that {@link BatchCheck} has
 * passed. It reflects changes made by {@link BatchPatch}.
 */
public final class BatchView {
    private final ByteBuffer buffer;
    private int entry;
    private int body;
    private int end;

    private BatchView(ByteBuffer buffer) {
        this.buffer = buffer;
    }

    /** View of the entry whose tag is at {@code position}, absolute. */
    public static BatchView at(ByteBuffer buffer, int position) {
        return new BatchView(buffer).moveTo(position);
    }

    /** One view for a scan of many batches. It has no entry before {@link #moveTo}. */
    public static BatchView movable(ByteBuffer buffer) {
        return new BatchView(buffer);
    }

    /** Makes this a view of the entry at {@code position}. Only for the creator of a {@link #movable} view. */
    public BatchView moveTo(int position) {
        long length = Varint.readMinimal(buffer, position + 1, buffer.limit());
        if (buffer.get(position) != BatchLayout.ENTRY_TAG || length == Varint.MALFORMED) {
            throw new IllegalArgumentException("no batch starts at position " + position);
        }
        entry = position;
        body = position + 1 + Varint.width(length);
        end = body + Varint.value(length);
        return this;
    }

    /**
     * Like {@link #moveTo}, for unchecked bytes. Returns whether a whole entry is there, and the bytes that its
     * checksums do not cover are right. Its fields are valid once both checksums match.
     */
    public boolean tryMoveTo(int position) {
        long length = Varint.readMinimal(buffer, position + 1, buffer.limit());
        entry = position;
        body = position + 1 + Varint.width(length);
        end = body + Varint.value(length);
        return length != Varint.MALFORMED
                && Varint.value(length) >= BatchLayout.MIN_BODY_BYTES
                && Varint.value(length) <= buffer.limit() - body
                && buffer.get(position) == BatchLayout.ENTRY_TAG
                && buffer.get(body + BatchLayout.HEADER_CRC - 1) == BatchLayout.HEADER_CRC_TAG_BYTE
                && buffer.get(body + BatchLayout.CRC - 1) == BatchLayout.CRC_TAG_BYTE;
    }

    public ByteBuffer buffer() {
        return buffer;
    }

    /** Absolute position of the entry's tag. */
    public int position() {
        return entry;
    }

    /** Absolute position of the first field's tag. */
    public int bodyPosition() {
        return body;
    }

    /** Absolute position after the entry. */
    public int end() {
        return end;
    }

    /** Bytes of the whole entry, tag and length included. */
    public int sizeBytes() {
        return end - entry;
    }

    public long baseOffset() {
        return LittleEndian.readLong(buffer, body + BatchLayout.BASE_OFFSET);
    }

    public long lastOffset() {
        return baseOffset() + lastOffsetDelta();
    }

    /** Offset after the batch. */
    public long nextOffset() {
        return lastOffset() + 1;
    }

    public int leaderEpoch() {
        return LittleEndian.readInt(buffer, body + BatchLayout.LEADER_EPOCH);
    }

    public long appendTimeMs() {
        return LittleEndian.readLong(buffer, body + BatchLayout.APPEND_TIME_MS);
    }

    public int headerCrc() {
        return LittleEndian.readInt(buffer, body + BatchLayout.HEADER_CRC);
    }

    public int crc() {
        return LittleEndian.readInt(buffer, body + BatchLayout.CRC);
    }

    public int attributes() {
        return LittleEndian.readInt(buffer, body + BatchLayout.ATTRIBUTES);
    }

    public int lastOffsetDelta() {
        return LittleEndian.readInt(buffer, body + BatchLayout.LAST_OFFSET_DELTA);
    }

    public int recordCount() {
        return LittleEndian.readInt(buffer, body + BatchLayout.RECORD_COUNT);
    }

    /** Bytes of the payload after decompression. */
    public int uncompressedSize() {
        return LittleEndian.readInt(buffer, body + BatchLayout.UNCOMPRESSED_SIZE);
    }

    public long producerId() {
        return LittleEndian.readLong(buffer, body + BatchLayout.PRODUCER_ID);
    }

    public int producerEpoch() {
        return LittleEndian.readInt(buffer, body + BatchLayout.PRODUCER_EPOCH);
    }

    public int baseSequence() {
        return LittleEndian.readInt(buffer, body + BatchLayout.BASE_SEQUENCE);
    }

    /** Sequence of the last record; sequences wrap to 0 after 2^31 - 1. -1 for a producer that is not idempotent. */
    public int lastSequence() {
        int base = baseSequence();
        return base == BatchLayout.NO_SEQUENCE ? base : (base + lastOffsetDelta()) & Integer.MAX_VALUE;
    }

    public long baseTimestampMs() {
        return LittleEndian.readLong(buffer, body + BatchLayout.BASE_TIMESTAMP_MS);
    }

    public long maxTimestampMs() {
        return LittleEndian.readLong(buffer, body + BatchLayout.MAX_TIMESTAMP_MS);
    }

    /** The payload's codec, null when its id is unknown. */
    public @Nullable Codec codec() {
        return Codec.withId(attributes() & BatchLayout.CODEC_MASK);
    }

    /** True when the payload is a {@link KafkaBatch}. Needs only the bytes before the payload. */
    public boolean isKafkaEncoded() {
        return (attributes() & BatchLayout.KAFKA_ENCODING) != 0;
    }

    public boolean isControl() {
        return (attributes() & BatchLayout.CONTROL) != 0;
    }

    public boolean isTransactional() {
        return (attributes() & BatchLayout.TRANSACTIONAL) != 0;
    }

    /** True for LogAppendTime: every record's timestamp is {@code max_timestamp_ms}, which the leader set on append. */
    public boolean hasAppendTimestamps() {
        return (attributes() & BatchLayout.APPEND_TIMESTAMPS) != 0;
    }

    /** True for a batch without records or producer, with which compaction fills a removed offset range. */
    public boolean isFiller() {
        return recordCount() == 0 && !isIdempotent() && !isControl();
    }

    /**
     * True for a mirror's filler, which mostly replaces markers and aborted batches. The cleaner's has no timestamp.
     */
    public boolean isMirrorFiller() {
        return isFiller() && maxTimestampMs() >= 0;
    }

    /**
     * The offset of a transaction marker, or of the last one that a stored filler has replaced; otherwise -1. In a
     * coordinator's log, tombstones that were removed early count as markers.
     */
    public long lastMarkerOffset() {
        return isControl() ? baseOffset() : isFiller() ? baseTimestampMs() : -1;
    }

    /** When the batch's tombstones may be deleted, milliseconds since the Unix epoch; -1 if not set. */
    public long deleteHorizonMs() {
        return (attributes() & BatchLayout.DELETE_HORIZON) == 0 ? -1 : baseTimestampMs();
    }

    public boolean isIdempotent() {
        return producerId() != BatchLayout.NO_PRODUCER_ID;
    }

    /** Absolute position of the payload's first byte; the payload ends with the entry. */
    public int payloadPosition() {
        int length = body + BatchLayout.PAYLOAD_LENGTH;
        return length + Varint.width(Varint.readMinimal(buffer, length, end));
    }

    /** The payload as stored, a view of the same memory. */
    public ByteBuffer payload() {
        int position = payloadPosition();
        return buffer.slice(position, end - position);
    }

    /** Absolute position of the records, which may be compressed: the payload without Kafka's header, if it has one. */
    public int recordsPosition() {
        return payloadPosition() + (isKafkaEncoded() ? KafkaBatch.HEADER_BYTES : 0);
    }

    /** The whole entry, a view of the same memory. */
    public ByteBuffer entry() {
        return buffer.slice(entry, end - entry);
    }

    /** True when {@code header_crc} matches fields 1 to 3. */
    public boolean headerCrcMatches() {
        return headerCrc() == Crc32c.of(buffer, body, body + BatchLayout.HEADER_CRC_END);
    }

    /** True when {@code crc} matches fields 6 to 15. */
    public boolean crcMatches() {
        return crc() == Crc32c.of(buffer, body + BatchLayout.CRC_START, end);
    }

    @Override
    public String toString() {
        return "batch [" + baseOffset() + ".." + lastOffset() + "] epoch " + leaderEpoch() + ", " + sizeBytes()
                + " bytes";
    }
}
