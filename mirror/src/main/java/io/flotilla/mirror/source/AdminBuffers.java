package io.flotilla.mirror.source;

import io.flotilla.broker.loop.memory.MemoryPool;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.Optional;
import org.apache.kafka.common.memory.SimpleMemoryPool;
import org.jspecify.annotations.Nullable;

/**
 * Leases the responses of one admin client, on its thread. It must not wait for memory, which the client's other
 * connections may hold. Kafka's selector mutes a refused connection instead, for one poll.
 */
final class AdminBuffers extends SimpleMemoryPool {
    private static final long RETRY_MS = 20;

    private final MemoryPool memory;
    private final IdentityHashMap<ByteBuffer, MemoryPool.Lease> leases = new IdentityHashMap<>();
    private boolean refused;
    private boolean muted;

    AdminBuffers(MemoryPool memory) {
        super(Long.MAX_VALUE, Integer.MAX_VALUE, false, null);
        this.memory = memory;
    }

    /** Returns the poll's timeout. */
    long startPoll(long timeoutMs) {
        muted = refused;
        refused = false;
        return muted ? Math.min(timeoutMs, RETRY_MS) : timeoutMs;
    }

    @Override
    public boolean isOutOfMemory() {
        return muted;
    }

    @Override
    public @Nullable ByteBuffer tryAllocate(int bytes) {
        MemoryPool.Lease lease = memory.acquire(bytes, () -> {});
        if (!lease.isGranted()) {
            lease.release();
            refused = true;
            return null;
        }
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        leases.put(buffer, lease);
        return buffer;
    }

    @Override
    public void release(ByteBuffer buffer) {
        Optional.ofNullable(leases.remove(buffer)).ifPresent(MemoryPool.Lease::release);
    }
}
