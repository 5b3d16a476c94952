package io.flotilla.model.record.payload;

import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.KafkaBatch;
import io.flotilla.model.record.compress.CodecLevel;
import io.flotilla.model.record.compress.Compression;
import io.flotilla.model.record.compress.Compressor;
import io.flotilla.model.record.compress.Decompression;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/**
 * Gives the validated batches of one produce request the codec of their topic. A batch keeps its encoding, its other
 * fields and the bytes of its records. One that cannot be recompressed stays as it is, and {@link #defect} says why.
 * Not thread-safe.
 */
public final class Recompression {

    private static final int HEADER_BYTES_MAX = BatchLayout.MAX_PREFIX_BYTES + KafkaBatch.HEADER_BYTES;

    private final CodecLevel target;
    private final int batchBytesMax;
    private final Compressor compressor;
    private final List<ByteBuffer> entries = new ArrayList<>();
    private int growthBytes;
    private @Nullable BatchDefect defect;

    /** @param batchBytesMax limits an entry or, if that is Kafka-encoded, its payload */
    public Recompression(CodecLevel target, int batchBytesMax, Compressor compressor) {
        this.target = target;
        this.batchBytesMax = batchBytesMax;
        this.compressor = compressor;
    }

    /**
     * The most bytes that {@link #batches} can have for a request that is not validated yet. Returns 0 if every batch
     * has the codec already, or if the headers show that validation will fail.
     */
    public static long resultBytesMax(ByteBuffer request, Codec codec, int batchBytesMax) {
        long bytes = 0;
        boolean differs = false;
        for (int at = request.position(); at < request.limit(); ) {
            if (BatchCheck.prefix(request, at, request.limit(), request.limit() - at) != null) {
                return 0;
            }
            var batch = BatchView.at(request, at);
            differs |= batch.codec() != codec;
            long payload = Math.min(batchBytesMax, Compressor.outputBytesMax(batch.uncompressedSize()));
            bytes += Math.max(batch.sizeBytes(), HEADER_BYTES_MAX + payload);
            at = batch.end();
        }
        return differs ? Math.min(bytes, (long) request.remaining() + growthBytesMax(batchBytesMax)) : 0;
    }

    /** How much larger than the request the result may be. */
    private static int growthBytesMax(int batchBytesMax) {
        return Math.max(batchBytesMax, BatchLayout.BASE_ENTRY_BYTES);
    }

    /**
     * The memory for decompressed records and the codec's tables, which one batch at a time needs. Only for a request
     * whose {@link #resultBytesMax} is positive.
     */
    public static long workingBytesMax(ByteBuffer request, CodecLevel target) {
        long bytes = 0;
        for (BatchView batch : BatchRegion.of(request)) {
            long decompression = batch.codec() == Codec.NONE ? 0 : (long) batch.sizeBytes() + batch.uncompressedSize();
            bytes = Math.max(bytes, decompression + target.tableBytes(batch.uncompressedSize()));
        }
        return bytes;
    }

    /**
     * Adds the request's next batch.
     *
     * @param records its uncompressed records, from 0 to the limit, if the caller has them
     */
    public void add(BatchView batch, @Nullable ByteBuffer records) {
        ByteBuffer entry = batch.entry();
        try {
            if (batch.codec() != target.codec()) {
                entry = recompress(batch, records == null ? records(batch) : records.slice(0, records.limit()));
            }
        } catch (LinkageError | SnappyError e) {
            defect = BatchValidator.missingLibrary(target.codec(), e);
        }
        growthBytes += entry.remaining() - batch.sizeBytes();
        entries.add(entry);
    }

    private static ByteBuffer records(BatchView batch) {
        return batch.codec() == Codec.NONE
                ? batch.buffer().slice(batch.recordsPosition(), batch.uncompressedSize())
                : Decompression.records(batch);
    }

    private ByteBuffer recompress(BatchView batch, ByteBuffer records) {
        Compression.Payload payload = compressor.compress(target, records, batchBytesMax);
        int payloadBytes = payload.length() + (batch.isKafkaEncoded() ? KafkaBatch.HEADER_BYTES : 0);
        int entryBytes = KafkaBatch.prefixBytes(payloadBytes) + payloadBytes;
        if ((batch.isKafkaEncoded() ? payloadBytes : entryBytes) > batchBytesMax
                || entryBytes > BatchLayout.entryLimit(batchBytesMax)) {
            return tooLarge(
                    batch,
                    "a batch with " + records.limit() + " bytes of records exceeds the " + batchBytesMax
                            + " bytes that max.message.bytes allows; send smaller batches, or change either config");
        }
        if (growthBytes + entryBytes - batch.sizeBytes() > growthBytesMax(batchBytesMax)) {
            return tooLarge(
                    batch,
                    "the batches grow by more than " + growthBytesMax(batchBytesMax)
                            + " bytes; send them in several requests");
        }
        if (batch.isKafkaEncoded()) {
            return KafkaBatchRewrite.entry(batch.payload(), target.codec(), payload, records.limit());
        }
        int attributes =
                (batch.attributes() & ~BatchLayout.CODEC_MASK) | target.codec().id();
        return ByteBuffer.allocate(entryBytes) // the compressor reuses the payload's array
                .put(BatchRewrite.withPayload(batch, attributes, payload))
                .flip();
    }

    private ByteBuffer tooLarge(BatchView batch, String problem) {
        String type = target.codec() == Codec.NONE
                ? "uncompressed"
                : target.codec().name().toLowerCase(Locale.ROOT);
        defect = new BatchDefect(
                BatchDefect.Kind.TOO_LARGE, "with the topic's compression.type=" + type + ", " + problem);
        return batch.entry();
    }

    /** The entries so far. Kafka-encoded ones have valid checksums only after {@code BatchPatch.assign}. */
    public ByteBuffer batches() {
        return entries.size() == 1 ? entries.get(0) : BatchValidator.join(entries);
    }

    /** Why a batch kept another codec, or null. */
    public @Nullable BatchDefect defect() {
        return defect;
    }
}
