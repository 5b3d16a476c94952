package io.flotilla.kafka.record;

import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.mirror.MirrorBatchWriter;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.model.record.payload.KafkaBatchValidator;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.jspecify.annotations.Nullable;

/**
 * Converts one partition of a source's read_committed fetch response into stored batches at the same offsets. Committed
 * records keep their compressed bytes; markers and aborted batches become gaps.
 */
public final class MirrorConverter {
    private final int batchBytesMax;
    private final MirrorBatchWriter writer;
    private final PriorityQueue<AbortedTransaction> laterAborts =
            new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));

    /** The producers whose transaction at the current offset was aborted. */
    private final Set<Long> aborting = new HashSet<>();

    private long uncompressedBytes;
    private long previousEnd;

    /**
     * One append.
     *
     * @param batches cover every offset from the fetch offset to {@code nextOffset}; empty if those are equal
     */
    public record Converted(ByteBuffer batches, long nextOffset, long records) {}

    private MirrorConverter(MirrorBatchWriter writer, List<AbortedTransaction> aborted, int batchBytesMax) {
        this.batchBytesMax = batchBytesMax;
        this.writer = writer;
        laterAborts.addAll(aborted);
    }

    /**
     * Converts a prefix of the records, which it does not change. Decompresses, so not on an event loop.
     *
     * @param batchBytesMax the cluster's limit for a batch, stored or decompressed
     * @throws FlotillaException if the batch at the fetch offset cannot be copied
     */
    public static Converted convert(
            ByteBuffer records, @Nullable List<AbortedTransaction> aborted, long fetchOffset, int batchBytesMax) {
        ByteBuffer bytes = records.slice();
        var writer = new MirrorBatchWriter(fetchOffset, storedBytes(bytes));
        FlotillaError error = null;
        try {
            new MirrorConverter(writer, aborted == null ? List.of() : aborted, batchBytesMax).addAll(bytes);
        } catch (FlotillaException e) {
            error = e.error();
        } catch (CorruptBatchException | KafkaException e) {
            error = FlotillaError.notApplied(ErrorCode.INVALID_RECORD, String.valueOf(e.getMessage()));
        }
        if (error != null && writer.nextOffset() == fetchOffset) {
            throw error(
                    error.code(),
                    "the source's batch at offset " + fetchOffset + " cannot be copied: " + error.message());
        }
        return new Converted(writer.finish(), writer.nextOffset(), writer.records());
    }

    /** Allows for a filler before each batch. */
    private static int storedBytes(ByteBuffer bytes) {
        int total = 0;
        for (int at = 0, size; (size = sizeAt(bytes, at)) >= KafkaBatch.HEADER_BYTES; at += size) {
            total += size + 2 * BatchLayout.MAX_PREFIX_BYTES;
        }
        return total;
    }

    /** Returns 0 if the response ends within the batch, as it may at its size limit. */
    private static int sizeAt(ByteBuffer bytes, int position) {
        int left = bytes.limit() - position;
        if (left <= KafkaBatch.MAGIC) {
            return 0;
        }
        long size = KafkaBatch.LEADER_EPOCH + Math.max(0L, bytes.getInt(position + KafkaBatch.LENGTH));
        return size > left ? 0 : (int) size;
    }

    private void addAll(ByteBuffer bytes) {
        for (int at = 0, size; (size = sizeAt(bytes, at)) > 0; at += size) {
            if (uncompressedBytes > BatchValidator.REQUEST_UNCOMPRESSED_BYTES_MAX || !add(bytes.slice(at, size))) {
                return;
            }
        }
    }

    /** Returns false if the append has no room for the batch's offsets. */
    private boolean add(ByteBuffer batch) {
        checkForm(batch);
        long baseOffset = batch.getLong(KafkaBatch.BASE_OFFSET);
        long endOffset = baseOffset + batch.getInt(KafkaBatch.LAST_OFFSET_DELTA) + 1;
        int count = batch.getInt(KafkaBatch.RECORD_COUNT);
        if (baseOffset < previousEnd || endOffset <= baseOffset || count < 0) {
            throw error(
                    ErrorCode.INVALID_RECORD,
                    "it declares " + count + " records at offsets " + baseOffset + " to " + (endOffset - 1));
        }
        previousEnd = endOffset;
        boolean copied = count > 0 && isCommittedData(batch, endOffset) && endOffset > writer.nextOffset();
        writer.skipTo(copied ? baseOffset : endOffset, batch.getLong(KafkaBatch.MAX_TIMESTAMP_MS));
        if (copied && writer.canReach(endOffset)) {
            copy(batch, baseOffset == writer.nextOffset());
        }
        return writer.canReach(endOffset);
    }

    private static void checkForm(ByteBuffer batch) {
        if (batch.limit() > KafkaBatch.MAGIC && batch.get(KafkaBatch.MAGIC) != KafkaBatch.MAGIC_VALUE) {
            throw error(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "it has message format v" + batch.get(KafkaBatch.MAGIC)
                            + ", and a mirror needs v2 (Kafka 0.11); copy this topic with MirrorMaker");
        }
        if (batch.limit() < KafkaBatch.HEADER_BYTES || !KafkaBatch.crcMatches(batch)) {
            throw error(ErrorCode.CORRUPT_MESSAGE, "it does not match its CRC; check the source's log");
        }
    }

    /** KIP-98: an aborted transaction lasts from its first offset to its producer's next abort marker. */
    private boolean isCommittedData(ByteBuffer batch, long endOffset) {
        while (!laterAborts.isEmpty() && laterAborts.element().firstOffset() < endOffset) {
            aborting.add(laterAborts.remove().producerId());
        }
        int attributes = batch.getShort(KafkaBatch.ATTRIBUTES);
        long producerId = batch.getLong(KafkaBatch.PRODUCER_ID);
        boolean aborted = (attributes & BatchLayout.TRANSACTIONAL) != 0 && aborting.contains(producerId);
        boolean control = (attributes & BatchLayout.CONTROL) != 0;
        if (aborted && control && isAbortMarker(batch)) {
            aborting.remove(producerId);
        }
        return !aborted && !control;
    }

    private static boolean isAbortMarker(ByteBuffer batch) {
        try {
            ByteBuffer key =
                    DefaultRecord.readFrom(payload(batch), 0, 0, 0, null).key();
            return key != null && ControlRecordType.parse(key) == ControlRecordType.ABORT;
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw error(ErrorCode.INVALID_RECORD, "its transaction marker is malformed");
        }
    }

    private void copy(ByteBuffer batch, boolean whole) {
        KafkaBatchValidator.Result result = KafkaBatchValidator.Rejected.IRREGULAR;
        if (whole) {
            result = batch.limit() > DecompressionLimit.SMALL_BYTES_MAX
                    ? KafkaBatchValidator.Rejected.TOO_LARGE
                    : ProduceConverter.VALIDATORS.apply(validator -> validator.validateRecords(batch));
        }
        if (result == KafkaBatchValidator.Rejected.TOO_LARGE) {
            result = DecompressionLimit.run(batchBytesMax, () -> {
                try (var validator = new KafkaBatchValidator(batchBytesMax)) {
                    return validator.validateRecords(batch);
                }
            });
        }
        if (result instanceof KafkaBatchValidator.Valid valid) {
            writer.add(batch, valid);
            uncompressedBytes += valid.uncompressedSize();
        } else {
            uncompressedBytes += DecompressionLimit.run(batchBytesMax, () -> reencode(batch));
        }
    }

    /** Returns the uncompressed size. */
    private int reencode(ByteBuffer batch) {
        int codecId = batch.getShort(KafkaBatch.ATTRIBUTES) & BatchLayout.CODEC_MASK;
        Codec codec = Codec.withId(codecId);
        if (codec == null) {
            throw error(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, "its codec " + codecId + " is unknown");
        }
        ByteBuffer plain = payload(batch);
        if (codec != Codec.NONE) {
            ByteBuffer onHeap = ByteBuffer.allocate(plain.limit()).put(plain).flip();
            plain = BoundedDecompression.decompress(codec, onHeap, batchBytesMax)
                    .orElse(null);
        }
        if (plain == null || plain.remaining() > batchBytesMax) {
            throw error(
                    ErrorCode.MESSAGE_TOO_LARGE,
                    "it has more than " + batchBytesMax + " bytes uncompressed; copy this topic with MirrorMaker");
        }
        writer.addConverted(batch, codec, plain, batchBytesMax);
        return plain.remaining();
    }

    private static ByteBuffer payload(ByteBuffer batch) {
        return batch.slice(KafkaBatch.HEADER_BYTES, batch.limit() - KafkaBatch.HEADER_BYTES);
    }

    private static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
