package io.flotilla.kafka.record;

import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.SchemaValidation;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.RecordHeader;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import io.flotilla.model.record.payload.RecordBatchBuilder;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Validates the Kafka batches of one produce request, and converts those that cannot be stored as they came. One batch
 * becomes one batch with the same producer id, epoch, sequence and codec, so deduplication works unchanged. Not
 * thread-safe.
 */
public final class ProduceConverter {
    /** Converting holds several copies of a batch, so by default this is below the 64 MiB of the native API. */
    static final int UNCOMPRESSED_BYTES_MAX = 16 << 20;

    /** Batches that decompress to more are converted one at a time per process; see {@link DecompressionLimit}. */
    private static final int SMALL_BYTES_MAX = 2 << 20;

    /** Kafka's default batch.size. */
    private static final int ON_LOOP_COMPRESSED_BYTES_MAX = 16 << 10;

    /** With this size limit, validating a batch keeps an event loop busy for about a millisecond at most. */
    private static final ValidatorPool ON_LOOP_VALIDATORS = new ValidatorPool(256 << 10);

    static final ValidatorPool VALIDATORS = new ValidatorPool(DecompressionLimit.SMALL_BYTES_MAX);

    private static final int ATTRIBUTES_LOW_BYTE = DefaultRecordBatch.LAST_OFFSET_DELTA_OFFSET - 1;

    private final boolean zstdAllowed;
    private final int batchBytesMax;
    private long decompressedBytes;

    public ProduceConverter(boolean zstdAllowed) {
        this(zstdAllowed, UNCOMPRESSED_BYTES_MAX);
    }

    /** @param batchBytesMax limits a batch both as it came and decompressed */
    public ProduceConverter(boolean zstdAllowed, int batchBytesMax) {
        this.batchBytesMax = batchBytesMax;
        this.zstdAllowed = zstdAllowed;
    }

    /** Whether validating or converting these unchecked bytes decompresses them, and so may block. */
    public static boolean isCompressed(ByteBuffer batch) {
        return codecId(batch) != Codec.NONE.id();
    }

    private static int codecId(ByteBuffer batch) {
        return batch.remaining() > ATTRIBUTES_LOW_BYTE
                ? batch.get(batch.position() + ATTRIBUTES_LOW_BYTE) & BatchLayout.CODEC_MASK
                : Codec.NONE.id();
    }

    /** For a topic without schema validation. */
    public KafkaBatchValidator.@Nullable Valid validate(ByteBuffer records, int featureLevel) {
        return validate(records, featureLevel, SchemaValidation.NONE);
    }

    /**
     * Validates the records of one partition, and may correct their header in place.
     *
     * @param schemas selects the schema ids that the result has
     * @return null unless they can be stored as they are at this feature level; {@link #convert} then accepts or
     *     rejects them
     * @throws FlotillaException MESSAGE_TOO_LARGE, NOT_APPLIED
     */
    public KafkaBatchValidator.@Nullable Valid validate(
            ByteBuffer records, int featureLevel, SchemaValidation schemas) {
        if (!mayValidate(records, featureLevel)) {
            return null;
        }
        if (!isCompressed(records)) { // not pooled: every event loop runs this, and would add a buffer to the pool
            try (var validator = new KafkaBatchValidator(batchBytesMax)) {
                return counted(records, validator.validate(records, schemas.newIds()));
            }
        }
        KafkaBatchValidator.Result result = records.remaining() > 2 * DecompressionLimit.SMALL_BYTES_MAX
                ? KafkaBatchValidator.Rejected.TOO_LARGE
                : VALIDATORS.validate(records, schemas.newIds());
        if (result == KafkaBatchValidator.Rejected.TOO_LARGE) {
            result = DecompressionLimit.run(
                    UNCOMPRESSED_BYTES_MAX,
                    () -> validateLarge(
                            records,
                            schemas,
                            records.remaining() > UNCOMPRESSED_BYTES_MAX / 2 ? batchBytesMax : UNCOMPRESSED_BYTES_MAX));
        }
        return counted(records, result);
    }

    /**
     * As {@link #validate}, for an event loop: neither blocks nor throws.
     *
     * @return null also if the batch is too large to validate on an event loop
     */
    public KafkaBatchValidator.@Nullable Valid validateIfSmall(
            ByteBuffer records, int featureLevel, SchemaValidation schemas) {
        return records.remaining() <= ON_LOOP_COMPRESSED_BYTES_MAX && mayValidate(records, featureLevel)
                ? counted(records, ON_LOOP_VALIDATORS.validate(records, schemas.newIds()))
                : null;
    }

