package io.flotilla.client.internal.routing;

import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Exponential backoff. Jitter shortens each delay by up to 20%, so that clients do not retry in lockstep. */
public final class Backoff {
    private static final double JITTER = 0.2;
    private static final int DOUBLINGS_MAX = 30;

    private final Limits limits;
    private final RandomGenerator random;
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

    public Backoff(Limits limits, RandomGenerator random) {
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
        return (long) (TimeUnit.MILLISECONDS.toNanos(ms) * (1 - JITTER * random.nextDouble()));
    }

    /** As {@link #nextNanos()}, but at least the retry delay that the error carries. */
    public long nextNanos(FlotillaError error) {
        return Math.max(nextNanos(), TimeUnit.MILLISECONDS.toNanos(error.retryAfterMs()));
    }
}
