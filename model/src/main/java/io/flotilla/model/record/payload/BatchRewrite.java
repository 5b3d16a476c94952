package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchFields;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.ProtoCursor;
import io.flotilla.model.record.bytes.Varint;
import io.flotilla.model.record.compress.Compression;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Copies a stored batch, to drop records during compaction or to convert it from Kafka's encoding. The copy keeps the
 * offsets, leader epoch and producer fields. Only for batches that {@code BatchCheck} has passed. Each result is a new
 * entry, from 0 to its limit, and protobuf-encoded unless the method says otherwise.
 */
public final class BatchRewrite {
    /** {@code max_timestamp_ms} of a batch without records. */
    public static final long NO_TIMESTAMP = -1;

    /** For batches without tombstones, or whose tombstones have no deletion time yet. */
    public static final long NO_HORIZON = -1;

    private BatchRewrite() {}

    /** The size limit of a rewritten batch, which must stay readable for every release that reads the original. */
    public static int entryBytesMax(BatchView batch) {
        return BatchLayout.entryLimit(
                Math.max(batch.sizeBytes(), batch.isKafkaEncoded() ? batch.uncompressedSize() : 0));
    }

    /** The batch without its records; it keeps the producer state. */
    public static ByteBuffer emptied(BatchView batch) {
        var fields = new BatchFields()
                .attributes(flags(batch))
                .counts(batch.lastOffsetDelta(), 0, 0)
                .producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence())
                .timestamps(batch.baseTimestampMs(), NO_TIMESTAMP);
        return assigned(entry(fields, new byte[BatchLayout.MAX_PREFIX_BYTES], BatchLayout.MAX_PREFIX_BYTES), batch);
    }

    /**
     * An empty batch with the base offset and epoch of {@code like}, to fill an offset gap.
     *
     * @param lastOffset at most {@link Integer#MAX_VALUE} after the base offset
     */
    public static ByteBuffer filler(BatchView like, long lastOffset) {
        var fields = new BatchFields()
                .counts((int) (lastOffset - like.baseOffset()), 0, 0)
                .timestamps(NO_TIMESTAMP, NO_TIMESTAMP);
        return assigned(entry(fields, new byte[BatchLayout.MAX_PREFIX_BYTES], BatchLayout.MAX_PREFIX_BYTES), like);
    }

    /** Like {@link #retainRecords}, but with {@code keepEncoding} a Kafka-encoded batch stays Kafka-encoded. */
    public static @Nullable ByteBuffer compact(
            BatchView batch, BitSet kept, long deleteHorizonMs, boolean keepEncoding) {
        return keepEncoding && batch.isKafkaEncoded()
                ? KafkaBatchRewrite.retainRecords(batch, kept, deleteHorizonMs)
                : retainRecords(batch, kept, deleteHorizonMs);
    }

    /**
     * The batch with a non-empty subset of its records, compressed with its codec if that makes the payload smaller.
     *
     * @param kept indexed by a record's position in the batch
     * @param deleteHorizonMs when its tombstones may be deleted, or {@link #NO_HORIZON}; as in KIP-534, it replaces the
     *     base timestamp, and the records' deltas are adjusted
     * @return null if the result would exceed the batch size limit
     */
    public static @Nullable ByteBuffer retainRecords(BatchView batch, BitSet kept, long deleteHorizonMs) {
        boolean horizon = deleteHorizonMs != NO_HORIZON;
        long baseTimestampMs = horizon ? deleteHorizonMs : batch.baseTimestampMs();
        var target = new Target(batch.uncompressedSize());
        var records = new ProtobufRecordReader(
                batch.isKafkaEncoded() ? BatchView.at(toProtobuf(batch, Codec.NONE), 0) : batch);
        boolean shifted = baseTimestampMs != batch.baseTimestampMs() && !batch.hasAppendTimestamps();
        long newestMs = Long.MIN_VALUE;
        int count = 0;
        for (int i = 0; records.next(); i++) {
            if (kept.get(i)) {
                if (shifted) {
                    target.addAt(records.encoded(), records.timestampMs() - baseTimestampMs);
                } else {
                    target.add(records.encoded());
                }
                newestMs = Math.max(newestMs, records.timestampMs());
                count++;
            }
        }
        var plain = target.payload();
        if (plain.length() > BatchLayout.MAX_UNCOMPRESSED_BYTES) {
            return null;
        }
        var codec = batch.codec() == null ? Codec.NONE : batch.codec();
        var compressed = Compression.compress(codec, plain);
        boolean smaller = compressed.length() < plain.length();
        var payload = smaller ? compressed : plain;
        if (BatchLayout.MAX_PREFIX_BYTES + payload.length() > entryBytesMax(batch)) {
            return null;
        }
        var fields = new BatchFields()
                .attributes(flags(batch)
                        | (smaller ? codec.id() : Codec.NONE.id())
                        | (horizon ? BatchLayout.DELETE_HORIZON : 0))
                .counts(batch.lastOffsetDelta(), count, plain.length())
                .producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence())
                .timestamps(baseTimestampMs, newestMs);
        return assigned(entry(fields, payload.bytes(), payload.end()), batch);
    }

    /**
     * The records of a Kafka-encoded batch in the protobuf encoding, with its codec where that makes the payload
     * smaller. The caller checks the size of the result, which may exceed that of the batch.
     *
     * @throws CorruptBatchException if the payload is invalid
     */
    public static ByteBuffer toProtobuf(BatchView batch) {
        return toProtobuf(batch, Objects.requireNonNull(batch.codec()));
    }

    private static ByteBuffer toProtobuf(BatchView batch, Codec codec) {
        // Tags make a protobuf record about four bytes longer than Kafka's.
        var builder = new RecordBatchBuilder(Codec.NONE, batch.uncompressedSize() + 4 * batch.recordCount());
        var records = RecordReader.of(batch);
        while (records.next()) {
            builder.addCopy(records, records.offsetDelta);
        }
        return withRecords(batch, builder, codec, batch.baseOffset(), batch.maxTimestampMs());
    }

    /**
     * The records of an unvalidated batch from this offset on, which becomes the base offset; null if there are none.
     *
     * @throws CorruptBatchException if the payload is invalid
     */
    public static @Nullable ByteBuffer suffix(BatchView batch, Codec codec, long baseOffset) {
        var builder = new RecordBatchBuilder(Codec.NONE, batch.uncompressedSize());
        long newestMs = Long.MIN_VALUE;
        for (var records = RecordReader.of(batch); records.next(); ) {
            if (records.headerCount() > KafkaBatchValidator.HEADERS_PER_RECORD_MAX) {
                throw CorruptBatchException.records("a record has " + records.headerCount() + " headers; at most "
                        + KafkaBatchValidator.HEADERS_PER_RECORD_MAX + " are allowed");
            }
            if (records.offset() >= baseOffset) {
                builder.addCopy(records, (int) (records.offset() - baseOffset));
                newestMs = Math.max(newestMs, records.timestampMs());
            }
        }
        return builder.recordCount() == 0 ? null : withRecords(batch, builder, codec, baseOffset, newestMs);
    }

    private static ByteBuffer withRecords(
            BatchView batch, RecordBatchBuilder builder, Codec codec, long baseOffset, long maxTimestampMs) {
        var plain = builder.records();
        var compressed = Compression.compress(codec, plain);
        boolean smaller = compressed.length() < plain.length();
        var payload = smaller ? compressed : plain;
        var fields = new BatchFields()
                .attributes(flags(batch)
                        | (smaller ? codec.id() : Codec.NONE.id())
                        | (batch.attributes() & BatchLayout.DELETE_HORIZON))
                .counts((int) (batch.lastOffset() - baseOffset), builder.recordCount(), plain.length())
                .producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence())
                .timestamps(batch.baseTimestampMs(), maxTimestampMs);
        ByteBuffer entry = entry(fields, payload.bytes(), payload.end());
        BatchPatch.assign(BatchView.at(entry, 0), baseOffset, batch.leaderEpoch(), batch.appendTimeMs());
        return entry;
    }

    /** A compressed copy of a produced batch that is uncompressed and protobuf-encoded. */
    public static ByteBuffer compressed(BatchView batch, Codec codec) {
        var records = new Target(batch.uncompressedSize());
        records.put(batch.payload());
        return withPayload(batch, batch.attributes() | codec.id(), Compression.compress(codec, records.payload()));
    }

    /** Copies a produced batch and replaces its payload with another encoding of the same records. */
    static ByteBuffer withPayload(BatchView batch, Compression.Payload payload) {
        return withPayload(batch, batch.attributes(), payload);
    }

    static ByteBuffer withPayload(BatchView batch, int attributes, Compression.Payload payload) {
        var fields = new BatchFields()
                .attributes(attributes)
                .counts(batch.lastOffsetDelta(), batch.recordCount(), batch.uncompressedSize())
                .producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence())
                .timestamps(batch.baseTimestampMs(), batch.maxTimestampMs());
        return entry(fields, payload.bytes(), payload.end());
    }

    /** The attributes that a rewrite keeps: all but the codec, delete horizon and encoding. */
    private static int flags(BatchView batch) {
        return batch.attributes() & ~(BatchLayout.CODEC_MASK | BatchLayout.DELETE_HORIZON | BatchLayout.KAFKA_ENCODING);
    }

    private static ByteBuffer entry(BatchFields fields, byte[] bytes, int end) {
        int payloadLength = end - BatchLayout.MAX_PREFIX_BYTES;
        int bodyLength = BatchLayout.PAYLOAD_LENGTH + Varint.widthOf(payloadLength) + payloadLength;
        int start = end - bodyLength - Varint.widthOf(bodyLength) - 1;
        fields.writeAround(bytes, start, payloadLength);
        return ByteBuffer.wrap(bytes, start, end - start).slice();
    }

    private static ByteBuffer assigned(ByteBuffer entry, BatchView like) {
        BatchPatch.assign(BatchView.at(entry, 0), like.baseOffset(), like.leaderEpoch(), like.appendTimeMs());
        return entry;
    }

    /** A growing buffer of records, with room in front for the batch header. */
    private static final class Target {
        private static final byte RECORD_TAG = 0x0A;
        private static final byte TIMESTAMP_DELTA_TAG = ProtobufRecordReader.TIMESTAMP_DELTA_TAG;

        private byte[] bytes;
        private int end = BatchLayout.MAX_PREFIX_BYTES;

        Target(int expectedBytes) {
            bytes = new byte[BatchLayout.MAX_PREFIX_BYTES + Math.max(64, expectedBytes)];
        }

        void add(ByteBuffer record) {
            begin(record.remaining());
            put(record);
        }

        /** The record with another timestamp delta, everything else as it was encoded. */
        void addAt(ByteBuffer record, long timestampDeltaMs) {
            var delta = new byte[11];
            delta[0] = TIMESTAMP_DELTA_TAG;
            int deltaBytes = Varint.write(delta, 1, Varint.zigZag(timestampDeltaMs));
            var rest = ByteBuffer.allocate(record.remaining());
            var fields = new ProtoCursor(record, 0, record.limit());
            while (fields.hasMore()) {
                int start = fields.position();
                int tag = fields.readTag();
                fields.skip(tag);
                if (tag != ProtobufRecordReader.TIMESTAMP_DELTA_TAG) {
                    rest.put(record.slice(start, fields.position() - start));
                }
            }
            begin(deltaBytes + rest.flip().remaining());
            put(ByteBuffer.wrap(delta, 0, deltaBytes));
            put(rest);
        }

        private void begin(int size) {
            int more = 1 + Varint.MAX_LENGTH_BYTES + size;
            if (bytes.length - end < more) {
                bytes = Arrays.copyOf(bytes, Math.max(bytes.length + (bytes.length >> 1), Math.addExact(end, more)));
            }
            bytes[end++] = RECORD_TAG;
            end = Varint.write(bytes, end, size);
        }

        private void put(ByteBuffer source) {
            int length = source.remaining();
            source.get(bytes, end, length);
            end += length;
        }

        Compression.Payload payload() {
            return new Compression.Payload(bytes, end);
        }
    }
}
