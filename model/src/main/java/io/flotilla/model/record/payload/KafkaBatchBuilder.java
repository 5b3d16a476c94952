package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.ProtoCursor;
import io.flotilla.model.record.bytes.Varint;
import io.flotilla.model.record.compress.Compression;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes an uncompressed entry in Kafka's encoding, without an object per record. A record is {@link #beginRecord},
 * {@link #field} for its key and its value, {@link #headerCount}, and two fields per header. Owned by one thread.
 */
public final class KafkaBatchBuilder {
    /** A record's length, attributes, timestamp delta and offset delta. */
    private static final int RECORD_PREFIX_BYTES_MAX = 5 + 1 + 10 + 5;

    private static final int RECORDS_START = BatchLayout.MAX_PREFIX_BYTES + KafkaBatch.HEADER_BYTES;

    private final byte[] bytes;
    private final long baseTimestampMs;
    private long maxTimestampMs = BatchRewrite.NO_TIMESTAMP;
    private int end = RECORDS_START;
    private int recordCount;
    private long headers;
    private int headersPerRecordMax;

    /** @param contentBytes at least the sum of what will be passed to {@link #beginRecord} */
    public KafkaBatchBuilder(int records, int contentBytes, long baseTimestampMs) {
        this.bytes = new byte[RECORDS_START + records * RECORD_PREFIX_BYTES_MAX + contentBytes];
        this.baseTimestampMs = baseTimestampMs;
    }

    /** The bytes that {@link #field} writes. */
    public static int fieldBytes(int length) {
        return numberBytes(length) + Math.max(0, length);
    }

    /** The bytes of a count, a length or a delta. */
    public static int numberBytes(long number) {
        return Varint.widthOf(Varint.zigZag(number));
    }

    /**
     * @param timestampMs at least -1
     * @param contentBytes the exact size of the record's fields and header count
     */
    public void beginRecord(long timestampMs, int contentBytes) {
        long deltaMs = timestampMs - baseTimestampMs;
        number(1L + numberBytes(deltaMs) + numberBytes(recordCount) + contentBytes);
        bytes[end++] = 0; // attributes
        number(deltaMs);
        number(recordCount++);
        maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    }

    /** @param length -1 for null */
    public void field(byte[] source, int position, int length) {
        number(length);
        if (length > 0) {
            System.arraycopy(source, position, bytes, end, length);
            end += length;
        }
    }

    public void headerCount(int count) {
        number(count);
        headers += count;
        headersPerRecordMax = Math.max(headersPerRecordMax, count);
    }

    private void number(long value) {
        end = Varint.write(bytes, end, Varint.zigZag(value));
    }

    /** Whether the batch is within the limits of {@link KafkaBatchValidator}. If not, store it as protobuf. */
    public boolean isRegular() {
        long growthBytes = (long) recordCount * KafkaRecordScan.RECORD_GROWTH_BYTES
                + headers * KafkaRecordScan.HEADER_GROWTH_BYTES;
        return maxTimestampMs <= KafkaRecordScan.TIMESTAMP_MS_MAX
                && headersPerRecordMax <= KafkaBatchValidator.HEADERS_PER_RECORD_MAX
                && end + growthBytes <= KafkaBatchValidator.PROTOBUF_BYTES_MAX;
    }

    /** Returns the entry, from 0 to its limit. It has no checksum until {@code SparseSequence.assign} is called. */
    public ByteBuffer build() {
        int start = BatchLayout.MAX_PREFIX_BYTES;
        ByteBuffer buffer = ByteBuffer.wrap(bytes)
                .putInt(start + KafkaBatch.LENGTH, end - start - KafkaBatch.LEADER_EPOCH)
                .put(start + KafkaBatch.MAGIC, KafkaBatch.MAGIC_VALUE)
                .putInt(start + KafkaBatch.LAST_OFFSET_DELTA, recordCount - 1)
                .putLong(start + KafkaBatch.BASE_TIMESTAMP_MS, baseTimestampMs)
                .putLong(start + KafkaBatch.MAX_TIMESTAMP_MS, maxTimestampMs)
                .putLong(start + KafkaBatch.PRODUCER_ID, BatchLayout.NO_PRODUCER_ID)
                .putInt(start + KafkaBatch.RECORD_COUNT, recordCount);
        return KafkaBatch.wrapInPlace(buffer, start, end - start, end - RECORDS_START);
    }

    /**
     * Converts and compresses a producer's uncompressed protobuf entry, which must be on the heap. Returns null if
     * {@link KafkaBatchValidator} would not accept its records.
     */
    static @Nullable ByteBuffer compressedCopy(BatchView source, Codec codec) {
        // Protobuf's tags pay for Kafka's longer lengths, except for the header count.
        var builder = new KafkaBatchBuilder(
                source.recordCount(),
                source.uncompressedSize() + Varint.MAX_LENGTH_BYTES * source.recordCount(),
                source.baseTimestampMs());
        for (RecordReader record = RecordReader.of(source); record.next(); ) {
            builder.addCopy(record);
        }
        ByteBuffer batch = BatchView.at(builder.build(), 0).payload();
        ByteBuffer records = batch.slice(KafkaBatch.HEADER_BYTES, batch.limit() - KafkaBatch.HEADER_BYTES);
        if (!builder.isRegular()
                || KafkaBatchValidator.scan(batch, records, KafkaBatchValidator.PROTOBUF_BYTES_MAX, null) == null) {
            return null;
        }
        batch.putLong(KafkaBatch.PRODUCER_ID, source.producerId())
                .putShort(KafkaBatch.PRODUCER_EPOCH, (short) source.producerEpoch())
                .putInt(KafkaBatch.BASE_SEQUENCE, source.baseSequence());
        ByteBuffer entry = KafkaBatchRewrite.entry(batch, codec, Compression.compress(codec, records), records.limit());
        BatchPatch.updateCrc(BatchView.at(entry, 0));
        return entry;
    }

    @SuppressWarnings("ByteBufferBackingArray") // the array offset is applied
    private void addCopy(RecordReader record) {
        int keyLength = length(record.keyPosition, record.keyLength);
        int valueLength = length(record.valuePosition, record.valueLength);
        int contentBytes = fieldBytes(keyLength) + fieldBytes(valueLength) + numberBytes(record.headerCount);
        for (record.rewindHeaders(); record.nextHeader(); ) {
            contentBytes += fieldBytes(record.headerKeyLength)
                    + fieldBytes(length(record.headerValuePosition, record.headerValueLength));
        }
        byte[] source = record.payload.array();
        int offset = record.payload.arrayOffset();
        beginRecord(record.timestampMs(), contentBytes);
        field(source, offset + record.keyPosition, keyLength);
        field(source, offset + record.valuePosition, valueLength);
        headerCount(record.headerCount);
        for (record.rewindHeaders(); record.nextHeader(); ) {
            field(source, offset + record.headerKeyPosition, record.headerKeyLength);
            field(
                    source,
                    offset + record.headerValuePosition,
                    length(record.headerValuePosition, record.headerValueLength));
        }
    }

    private static int length(int position, int length) {
        return position == RecordReader.ABSENT ? -1 : length;
    }

    /** The most bytes that an entry of this size contributes to {@link #merge}, where its deltas may grow. */
    public static int mergedBytesMax(int entryBytes, int records) {
        return entryBytes + records * RECORD_PREFIX_BYTES_MAX;
    }

    /** Copies the records of entries from {@link #build} into one such entry, with their timestamps and order. */
    public static ByteBuffer merge(List<BatchView> batches) {
        int records = 0;
        int contentBytes = 0;
        for (BatchView batch : batches) {
            records += batch.recordCount();
            contentBytes += batch.uncompressedSize();
        }
        var merged = new KafkaBatchBuilder(records, contentBytes, batches.get(0).baseTimestampMs());
        batches.forEach(batch -> merged.add(batch, batch.recordsPosition(), batch.end()));
        return merged.build();
    }

    /** Where each record of an entry from {@link #merge} starts in its buffer, and where the last one ends. */
    public static int[] recordPositions(BatchView merged) {
        var cursor = new ProtoCursor(merged.buffer(), merged.recordsPosition(), merged.end());
        var positions = new int[merged.recordCount() + 1];
        positions[0] = cursor.position();
        for (int i = 1; i < positions.length; i++) {
            cursor.advance((int) Varint.unZigZag(cursor.readVarint()));
            positions[i] = cursor.position();
        }
        return positions;
    }

    /** Restores one of the entries that were passed to {@link #merge}, given its base timestamp. */
    public static ByteBuffer extract(BatchView merged, int[] positions, int first, int records, long baseTimestampMs) {
        var batch = new KafkaBatchBuilder(records, positions[first + records] - positions[first], baseTimestampMs);
        batch.add(merged, positions[first], positions[first + records]);
        return batch.build();
    }

    private void add(BatchView batch, int from, int to) {
        var cursor = new ProtoCursor(batch.buffer(), from, to);
        while (cursor.hasMore()) {
            int length = (int) Varint.unZigZag(cursor.readVarint());
            int recordEnd = cursor.advance(1) + length;
            long timestampMs = batch.baseTimestampMs() + Varint.unZigZag(cursor.readVarint());
            cursor.readVarint(); // the offset delta
            int contentBytes = recordEnd - cursor.position();
            beginRecord(timestampMs, contentBytes);
            batch.buffer().get(cursor.advance(contentBytes), bytes, end, contentBytes);
            end += contentBytes;
        }
    }
}
