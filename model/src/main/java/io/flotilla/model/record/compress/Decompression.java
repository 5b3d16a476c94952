package io.flotilla.model.record.compress;

import com.github.luben.zstd.Zstd;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.bytes.LittleEndian;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.GZIPInputStream;
import java.util.zip.Inflater;
import org.xerial.snappy.Snappy;

/**
 * Decompresses payloads. The output is allocated once with the declared size, after checking that against
 * {@link BatchLayout#MAX_UNCOMPRESSED_BYTES}; a payload of any other size is rejected.
 */
public final class Decompression {
    static final int ZSTD_MAGIC = 0xFD2FB528;
    private static final int GZIP_FLAGS_POSITION = 3;
    private static final int GZIP_RESERVED_FLAGS = 0xE0;

    private Decompression() {}

    /**
     * A decompressed payload.
     *
     * @param records wraps a whole heap array
     * @param portable the payload is exactly one gzip member, raw Snappy block, LZ4 frame of independent blocks or zstd
     *     frame. Libraries disagree on everything else.
     */
    public record Result(ByteBuffer records, boolean portable) {}

    /** Decompresses the payload of a compressed batch. */
    public static Result of(BatchView batch) {
        return decompress(batch, true);
    }

    /**
     * Only the records. Unlike {@link #of}, this runs on the older zstd-jni that an application may give the client.
     */
    public static ByteBuffer records(BatchView batch) {
        return decompress(batch, false).records();
    }

    private static Result decompress(BatchView batch, boolean checkZstdFrame) {
        int size = batch.uncompressedSize();
        var codec = batch.codec();
        if (codec == null || size < 0 || size > BatchLayout.MAX_UNCOMPRESSED_BYTES) {
            throw CorruptBatchException.records(
                    "uncompressed_size is " + Integer.toUnsignedString(size) + " and codec " + codec);
        }
        var input = onHeap(batch.buffer().slice(batch.recordsPosition(), batch.end() - batch.recordsPosition()));
        var output = new byte[size];
        try {
            boolean portable = switch (codec) {
                case NONE -> throw new IllegalArgumentException("the batch is not compressed");
                case GZIP -> gzip(input, output);
                case LZ4 -> Lz4Frames.decompress(input, output);
                case SNAPPY -> snappy(input, output);
                case ZSTD -> {
                    zstd(input, output);
                    yield checkZstdFrame && isOneZstdFrame(input);
                }
            };
            return new Result(ByteBuffer.wrap(output), portable);
        } catch (CorruptBatchException e) {
            throw e;
        } catch (EOFException | BufferUnderflowException e) {
            throw CorruptBatchException.records("the " + codec + " payload does not decompress: it is truncated");
        } catch (IOException | DataFormatException | RuntimeException e) {
            throw CorruptBatchException.records("the " + codec + " payload does not decompress: " + e.getMessage());
        }
    }

    /** The buffer if it has an accessible array, else a copy that does. */
    static ByteBuffer onHeap(ByteBuffer bytes) {
        return bytes.hasArray()
                ? bytes
                : ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
    }

    /** Consumes the next {@code count} bytes and returns a view of them. */
    static ByteBuffer take(ByteBuffer input, int count) throws EOFException {
        if (count < 0 || count > input.remaining()) {
            throw new EOFException();
        }
        ByteBuffer taken = input.slice(input.position(), count);
        input.position(input.position() + count);
        return taken;
    }

    private static boolean gzip(ByteBuffer input, byte[] output) throws IOException, DataFormatException {
        var target = ByteBuffer.wrap(output);
        int members = 0;
        do {
            gzipMember(input, target);
            members++;
        } while (input.remaining() >= Character.BYTES && input.getChar(input.position()) == GZIPInputStream.GZIP_MAGIC);
        checkSize(target.position(), output.length);
        return members == 1 && isWholeGzipPayload(input);
    }

    /** Whether the first member, which was just consumed, is all there is and has no reserved flags. */
    static boolean isWholeGzipPayload(ByteBuffer input) {
        return !input.hasRemaining() && (input.get(GZIP_FLAGS_POSITION) & GZIP_RESERVED_FLAGS) == 0;
    }

    /**
     * Consumes one member of a heap buffer. GZIPInputStream only parses the header: its read() hides trailing bytes and
     * recurses once per empty member.
     *
     * @throws CorruptBatchException if the target is too small
     */
    static void gzipMember(ByteBuffer input, ByteBuffer target) throws IOException, DataFormatException {
        var header = new ByteArrayInputStream(input.array(), input.arrayOffset() + input.position(), input.remaining());
        new GZIPInputStream(header, 1).close();
        input.order(ByteOrder.LITTLE_ENDIAN).position(input.limit() - header.available());
        int start = target.position();
        var inflater = new Inflater(true);
        try {
            inflater.setInput(input);
            while (!inflater.finished()) {
                if (inflater.inflate(target) == 0 && !inflater.finished()) {
                    if (inflater.needsInput()) {
                        throw new EOFException();
                    }
                    throw wrongSize("more", target.capacity());
                }
            }
        } finally {
            inflater.end();
        }
        var crc = new CRC32();
        crc.update(target.slice(start, target.position() - start));
        if (input.getInt() != (int) crc.getValue() || input.getInt() != target.position() - start) {
            throw new IOException("checksum or size mismatch in the trailer");
        }
    }

    private static boolean snappy(ByteBuffer input, byte[] output) throws IOException {
        boolean framed = XerialSnappy.hasHeader(input);
        ByteBuffer raw = framed ? XerialSnappy.unframe(input, output.length).buffer() : input;
        checkSize(Snappy.uncompressedLength(raw.array(), raw.arrayOffset(), raw.remaining()), output.length);
        Snappy.uncompress(raw.array(), raw.arrayOffset(), raw.remaining(), output, 0);
        return !framed;
    }

    private static void zstd(ByteBuffer input, byte[] output) throws IOException {
        long size = Zstd.decompressByteArray(
                output, 0, output.length, input.array(), input.arrayOffset(), input.remaining());
        if (Zstd.isError(size)) {
            throw new IOException(Zstd.getErrorName(size));
        }
        checkSize(size, output.length);
    }

    private static boolean isOneZstdFrame(ByteBuffer input) {
        return LittleEndian.readInt(input, 0) == ZSTD_MAGIC
                && Zstd.findFrameCompressedSize(input.array(), input.arrayOffset(), input.remaining())
                        == input.remaining();
    }

    static void checkSize(long actual, int announced) {
        if (actual != announced) {
            throw wrongSize(Long.toString(actual), announced);
        }
    }

    static CorruptBatchException wrongSize(String actual, int announced) {
        return CorruptBatchException.records(
                "the payload decompresses to " + actual + " bytes, uncompressed_size is " + announced);
    }
}
