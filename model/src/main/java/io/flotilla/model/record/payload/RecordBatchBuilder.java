package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchFields;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.bytes.Varint;
import io.flotilla.model.record.compress.Compression;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records into one canonical entry, byte for byte as generated protobuf code would. It reserves room in front
 * for the batch header, so that an uncompressed batch is never copied. Owned by one thread; {@link #build} may be
 * called once.
 */
public final class RecordBatchBuilder {
    private static final byte RECORD_TAG = 0x0A;
    private static final byte OFFSET_DELTA_TAG = 0x08;
    private static final byte TIMESTAMP_DELTA_TAG = 0x10;
    private static final byte KEY_TAG = 0x1A;
    private static final byte VALUE_TAG = 0x22;
    private static final byte HEADERS_TAG = 0x2A;
    private static final byte HEADER_KEY_TAG = 0x0A;
    private static final byte HEADER_VALUE_TAG = 0x12;

    private final Codec codec;
    private byte[] bytes;
    private int end = BatchLayout.MAX_PREFIX_BYTES;
    private int recordCount;
    private long baseTimestampMs;
    private long maxTimestampMs;
    private long producerId = BatchLayout.NO_PRODUCER_ID;
    private int producerEpoch = BatchLayout.NO_PRODUCER_EPOCH;
    private int baseSequence = BatchLayout.NO_SEQUENCE;

    /** A batch compressed with {@code codec}; {@code expectedBytes} sizes the first buffer. */
    public RecordBatchBuilder(Codec codec, int expectedBytes) {
        this(codec, new byte[BatchLayout.MAX_PREFIX_BYTES + Math.max(64, expectedBytes)]);
    }

    /** Uses this array, of at least {@link BatchLayout#MAX_PREFIX_BYTES}, as the initial buffer. */
    public RecordBatchBuilder(Codec codec, byte[] array) {
        this.codec = codec;
        this.bytes = array;
    }

    /** Sets the id, epoch and base sequence of an idempotent producer. */
    public RecordBatchBuilder producer(long id, int epoch, int sequence) {
        producerId = id;
        producerEpoch = epoch;
        baseSequence = sequence;
        return this;
    }

    /** Adds a record without headers. */
    public RecordBatchBuilder add(long timestampMs, byte @Nullable [] key, byte @Nullable [] value) {
        return add(timestampMs, key, value, List.of());
    }

    /** Adds a record at the next offset; {@code timestampMs} is milliseconds since the Unix epoch. */
    public RecordBatchBuilder add(
            long timestampMs, byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        var headerKeys = encodedKeys(headers);
        beginRecord(timestampMs, fieldSize(key) + fieldSize(value) + headersSize(headers, headerKeys));
        writeField(KEY_TAG, key);
        writeField(VALUE_TAG, value);
        return endRecord(headers, headerKeys);
    }

    /** Like {@link #add}, but copies from buffers, without changing their positions. */
    public RecordBatchBuilder addViews(
            long timestampMs, @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<RecordHeader> headers) {
        var headerKeys = encodedKeys(headers);
        beginRecord(timestampMs, viewSize(key) + viewSize(value) + headersSize(headers, headerKeys));
        writeView(KEY_TAG, key);
        writeView(VALUE_TAG, value);
        return endRecord(headers, headerKeys);
    }

    /**
     * Copies the reader's current record, with its timestamp delta. Afterwards call {@link #records}, not
     * {@link #build}.
     */
    void addCopy(RecordReader record, int offsetDelta) {
        ByteBuffer key = record.key();
        ByteBuffer value = record.value();
        List<RecordHeader> headers = record.headers();
        var headerKeys = encodedKeys(headers);
        int contentBytes = viewSize(key) + viewSize(value) + headersSize(headers, headerKeys);
        writeDeltas(offsetDelta, record.timestampDeltaMs, contentBytes);
        writeView(KEY_TAG, key);
        writeView(VALUE_TAG, value);
        endRecord(headers, headerKeys);
    }

    /** The uncompressed records so far. */
    Compression.Payload records() {
        return new Compression.Payload(bytes, end);
    }

    private void beginRecord(long timestampMs, int contentBytes) {
        if (recordCount == 0) {
            baseTimestampMs = timestampMs;
            maxTimestampMs = timestampMs;
        }
        maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
        writeDeltas(recordCount, timestampMs - baseTimestampMs, contentBytes);
    }

    private void writeDeltas(int offsetDelta, long timestampDeltaMs, int contentBytes) {
        long timestampDelta = Varint.zigZag(timestampDeltaMs);
        int size = contentBytes;
        size += offsetDelta == 0 ? 0 : 1 + Varint.widthOf(offsetDelta);
        size += timestampDelta == 0 ? 0 : 1 + Varint.widthOf(timestampDelta);
        reserve(1 + Varint.MAX_LENGTH_BYTES + size);
        bytes[end++] = RECORD_TAG;
        end = Varint.write(bytes, end, size);
        if (offsetDelta != 0) {
            bytes[end++] = OFFSET_DELTA_TAG;
            end = Varint.write(bytes, end, offsetDelta);
        }
        if (timestampDelta != 0) {
            bytes[end++] = TIMESTAMP_DELTA_TAG;
            end = Varint.write(bytes, end, timestampDelta);
        }
    }

    private RecordBatchBuilder endRecord(List<RecordHeader> headers, byte[][] headerKeys) {
        for (int i = 0; i < headerKeys.length; i++) {
            writeHeader(headerKeys[i], headers.get(i).value());
        }
        recordCount++;
        return this;
    }

    public int recordCount() {
        return recordCount;
    }

    /** Bytes of the records so far, before compression. */
    public int uncompressedBytes() {
        return end - BatchLayout.MAX_PREFIX_BYTES;
    }

    /** Most bytes that a record without headers adds to {@link #uncompressedBytes}. */
    public static int recordBytesMax(byte @Nullable [] key, byte @Nullable [] value) {
        return 1 + Varint.MAX_LENGTH_BYTES + 6 + 11 + fieldSize(key) + fieldSize(value);
    }

    /**
     * Returns the entry, with its base offset, leader epoch and append time set to 0. A payload that compression does
     * not make smaller stays uncompressed. The batch must have a record.
     */
    public ByteBuffer build() {
        if (recordCount == 0) {
            throw new IllegalStateException("a batch must have at least one record");
        }
        var records = records();
        var payload = Compression.compress(codec, records);
        boolean smaller = payload.length() < records.length();
        return smaller ? entry(payload, codec, records.length()) : entry(records, Codec.NONE, records.length());
    }

    /**
     * As {@link #build}, but a compressed entry has Kafka's encoding, which a broker sends to Kafka's consumers
     * unchanged. Records that a leader would not accept in that encoding stay protobuf.
     */
    public ByteBuffer buildForKafka() {
        if (codec == Codec.NONE || recordCount == 0 || uncompressedBytes() > KafkaBatchValidator.PROTOBUF_BYTES_MAX) {
            return build();
        }
        ByteBuffer plain = entry(records(), Codec.NONE, uncompressedBytes());
        ByteBuffer compressed = KafkaBatchBuilder.compressedCopy(BatchView.at(plain, 0), codec);
        if (compressed == null) {
            return build();
        }
        return compressed.remaining() - KafkaBatch.HEADER_BYTES < plain.remaining() ? compressed : plain;
    }

    private ByteBuffer entry(Compression.Payload payload, Codec used, int uncompressedSize) {
        int bodyLength = BatchLayout.PAYLOAD_LENGTH + Varint.widthOf(payload.length()) + payload.length();
        int start = payload.end() - bodyLength - Varint.widthOf(bodyLength) - 1;
        var fields = new BatchFields()
                .attributes(used.id())
                .counts(recordCount - 1, recordCount, uncompressedSize)
                .producer(producerId, producerEpoch, baseSequence)
                .timestamps(baseTimestampMs, maxTimestampMs);
        fields.writeAround(payload.bytes(), start, payload.length());
        return ByteBuffer.wrap(payload.bytes(), start, payload.end() - start).slice();
    }

    private static int fieldSize(byte @Nullable [] value) {
        return value == null ? 0 : 1 + Varint.widthOf(value.length) + value.length;
    }

    private static byte[][] encodedKeys(List<RecordHeader> headers) {
        var keys = new byte[headers.size()][];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = headers.get(i).key().getBytes(StandardCharsets.UTF_8);
        }
        return keys;
    }

    private static int headersSize(List<RecordHeader> headers, byte[][] keys) {
        int size = 0;
        for (int i = 0; i < keys.length; i++) {
            int header = headerSize(keys[i], headers.get(i).value());
            size += 1 + Varint.widthOf(header) + header;
        }
        return size;
    }

    private static int headerSize(byte[] key, @Nullable ByteBuffer value) {
        return (key.length == 0 ? 0 : fieldSize(key)) + viewSize(value);
    }

    private static int viewSize(@Nullable ByteBuffer value) {
        return value == null ? 0 : 1 + Varint.widthOf(value.remaining()) + value.remaining();
    }

    private void writeHeader(byte[] key, @Nullable ByteBuffer value) {
        bytes[end++] = HEADERS_TAG;
        end = Varint.write(bytes, end, headerSize(key, value));
        if (key.length > 0) {
            writeField(HEADER_KEY_TAG, key);
        }
        writeView(HEADER_VALUE_TAG, value);
    }

    private void writeView(byte tag, @Nullable ByteBuffer value) {
        if (value != null) {
            int length = value.remaining();
            bytes[end++] = tag;
            end = Varint.write(bytes, end, length);
            value.get(value.position(), bytes, end, length);
            end += length;
        }
    }

    private void writeField(byte tag, byte @Nullable [] value) {
        if (value == null) {
            return;
        }
        bytes[end++] = tag;
        end = Varint.write(bytes, end, value.length);
        System.arraycopy(value, 0, bytes, end, value.length);
        end += value.length;
    }

    private void reserve(int more) {
        if (bytes.length - end < more) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length + (bytes.length >> 1), Math.addExact(end, more)));
        }
    }
}
