package io.flotilla.broker.replication.partition.replication;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Generates follower session ids that are unique across all logs of one broker process, because a leader treats a new
 * session whose id is not greater than the last as stale. Thread-safe.
 */
public final class ReplicaSessionIds implements LongSupplier {
    private final AtomicLong last = new AtomicLong();

    /** The next session; the first is 1. */
    @Override
    public long getAsLong() {
        return last.incrementAndGet();
    }
}
