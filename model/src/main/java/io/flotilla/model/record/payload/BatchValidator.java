package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.compress.Compression;
import io.flotilla.model.record.compress.Decompression;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/**
 * The leader's validation of the batches of a produce request, so that every client can read the stored batches. It
 * corrects {@code max_timestamp_ms} in place and re-encodes payloads that only some libraries decompress. Holds one
 * decompressed batch at a time.
 */
public final class BatchValidator {
    /** Most bytes that the batches of one request may decompress to. */
    public static final long REQUEST_UNCOMPRESSED_BYTES_MAX = 256L << 20;

    /** The minimum {@link Cost} of a compressed batch, which accounts for setting up the codec. */
    private static final int COMPRESSED_BATCH_COST_MIN = 16 << 10;

    private final int batchBytesMax;
    private final ByteBuffer request;
    private final @Nullable Recompression recompression;
    private final @Nullable SchemaIdScan schemaIds;
    private final List<ByteBuffer> parts = new ArrayList<>();

    /** {@link #parts} holds the request's batches up to this position, original or re-encoded. */
    private int replacedTo;

    private int reencodedBytes;
    private long minTimestampMs = Long.MAX_VALUE;
    private long maxTimestampMs = Long.MIN_VALUE;
    private int firstKeyless = -1;
    private boolean delayed;

    private BatchValidator(
            ByteBuffer request,
            int batchBytesMax,
            @Nullable Recompression recompression,
            @Nullable SchemaIdScan schemaIds) {
        this.recompression = recompression;
        this.schemaIds = schemaIds;
        this.request = request;
        this.batchBytesMax = batchBytesMax;
        this.replacedTo = request.position();
    }

    public sealed interface Result {}

    /**
     * Batches that may be appended, with what the caller needs to check the topic's timestamp and key rules.
     *
     * @param batches the given buffer, unless a batch was re-encoded
     * @param minTimestampMs the smallest timestamp other than -1; Long.MAX_VALUE if there is none
     * @param firstKeyless index in its batch of the first record without a key, or -1
     * @param delayed whether a record has a {@link RecordDelay}
     * @param unlessDuplicate why the request fails unless it is the retry of stored batches, or null
     */
    public record Valid(
            ByteBuffer batches,
            long minTimestampMs,
            long maxTimestampMs,
            int firstKeyless,
            boolean delayed,
            @Nullable BatchDefect unlessDuplicate)
            implements Result {
        public Valid(ByteBuffer batches, long minTimestampMs, long maxTimestampMs, int firstKeyless, boolean delayed) {
            this(batches, minTimestampMs, maxTimestampMs, firstKeyless, delayed, null);
        }

        public Valid with(ByteBuffer recompressed, @Nullable BatchDefect defect) {
            return new Valid(recompressed, minTimestampMs, maxTimestampMs, firstKeyless, delayed, defect);
        }
    }

    /** No batch of the request may be appended. */
    public record Invalid(BatchDefect defect) implements Result {}

    /** The bytes that a validation processes, and whether it decompresses any. */
    public record Cost(long bytes, boolean decompresses) {}

    /** Estimates the cost of validation from the batch headers alone; stops at a malformed or oversized batch. */
    public static Cost cost(ByteBuffer batches, int batchBytesMax) {
        long bytes = 0;
        boolean decompresses = false;
        int at = batches.position();
        while (at < batches.limit() && BatchCheck.prefix(batches, at, batches.limit(), batches.limit() - at) == null) {
            var batch = BatchView.at(batches, at);
            bytes += batch.sizeBytes();
            if (limitedBytes(batch) > batchBytesMax) {
                return new Cost(batches.remaining(), false);
            }
            if (batch.codec() != Codec.NONE) {
                decompresses = true;
                bytes += Math.max(batch.uncompressedSize(), COMPRESSED_BATCH_COST_MIN);
            }
            at = batch.end();
        }
        return new Cost(bytes, decompresses);
    }

