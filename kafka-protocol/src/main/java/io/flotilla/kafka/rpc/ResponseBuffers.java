package io.flotilla.kafka.rpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reusable direct memory for the records of a broker's fetch responses. Netty's allocator frees a chunk once it is
 * empty, so each large response would fault in and zero its memory again. Thread-safe. Its owner calls {@link #trim}
 * and {@link #freeUnused} periodically, and closes it.
 */
public final class ResponseBuffers implements AutoCloseable {
    static final int BUFFER_BYTES = 128 << 10;

    /** Guarded by this, like the other fields. Most recently used first. */
    private final ArrayDeque<ByteBuf> idle = new ArrayDeque<>();

    /** How many of the idle buffers have not been used since {@link #freeUnused}. */
    private int unused;

    private long unallocatedBytes;
    private boolean closed;

    /** Allocates up to this much as it is needed. */
    public ResponseBuffers(long bytesMax) {
        this.unallocatedBytes = bytesMax;
    }

    /** An empty buffer of exactly this capacity. The allocator supplies those that the pool cannot. */
    ByteBuf allocate(ByteBufAllocator allocator, int bytes) {
        ByteBuf memory = bytes == BUFFER_BYTES ? take(allocator) : null;
        if (memory == null) {
            return allocator.directBuffer(bytes, bytes);
        }
        return new UnpooledDirectByteBuf(allocator, memory.nioBuffer(0, bytes), bytes) {
            @Override
            protected void deallocate() {
                super.deallocate();
                recycle(memory);
            }
        }.clear();
    }

    private @Nullable ByteBuf take(ByteBufAllocator allocator) {
        synchronized (this) {
            if (!idle.isEmpty() || unallocatedBytes < BUFFER_BYTES) {
                ByteBuf memory = idle.poll();
                unused = Math.min(unused, idle.size());
                return memory;
            }
            unallocatedBytes -= BUFFER_BYTES;
        }
        return new UnpooledDirectByteBuf(allocator, BUFFER_BYTES, BUFFER_BYTES);
    }

    private synchronized void recycle(ByteBuf memory) {
        if (closed) {
            memory.release();
        } else {
            idle.push(memory);
        }
    }

    synchronized long idleBytes() {
        return (long) idle.size() * BUFFER_BYTES;
    }

    /** Frees the idle buffers beyond this size, without waiting for a garbage collection. */
    public void trim(long idleBytesMax) {
        List<ByteBuf> excess = new ArrayList<>();
        synchronized (this) {
            while (idleBytes() > idleBytesMax) {
                excess.add(idle.removeLast());
                unallocatedBytes += BUFFER_BYTES;
            }
            unused = Math.max(0, unused - excess.size());
        }
        excess.forEach(ByteBuf::release);
    }

    /** Frees the buffers that have been idle since the previous call. */
    public void freeUnused() {
        long recentBytes;
        synchronized (this) {
            recentBytes = (long) (idle.size() - unused) * BUFFER_BYTES;
            unused = idle.size();
        }
        trim(recentBytes);
    }

    /** Buffers that are still in use are freed when they are released. */
    @Override
    public synchronized void close() {
        closed = true;
        trim(0);
    }
}
