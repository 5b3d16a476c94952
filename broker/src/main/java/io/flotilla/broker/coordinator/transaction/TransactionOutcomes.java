package io.flotilla.broker.coordinator.transaction;

import io.flotilla.broker.coordinator.transaction.core.EndedTransaction;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the transactions that a broker's coordinator has ended. Thread-safe. */
public final class TransactionOutcomes {
    private final AtomicLong commits = new AtomicLong();
    private final Map<Cause, Long> aborts = new ConcurrentHashMap<>();

    /** What ended a transaction. */
    public enum Cause {
        /** Its producer's request. */
        PRODUCER,
        /** A new producer with the same id, or an administrator. */
        FENCED,
        TIMEOUT
    }

    void add(EndedTransaction ended, Cause cause) {
        if (ended.committed()) {
            commits.incrementAndGet();
        } else {
            aborts.merge(cause, 1L, Long::sum);
        }
    }

    public long commits() {
        return commits.get();
    }

    public long aborts(Cause cause) {
        return aborts.getOrDefault(cause, 0L);
    }
}