    /**
     * Validates the entries between position and limit of a writable buffer. All checksums and sizes are checked before
     * anything is decompressed.
     *
     * @param batchBytesMax the topic's {@code max.message.bytes}
     */
    public static Result validate(ByteBuffer batches, int batchBytesMax) {
        return validate(batches, batchBytesMax, false);
    }

    /** @param fromGateway also accepts uncompressed Kafka-encoded entries, as {@code KafkaBatch.wrap} returns them */
    public static Result validate(ByteBuffer batches, int batchBytesMax, boolean fromGateway) {
        return validate(batches, batchBytesMax, fromGateway, null, null);
    }

    /**
     * @param recompression gets each valid batch while its records are decompressed
     * @param schemaIds collects the ids of the records
     */
    public static Result validate(
            ByteBuffer batches,
            int batchBytesMax,
            boolean fromGateway,
            @Nullable Recompression recompression,
            @Nullable SchemaIdScan schemaIds) {
        BatchDefect defect = fromGateway ? BatchCheck.publishedRegion(batches) : BatchCheck.producedRegion(batches);
        if (defect == null) {
            defect = checkSizes(batches, batchBytesMax);
        }
        return defect == null
                ? new BatchValidator(batches, batchBytesMax, recompression, schemaIds).checkPayloads()
                : new Invalid(defect);
    }

    private static @Nullable BatchDefect checkSizes(ByteBuffer batches, int batchBytesMax) {
        long total = 0;
        for (BatchView batch : BatchRegion.of(batches)) {
            if (limitedBytes(batch) > batchBytesMax) {
                return batchTooLarge(limitedBytes(batch), batchBytesMax);
            }
            total += batch.uncompressedSize();
        }
        return total <= REQUEST_UNCOMPRESSED_BYTES_MAX
                ? null
                : tooLarge("the batches decompress to " + total + " bytes, one request allows "
                        + REQUEST_UNCOMPRESSED_BYTES_MAX + "; send them in several requests");
    }

    /** Decompresses again those valid batches that could hold a record above the limit; null if none does. */
    public static @Nullable BatchDefect checkRecordSizes(ByteBuffer batches, int recordBytesMax) {
        for (BatchView batch : BatchRegion.of(batches)) {
            if (batch.codec() == Codec.NONE || batch.uncompressedSize() <= recordBytesMax) {
                continue;
            }
            RecordReader records = RecordReader.of(batch);
            while (records.next()) {
                if (records.sizeBytes() > recordBytesMax) {
                    return new BatchDefect(
                            BatchDefect.Kind.BAD_RECORDS,
                            "a record decompresses to " + records.sizeBytes()
                                    + " bytes, max.decompressed.message.bytes of the topic allows " + recordBytesMax
                                    + "; send smaller records, or raise that limit");
                }
            }
        }
        return null;
    }

    /** The size that max.message.bytes limits. A producer's Kafka batch counts as it does in Kafka's protocol. */
    private static int limitedBytes(BatchView batch) {
        return batch.isKafkaEncoded() && batch.codec() != Codec.NONE
                ? batch.end() - batch.payloadPosition()
                : batch.sizeBytes();
    }

    private Result checkPayloads() {
        int index = 0;
        for (BatchView batch : BatchRegion.of(request)) {
            try {
                checkPayload(batch);
            } catch (CorruptBatchException e) {
                return new Invalid(new BatchDefect(e.defect().kind(), "batch " + index + ": " + e.getMessage()));
            } catch (LinkageError | SnappyError e) {
                return new Invalid(missingLibrary(batch.codec(), e));
            }
            index++;
        }
        return new Valid(
                parts.isEmpty() ? request : joinParts(), minTimestampMs, maxTimestampMs, firstKeyless, delayed);
    }

