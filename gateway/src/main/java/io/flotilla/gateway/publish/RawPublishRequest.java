package io.flotilla.gateway.publish;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.client.internal.batch.Murmur2;
import io.flotilla.model.record.payload.KafkaBatchBuilder;
import io.flotilla.model.record.payload.RecordDelay;
import io.flotilla.proto.v1.PublishRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A serialized {@link PublishRequest} with an index of its records, in place of an object for each. It reads only the
 * usual encoding itself. The generated parser normalizes or rejects any other, such as one with unknown or duplicate
 * fields, so both agree on every input. Used by one thread at a time.
 */
public final class RawPublishRequest {
    private static final int TOPIC_TAG = 0x0A;
    private static final int RECORD_TAG = 0x12;
    private static final int TOKEN_TAG = 0x1A;
    private static final int SEQUENCE_TAG = 0x20;
    private static final int TIMEOUT_TAG = 0x28;

    // The tags of a record. A header has the first two.
    private static final int KEY_TAG = 0x0A;
    private static final int VALUE_TAG = 0x12;
    private static final int HEADER_TAG = 0x1A;
    private static final int PARTITION_TAG = 0x20;
    private static final int TIMESTAMP_TAG = 0x28;
    private static final int DELAY_TAG = 0x30;
    private static final int VALUE_JSON_TAG = 0x3A;
    private static final int SCHEMA_ID_TAG = 0x40;
    private static final int MESSAGE_NAME_TAG = 0x4A;
    private static final int KEY_JSON_TAG = 0x52;
    private static final int KEY_SCHEMA_ID_TAG = 0x58;
    private static final int KEY_MESSAGE_NAME_TAG = 0x62;

    // The columns of the index. FIELDS has a bit for each field that is present.
    private static final int FIELDS = 0;
    private static final int SERIALIZED_BYTES = 1;
    private static final int KEY_LENGTH = 2;
    private static final int KEY_END = 3;
    private static final int VALUE_LENGTH = 4;
    private static final int VALUE_END = 5;
    private static final int HEADER_COUNT = 6;
    private static final int HEADERS_START = 7;
    private static final int CONTENT_BYTES = 8;
    private static final int PARTITION = 9;
    private static final int COLUMNS = 10;

    private static final int NULL = -1;
    private static final byte[] DELAY_KEY = RecordDelay.HEADER.getBytes(StandardCharsets.US_ASCII);

    private final byte[] bytes;
    private final CanonicalInput input;
    private final int[] index;
    private final long[] timestampsMs;
    private final long[] delaysMs;

    private String topic = "";
    private String producerToken = "";
    private boolean hasSequence;
    private long sequence;
    private int timeoutMs;
    private int recordCount;
    private int recordsStart;
    private int recordsEnd;
    private boolean anyDelay;
    private boolean anyJson;

    /** The first record with a malformed {@link RecordDelay} header, and its defect. */
    private int malformedDelayRecord = -1;

    private Optional<String> malformedDelay = Optional.empty();

    private RawPublishRequest(byte[] bytes) {
        this.bytes = bytes;
        this.input = new CanonicalInput(bytes);
        readFields();
        // A request with more records is rejected, so their rows may overwrite each other.
        int rows = Math.min(recordCount, PublishValidator.RECORDS_MAX);
        this.index = new int[rows * COLUMNS];
        this.timestampsMs = new long[rows];
        this.delaysMs = new long[rows];
        input.seek(recordsStart);
        for (int i = 0; i < recordCount && input.hasField(bytes.length); i++) {
            input.require(input.tag() == RECORD_TAG);
            readRecord(Math.min(i, rows - 1));
        }
    }

    /** Takes ownership of the array. */
    public static RawPublishRequest parse(byte[] bytes) throws InvalidProtocolBufferException {
        var raw = new RawPublishRequest(bytes);
        return raw.input.isRegular() ? raw : of(PublishRequest.parseFrom(bytes));
    }