    private boolean mayValidate(ByteBuffer records, int featureLevel) {
        return featureLevel >= FeatureRange.KAFKA_BATCHES
                && (zstdAllowed || codecId(records) != Codec.ZSTD.id())
                && !(isCompressed(records) && isOverRequestLimit());
    }

    private KafkaBatchValidator.@Nullable Valid counted(ByteBuffer records, KafkaBatchValidator.Result result) {
        if (result instanceof KafkaBatchValidator.Valid valid) {
            decompressedBytes += isCompressed(records) ? valid.uncompressedSize() : 0;
            return valid;
        }
        return null;
    }

    /** The buffer is allocated whole, so the largest is tried last. */
    private KafkaBatchValidator.Result validateLarge(ByteBuffer records, SchemaValidation schemas, int bufferBytes) {
        try (var validator = new KafkaBatchValidator(bufferBytes)) {
            KafkaBatchValidator.Result result = validator.validate(records, schemas.newIds());
            if (!(result instanceof KafkaBatchValidator.Valid)) {
                decompressedBytes += bufferBytes;
            }
            if (result != KafkaBatchValidator.Rejected.TOO_LARGE) {
                return result;
            }
        }
        if (bufferBytes == batchBytesMax) {
            throw batchTooLarge();
        }
        return validateLarge(records, schemas, batchBytesMax);
    }

    private boolean isOverRequestLimit() {
        return decompressedBytes > BatchValidator.REQUEST_UNCOMPRESSED_BYTES_MAX;
    }

    private FlotillaException batchTooLarge() {
        return error(
                ErrorCode.MESSAGE_TOO_LARGE,
                "the batch decompresses to more than " + batchBytesMax + " bytes"
                        + BatchValidator.sizeRemedy(batchBytesMax));
    }

