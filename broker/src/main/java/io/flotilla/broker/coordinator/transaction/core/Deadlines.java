package io.flotilla.broker.coordinator.transaction.core;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** At most one monotonic deadline for each transactional id. One thread. */
final class Deadlines {
    private record Deadline(long nanos, String id) {}

    private final Map<String, Deadline> byId = new TreeMap<>();
    private final NavigableSet<Deadline> queue =
            new TreeSet<>(Comparator.comparingLong(Deadline::nanos).thenComparing(Deadline::id));

    void start(String id, long nowNanos, long timeoutMs) {
        cancel(id);
        var deadline = new Deadline(nowNanos + TimeUnit.MILLISECONDS.toNanos(timeoutMs), id);
        byId.put(id, deadline);
        queue.add(deadline);
    }

    void cancel(String id) {
        Deadline deadline = byId.remove(id);
        if (deadline != null) {
            queue.remove(deadline);
        }
    }

    /** Long.MAX_VALUE if there is none. */
    long nextNanos() {
        return queue.isEmpty() ? Long.MAX_VALUE : queue.first().nanos();
    }

    /** The id with the earliest deadline, if that has passed. It stays until it is cancelled or restarted. */
    @Nullable
    String due(long nowNanos) {
        return nextNanos() <= nowNanos ? queue.first().id() : null;
    }
}
