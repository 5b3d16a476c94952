package io.flotilla.broker.storage.directory;

import static io.flotilla.model.disk.Disk.BLOCK_BYTES;

import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.DiskFile;
import io.flotilla.model.error.Invariant;
import java.nio.ByteBuffer;

/**
 * Buffers the entries of a preallocated journal file, and writes them as whole blocks over space that has been written
 * before. An fsync then changes no file system metadata. Large entries may extend the file instead. Like the page
 * cache, it rewrites the last partial block. Thread-safe; the caller closes the file. A write that fails on a full disk
 * is safe to retry, because no fsync has failed.
 */
final class BlockWriter {
    /** The file doubles in size, but grows by at most this much at a time. Each growth delays one commit. */
    private static final int GROWTH_BYTES_MAX = 1 << 20;

    /** A larger commit takes several writes. */
    static final int BUFFERED_BYTES_MAX = 1 << 20;

    /** Growth is at most this many times the bytes appended since the last one, not counting large entries. */
    private static final int GROWTH_FACTOR_MAX = 4;

    private static final ByteBuffer ZEROS = allocate(GROWTH_BYTES_MAX);

    private final DiskFile file;

    /** The file's content from {@code bufferStart} to the end of the last entry. */
    private ByteBuffer buffer;

    /** A multiple of the block size. */
    private long bufferStart;

    /** The file's size in whole blocks. It covers every buffered entry, unless {@link #extending}. */
    private long allocatedBytes;

    /** The next write extends the file, and so may find the disk full. */
    private boolean extending;

    private long smallBytesSinceGrowth;

    private boolean hasUnwritten;

    /** A copy-on-write file system can be too full for an overwrite. */
    private boolean lastWriteFailed;

    /**
     * @param file opened for direct I/O
     * @param size where the entries end
     * @param tail the bytes between the last block boundary and {@code size}
     */
    BlockWriter(DiskFile file, long size, ByteBuffer tail) {
        this(file, allocate(BLOCK_BYTES).put(tail), size);
    }

    private BlockWriter(DiskFile file, ByteBuffer buffer, long size) {
        this.file = file;
        this.buffer = buffer;
        this.bufferStart = size - buffer.position();
        this.allocatedBytes = file.size() / BLOCK_BYTES * BLOCK_BYTES;
        this.smallBytesSinceGrowth = size;
    }

    /**
     * Returns a writer for the next, empty file; this writer must not append again. The direct buffer is reused,
     * because a discarded one may keep its memory until the old generation is collected.
     */
    synchronized BlockWriter continueIn(DiskFile next) {
        Invariant.check(!hasUnwritten, "the journal rolled before its entries were written");
        return new BlockWriter(next, buffer.clear(), 0);
    }

    /** Durably zeroes a file behind the block in which its entries end. The rest of that block is zero already. */
    static void zeroAfter(DiskFile file, long size) {
        long end = roundUp(file.size());
        for (long at = roundUp(size); at < end; at += GROWTH_BYTES_MAX) {
            file.overwrite(at, ZEROS.slice(0, (int) Math.min(end - at, GROWTH_BYTES_MAX)));
        }
        file.sync();
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocateDirect(bytes + BLOCK_BYTES).alignedSlice(BLOCK_BYTES);
    }

    private static long roundUp(long bytes) {
        return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }

    synchronized long allocatedBytes() {
        return allocatedBytes;
    }

    /**
     * Buffers an entry and allocates its space. On a full disk it throws, and no part of the entry is written.
     *
     * @param large if set, no space is allocated for this entry, or for those that share its write
     */
    synchronized void append(ByteBuffer entry, boolean large) {
        if (lastWriteFailed || buffer.position() + entry.remaining() > BUFFERED_BYTES_MAX) {
            flush();
        }
        long end = roundUp(bufferStart + buffer.position() + entry.remaining());
        extending |= large && end > allocatedBytes;
        if (end > allocatedBytes && !extending) {
            long ahead = Math.min(
                    Math.min(allocatedBytes, GROWTH_BYTES_MAX), roundUp(GROWTH_FACTOR_MAX * smallBytesSinceGrowth));
            if (!DirectoryHealth.runIfSpace(() -> growTo(Math.max(end, allocatedBytes + ahead)))) {
                growTo(end);
            }
            smallBytesSinceGrowth = 0;
        }
        smallBytesSinceGrowth += large ? 0 : entry.remaining();
        if (entry.remaining() > buffer.remaining()) {
            buffer = allocate(2 * (int) (end - bufferStart)).put(buffer.flip());
        }
        buffer.put(entry);
        hasUnwritten = true;
    }

    /** Writes zeros, because the first write to a block from fallocate would still change metadata. */
    private void growTo(long size) {
        if (bufferStart + buffer.position() > allocatedBytes) { // recovery truncated the file within a block
            write();
            allocatedBytes += BLOCK_BYTES;
        }
        long at = allocatedBytes;
        try {
            while (at < size) {
                int bytes = (int) Math.min(size - at, GROWTH_BYTES_MAX);
                file.overwrite(at, ZEROS.slice(0, bytes));
                at += bytes;
            }
            allocatedBytes = at;
        } finally {
            if (at < size) {
                file.truncate(allocatedBytes); // give back the space of the partial growth
            }
        }
    }

    /** Writes the buffered entries. After a failure they are still buffered. */
    synchronized void flush() {
        if (hasUnwritten) {
            lastWriteFailed = true;
            write();
            lastWriteFailed = false;
            hasUnwritten = false;
            extending = false;
            allocatedBytes = Math.max(allocatedBytes, bufferStart + roundUp(buffer.position()));
            int tail = buffer.position() % BLOCK_BYTES;
            int whole = buffer.position() - tail;
            if (whole > 0) {
                buffer.put(0, buffer, whole, tail).position(tail);
                bufferStart += whole;
            }
        }
    }

    private void write() {
        int length = (int) roundUp(buffer.position());
        buffer.put(buffer.position(), ZEROS, 0, length - buffer.position());
        file.overwrite(bufferStart, buffer.slice(0, length));
    }
}
