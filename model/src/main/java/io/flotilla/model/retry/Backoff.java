package io.flotilla.model.retry;

import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** Exponential backoff between the attempts of one request or connection. Not thread-safe. */
public final class Backoff {
    /** Between the nodes of a cluster. */
    public static final Limits FAST = new Limits(20, 200);

    private static final double JITTER = 0.2;
    private static final int DOUBLINGS_MAX = 30;

    private final Limits limits;
    private final DoubleSupplier random;
    private int failures;

    /** The initial and maximum delay. */
    public record Limits(long firstMs, long longestMs) {
        public Limits {
            if (firstMs < 0 || longestMs < firstMs) {
                throw new IllegalArgumentException(
                        "invalid backoff: initial " + firstMs + " ms, maximum " + longestMs + " ms");
            }
        }
    }

    /** Without jitter. */
    public Backoff(Limits limits) {
        this(limits, () -> 0);
    }

    /** @param random gives values in [0, 1) that shorten each delay by up to 20%, so that clients spread out */
    public Backoff(Limits limits, DoubleSupplier random) {
        this.limits = limits;
        this.random = random;
    }

    public void reset() {
        failures = 0;
    }

    public int failures() {
        return failures;
    }

    /** Counts a failure and returns the delay before the next attempt. */
    public long nextNanos() {
        long doubled = limits.firstMs() << Math.min(failures, DOUBLINGS_MAX);
        failures++;
        long ms = doubled < limits.firstMs() ? limits.longestMs() : Math.min(doubled, limits.longestMs());
        return (long) (TimeUnit.MILLISECONDS.toNanos(ms) * (1 - JITTER * random.getAsDouble()));
    }

    /** As {@link #nextNanos()}, but at least the retry delay that the error carries. */
    public long nextNanos(FlotillaError error) {
        return Math.max(nextNanos(), TimeUnit.MILLISECONDS.toNanos(error.retryAfterMs()));
    }
}
