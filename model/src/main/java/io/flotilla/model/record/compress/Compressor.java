package io.flotilla.model.record.compress;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.bytes.Varint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.Snappy;

/**
 * Compresses records in the framings that every client library reads, and reuses its buffers and codec contexts. It
 * works in steps, so that it can stop at a size limit, and because the JVM collects no garbage while native code holds
 * an array. One thread at a time; the owner closes it.
 */
public final class Compressor implements AutoCloseable {
    private static final int START = BatchLayout.MAX_PREFIX_BYTES;
    private static final int BLOCK_BYTES = 64 << 10;
    private static final int OUTPUT_STEP_BYTES = 8 << 10;
    private static final int RETAINED_BYTES_MAX = 256 << 10;

    /** RFC 1952: deflate, without flags or a time, on an unknown system. */
    private static final byte[] GZIP_HEADER = {0x1F, (byte) 0x8B, 8, 0, 0, 0, 0, 0, 0, (byte) 0xFF};

    /** The magic, then independent blocks of 64 KiB without checksums, then the checksum of that descriptor. */
    private static final byte[] LZ4_HEADER = {0x04, 0x22, 0x4D, 0x18, 0x60, 0x40, (byte) 0x82};

    private static final int LZ4_UNCOMPRESSED_BLOCK = 1 << 31;

    /** From this level on, zstd would choose a window above the 8 MiB that RFC 8878 asks decoders to support. */
    private static final int ZSTD_ULTRA_LEVEL = 20;

    private static final int ZSTD_BLOCK_BYTES = 128 << 10;
    private static final int ZSTD_WINDOW_LOG_MAX = 23;

    private byte[] output = new byte[0];
    private int end;
    private @Nullable ByteBuffer heapBlock;
    private @Nullable ZstdCompressCtx zstd;
    private @Nullable Deflater deflater;
    private int deflaterLevel;

    /** No codec turns this many bytes into more than the result. */
    public static long outputBytesMax(long inputBytes) {
        return inputBytes + inputBytes / 5 + 128;
    }

    /**
     * Compresses the bytes between the position and the limit. If they do not fit, this stops early and returns an
     * incomplete payload longer than {@code bytesMax}. The next call may overwrite the payload.
     */
    public Compression.Payload compress(CodecLevel target, ByteBuffer records, int bytesMax) {
        ByteBuffer input = records.slice();
        end = START;
        reserve(0);
        switch (target.codec()) {
            case NONE -> put(input.limit((int) Math.min(input.limit(), bytesMax + 1L)));
            case GZIP -> gzip(input, target.level(), bytesMax);
            case SNAPPY -> snappy(input, bytesMax);
            case LZ4 -> lz4(input, target.level(), bytesMax);
            case ZSTD -> zstd(input, target, bytesMax);
        }
        var payload = new Compression.Payload(output, end);
        if (output.length > RETAINED_BYTES_MAX) {
            output = new byte[0];
        }
        return payload;
    }

    private void gzip(ByteBuffer input, int level, int bytesMax) {
        if (deflater == null || deflaterLevel != level) {
            closeDeflater();
            deflater = new Deflater(level, true);
            deflaterLevel = level;
        }
        var crc = new CRC32();
        crc.update(input.duplicate());
        put(ByteBuffer.wrap(GZIP_HEADER));
        while (!deflater.finished() && end - START <= bytesMax) {
            if (!input.hasRemaining()) {
                deflater.finish();
            } else if (deflater.needsInput()) {
                deflater.setInput(nextBlock(input));
            }
            reserve(Math.min(OUTPUT_STEP_BYTES, input.limit() + 1));
            end += deflater.deflate(output, end, output.length - end);
        }
        deflater.reset();
        putInt((int) crc.getValue());
        putInt(input.limit());
    }

