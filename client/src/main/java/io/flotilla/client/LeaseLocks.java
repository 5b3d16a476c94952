package io.flotilla.client;

import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.LockToken;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The locks of one lease. The store gives a lease one place in a lock's queue, so the lease's threads queue here first.
 * Thread-safe; calls to the store run outside the monitor.
 */
final class LeaseLocks {
    private final Clock clock;
    private final Consumer<LockToken> unlock;

    /** By lock name; no queue is empty. Only its first claim may acquire, hold or release the lock. */
    private final Map<String, ArrayDeque<Claim>> queues = new LinkedHashMap<>();

    /**
     * By lock name: the token whose Unlock is unconfirmed. The store would return it to the next thread, and a delayed
     * Unlock would then release that thread's lock.
     */
    private final Map<String, LockToken> releasing = new LinkedHashMap<>();

    private @Nullable FlotillaError lost;

    private static final class Claim {
        final Thread thread = Thread.currentThread();

        /** The thread's open acquisitions, which have the same token. Empty unless it holds the lock. */
        final List<KvLock> open = new ArrayList<>();
    }

    /** @param unlock releases a lock in the store, or throws */
    LeaseLocks(Clock clock, Consumer<LockToken> unlock) {
        this.clock = clock;
        this.unlock = unlock;
    }

    /** @param lock acquires the lock in the store; empty at the deadline */
    Optional<KvLock> acquire(String name, long deadlineNanos, Supplier<Optional<LockToken>> lock) {
        var claim = new Claim();
        synchronized (this) {
            Claim first = first(name);
            if (first != null && first.thread.equals(claim.thread) && !first.open.isEmpty()) {
                return Optional.of(open(first, first.open.get(0).message()));
            }
            queues.computeIfAbsent(name, absent -> new ArrayDeque<>()).add(claim);
        }
        Optional<KvLock> acquired = Optional.empty();
        try {
            if (awaitTurn(name, claim, deadlineNanos)) {
                finishRelease(name);
                acquired = lock.get().map(token -> open(claim, token));
            }
            return acquired;
        } finally {
            if (acquired.isEmpty()) {
                leave(name, claim);
            }
        }
    }

    private synchronized boolean awaitTurn(String name, Claim claim, long deadlineNanos) {
        checkLease();
        while (!claim.equals(first(name))) {
            long leftNanos = deadlineNanos - clock.nanos();
            if (leftNanos <= 0) {
                return false;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw FlotillaError.notApplied(
                                ErrorCode.REQUEST_TIMED_OUT, "interrupted while waiting for lock '" + name + "'")
                        .exception();
            }
            checkLease();
        }
        return true;
    }

    private synchronized KvLock open(Claim claim, LockToken token) {
        checkLease();
        var lock = new KvLock(this, token);
        claim.open.add(lock);
        return lock;
    }

    /** Releases the lock if this is its last open acquisition. Idempotent. */
    void close(KvLock lock) {
        Claim claim;
        synchronized (this) {
            claim = first(lock.name());
            if (claim == null || !claim.open.remove(lock) || !claim.open.isEmpty()) {
                return;
            }
            releasing.put(lock.name(), lock.message());
        }
        try {
            finishRelease(lock.name());
        } finally {
            leave(lock.name(), claim);
        }
    }

    private void finishRelease(String name) {
        LockToken token;
        synchronized (this) {
            token = releasing.get(name);
        }
        if (token != null) {
            unlock.accept(token);
            onReleased(token);
        }
    }

    synchronized void onReleased(LockToken token) {
        releasing.remove(token.getName(), token);
    }

    synchronized List<LockToken> held() {
        return queues.values().stream()
                .flatMap(queue -> queue.element().open.stream().limit(1))
                .map(KvLock::message)
                .toList();
    }

    /**
     * Returns a lock whose acquisition or release has failed. The caller releases it, and calls {@link #onReleased}.
     *
     * @param heldBefore the result of {@link #held} before the renewal was sent
     * @param stored the locks that the lease holds according to the renewal
     */
    synchronized Optional<LockToken> onRenewed(List<LockToken> heldBefore, List<LockToken> stored) {
        heldBefore.stream().filter(token -> !stored.contains(token)).forEach(this::onDeleted);
        Optional<LockToken> unwanted = Stream.concat(stored.stream(), releasing.values().stream())
                .filter(token -> !queues.containsKey(token.getName()))
                .findFirst();
        return unwanted.map(token -> releasing.computeIfAbsent(token.getName(), absent -> token));
    }

    private void onDeleted(LockToken token) {
        Claim claim = first(token.getName());
        if (claim != null && !claim.open.isEmpty() && claim.open.get(0).token() == token.getToken()) {
            var reason = FlotillaError.notApplied(
                    ErrorCode.LEASE_NOT_FOUND, "the key of lock '" + token.getName() + "' was deleted");
            claim.open.forEach(lock -> lock.lost.complete(reason));
            leave(token.getName(), claim);
        }
    }

    synchronized void onLeaseLost(FlotillaError reason) {
        lost = reason;
        queues.values().forEach(queue -> queue.element().open.forEach(lock -> lock.lost.complete(reason)));
        notifyAll();
    }

    private synchronized void leave(String name, Claim claim) {
        queues.computeIfPresent(name, (same, queue) -> queue.remove(claim) && queue.isEmpty() ? null : queue);
        notifyAll();
    }

    private @Nullable Claim first(String name) {
        ArrayDeque<Claim> queue = queues.get(name);
        return queue == null ? null : queue.element();
    }

    private void checkLease() {
        if (lost != null) {
            throw lost.exception();
        }
    }
}
