package io.flotilla.broker.remote.store;

import io.flotilla.model.retry.Backoff;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * While the whole store fails, sends it one read at a time, with a backoff, and fails the others with its last error. A
 * missing or corrupt object shows that the store works. Thread-safe.
 */
public final class ReadBackoffStore extends ForwardingStore {
    /** This many objects must fail in a row, so that one which is archived or forbidden slows no other. */
    static final int FAILED_OBJECTS = 3;

    private final Clock clock;
    private final Backoff backoff = new Backoff(new Backoff.Limits(500, 5_000));

    /** Since the last response; at most {@link #FAILED_OBJECTS}. */
    private final Set<String> failedKeys = new TreeSet<>();

    /** Null unless the store counts as failing. */
    private @Nullable ObjectStoreException lastFailure;

    private long retryNanos;
    private boolean probing;

    public ReadBackoffStore(ObjectStore store, Clock clock) {
        super(store);
        this.clock = clock;
    }

    @Override
    public <T> CompletableFuture<T> get(String key, long position, long length, Reader<T> reader) {
        boolean probe;
        synchronized (this) {
            ObjectStoreException last = lastFailure;
            if (last != null && (probing || clock.nanos() - retryNanos < 0)) {
                String message = "waiting for the store to recover, after: " + last.getMessage();
                return CompletableFuture.failedFuture(new ObjectStoreException(last.kind(), message, last));
            }
            probe = last != null;
            probing |= probe;
        }
        return super.get(key, position, length, reader).whenComplete((value, failure) -> onEnd(key, probe, failure));
    }

    private synchronized void onEnd(String key, boolean probe, @Nullable Throwable failure) {
        probing &= !probe;
        if (failure == null
                || !(StatusErrors.unwrap(failure) instanceof ObjectStoreException e)
                || e.kind() != ObjectStoreException.Kind.UNAVAILABLE) {
            failedKeys.clear();
            lastFailure = null;
            backoff.reset();
            return;
        }
        if (failedKeys.size() < FAILED_OBJECTS) {
            failedKeys.add(key);
        }
        // Reads that were already running belong to the same failure.
        if (failedKeys.size() == FAILED_OBJECTS && (probe || lastFailure == null)) {
            lastFailure = e;
            retryNanos = clock.nanos() + backoff.nextNanos();
        }
    }
}
