package io.flotilla.client.internal.batch;

import io.flotilla.client.internal.batch.ProduceTransport.Identity;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Requests producer ids from the brokers in rotation. Owned by the producer's loop. */
final class ProducerIds implements ProduceTransport.IdentityListener {
    private static final long REQUEST_TIMEOUT_MS = 2_000;
    private static final long NOT_DUE = -1;

    private final ProduceTransport transport;
    private final Backoff backoff;
    private @Nullable Identity current;
    private @Nullable FlotillaError lastError;
    private boolean requested;
    private int ring;
    private long notBeforeNanos = Long.MIN_VALUE;
    private long pauseNanos = NOT_DUE;

    ProducerIds(ProduceTransport transport, Backoff backoff) {
        this.transport = transport;
        this.backoff = backoff;
    }

    /** The producer id for partitions that need one; null until it is allocated. */
    @Nullable
    Identity current() {
        return current;
    }

    /** The error of the last request; null if it did not fail. */
    @Nullable
    FlotillaError lastError() {
        return lastError;
    }

    /** Ensures that {@link #current} no longer returns this id. */
    void retire(Identity used) {
        if (used.equals(current)) {
            current = null;
        }
    }

    /** Requests a producer id if there is none. Returns nanoseconds until the next attempt. */
    long request(long nowNanos, List<Endpoint> brokers) {
        if (pauseNanos != NOT_DUE) {
            notBeforeNanos = nowNanos + pauseNanos;
            pauseNanos = NOT_DUE;
        }
        if (current != null || requested || brokers.isEmpty()) {
            return Long.MAX_VALUE;
        }
        if (nowNanos < notBeforeNanos) {
            return notBeforeNanos - nowNanos;
        }
        requested = true;
        transport.initProducer(brokers.get(Math.floorMod(ring++, brokers.size())), REQUEST_TIMEOUT_MS, this);
        return Long.MAX_VALUE;
    }

    @Override
    public void allocated(Identity identity) {
        requested = false;
        lastError = null;
        current = identity;
        backoff.reset();
    }

    @Override
    public void failed(FlotillaError error) {
        requested = false;
        lastError = error;
        pauseNanos = backoff.nextNanos(error);
    }
}