    private void checkPayload(BatchView batch) {
        if (batch.isKafkaEncoded()) {
            KafkaBatchValidator.Valid records = batch.codec() == Codec.NONE
                    ? KafkaBatchValidator.scanEntry(batch, schemaIds)
                    : KafkaBatchValidator.validateEntry(batch, schemaIds);
            include(records.minTimestampMs(), records.maxTimestampMs(), records.firstKeyless(), records.delayed());
            recompress(batch, null);
            return;
        }
        var payload =
                batch.codec() == Codec.NONE ? new Decompression.Result(batch.payload(), true) : Decompression.of(batch);
        var scan = RecordScan.of(batch, payload.records(), schemaIds);
        include(scan.minTimestampMs(), scan.maxTimestampMs(), scan.firstKeyless(), scan.isDelayed());
        if (batch.maxTimestampMs() != scan.maxTimestampMs()) {
            BatchPatch.maxTimestamp(batch, scan.maxTimestampMs());
        }
        recompress(payload.portable() ? batch : reencode(batch, payload.records()), payload.records());
    }

    private void recompress(BatchView batch, @Nullable ByteBuffer records) {
        if (recompression != null) {
            recompression.add(batch, records);
        }
    }

    private void include(long minMs, long maxMs, int keyless, boolean hasDelay) {
        minTimestampMs = Math.min(minTimestampMs, minMs);
        maxTimestampMs = Math.max(maxTimestampMs, maxMs);
        firstKeyless = firstKeyless < 0 ? keyless : firstKeyless;
        delayed |= hasDelay;
    }

    private BatchView reencode(BatchView batch, ByteBuffer records) {
        int requestBytesMax = Math.max(batchBytesMax, BatchLayout.BASE_ENTRY_BYTES);
        int room = Math.min(batchBytesMax, requestBytesMax - reencodedBytes);
        ByteBuffer entry = BatchRewrite.withPayload(batch, Compression.portable(batch, records, room));
        if (entry.remaining() > room) {
            throw new CorruptBatchException(
                    tooLarge("re-encoded for all clients to read, it has at least " + entry.remaining()
                            + " bytes; max.message.bytes of the topic allows " + batchBytesMax + " and one request "
                            + requestBytesMax
                            + ". Send less, or a single frame (LZ4: with independent blocks)"));
        }
        reencodedBytes += entry.remaining();
        parts.add(request.slice(replacedTo, batch.position() - replacedTo));
        parts.add(entry);
        replacedTo = batch.end();
        return BatchView.at(entry, 0);
    }

    private ByteBuffer joinParts() {
        parts.add(request.slice(replacedTo, request.limit() - replacedTo));
        return join(parts);
    }

    static ByteBuffer join(List<ByteBuffer> parts) {
        var joined = ByteBuffer.allocate(
                parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(part -> joined.put(part.duplicate()));
        return joined.flip();
    }

    public static BatchDefect batchTooLarge(int bytes, int batchBytesMax) {
        return tooLarge("a batch has " + bytes + " bytes, max.message.bytes of the topic allows " + batchBytesMax
                + sizeRemedy(batchBytesMax));
    }

    /** Ends an error message about a limit that the brokers' memory may have lowered. */
    public static String sizeRemedy(int batchBytesMax) {
        return batchBytesMax < BatchLayout.BASE_ENTRY_BYTES
                ? ""
                : "; send less, or raise max.message.bytes. Above 16 MiB it is capped at 64 MiB, and by the memory of"
                        + " the smallest broker: raise FLOTILLA_HEAP and restart at feature level 15 (see limits.md)";
    }

    static BatchDefect missingLibrary(@Nullable Codec codec, Error cause) {
        return new BatchDefect(
                BatchDefect.Kind.UNKNOWN_CODEC,
                "the broker cannot load its " + codec
                        + " library, which needs a writable and executable java.io.tmpdir: " + cause.getMessage());
    }

    private static BatchDefect tooLarge(String message) {
        return new BatchDefect(BatchDefect.Kind.TOO_LARGE, message);
    }
}
