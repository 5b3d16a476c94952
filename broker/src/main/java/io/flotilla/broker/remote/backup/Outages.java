package io.flotilla.broker.remote.backup;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Since when no round could mark a partition. Checkpoints wait for an election or a restart. Thread-safe. */
final class Outages {
    private static final int WAIT_INTERVALS = 3;
    private static final long INTERVAL_MS_MAX = 60_000;

    private final Map<PartitionId, Long> sinceNanos = new ConcurrentHashMap<>();
    private final Clock clock;
    private final long waitNanos;

    Outages(Clock clock, long backupIntervalMs) {
        this.clock = clock;
        this.waitNanos = TimeUnit.MILLISECONDS.toNanos(WAIT_INTERVALS * Math.min(backupIntervalMs, INTERVAL_MS_MAX));
    }

    /** Forgets all other partitions. */
    void update(Collection<PartitionId> unavailable) {
        sinceNanos.keySet().retainAll(new HashSet<>(unavailable));
        unavailable.forEach(id -> sinceNanos.putIfAbsent(id, clock.nanos()));
    }

    void end(PartitionId id) {
        sinceNanos.remove(id);
    }

    boolean isLong(PartitionId id) {
        Long since = sinceNanos.get(id);
        return since != null && clock.nanos() - since >= waitNanos;
    }
}
