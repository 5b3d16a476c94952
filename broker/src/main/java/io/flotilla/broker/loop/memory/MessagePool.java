package io.flotilla.broker.loop.memory;

import io.flotilla.model.wire.MessageBytes;
import io.grpc.HasByteBuffer;
import io.grpc.KnownLength;
import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Holds inbound messages in reusable direct memory, from which files are written without another copy. Thread-safe;
 * needs no closing.
 *
 * <p>Messages are laid end to end in slabs, and a slab is reused once all its messages are released. A message that
 * finds no room goes to the heap, so the pool never waits or fails. Unlike with Netty's allocator, a message that is
 * never released costs at most one slab, which the garbage collector frees with the pool.
 */
public final class MessagePool {
    /** Puts every message on the heap. */
    public static final MessagePool NONE = new MessagePool(0, 0);

    private final int slabBytes;
    private final int slabsMax;

    /** Guarded by this, which is locked only to change slabs. Most recently used first. */
    private final ArrayDeque<Slab> free = new ArrayDeque<>();

    private volatile @Nullable Slab current;
    private int slabs;

    private static final class Slab {
        /** Set while the slab is not the current one. */
        static final long SEALED = Long.MIN_VALUE;

        final ByteBuffer memory;

        /** SEALED, then 31 bits of used bytes, then 32 bits of open leases. */
        final AtomicLong state = new AtomicLong();

        Slab(int bytes) {
            memory = ByteBuffer.allocateDirect(bytes);
        }
    }

    /** Allocates slabs as they are needed. Messages above half a slab are not pooled. */
    public MessagePool(int slabBytes, int slabsMax) {
        this.slabBytes = slabBytes;
        this.slabsMax = slabsMax;
    }

    /** A counted reference to a message's bytes. The bytes and their views are invalid once all leases are closed. */
    public final class Lease implements AutoCloseable {
        private final ByteBuffer bytes;
        private final @Nullable Slab slab;
        private final AtomicBoolean closed = new AtomicBoolean();

        private Lease(ByteBuffer bytes, @Nullable Slab slab) {
            this.bytes = bytes;
            this.slab = slab;
        }

        /** The message, from 0 to the limit. */
        public ByteBuffer bytes() {
            return bytes;
        }

        /** Returns another lease on the same bytes. This one must still be open. */
        public Lease share() {
            if (slab != null) {
                slab.state.incrementAndGet();
            }
            return new Lease(bytes, slab);
        }

        /** Idempotent. */
        @Override
        public void close() {
            if (slab != null && closed.compareAndSet(false, true)) {
                release(slab);
            }
        }
    }

    /** Returns a lease on bytes that are not pooled. */
    public static Lease unpooled(byte[] bytes) {
        return NONE.new Lease(ByteBuffer.wrap(bytes), null);
    }

    /** Returns a lease on bytes with arbitrary content. */
    public Lease allocate(int bytes) {
        Lease lease = allocatePooled(bytes);
        return lease == null ? unpooled(new byte[bytes]) : lease;
    }

    /** Reads the rest of a message. Throws a gRPC INTERNAL error if the read fails. */
    public Lease read(InputStream message) {
        Lease lease = null;
        try {
            if (message instanceof KnownLength && !MessageBytes.isOnHeap(message)) {
                lease = allocatePooled(message.available());
            }
            if (lease == null) {
                return unpooled(MessageBytes.owned(message));
            }
            readFully(message, lease.bytes.duplicate());
            return lease;
        } catch (IOException e) {
            if (lease != null) {
                lease.close();
            }
            throw Status.INTERNAL
                    .withDescription("failed to read a message from the transport: " + e.getMessage())
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /** Fills the target, straight from the transport's buffers if it exposes them. */
    private static void readFully(InputStream message, ByteBuffer target) throws IOException {
        if (message instanceof HasByteBuffer buffers && buffers.byteBufferSupported()) {
            for (ByteBuffer next = buffers.getByteBuffer();
                    next != null && target.hasRemaining();
                    next = buffers.getByteBuffer()) {
                long bytes = next.remaining();
                target.put(next);
                if (message.skip(bytes) != bytes) {
                    break;
                }
            }
        } else {
            target.put(MessageBytes.owned(message));
        }
        if (target.hasRemaining()) {
            throw new EOFException("the last " + target.remaining() + " bytes are missing");
        }
    }

    private @Nullable Lease allocatePooled(int bytes) {
        if (bytes == 0 || bytes > slabBytes / 2) {
            return null;
        }
        while (true) {
            Slab slab = current;
            long state = slab == null ? Slab.SEALED : slab.state.get();
            int usedBytes = (int) (state >> 32);
            if (slab == null || (state & Slab.SEALED) != 0 || slabBytes - usedBytes < bytes) {
                if (!replace(slab)) {
                    return null;
                }
            } else if (slab.state.compareAndSet(state, state + ((long) bytes << 32) + 1)) {
                return new Lease(slab.memory.slice(usedBytes, bytes), slab);
            }
        }
    }

    /** Returns false if the slab stays current because there is no other. */
    private synchronized boolean replace(@Nullable Slab full) {
        if (current != full) {
            return true;
        }
        Slab next = free.isEmpty() ? newSlab() : free.pop();
        if (next == null) {
            return false;
        }
        next.state.set(0);
        current = next;
        if (full != null && full.state.updateAndGet(state -> state | Slab.SEALED) == Slab.SEALED) {
            free.push(full);
        }
        return true;
    }

    private @Nullable Slab newSlab() {
        if (slabs == slabsMax) {
            return null;
        }
        try {
            slabs++;
            return new Slab(slabBytes);
        } catch (OutOfMemoryError noDirectMemory) {
            slabs = slabsMax; // stop trying: each failed allocation first waits for a GC
            return null;
        }
    }

    private void release(Slab slab) {
        if (slab.state.updateAndGet(state -> (int) state == 1 ? state & Slab.SEALED : state - 1) == Slab.SEALED) {
            synchronized (this) {
                free.push(slab);
            }
        }
    }
}