    /** Snappy compresses each 64 KiB on its own, so the blocks without their length prefixes form one raw block. */
    private void snappy(ByteBuffer input, int bytesMax) {
        reserve(Varint.MAX_LENGTH_BYTES);
        end = Varint.write(output, end, input.limit());
        while (input.hasRemaining() && end - START <= bytesMax) {
            ByteBuffer block = onHeap(nextBlock(input));
            int prefix = Varint.widthOf(block.limit());
            reserve(Snappy.maxCompressedLength(block.limit()));
            try {
                int length = Snappy.compress(block.array(), block.arrayOffset(), block.limit(), output, end) - prefix;
                System.arraycopy(output, end + prefix, output, end, length);
                end += length;
            } catch (IOException e) {
                throw new UncheckedIOException("compression in memory failed", e);
            }
        }
    }

    private void lz4(ByteBuffer input, int level, int bytesMax) {
        LZ4Factory factory = Lz4Frames.FACTORY;
        LZ4Compressor blocks =
                level == CodecLevel.LZ4_DEFAULT ? factory.fastCompressor() : factory.highCompressor(level);
        put(ByteBuffer.wrap(LZ4_HEADER));
        while (input.hasRemaining() && end - START <= bytesMax) {
            ByteBuffer block = nextBlock(input);
            int room = blocks.maxCompressedLength(block.limit());
            reserve(Integer.BYTES + room);
            int length = blocks.compress(block, 0, block.limit(), ByteBuffer.wrap(output), end + Integer.BYTES, room);
            if (length < block.limit()) {
                putInt(length);
                end += length;
            } else {
                putInt(LZ4_UNCOMPRESSED_BLOCK | block.limit());
                put(block);
            }
        }
        putInt(0);
    }

    /** Declares the input's size, so that zstd sizes its tables and the frame's window for it. */
    private void zstd(ByteBuffer input, CodecLevel target, int bytesMax) {
        if (zstd == null) {
            zstd = new ZstdCompressCtx();
        }
        zstd.reset();
        zstd.setLevel(target.level());
        if (target.level() >= ZSTD_ULTRA_LEVEL) {
            zstd.setWindowLog(ZSTD_WINDOW_LOG_MAX);
        }
        int size = input.limit();
        zstd.setPledgedSrcSize(size);
        for (boolean done = false; !done && end - START <= bytesMax; ) {
            input.limit(Math.min(size, input.position() + ZSTD_BLOCK_BYTES));
            boolean last = input.limit() == size;
            // With room for the worst case, zstd copies neither the output nor an input of one block.
            reserve((int) Zstd.compressBound(input.remaining()));
            var room = ByteBuffer.wrap(output, end, output.length - end);
            done = zstd.compressByteBufferStream(room, input, last ? EndDirective.END : EndDirective.CONTINUE) && last;
            end = room.position();
        }
        if (!target.isFast() && size > RETAINED_BYTES_MAX) {
            closeZstd(); // its tables can take 20 times the input's size
        }
    }

    private static ByteBuffer nextBlock(ByteBuffer input) {
        ByteBuffer block = input.slice(input.position(), Math.min(BLOCK_BYTES, input.remaining()));
        input.position(input.position() + block.limit());
        return block;
    }

    private ByteBuffer onHeap(ByteBuffer block) {
        if (block.hasArray()) {
            return block;
        }
        if (heapBlock == null) {
            heapBlock = ByteBuffer.allocate(BLOCK_BYTES);
        }
        return heapBlock.clear().put(block).flip();
    }

    private void put(ByteBuffer bytes) {
        reserve(bytes.limit());
        bytes.get(0, output, end, bytes.limit());
        end += bytes.limit();
    }

    private void putInt(int value) {
        reserve(Integer.BYTES);
        ByteBuffer.wrap(output).order(ByteOrder.LITTLE_ENDIAN).putInt(end, value);
        end += Integer.BYTES;
    }

    private void reserve(int more) {
        if (output.length - end < more) {
            output = Arrays.copyOf(output, Math.max(end + end / 2, end + more));
        }
    }

    private void closeDeflater() {
        if (deflater != null) {
            deflater.end();
            deflater = null;
        }
    }

    private void closeZstd() {
        if (zstd != null) {
            zstd.close();
            zstd = null;
        }
    }

    @Override
    public void close() {
        closeDeflater();
        closeZstd();
    }
}
