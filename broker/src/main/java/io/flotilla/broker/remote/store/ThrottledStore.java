package io.flotilla.broker.remote.store;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.time.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Limits the average rate of uploads, by delaying each for the size of the one before it. A delayed upload has no
 * thread, connection or timeout yet, and objects outside the two limited folders never wait. Thread-safe.
 */
public final class ThrottledStore extends ForwardingStore {
    private final ControlLoop loop;
    private final Clock clock;
    private final Limit tiering;
    private final Limit backup;
    private final LongAdder delayedNanos = new LongAdder();

    /** In bytes per second, at least 1. */
    public record Rates(long tiering, long backup) {
        public static final Rates UNLIMITED = new Rates(Long.MAX_VALUE, Long.MAX_VALUE);
    }

    public ThrottledStore(ObjectStore store, Rates rates, ControlLoop loop, Clock clock) {
        super(store);
        this.loop = loop;
        this.clock = clock;
        this.tiering = new Limit(rates.tiering(), clock.nanos());
        this.backup = new Limit(rates.backup(), clock.nanos());
    }

    /** The sum over all uploads. */
    public long delayedMs() {
        return TimeUnit.NANOSECONDS.toMillis(delayedNanos.sum());
    }

    @Override
    public CompletableFuture<@Nullable Void> put(String key, long sizeBytes, Content content) {
        long delayNanos = delayNanos(key, sizeBytes);
        if (delayNanos == 0) {
            return super.put(key, sizeBytes, content);
        }
        delayedNanos.add(delayNanos);
        var due = new CompletableFuture<Boolean>();
        loop.after(delayNanos, () -> due.complete(true));
        return due.thenCompose(started -> super.put(key, sizeBytes, content));
    }

    private long delayNanos(String key, long sizeBytes) {
        ObjectKeys keys = ObjectKeys.containing(key).orElse(null);
        if (keys != null && key.startsWith(keys.logs())) {
            return tiering.reserve(sizeBytes, clock.nanos());
        }
        return keys != null && key.startsWith(keys.backup()) ? backup.reserve(sizeBytes, clock.nanos()) : 0;
    }

    private static final class Limit {
        private final long bytesPerSecond;

        /** When the next upload may start. The callers' bounds on their uploads in flight also bound this. */
        private long freeNanos;

        Limit(long bytesPerSecond, long nowNanos) {
            this.bytesPerSecond = bytesPerSecond;
            this.freeNanos = nowNanos;
        }

        synchronized long reserve(long sizeBytes, long nowNanos) {
            if (bytesPerSecond == Long.MAX_VALUE) {
                return 0;
            }
            long delayNanos = Math.max(0, freeNanos - nowNanos);
            freeNanos = nowNanos + delayNanos + (long) (1e9 * sizeBytes / bytesPerSecond);
            return delayNanos;
        }
    }
}
