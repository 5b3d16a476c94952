package io.flotilla.model.record.compress;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.OptionalInt;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Decodes the LZ4 frame format into a buffer of known size. lz4-java's frame reader rejects linked blocks, the default
 * of liblz4 and its bindings, and sizes its buffers by the frame header. Independent blocks are still decoded by
 * lz4-java.
 */
final class Lz4Frames {
    private static final int MAGIC = 0x184D2204;
    private static final int SKIPPABLE_MAGIC = 0x184D2A50;
    private static final int VERSION_1 = 0x40;
    private static final int INDEPENDENT_BLOCKS = 0x20;
    private static final int BLOCK_CHECKSUMS = 0x10;
    private static final int CONTENT_SIZE = 0x08;
    private static final int CONTENT_CHECKSUM = 0x04;
    private static final int OPTIONS = INDEPENDENT_BLOCKS | BLOCK_CHECKSUMS | CONTENT_SIZE | CONTENT_CHECKSUM;
    private static final int MATCH_BYTES_MIN = 4;
    static final LZ4Factory FACTORY = LZ4Factory.fastestInstance();
    private static final LZ4SafeDecompressor BLOCKS = FACTORY.safeDecompressor();
    private static final XXHash32 HASH = XXHashFactory.fastestInstance().hash32();

    private final ByteBuffer input;
    private final byte[] output;
    private int written;
    private boolean portable = true;

    private Lz4Frames(ByteBuffer input, byte[] output) {
        this.input = input.slice().order(ByteOrder.LITTLE_ENDIAN);
        this.output = output;
    }

    /**
     * Fills {@code output} exactly. Returns whether the heap buffer {@code input} is one frame of independent blocks.
     */
    static boolean decompress(ByteBuffer input, byte[] output) throws IOException {
        var frames = new Lz4Frames(input, output);
        frames.frame();
        while (frames.input.hasRemaining()) {
            frames.portable = false;
            frames.frame();
        }
        Decompression.checkSize(frames.written, output.length);
        return frames.portable;
    }

    /**
     * Returns the decompressed size if the heap buffer {@code input} is one frame of independent blocks.
     *
     * @throws CorruptBatchException if {@code output} is too small
     */
    static OptionalInt decompressPortable(ByteBuffer input, byte[] output) throws IOException {
        var frames = new Lz4Frames(input, output);
        if ((frames.input.get(Integer.BYTES) & INDEPENDENT_BLOCKS) == 0) {
            return OptionalInt.empty();
        }
        frames.frame();
        return frames.portable && !frames.input.hasRemaining() ? OptionalInt.of(frames.written) : OptionalInt.empty();
    }

    private void frame() throws IOException {
        int magic = input.getInt();
        if ((magic & ~0xF) == SKIPPABLE_MAGIC) {
            Decompression.take(input, input.getInt());
            return;
        }
        require(magic == MAGIC, "no LZ4 frame header; use the frame format, not the block format");
        int descriptor = input.position();
        int flags = input.get();
        int sizeCode = input.get();
        require((flags & ~OPTIONS) == VERSION_1, "the frame has an unknown version or needs a dictionary");
        require((sizeCode & ~0x30) == 0x40, "invalid maximum block size");
        long contentSize = (flags & CONTENT_SIZE) == 0 ? 0 : input.getLong();
        int checksum = hash(input.slice(descriptor, input.position() - descriptor));
        require(input.get() == (byte) (checksum >> 8), "header checksum mismatch");
        int start = written;
        blocks(flags, 1 << (8 + 2 * (sizeCode >> 4)));
        require((flags & CONTENT_SIZE) == 0 || contentSize == written - start, "content size mismatch");
        require(
                (flags & CONTENT_CHECKSUM) == 0
                        || input.getInt() == hash(ByteBuffer.wrap(output, start, written - start)),
                "content checksum mismatch");
    }

    private void blocks(int flags, int blockBytesMax) throws IOException {
        boolean independent = (flags & INDEPENDENT_BLOCKS) != 0;
        portable &= independent;
        int frameStart = written;
        for (int header = input.getInt(); header != 0; header = input.getInt()) {
            ByteBuffer block = Decompression.take(input, header & Integer.MAX_VALUE);
            require(block.remaining() <= blockBytesMax, "a block exceeds the maximum block size");
            require((flags & BLOCK_CHECKSUMS) == 0 || input.getInt() == hash(block), "block checksum mismatch");
            int start = written;
            int limit = Math.min(output.length, start + blockBytesMax);
            if (header < 0) {
                copyLiterals(block, block.remaining(), limit);
            } else if (!portable || !decodeWithLibrary(block, limit)) {
                portable = false;
                decode(block, independent ? start : frameStart, limit);
            }
            portable &= written > start; // lz4-java takes an empty block for the end of the frame
        }
    }

    private boolean decodeWithLibrary(ByteBuffer block, int limit) {
        try {
            written += BLOCKS.decompress(
                    block.array(), block.arrayOffset(), block.remaining(), output, written, limit - written);
            return true;
        } catch (LZ4Exception e) {
            return false; // the caller falls back to decode(), which reports the exact error
        }
    }

    /** Decodes a block whose matches may reach back to {@code windowStart} in the output. */
    private void decode(ByteBuffer block, int windowStart, int limit) throws IOException {
        block.order(ByteOrder.LITTLE_ENDIAN);
        while (true) {
            int token = block.get() & 0xFF;
            copyLiterals(block, length(block, token >> 4), limit);
            if (!block.hasRemaining()) {
                return;
            }
            int from = written - block.getChar();
            require(from >= windowStart && from < written, "a match points outside the decoded data");
            int end = reserve(length(block, token & 0xF) + MATCH_BYTES_MIN, limit);
            while (written < end) { // a match may overlap its own output
                int count = Math.min(end - written, written - from);
                System.arraycopy(output, from, output, written, count);
                written += count;
            }
        }
    }

    /** Cannot overflow: a block has at most 4 MiB, and each byte adds at most 255. */
    private static int length(ByteBuffer block, int nibble) {
        int length = nibble;
        boolean more = nibble == 0xF;
        while (more) {
            int next = block.get() & 0xFF;
            length += next;
            more = next == 0xFF;
        }
        return length;
    }

    private void copyLiterals(ByteBuffer block, int count, int limit) throws IOException {
        int end = reserve(count, limit);
        block.get(output, written, count);
        written = end;
    }

    private int reserve(int count, int limit) throws IOException {
        if (count > output.length - written) {
            throw Decompression.wrongSize("more", output.length);
        }
        require(count <= limit - written, "a block exceeds the maximum block size");
        return written + count;
    }

    private static int hash(ByteBuffer bytes) {
        return HASH.hash(bytes, bytes.position(), bytes.remaining(), 0);
    }

    private static void require(boolean condition, String problem) throws IOException {
        if (!condition) {
            throw new IOException(problem);
        }
    }
}