    /**
     * Converts the records of one partition, which must be exactly one batch. The result shares no memory with them.
     *
     * @throws FlotillaException with the outcome NOT_APPLIED
     */
    public ByteBuffer convert(ByteBuffer records) {
        if (records.remaining() > batchBytesMax) {
            throw error(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "a batch has " + records.remaining() + " bytes, this broker allows at most " + batchBytesMax
                            + BatchValidator.sizeRemedy(batchBytesMax));
        }
        ByteBuffer bytes = records.slice();
        DefaultRecordBatch batch = parseHeader(bytes);
        Codec codec = Codec.withId(bytes.get(ATTRIBUTES_LOW_BYTE) & BatchLayout.CODEC_MASK);
        if (codec == null || (codec == Codec.ZSTD && !zstdAllowed)) {
            throw error(
                    ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
                    "the codec is unknown, or is zstd in a Produce request below version 7");
        }
        ByteBuffer payload =
                bytes.position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD).slice();
        try {
            return codec == Codec.NONE ? encode(batch, codec, payload) : convertCompressed(batch, codec, payload);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
            throw error(ErrorCode.INVALID_RECORD, "a record is malformed or extends beyond its batch");
        }
    }

    private static DefaultRecordBatch parseHeader(ByteBuffer bytes) {
        if (bytes.limit() < DefaultRecordBatch.RECORD_BATCH_OVERHEAD
                || bytes.get(Records.MAGIC_OFFSET) != RecordBatch.MAGIC_VALUE_V2
                || bytes.getInt(Records.SIZE_OFFSET) != bytes.limit() - Records.LOG_OVERHEAD) {
            throw error(ErrorCode.INVALID_RECORD, "a partition's records must be exactly one batch of magic 2");
        }
        var batch = (DefaultRecordBatch) MemoryRecords.readableRecords(bytes).firstBatch();
        if (!batch.isValid()) {
            throw error(ErrorCode.CORRUPT_MESSAGE, "the batch does not match its CRC");
        }
        if (batch.isControlBatch()) {
            throw error(ErrorCode.INVALID_RECORD, "clients may not write control batches");
        }
        long offsets = batch.lastOffset() - batch.baseOffset() + 1;
        if (offsets < 1 || batch.countOrNull() != offsets) {
            throw error(
                    ErrorCode.INVALID_RECORD,
                    "the batch spans " + offsets + " offsets and has " + batch.countOrNull()
                            + " records; they must be equal and positive");
        }
        return batch;
    }

    private ByteBuffer convertCompressed(DefaultRecordBatch batch, Codec codec, ByteBuffer payload) {
        if (isOverRequestLimit()) {
            throw error(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "the request decompresses to more than " + BatchValidator.REQUEST_UNCOMPRESSED_BYTES_MAX
                            + " bytes; lower max.request.size");
        }
        Optional<ByteBuffer> small = decompress(codec, payload, SMALL_BYTES_MAX);
        if (small.isPresent()) {
            return encode(batch, codec, small.get());
        }
        return DecompressionLimit.run(
                UNCOMPRESSED_BYTES_MAX,
                () -> decompress(codec, payload, batchBytesMax)
                        .map(records -> encode(batch, codec, records))
                        .orElseThrow(this::batchTooLarge));
    }

    private Optional<ByteBuffer> decompress(Codec codec, ByteBuffer payload, int bytesMax) {
        decompressedBytes += bytesMax; // a payload that fails counts as the maximum
        Optional<ByteBuffer> records = BoundedDecompression.decompress(codec, payload.duplicate(), bytesMax);
        records.ifPresent(found -> decompressedBytes -= bytesMax - found.remaining());
        return records;
    }

    private static ByteBuffer encode(DefaultRecordBatch batch, Codec codec, ByteBuffer records) {
        int count = batch.countOrNull();
        // Protobuf tags make a stored record about four bytes longer.
        var builder = new RecordBatchBuilder(codec, records.remaining() + 4 * Math.min(count, records.remaining() / 8));
        if (batch.hasProducerId()) { // without a producer id, some clients send epoch and sequence 0, not -1
            builder.producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence());
        }
        for (int i = 0; i < count; i++) {
            addRecord(builder, batch.baseTimestamp(), records);
        }
        if (records.hasRemaining()) {
            throw error(ErrorCode.INVALID_RECORD, records.remaining() + " bytes follow the last of the records");
        }
        ByteBuffer entry = builder.build();
        if (batch.isTransactional()) {
            BatchPatch.transactional(BatchView.at(entry, 0), true);
        }
        // Copies a compressed entry out of the builder's large array, which the memory budget does not count.
        return codec == Codec.NONE
                ? entry
                : ByteBuffer.allocate(entry.remaining()).put(entry).flip();
    }

    private static void addRecord(RecordBatchBuilder builder, long baseTimestampMs, ByteBuffer records) {
        int length = ByteUtils.readVarint(records);
        int start = records.position();
        records.get(); // attributes, unused
        long timestampMs = baseTimestampMs + ByteUtils.readVarlong(records);
        ByteUtils.readVarint(records); // the offset delta; like Kafka, the broker numbers the records itself
        ByteBuffer key = readBytes(records);
        ByteBuffer value = readBytes(records);
        List<RecordHeader> headers = readHeaders(records);
        if (records.position() - start != length) {
            throw error(
                    ErrorCode.INVALID_RECORD,
                    "a record declares " + length + " bytes and has " + (records.position() - start));
        }
        builder.addViews(timestampMs, key, value, headers);
    }

    private static List<RecordHeader> readHeaders(ByteBuffer records) {
        int count = ByteUtils.readVarint(records);
        if (count == 0) {
            return List.of();
        }
        if (count < 0 || count > KafkaBatchValidator.HEADERS_PER_RECORD_MAX) {
            throw error(
                    ErrorCode.INVALID_RECORD,
                    "a record has " + count + " headers; at most " + KafkaBatchValidator.HEADERS_PER_RECORD_MAX
                            + " are allowed");
        }
        List<RecordHeader> headers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ByteBuffer key = readBytes(records);
            if (key == null) {
                throw error(ErrorCode.INVALID_RECORD, "a header key is null");
            }
            headers.add(new RecordHeader(StandardCharsets.UTF_8.decode(key).toString(), readBytes(records)));
        }
        return headers;
    }

    private static @Nullable ByteBuffer readBytes(ByteBuffer records) {
        int length = ByteUtils.readVarint(records);
        if (length < 0) {
            return null;
        }
        ByteBuffer bytes = records.slice(records.position(), length);
        records.position(records.position() + length);
        return bytes;
    }

    private static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
