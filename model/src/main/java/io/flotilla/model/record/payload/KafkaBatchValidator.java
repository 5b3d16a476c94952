package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.compress.Decompression;
import io.flotilla.model.record.compress.KafkaDecompressor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a Kafka producer's batch can be stored without conversion: every Kafka client and
 * {@link RecordReader} must read the same records from it, and {@link BatchRewrite#toProtobuf} must be able to convert
 * it. Reuses its decompression buffer and allocates nothing per record. One thread at a time; the owner closes it.
 */
public final class KafkaBatchValidator implements AutoCloseable {
    /** Bounds memory use, because readers allocate an object for each header of a record. */
    public static final int HEADERS_PER_RECORD_MAX = 65_536;

    /** Size limit after conversion to protobuf; below the entry limit, since compression can enlarge data. */
    static final int PROTOBUF_BYTES_MAX = BatchLayout.BASE_ENTRY_BYTES / 16 * 15;

    private final KafkaDecompressor decompressor;
    private final int protobufBytesMax;

    public sealed interface Result {}

    /**
     * The batch may be passed to {@link KafkaBatch#wrap}. The other fields are those of {@link BatchValidator.Valid}.
     *
     * @param uncompressedSize bytes of the records after decompression
     * @param schemaIds the collector that was passed, with the ids of the records
     */
    public record Valid(
            int uncompressedSize,
            long minTimestampMs,
            long maxTimestampMs,
            int firstKeyless,
            boolean delayed,
            @Nullable SchemaIdScan schemaIds)
            implements Result {
        public Valid(
                int uncompressedSize, long minTimestampMs, long maxTimestampMs, int firstKeyless, boolean delayed) {
            this(uncompressedSize, minTimestampMs, maxTimestampMs, firstKeyless, delayed, null);
        }
    }

    /** The batch cannot be stored without conversion. */
    public enum Rejected implements Result {
        /** It decompresses to more than this validator's limit. */
        TOO_LARGE,
        /** It is invalid, or merely encoded in an unusual way; the caller finds out by converting it to protobuf. */
        IRREGULAR
    }

    /**
     * @param uncompressedBytesMax the size of the buffer, which the first compressed batch allocates. Above 16 MiB, it
     *     also lets batches of nearly that size pass
     */
    public KafkaBatchValidator(int uncompressedBytesMax) {
        this.protobufBytesMax = Math.max(PROTOBUF_BYTES_MAX, uncompressedBytesMax / 16 * 15);
        this.decompressor = new KafkaDecompressor(uncompressedBytesMax);
    }

    /**
     * Validates the bytes between the position and the limit of a writable buffer. If the batch is valid, this corrects
     * its max timestamp in place and clears every attribute except the codec and the transactional bit.
     */
    public Result validate(ByteBuffer bytes) {
        return validate(bytes, null);
    }

    /** @param schemaIds collects the ids of the records; discard it if the batch is {@link Rejected#IRREGULAR} */
    public Result validate(ByteBuffer bytes, @Nullable SchemaIdScan schemaIds) {
        ByteBuffer batch = bytes.slice();
        Result result = hasRegularHeader(batch) ? validateRecords(batch, schemaIds) : Rejected.IRREGULAR;
        if (result instanceof Valid valid) {
            int attributes =
                    batch.getShort(KafkaBatch.ATTRIBUTES) & (BatchLayout.CODEC_MASK | BatchLayout.TRANSACTIONAL);
            if (batch.getShort(KafkaBatch.ATTRIBUTES) != attributes
                    || batch.getLong(KafkaBatch.MAX_TIMESTAMP_MS) != valid.maxTimestampMs()) {
                batch.putShort(KafkaBatch.ATTRIBUTES, (short) attributes);
                KafkaBatch.setMaxTimestamp(batch, valid.maxTimestampMs(), false);
            }
        }
        return result;
    }

    /** Validates only the records of a non-empty batch, whose offsets may have gaps. Changes nothing. */
    public Result validateRecords(ByteBuffer batch) {
        return validateRecords(batch, null);
    }

    private Result validateRecords(ByteBuffer batch, @Nullable SchemaIdScan schemaIds) {
        Codec codec = Codec.withId(batch.getShort(KafkaBatch.ATTRIBUTES) & BatchLayout.CODEC_MASK);
        if (codec == null || batch.limit() > protobufBytesMax) {
            return Rejected.IRREGULAR;
        }
        ByteBuffer records = batch.slice(KafkaBatch.HEADER_BYTES, batch.limit() - KafkaBatch.HEADER_BYTES);
        if (codec != Codec.NONE) {
            int size = decompressor.decompress(codec, records);
            if (size < 0) {
                return size == KafkaDecompressor.TOO_LARGE ? Rejected.TOO_LARGE : Rejected.IRREGULAR;
            }
            records = decompressor.output(size);
        }
        Valid valid = scan(batch, records, protobufBytesMax, schemaIds);
        return valid == null ? Rejected.IRREGULAR : valid;
    }

    /** Scans an uncompressed entry whose headers are valid. Throws CorruptBatchException instead of correcting it. */
    static Valid scanEntry(BatchView entry, @Nullable SchemaIdScan schemaIds) {
        ByteBuffer batch = entry.payload();
        Valid valid = scan(
                batch,
                batch.slice(KafkaBatch.HEADER_BYTES, batch.limit() - KafkaBatch.HEADER_BYTES),
                PROTOBUF_BYTES_MAX,
                schemaIds);
        if (valid == null || valid.maxTimestampMs() != entry.maxTimestampMs()) {
            throw new CorruptBatchException(new BatchDefect(
                    BatchDefect.Kind.BAD_RECORDS,
                    "the Kafka-encoded records are irregular, or do not match their header"));
        }
        return valid;
    }

    /**
     * Validates a gRPC producer's compressed entry, whose headers are valid, and corrects its max timestamp. Throws
     * CorruptBatchException where a Kafka producer's batch would be converted.
     */
    static Valid validateEntry(BatchView entry, @Nullable SchemaIdScan schemaIds) {
        // One spare byte lets a decoder reach the end of its frame.
        try (var validator = new KafkaBatchValidator(Math.min(entry.uncompressedSize(), PROTOBUF_BYTES_MAX) + 1)) {
            if (validator.validate(entry.payload(), schemaIds) instanceof Valid valid
                    && valid.uncompressedSize() == entry.uncompressedSize()) {
                if (valid.maxTimestampMs() != entry.maxTimestampMs()) {
                    BatchPatch.maxTimestamp(entry, valid.maxTimestampMs());
                }
                return valid;
            }
        }
        Decompression.records(entry); // throws the more specific error for a wrong size or a missing library
        throw CorruptBatchException.records("the Kafka batch has a wrong CRC, irregular records or framing, or over "
                + PROTOBUF_BYTES_MAX + " bytes of records; send a RecordSet");
    }

    static @Nullable Valid scan(
            ByteBuffer batch, ByteBuffer records, int protobufBytesMax, @Nullable SchemaIdScan schemaIds) {
        var scan = new KafkaRecordScan(records, batch.getLong(KafkaBatch.BASE_TIMESTAMP_MS), schemaIds);
        return scan.isRegular(batch.getInt(KafkaBatch.RECORD_COUNT), batch.getInt(KafkaBatch.LAST_OFFSET_DELTA))
                        && scan.protobufBytesMax() <= protobufBytesMax
                ? scan.summary()
                : null;
    }

    private boolean hasRegularHeader(ByteBuffer batch) {
        if (batch.limit() <= KafkaBatch.HEADER_BYTES
                || batch.get(KafkaBatch.MAGIC) != KafkaBatch.MAGIC_VALUE
                || batch.getInt(KafkaBatch.LENGTH) != batch.limit() - KafkaBatch.LEADER_EPOCH) {
            return false;
        }
        int count = batch.getInt(KafkaBatch.RECORD_COUNT);
        return count > 0
                && batch.getInt(KafkaBatch.LAST_OFFSET_DELTA) == count - 1
                && (batch.getShort(KafkaBatch.ATTRIBUTES) & BatchLayout.CONTROL) == 0
                && hasRegularProducer(batch)
                && KafkaBatch.crcMatches(batch);
    }

    /** Without a producer id, any epoch and sequence pass: some clients leave them at 0, and consumers ignore them. */
    private static boolean hasRegularProducer(ByteBuffer batch) {
        long id = batch.getLong(KafkaBatch.PRODUCER_ID);
        boolean transactional = (batch.getShort(KafkaBatch.ATTRIBUTES) & BatchLayout.TRANSACTIONAL) != 0;
        return (id == BatchLayout.NO_PRODUCER_ID && !transactional)
                || (id >= 0
                        && batch.getShort(KafkaBatch.PRODUCER_EPOCH) >= 0
                        && batch.getInt(KafkaBatch.BASE_SEQUENCE) >= 0);
    }

    @Override
    public void close() {
        decompressor.close();
    }
}
