package io.flotilla.kafka.record;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.record.Codec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;

/** Decompresses a payload of unknown size. Kafka's batches do not state it. */
final class BoundedDecompression {
    private static final byte[] XERIAL_MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int XERIAL_HEADER_BYTES = 16;

    private BoundedDecompression() {}

    /**
     * Consumes a heap buffer; empty if it decompresses to more than {@code bytesMax}.
     *
     * @throws FlotillaException INVALID_RECORD or UNSUPPORTED_COMPRESSION_TYPE
     */
    static Optional<ByteBuffer> decompress(Codec codec, ByteBuffer payload, int bytesMax) {
        try {
            return codec == Codec.SNAPPY ? snappy(payload, bytesMax) : stream(codec, payload, bytesMax);
        } catch (IOException | RuntimeException e) {
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_RECORD,
                            "the " + codec + " payload does not decompress: " + e.getMessage())
                    .exception();
        } catch (LinkageError | SnappyError e) {
            throw FlotillaError.notApplied(
                            ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
                            "the broker cannot load its " + codec + " library: " + e.getMessage())
                    .exception();
        }
    }

    private static Optional<ByteBuffer> stream(Codec codec, ByteBuffer payload, int bytesMax) throws IOException {
        try (InputStream records = Compression.of(CompressionType.forId(codec.id()))
                .build()
                .wrapForInput(payload, RecordBatch.MAGIC_VALUE_V2, BufferSupplier.NO_CACHING)) {
            byte[] bytes = records.readNBytes(bytesMax + 1);
            return bytes.length > bytesMax ? Optional.empty() : Optional.of(ByteBuffer.wrap(bytes));
        }
    }

    /** Avoids SnappyInputStream, which allocates any size that a block claims. Accepts librdkafka's unframed block. */
    private static Optional<ByteBuffer> snappy(ByteBuffer payload, int bytesMax) throws IOException {
        var records = new ByteBufferOutputStream(payload.remaining());
        boolean framed = hasXerialHeader(payload);
        while (payload.hasRemaining()) {
            if (framed && hasXerialHeader(payload)) {
                payload.position(payload.position() + XERIAL_HEADER_BYTES);
                continue;
            }
            int length = framed ? payload.getInt() : payload.remaining();
            ByteBuffer block = payload.slice(payload.position(), length);
            payload.position(payload.position() + length);
            int size = Snappy.uncompressedLength(block.array(), block.arrayOffset(), length);
            if (size < 0 || size > bytesMax - records.position()) {
                return Optional.empty();
            }
            records.ensureRemaining(size);
            Snappy.uncompress(
                    block.array(), block.arrayOffset(), length, records.buffer().array(), records.position());
            records.position(records.position() + size);
        }
        return Optional.of(records.buffer().flip());
    }

    private static boolean hasXerialHeader(ByteBuffer payload) {
        return payload.remaining() >= XERIAL_HEADER_BYTES
                && payload.getInt(payload.position() + XERIAL_MAGIC.length) >= 1 // the version
                && payload.slice(payload.position(), XERIAL_MAGIC.length).equals(ByteBuffer.wrap(XERIAL_MAGIC));
    }
}
