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
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A lease that a background thread renews until it is closed or lost. Thread-safe. Closing it revokes the lease. */
public final class KvLease implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KvLease.class);

    private final Kv kv;
    private final long id;
    private final long ttlNanos;
    private final Thread renewer;
    private final CompletableFuture<FlotillaError> lost = new CompletableFuture<>();

    /** By token. */
    private final Map<Long, KvLock> locks = new ConcurrentHashMap<>();

    /** How many calls for a lock have started and ended. Any other lock that the lease holds is unwanted. */
    private final AtomicLong acquiresStarted = new AtomicLong();

    private final AtomicLong acquiresEnded = new AtomicLong();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** When the last successful grant or renewal was sent. The store's leader counts from a later time. */
    private volatile long renewedNanos;

    KvLease(Kv kv, GrantLeaseResponse granted, long sentNanos) {
        this.kv = kv;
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
        long ended = acquiresEnded.get();
        List<KvLock> held = List.copyOf(locks.values());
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
        for (KvLock lock : held) {
            if (!response.getLocksList().contains(lock.message()) && locks.remove(lock.token(), lock)) {
                lock.lost.complete(FlotillaError.notApplied(
                        ErrorCode.LEASE_NOT_FOUND, "the key of lock '" + lock.name() + "' was deleted"));
            }
        }
        if (acquiresStarted.get() == ended) {
            response.getLocksList().stream()
                    .filter(lock -> !locks.containsKey(lock.getToken()))
                    .findFirst()
                    .ifPresent(this::releaseUnwanted);
        }
    }

    /** Releases a lock whose acquisition or release has failed. If this fails too, the next renewal tries again. */
    private void releaseUnwanted(LockToken lock) {
        try {
            kv.calls.call(
                    KvCalls.UNLOCK,
                    () -> UnlockRequest.newBuilder().setLock(lock).build(),
                    ttlNanos / 5,
                    renewedNanos + ttlNanos / 3);
        } catch (FlotillaException e) {
            LOG.debug("Failed to release lock {}: {}", lock.getName(), e.error());
        }
    }

    private void onLost(FlotillaError reason) {
        lost.complete(reason);
        locks.values().forEach(lock -> lock.lost.complete(lost.join()));
    }

    /** Throws if the lease is lost. */
    void check() {
        if (lost.isDone()) {
            throw lost.join().exception();
        }
    }

    Optional<KvLock> acquire(Supplier<Optional<LockToken>> call) {
        acquiresStarted.incrementAndGet();
        try {
            Optional<KvLock> lock =
                    call.get().map(token -> locks.computeIfAbsent(token.getToken(), absent -> new KvLock(this, token)));
            check();
            return lock;
        } finally {
            acquiresEnded.incrementAndGet();
        }
    }

    void unlock(KvLock lock) {
        if (locks.remove(lock.token(), lock) && !closed.get()) {
            kv.unlock(lock.message());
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
