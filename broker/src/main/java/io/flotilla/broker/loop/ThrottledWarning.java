package io.flotilla.broker.loop;

import io.flotilla.model.time.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A warning that clients can trigger at any rate, logged at most once in ten seconds. Thread-safe. */
public final class ThrottledWarning {
    private static final long INTERVAL_NANOS = 10_000_000_000L;

    private final Logger log;
    private final Clock clock;
    private long nextNanos;
    private long suppressed;

    public ThrottledWarning(Class<?> source, Clock clock) {
        this.log = LoggerFactory.getLogger(source);
        this.clock = clock;
        this.nextNanos = clock.nanos();
    }

    public synchronized void warn(String message) {
        long nowNanos = clock.nanos();
        if (nowNanos - nextNanos < 0) {
            suppressed++;
            return;
        }
        log.warn("{}{}", message, suppressed == 0 ? "" : " (" + suppressed + " similar warnings suppressed)");
        suppressed = 0;
        nextNanos = nowNanos + INTERVAL_NANOS;
    }
}
