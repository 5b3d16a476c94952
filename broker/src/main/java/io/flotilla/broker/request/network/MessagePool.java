package io.flotilla.broker.request.network;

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

    /** Guarded by this, like the slabs' counters. Most recently used first. */
    private final ArrayDeque<Slab> free = new ArrayDeque<>();

    private @Nullable Slab current;
    private int slabs;

    private static final class Slab {
        final ByteBuffer memory;
        int usedBytes;
        int leases;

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
                retain(slab);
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

    private synchronized @Nullable Lease allocatePooled(int bytes) {
        if (bytes == 0 || bytes > slabBytes / 2) {
            return null;
        }
        Slab slab = current;
        if (slab == null || slabBytes - slab.usedBytes < bytes) {
            slab = free.isEmpty() ? newSlab() : free.pop();
            if (slab == null) {
                return null;
            }
            current = slab;
        }
        Lease lease = new Lease(slab.memory.slice(slab.usedBytes, bytes), slab);
        slab.usedBytes += bytes;
        slab.leases++;
        return lease;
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

    private synchronized void retain(Slab slab) {
        slab.leases++;
    }

    private synchronized void release(Slab slab) {
        if (--slab.leases == 0) {
            slab.usedBytes = 0;
            if (slab != current) {
                free.push(slab);
            }
        }
    }
}
