package io.flotilla.model.record.compress;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdDecompressCtx;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.bytes.LittleEndian;
import io.flotilla.model.record.bytes.Varint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.DataFormatException;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;

/**
 * Decompresses the records of Kafka batches, which do not state their size, into one reused buffer. Accepts only the
 * framings that every Kafka client reads: one gzip member, one zstd frame, one LZ4 frame of independent blocks, and
 * Snappy as one raw block or one xerial stream.
 */
public final class KafkaDecompressor implements AutoCloseable {
    public static final int TOO_LARGE = -1;
    static final int IRREGULAR = -2;

    /** The two ints after the magic of a xerial stream: its version and minimum compatible version, both 1. */
    private static final long XERIAL_VERSIONS = 1L << Integer.SIZE | 1;

    private static final int ZSTD_HEADER_BYTES_MAX = 18;
    private static final int ZSTD_DESCRIPTOR = 4;
    private static final int ZSTD_SINGLE_SEGMENT = 0x20;
    private static final int ZSTD_WINDOW = 5;
    private static final int ZSTD_WINDOW_LOG_MIN = 10;
    private static final int ZSTD_BLOCK_HEADER_BYTES = 3;
    private static final int ZSTD_RLE_BLOCK = 1;
    private static final int ZSTD_COMPRESSED_BLOCK = 2;

    private final int bytesMax;
    private byte[] output = new byte[0];
    private @Nullable ZstdDecompressCtx zstd;

    public KafkaDecompressor(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Returns the size of the records, {@link #TOO_LARGE} or {@link #IRREGULAR}. The payload is at position 0. */
    public int decompress(Codec codec, ByteBuffer payload) {
        if (output.length < bytesMax) {
            output = new byte[bytesMax];
        }
        try {
            return switch (codec) {
                case NONE -> throw new IllegalArgumentException("the batch is not compressed");
                case GZIP -> gzip(Decompression.onHeap(payload));
                case LZ4 -> lz4(Decompression.onHeap(payload));
                case SNAPPY -> snappy(Decompression.onHeap(payload));
                case ZSTD -> zstd(payload);
            };
        } catch (CorruptBatchException full) {
            return TOO_LARGE;
        } catch (IOException | DataFormatException | RuntimeException | LinkageError | SnappyError e) {
            return IRREGULAR;
        }
    }

    /** The output of the last {@link #decompress} call; the next call overwrites it. */
    public ByteBuffer output(int size) {
        return ByteBuffer.wrap(output, 0, size);
    }

    private int gzip(ByteBuffer input) throws IOException, DataFormatException {
        var target = ByteBuffer.wrap(output);
        Decompression.gzipMember(input, target);
        return Decompression.isWholeGzipPayload(input) ? target.position() : IRREGULAR;
    }

    private int lz4(ByteBuffer input) throws IOException {
        return Lz4Frames.decompressPortable(input, output).orElse(IRREGULAR);
    }

    private int snappy(ByteBuffer input) throws IOException {
        if (!XerialSnappy.hasHeader(input)) {
            return snappyBlock(input, 0);
        }
        if (input.position(Long.BYTES).getLong() != XERIAL_VERSIONS) {
            return IRREGULAR;
        }
        int size = 0;
        while (size >= 0 && input.hasRemaining()) {
            size = snappyBlock(Decompression.take(input, input.getInt()), size);
        }
        return size;
    }

    /** Returns the end of the block in the output. */
    private int snappyBlock(ByteBuffer block, int start) throws IOException {
        if (Varint.readMinimal(block, 0, block.limit()) == Varint.MALFORMED) {
            return IRREGULAR;
        }
        int size = Snappy.uncompressedLength(block.array(), block.arrayOffset(), block.limit());
        if (size < 1) {
            return IRREGULAR;
        }
        if (size > output.length - start) {
            return TOO_LARGE;
        }
        return start + Snappy.uncompress(block.array(), block.arrayOffset(), block.limit(), output, start);
    }

    /** Decodes as a stream, as Kafka's consumers do: the single-pass decoder enforces no window or block size. */
    private int zstd(ByteBuffer input) {
        if (LittleEndian.readInt(input, 0) != Decompression.ZSTD_MAGIC) {
            return IRREGULAR;
        }
        if (zstd == null) {
            zstd = new ZstdDecompressCtx();
        }
        zstd.reset();
        var target = ByteBuffer.wrap(output);
        int end = input.limit();
        zstd.decompressByteBufferStream(target, input.limit(1)); // one byte first, or zstd may use single-pass mode
        if (!zstd.decompressByteBufferStream(target, input.limit(end))) {
            return target.hasRemaining() ? IRREGULAR : TOO_LARGE;
        }
        int size = target.position();
        return !input.hasRemaining()
                        && !hasEmptyCompressedBlock(input)
                        && matchesContentSize(input, size)
                        && (fitsZstdWindow(input, size) || singlePassAgrees(input.rewind(), size))
                ? size
                : IRREGULAR;
    }

    /** The streaming decoder does not check a declared size if the frame's last block is empty. */
    private static boolean matchesContentSize(ByteBuffer frame, int size) {
        if ((frame.get(ZSTD_DESCRIPTOR) & 0xFF) < ZSTD_SINGLE_SEGMENT) {
            return true; // none is declared
        }
        var header = new byte[Math.min(frame.limit(), ZSTD_HEADER_BYTES_MAX)];
        frame.get(0, header);
        return Zstd.getFrameContentSize(header) == size;
    }

    /** zstd's streaming decoder skips such a block, but its single-pass decoder rejects it. Needs a complete frame. */
    private static boolean hasEmptyCompressedBlock(ByteBuffer frame) {
        // RFC 8878, section 3.1.1: the descriptor gives the widths of the window, dictionary id and content size.
        int descriptor = frame.get(ZSTD_DESCRIPTOR) & 0xFF;
        int at = ZSTD_WINDOW + (1 << (descriptor & 3)) / 2;
        at += descriptor >> 6 == 0 ? 1 : (1 << (descriptor >> 6)) + ((descriptor & ZSTD_SINGLE_SEGMENT) == 0 ? 1 : 0);
        for (boolean last = false; !last; ) {
            int header = LittleEndian.readInt(frame, at - 1) >>> Byte.SIZE;
            int type = header >> 1 & 3;
            int size = header >> 3;
            if (type == ZSTD_COMPRESSED_BLOCK && size == 0) {
                return true;
            }
            last = (header & 1) != 0;
            at += ZSTD_BLOCK_HEADER_BYTES + (type == ZSTD_RLE_BLOCK ? 1 : size);
        }
        return false;
    }

    private static boolean fitsZstdWindow(ByteBuffer frame, int size) {
        return (frame.get(ZSTD_DESCRIPTOR) & ZSTD_SINGLE_SEGMENT) != 0
                || size <= 1L << (ZSTD_WINDOW_LOG_MIN + ((frame.get(ZSTD_WINDOW) & 0xFF) >> 3));
    }

    /** If a match reaches beyond the window, the streaming and single-pass decoders silently return different bytes. */
    private boolean singlePassAgrees(ByteBuffer frame, int size) {
        ByteBuffer input = Decompression.onHeap(frame);
        var again = new byte[size];
        return Zstd.decompressByteArray(again, 0, size, input.array(), input.arrayOffset(), input.limit()) == size
                && Arrays.equals(again, 0, size, output, 0, size);
    }

    @Override
    public void close() {
        if (zstd != null) {
            zstd.close();
            zstd = null;
        }
    }
}
