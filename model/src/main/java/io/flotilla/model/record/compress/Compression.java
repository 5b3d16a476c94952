package io.flotilla.model.record.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;

/** Compresses records into payloads, leaving room in front so that the batch header can be added without a copy. */
public final class Compression {
    private static final int ZSTD_LEVEL = CodecLevel.ZSTD_DEFAULT;
    private static final int CHUNK_BYTES = 256 << 10;

    private Compression() {}

    /** A payload in {@code bytes} from {@link BatchLayout#MAX_PREFIX_BYTES} to {@code end}. */
    public record Payload(byte[] bytes, int end) {
        public int length() {
            return end - BatchLayout.MAX_PREFIX_BYTES;
        }

        public ByteBuffer buffer() {
            return ByteBuffer.wrap(bytes).slice(BatchLayout.MAX_PREFIX_BYTES, length());
        }
    }

    /** Compresses {@code records}, an uncompressed payload. */
    public static Payload compress(Codec codec, Payload records) {
        return codec == Codec.NONE ? records : compress(codec, records.buffer());
    }

    /** Compresses a heap buffer from 0 to its limit. */
    public static Payload compress(Codec codec, ByteBuffer records) {
        if (codec == Codec.ZSTD) {
            return zstd(records);
        }
        try (var compressor = new Compressor()) {
            return compressor.compress(CodecLevel.of(codec), records, Integer.MAX_VALUE);
        }
    }

    /**
     * Re-encodes the payload with the same codec, in the framing that every client library reads. If it does not fit,
     * this may stop early and return an incomplete payload longer than {@code bytesMax}.
     */
    public static Payload portable(BatchView batch, ByteBuffer records, int bytesMax) {
        try {
            if (batch.codec() == Codec.SNAPPY) {
                return XerialSnappy.unframe(Decompression.onHeap(batch.payload()), records.limit());
            }
            var output = new PrefixedOutput(batch.sizeBytes());
            try (var stream = portableStream(batch, output)) {
                for (int at = 0; at < records.limit() && output.payload().length() <= bytesMax; at += CHUNK_BYTES) {
                    stream.write(
                            records.array(), records.arrayOffset() + at, Math.min(CHUNK_BYTES, records.limit() - at));
                }
            }
            return output.payload();
        } catch (IOException e) {
            throw new UncheckedIOException("compression in memory failed", e);
        }
    }

    private static OutputStream portableStream(BatchView batch, OutputStream output) throws IOException {
        if (batch.codec() == Codec.LZ4) { // larger independent blocks compress almost as well as linked ones
            return new LZ4FrameOutputStream(
                    output,
                    batch.uncompressedSize() > CHUNK_BYTES
                            ? LZ4FrameOutputStream.BLOCKSIZE.SIZE_1MB
                            : LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB);
        }
        return batch.codec() == Codec.GZIP
                ? new GZIPOutputStream(output)
                : new ZstdOutputStreamNoFinalizer(output, ZSTD_LEVEL);
    }

    /** Unlike {@link Compressor}, this works with the older zstd-jni that an application may have. */
    private static Payload zstd(ByteBuffer records) {
        int room = Math.toIntExact(Zstd.compressBound(records.limit()));
        var output = new byte[BatchLayout.MAX_PREFIX_BYTES + room];
        int start = BatchLayout.MAX_PREFIX_BYTES;
        long length = Zstd.compressByteArray(
                output, start, room, records.array(), records.arrayOffset(), records.limit(), ZSTD_LEVEL);
        if (Zstd.isError(length)) {
            throw new IllegalStateException("zstd failed: " + Zstd.getErrorName(length));
        }
        return new Payload(output, start + Math.toIntExact(length));
    }

    /** Collects a payload, leaving room in front for the batch header. */
    private static final class PrefixedOutput extends ByteArrayOutputStream {
        PrefixedOutput(int expectedBytes) {
            super(BatchLayout.MAX_PREFIX_BYTES + Math.max(64, expectedBytes / 2));
            count = BatchLayout.MAX_PREFIX_BYTES;
        }

        Payload payload() {
            return new Payload(buf, count);
        }
    }
}
