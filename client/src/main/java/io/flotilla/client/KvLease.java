package io.flotilla.client;

import io.flotilla.client.internal.rpc.KvCalls;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.GrantLeaseResponse;
import io.flotilla.proto.v1.KeepAliveRequest;
import io.flotilla.proto.v1.KeepAliveResponse;
import io.flotilla.proto.v1.LockToken;
import io.flotilla.proto.v1.RevokeLeaseRequest;
import io.flotilla.proto.v1.UnlockRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A lease that a background thread renews until it is closed or lost. Thread-safe. Closing it revokes the lease. */
public final class KvLease implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KvLease.class);

    final LeaseLocks locks;

    private final Kv kv;
    private final long id;
    private final long ttlNanos;
    private final Thread renewer;
    private final CompletableFuture<FlotillaError> lost = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** When the last successful grant or renewal was sent. The store's leader counts from a later time. */
    private volatile long renewedNanos;

    KvLease(Kv kv, GrantLeaseResponse granted, long sentNanos) {
        this.kv = kv;
        this.locks = new LeaseLocks(kv.clock, this::unlock);
        this.id = granted.getLease();
        this.ttlNanos = TimeUnit.MILLISECONDS.toNanos(granted.getTtlMs());
        this.renewedNanos = sentNanos;
        this.renewer = ClientWiring.threads("flotilla-kv-lease").newThread(this::renewUntilLost);
    }

    void start() {
        renewer.start();
    }

    public long id() {
        return id;
    }

    /**
     * Completes with the reason when the lease is closed or revoked, or has not been renewed for its time to live.
     * Callbacks run on a thread of their own.
     */
    public CompletableFuture<FlotillaError> lost() {
        return onOwnThread(lost);
    }

    /** So that a callback that blocks delays neither renewals nor other callbacks. */
    static CompletableFuture<FlotillaError> onOwnThread(CompletableFuture<FlotillaError> future) {
        return future.isDone()
                ? future.copy()
                : future.thenApplyAsync(
                        reason -> reason,
                        task -> ClientWiring.threads("flotilla-kv-lost")
                                .newThread(task)
                                .start());
    }

    private void renewUntilLost() {
        try {
            while (!lost.isDone()) {
                long waitNanos = renewedNanos + ttlNanos / 3 - kv.clock.nanos();
                if (waitNanos > 0) {
                    LockSupport.parkNanos(waitNanos);
                } else {
                    renew();
                }
            }
        } catch (FlotillaException e) {
            onLost(FlotillaError.notApplied(
                    ErrorCode.LEASE_NOT_FOUND,
                    "lease " + id + " could not be renewed in time: "
                            + e.error().message()));
        } catch (IllegalStateException clientClosed) {
            onLost(FlotillaError.notApplied(ErrorCode.LEASE_NOT_FOUND, "the client of lease " + id + " was closed"));
        }
    }

    private void renew() {
        List<LockToken> held = locks.held();
        long[] sentNanos = new long[1];
        KeepAliveResponse response = kv.calls.call(
                KvCalls.KEEP_ALIVE,
                () -> {
                    sentNanos[0] = kv.clock.nanos();
                    return KeepAliveRequest.newBuilder().setLease(id).build();
                },
                Math.min(KvCalls.ATTEMPT_NANOS, ttlNanos / 5),
                renewedNanos + ttlNanos);
        renewedNanos = sentNanos[0];
        locks.onRenewed(held, response.getLocksList()).ifPresent(this::releaseUnwanted);
    }

    /** Releases a lock whose acquisition or release has failed. If this fails too, the next renewal tries again. */
    private void releaseUnwanted(LockToken lock) {
        try {
            kv.calls.call(
                    KvCalls.UNLOCK,
                    () -> UnlockRequest.newBuilder().setLock(lock).build(),
                    ttlNanos / 5,
                    renewedNanos + ttlNanos / 3);
            locks.onReleased(lock);
        } catch (FlotillaException e) {
            LOG.debug("Failed to release lock {}: {}", lock.getName(), e.error());
        }
    }

    private void onLost(FlotillaError reason) {
        lost.complete(reason);
        locks.onLeaseLost(lost.join());
    }

    /** Throws if the lease is lost. */
    void check() {
        if (lost.isDone()) {
            throw lost.join().exception();
        }
    }

    private void unlock(LockToken lock) {
        if (!closed.get()) {
            kv.unlock(lock);
        }
    }

    /** Deletes the lease's keys and releases its locks. If no broker responds in time, the lease expires instead. */
    @Override
    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        onLost(FlotillaError.notApplied(ErrorCode.LEASE_NOT_FOUND, "lease " + id + " was closed"));
        LockSupport.unpark(renewer);
        kv.forget(this);
        try {
            kv.calls.call(
                    KvCalls.REVOKE_LEASE,
                    () -> RevokeLeaseRequest.newBuilder().setLease(id).build(),
                    KvCalls.ATTEMPT_NANOS / 2,
                    kv.clock.nanos() + Math.min(ttlNanos, KvCalls.ATTEMPT_NANOS));
        } catch (FlotillaException e) {
            LOG.warn("Failed to revoke lease {}, so it will expire: {}", id, e.error());
        }
    }
}
