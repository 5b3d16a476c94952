package io.flotilla.client.internal.routing;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A watch of the brokers, on another broker than the {@link MetadataFollower}'s: one that is frozen or cut off never
 * reports its own fencing. Open only while it is needed, and sends nothing meanwhile. Owned by the client's loop.
 */
final class StandbyWatch {
    /** A shorter need, such as the wait for a topic's first metadata, opens no connection. */
    static final long OPEN_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long CLOSE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long NEVER = Long.MAX_VALUE;

    private final WatchTransport transport;
    private final Supplier<List<Endpoint>> candidates;
    private final BiConsumer<Endpoint, MetadataUpdate> onUpdate;
    private final RandomGenerator random;
    private final Backoff backoff = new Backoff(new Backoff.Limits(100, 10_000));

    private @Nullable Attempt attempt;
    private boolean needed;

    /** When to open the watch if it is needed, or else to close it. */
    private long dueNanos;

    /** @param candidates called before each attempt; may be empty */
    StandbyWatch(
            WatchTransport transport,
            Supplier<List<Endpoint>> candidates,
            BiConsumer<Endpoint, MetadataUpdate> onUpdate,
            RandomGenerator random) {
        this.transport = transport;
        this.candidates = candidates;
        this.onUpdate = onUpdate;
        this.random = random;
    }

    private final class Attempt implements WatchTransport.Listener {
        private final Endpoint broker;
        private WatchTransport.Watch watch = () -> {};
        private boolean broken;

        Attempt(Endpoint broker) {
            this.broker = broker;
        }

        @Override
        public void updated(MetadataUpdate update) {
            if (update.isKeepalive()) {
                backoff.reset();
            }
            onUpdate.accept(broker, update);
        }

        @Override
        public void broken(FlotillaError error) {
            broken = true;
        }
    }

    void setNeeded(boolean value, long nowNanos) {
        if (value != needed) {
            needed = value;
            dueNanos = nowNanos + (value ? OPEN_AFTER_NANOS : CLOSE_AFTER_NANOS);
        }
    }

    /**
     * Returns nanoseconds until the next timer.
     *
     * @param primary the broker of the follower's watch
     */
    long advance(long now, @Nullable Endpoint primary) {
        if (attempt != null && (attempt.broken || attempt.broker.equals(primary))) {
            close();
            dueNanos = now + backoff.nextNanos();
        }
        if (needed == (attempt != null)) {
            return NEVER;
        } else if (dueNanos - now > 0) {
            return dueNanos - now;
        }
        close();
        List<Endpoint> brokers = needed ? candidates.get() : List.of();
        if (brokers.isEmpty()) {
            dueNanos = now + OPEN_AFTER_NANOS;
            return NEVER; // a change of the metadata advances the loop
        }
        attempt = new Attempt(brokers.get(random.nextInt(brokers.size())));
        attempt.watch = transport.openStandby(attempt.broker, attempt);
        return NEVER;
    }

    void close() {
        if (attempt != null) {
            attempt.watch.close();
            attempt = null;
        }
    }
}
