package io.flotilla.model.record;

/**
 * The canonical byte layout of a stored batch. An <em>entry</em> is one batch with its framing: the byte {@code 0A},
 * the body's length as a minimal varint, then the body. The body holds all fifteen protobuf fields in order, each after
 * a one-byte tag, with the payload last. Positions are relative to the body.
 */
public final class BatchLayout {
    /** First byte of every entry: field 1 of {@code RecordBatches}, length-delimited. */
    public static final byte ENTRY_TAG = 0x0A;

    public static final int BASE_OFFSET = 1;
    public static final int LEADER_EPOCH = 10;
    public static final int APPEND_TIME_MS = 15;
    public static final int HEADER_CRC = 24;
    public static final int CRC = 29;
    public static final int ATTRIBUTES = 34;
    public static final int LAST_OFFSET_DELTA = 39;
    public static final int RECORD_COUNT = 44;
    public static final int UNCOMPRESSED_SIZE = 49;
    public static final int PRODUCER_ID = 54;
    public static final int PRODUCER_EPOCH = 63;
    public static final int BASE_SEQUENCE = 68;
    public static final int BASE_TIMESTAMP_MS = 73;
    public static final int MAX_TIMESTAMP_MS = 82;

    /** Position of the payload's tag; its length follows as a minimal varint, then its bytes. */
    public static final int PAYLOAD_TAG = 90;

    public static final int PAYLOAD_LENGTH = 91;

    /** {@code header_crc} covers the body from 0 up to here. */
    public static final int HEADER_CRC_END = 23;

    /** {@code crc} covers the body from here to its end. */
    public static final int CRC_START = 33;

    /** Size of a body with an empty payload, as in a batch from which compaction has removed all records. */
    public static final int MIN_BODY_BYTES = PAYLOAD_LENGTH + 1;

    /** Largest entry, tag and length included: 64 MiB. */
    public static final int MAX_ENTRY_BYTES = 64 << 20;

    /** Largest entry that every release reads, and that every heap has room for. */
    public static final int BASE_ENTRY_BYTES = 16 << 20;

    /** Largest payload after decompression: 64 MiB. Nothing larger is ever allocated for one batch. */
    public static final int MAX_UNCOMPRESSED_BYTES = 64 << 20;

    /** Most bytes before the payload of a legal entry: tag, length, fields, payload length. */
    public static final int MAX_PREFIX_BYTES = 1 + 4 + PAYLOAD_LENGTH + 4;

    public static final int CODEC_MASK = 0x07;
    public static final int APPEND_TIMESTAMPS = 1 << 3;
    public static final int TRANSACTIONAL = 1 << 4;
    public static final int CONTROL = 1 << 5;
    public static final int DELETE_HORIZON = 1 << 6;

    /** The payload is a {@link KafkaBatch} instead of a {@code RecordSet}. */
    public static final int KAFKA_ENCODING = 1 << 7;

    public static final int KNOWN_ATTRIBUTES = 0xFF;

    /** {@code producer_id} of a producer that is not idempotent. */
    public static final long NO_PRODUCER_ID = -1;

    public static final int NO_PRODUCER_EPOCH = -1;
    public static final int NO_SEQUENCE = -1;
    public static final int MAX_PRODUCER_EPOCH = Short.MAX_VALUE;

    /** A field's tag byte, and the position and width of its value in the body. */
    record FixedField(int number, String name, byte tag, int position, int width) {
        int tagPosition() {
            return position - 1;
        }
    }

    static final byte HEADER_CRC_TAG_BYTE = 0x25;
    static final byte CRC_TAG_BYTE = 0x2D;

    private static final FixedField[] FIELDS = {
        new FixedField(1, "base_offset", (byte) 0x09, BASE_OFFSET, 8),
        new FixedField(2, "leader_epoch", (byte) 0x15, LEADER_EPOCH, 4),
        new FixedField(3, "append_time_ms", (byte) 0x19, APPEND_TIME_MS, 8),
        new FixedField(4, "header_crc", HEADER_CRC_TAG_BYTE, HEADER_CRC, 4),
        new FixedField(5, "crc", CRC_TAG_BYTE, CRC, 4),
        new FixedField(6, "attributes", (byte) 0x35, ATTRIBUTES, 4),
        new FixedField(7, "last_offset_delta", (byte) 0x3D, LAST_OFFSET_DELTA, 4),
        new FixedField(8, "record_count", (byte) 0x45, RECORD_COUNT, 4),
        new FixedField(9, "uncompressed_size", (byte) 0x4D, UNCOMPRESSED_SIZE, 4),
        new FixedField(10, "producer_id", (byte) 0x51, PRODUCER_ID, 8),
        new FixedField(11, "producer_epoch", (byte) 0x5D, PRODUCER_EPOCH, 4),
        new FixedField(12, "base_sequence", (byte) 0x65, BASE_SEQUENCE, 4),
        new FixedField(13, "base_timestamp_ms", (byte) 0x69, BASE_TIMESTAMP_MS, 8),
        new FixedField(14, "max_timestamp_ms", (byte) 0x71, MAX_TIMESTAMP_MS, 8),
    };

    static final byte PAYLOAD_TAG_BYTE = 0x7A;

    private BatchLayout() {}

    /** The smaller of the two entry limits that covers this size, such as a topic's max.message.bytes. */
    public static int entryLimit(int bytes) {
        return bytes > BASE_ENTRY_BYTES ? MAX_ENTRY_BYTES : BASE_ENTRY_BYTES;
    }

    /** How many fixed-width fields precede the payload. */
    static int fixedFieldCount() {
        return FIELDS.length;
    }

    /** The fixed-width field with this number, 1 to 14. */
    static FixedField fixedField(int number) {
        return FIELDS[number - 1];
    }
}
