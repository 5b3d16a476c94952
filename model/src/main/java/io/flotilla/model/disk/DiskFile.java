package io.flotilla.model.disk;

import java.nio.ByteBuffer;

/**
 * An open file. One thread appends and truncates; any thread may read and sync concurrently. Never interrupt a thread
 * that uses it: that closes the file for all threads.
 */
public interface DiskFile extends AutoCloseable {
    /** Whether the open-file limit closed the descriptor, so that the next operation must reopen it. Does not block. */
    default boolean isEvicted() {
        return false;
    }

    /** The size in bytes. */
    long size();

    /**
     * Reads from {@code position} until {@code target} is full or the file ends. Returns the number of bytes read; 0 at
     * or past the end.
     */
    int read(long position, ByteBuffer target);

    /** Waits until these bytes, as far as the file has them, are in the page cache. */
    default void prefetch(long position, int length) {
        var chunk = ByteBuffer.allocate(Math.min(length, 64 << 10));
        for (long done = 0; done < length; done += chunk.capacity()) {
            read(position + done, chunk.clear().limit((int) Math.min(chunk.capacity(), length - done)));
        }
    }

    /** Appends all buffers in order. After a failure, any part of them may have been written. */
    void append(ByteBuffer... buffers);

    /**
     * Writes at {@code position}, which must not exceed the size, and grows the file if needed. Until the next
     * {@link #sync}, a power loss may leave any mix of the old and the new bytes.
     */
    void overwrite(long position, ByteBuffer bytes);

    /** Makes what was written, and the size, survive a power loss. Never retry after a failure. */
    void sync();

    /** Truncates the file to {@code size} bytes, which must not exceed its size. */
    void truncate(long size);

    @Override
    void close();
}
