package io.flotilla.client;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.proto.v1.LockToken;
import java.util.concurrent.CompletableFuture;

/**
 * One acquisition of a lock. A pause can outlast the lease without this process noticing in time, so pass the
 * {@link #token} to whatever the lock protects. Thread-safe: any thread may close it. Closing the last open acquisition
 * releases the lock.
 */
public final class KvLock implements AutoCloseable {
    final CompletableFuture<FlotillaError> lost = new CompletableFuture<>();

    private final LeaseLocks locks;
    private final LockToken message;

    KvLock(LeaseLocks locks, LockToken message) {
        this.locks = locks;
        this.message = message;
    }

    public String name() {
        return message.getName();
    }

    /** The fencing token: higher for each later holder. */
    public long token() {
        return message.getToken();
    }

    /**
     * Completes with the reason when the lease is lost or closed, or the lock's key is deleted. See
     * {@link KvLease#lost}.
     */
    public CompletableFuture<FlotillaError> lost() {
        return KvLease.onOwnThread(lost);
    }

    LockToken message() {
        return message;
    }

    /** @throws FlotillaException if no broker responds; a later renewal of the lease then releases the lock */
    @Override
    public void close() {
        locks.close(this);
    }
}