    public static RawPublishRequest of(PublishRequest request) {
        var raw = new RawPublishRequest(request.toByteArray());
        if (raw.input.isRegular()) {
            return raw;
        }
        try {
            raw = new RawPublishRequest(DiscardUnknownFieldsParser.wrap(PublishRequest.parser())
                    .parseFrom(raw.bytes)
                    .toByteArray());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
        if (!raw.input.isRegular()) {
            throw new IllegalStateException("PublishRequest has a field that RawPublishRequest does not read");
        }
        for (int i = 0; i < raw.index.length / COLUMNS; i++) {
            raw.index[i * COLUMNS + SERIALIZED_BYTES] = request.getRecords(i).getSerializedSize();
        }
        return raw;
    }

    /** The first request, with the records of all. */
    static RawPublishRequest concatenate(List<RawPublishRequest> requests) {
        RawPublishRequest first = requests.get(0);
        int trailingBytes = first.bytes.length - first.recordsEnd;
        int size = first.recordsStart + trailingBytes;
        for (RawPublishRequest request : requests) {
            size += request.recordsEnd - request.recordsStart;
        }
        ByteBuffer all = ByteBuffer.allocate(size).put(first.bytes, 0, first.recordsStart);
        for (RawPublishRequest request : requests) {
            all.put(request.bytes, request.recordsStart, request.recordsEnd - request.recordsStart);
        }
        return new RawPublishRequest(
                all.put(first.bytes, first.recordsEnd, trailingBytes).array());
    }

    /** This request with other records, each serialized as by generated code. */
    RawPublishRequest withRecords(List<byte[]> records) {
        int trailingBytes = bytes.length - recordsEnd;
        int size = recordsStart + trailingBytes;
        for (byte[] record : records) {
            size += CodedOutputStream.computeByteArraySize(PublishRequest.RECORDS_FIELD_NUMBER, record);
        }
        byte[] all = new byte[size];
        CodedOutputStream output = CodedOutputStream.newInstance(all);
        try {
            output.writeRawBytes(bytes, 0, recordsStart);
            for (byte[] record : records) {
                output.writeByteArray(PublishRequest.RECORDS_FIELD_NUMBER, record);
            }
            output.writeRawBytes(bytes, recordsEnd, trailingBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new RawPublishRequest(all);
    }

    /** Views of the serialized records. */
    List<ByteString> serializedRecords() {
        List<ByteString> records = new ArrayList<>(recordCount);
        input.seek(recordsStart);
        while (records.size() < recordCount) {
            input.tag();
            int length = input.skipBytes();
            records.add(UnsafeByteOperations.unsafeWrap(bytes, input.position() - length, length));
        }
        return records;
    }

    private void readFields() {
        while (input.hasField(bytes.length)) {
            switch (input.tag()) {
                case TOPIC_TAG -> topic = readString();
                case RECORD_TAG -> {
                    if (recordCount++ == 0) {
                        recordsStart = input.position() - 1;
                    }
                    input.skipBytes();
                    recordsEnd = input.position();
                }
                case TOKEN_TAG -> producerToken = readString();
                case SEQUENCE_TAG -> {
                    hasSequence = true;
                    sequence = input.int64();
                }
                case TIMEOUT_TAG -> timeoutMs = input.int32();
                default -> input.require(false);
            }
        }
    }

    private String readString() {
        int length = input.skipString();
        return new String(bytes, input.position() - length, length, StandardCharsets.UTF_8);
    }

    private void readRecord(int record) {
        int row = record * COLUMNS;
        index[row + SERIALIZED_BYTES] = input.length();
        index[row + KEY_LENGTH] = NULL;
        index[row + VALUE_LENGTH] = NULL;
        int end = input.position() + index[row + SERIALIZED_BYTES];
        int fields = 0;
        int headers = 0;
        int headerBytes = 0;
        int previousTag = 0;
        while (input.hasField(end)) {
            int tag = input.tag();
            input.require((fields & bit(tag)) == 0 || (tag == HEADER_TAG && previousTag == HEADER_TAG));
            fields |= bit(tag);
            previousTag = tag;
            switch (tag) {
                case KEY_TAG -> {
                    index[row + KEY_LENGTH] = input.skipBytes();
                    index[row + KEY_END] = input.position();
                }
                case VALUE_TAG -> {
                    index[row + VALUE_LENGTH] = input.skipBytes();
                    index[row + VALUE_END] = input.position();
                }
                case HEADER_TAG -> {
                    if (headers++ == 0) {
                        index[row + HEADERS_START] = input.position() - 1;
                    }
                    headerBytes += readHeader(record, null);
                }
                case PARTITION_TAG -> index[row + PARTITION] = input.int32();
                case TIMESTAMP_TAG -> timestampsMs[record] = input.int64();
                case DELAY_TAG -> delaysMs[record] = input.int64();
                default -> skipJsonField(tag);
            }
        }
        index[row + FIELDS] = fields;
        index[row + HEADER_COUNT] = headers;
        if (hasDelay(record)) {
            anyDelay = true;
            headers++;
            headerBytes += KafkaBatchBuilder.fieldBytes(DELAY_KEY.length)
                    + KafkaBatchBuilder.fieldBytes(delayText(record).length);
        }
        index[row + CONTENT_BYTES] = KafkaBatchBuilder.fieldBytes(index[row + KEY_LENGTH])
                + KafkaBatchBuilder.fieldBytes(index[row + VALUE_LENGTH])
                + KafkaBatchBuilder.numberBytes(headers)
                + headerBytes;
    }

    private void skipJsonField(int tag) {
        anyJson = true;
        switch (tag) {
            case VALUE_JSON_TAG, KEY_JSON_TAG -> input.skipString();
            // Generated code omits the default values.
            case MESSAGE_NAME_TAG, KEY_MESSAGE_NAME_TAG -> input.require(input.skipString() > 0);
            case SCHEMA_ID_TAG, KEY_SCHEMA_ID_TAG -> input.require(input.int32() != 0);
            default -> input.require(false);
        }
    }

    /** Copies a header to the batch, or checks it if there is none. Returns its size in a batch. */
    private int readHeader(int record, @Nullable KafkaBatchBuilder batch) {
        int length = input.length();
        int end = input.position() + length;
        int key = 0;
        int keyLength = 0;
        int value = 0;
        int valueLength = NULL;
        while (input.hasField(end)) {
            int tag = input.tag();
            if (tag == KEY_TAG && keyLength == 0) {
                keyLength = input.skipString();
                key = input.position() - keyLength;
                input.require(keyLength > 0); // generated code omits an empty one
            } else {
                input.require(tag == VALUE_TAG && valueLength == NULL);
                valueLength = input.skipBytes();
                value = input.position() - valueLength;
            }
        }
        if (batch != null) {
            batch.field(bytes, key, keyLength);
            batch.field(bytes, value, valueLength);
        } else if (malformedDelay.isEmpty()
                && Arrays.equals(bytes, key, key + keyLength, DELAY_KEY, 0, DELAY_KEY.length)) {
            malformedDelay = RecordDelay.validate(ByteBuffer.wrap(bytes, value, Math.max(0, valueLength)));
            malformedDelayRecord = record;
            anyDelay = true;
        }
        return KafkaBatchBuilder.fieldBytes(keyLength) + KafkaBatchBuilder.fieldBytes(valueLength);
    }

    /** Adds a record to the batch, with its delay as the last header. */
    void copyTo(KafkaBatchBuilder batch, int record, long nowMs) {
        int row = record * COLUMNS;
        batch.beginRecord(hasTimestamp(record) ? timestampsMs[record] : nowMs, contentBytes(record));
        batch.field(bytes, index[row + KEY_END] - index[row + KEY_LENGTH], index[row + KEY_LENGTH]);
        batch.field(bytes, index[row + VALUE_END] - index[row + VALUE_LENGTH], index[row + VALUE_LENGTH]);
        batch.headerCount(index[row + HEADER_COUNT] + (hasDelay(record) ? 1 : 0));
        input.seek(index[row + HEADERS_START]);
        for (int i = 0; i < index[row + HEADER_COUNT]; i++) {
            input.tag();
            readHeader(record, batch);
        }
        if (hasDelay(record)) {
            byte[] text = delayText(record);
            batch.field(DELAY_KEY, 0, DELAY_KEY.length);
            batch.field(text, 0, text.length);
        }
    }

    private byte[] delayText(int record) {
        return Long.toString(delaysMs[record]).getBytes(StandardCharsets.US_ASCII);
    }

    private static int bit(int tag) {
        return 1 << (tag >>> 3);
    }

    private boolean has(int record, int tag) {
        return (index[record * COLUMNS + FIELDS] & bit(tag)) != 0;
    }

    public int sizeBytes() {
        return bytes.length;
    }

    /** Such requests have the same {@link PublishSession#overheadBytes}. */
    public boolean hasSameTopicAndCount(RawPublishRequest other) {
        return recordCount == other.recordCount && topic.equals(other.topic);
    }

    String topic() {
        return topic;
    }

    String producerToken() {
        return producerToken;
    }

    boolean hasSequence() {
        return hasSequence;
    }

    long sequence() {
        return sequence;
    }

    int timeoutMs() {
        return timeoutMs;
    }

    /** The records can be read only if there are at most {@link PublishValidator#RECORDS_MAX}. */
    int recordCount() {
        return recordCount;
    }

    /** What {@code getSerializedSize} returns for the parsed record, which counts unknown fields. */
    int serializedBytes(int record) {
        return index[record * COLUMNS + SERIALIZED_BYTES];
    }

    /** See {@link KafkaBatchBuilder#beginRecord}. */
    int contentBytes(int record) {
        return index[record * COLUMNS + CONTENT_BYTES];
    }

    boolean hasKey(int record) {
        return has(record, KEY_TAG);
    }

    int partitionOfKey(int record, int partitions) {
        int length = index[record * COLUMNS + KEY_LENGTH];
        return Murmur2.partition(bytes, index[record * COLUMNS + KEY_END] - length, length, partitions);
    }

    boolean hasPartition(int record) {
        return has(record, PARTITION_TAG);
    }

    /** 0 if absent. */
    int partition(int record) {
        return index[record * COLUMNS + PARTITION];
    }

    boolean hasTimestamp(int record) {
        return has(record, TIMESTAMP_TAG);
    }

    long timestampMs(int record) {
        return timestampsMs[record];
    }

    /** Whether a record has a field for {@link JsonEncoder}, which must replace it before the request is routed. */
    boolean hasAnyJson() {
        return anyJson;
    }

    /** Whether a record has a delay_ms or a delay header. */
    boolean hasAnyDelay() {
        return anyDelay;
    }

    boolean hasDelay(int record) {
        return has(record, DELAY_TAG);
    }

    /** Describes an invalid delay_ms or delay header. Exact up to the first record that has either. */
    Optional<String> delayDefect(int record) {
        Optional<String> defect = RecordDelay.validate(delaysMs[record]);
        return defect.isEmpty() && record == malformedDelayRecord ? malformedDelay : defect;
    }
}
