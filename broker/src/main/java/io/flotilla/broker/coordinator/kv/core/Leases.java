package io.flotilla.broker.coordinator.kv.core;

import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.proto.internal.v1.StoredLease;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/** The current leases and their deadlines. Deadlines are not stored: each load restarts them. */
final class Leases {
    final NavigableMap<Long, StoredLease> byId = new TreeMap<>();

    /** By principal. */
    final QuotaUsage<String> usage;

    private final Map<Long, Deadline> deadlines = new TreeMap<>();
    private final NavigableSet<Deadline> byDeadline =
            new TreeSet<>(Comparator.comparingLong(Deadline::nanos).thenComparingLong(Deadline::lease));

    private record Deadline(long nanos, long lease) {}

    Leases(long countMax) {
        this.usage = QuotaUsage.singleThreaded(countMax);
    }

    void add(StoredLease lease) {
        if (byId.put(lease.getId(), lease) == null) {
            usage.add(lease.getPrincipal(), 1);
        }
    }

    /** Throws a FlotillaException unless the lease exists and the caller may use it. */
    StoredLease require(long id, KvCaller caller) {
        StoredLease lease = byId.get(id);
        if (lease == null) {
            throw KvLimits.error(
                    ErrorCode.LEASE_NOT_FOUND,
                    "lease " + id + " has expired or was revoked, and with it its keys and locks; grant a new one");
        } else if (!caller.superUser() && !lease.getPrincipal().equals(caller.principal())) {
            throw KvLimits.error(
                    ErrorCode.KEY_AUTHORIZATION_FAILED,
                    "lease " + id + " belongs to another principal; grant your own");
        }
        return lease;
    }

    void restart(StoredLease lease, long nowNanos) {
        var deadline = new Deadline(nowNanos + TimeUnit.MILLISECONDS.toNanos(lease.getTtlMs()), lease.getId());
        cancel(lease.getId());
        deadlines.put(lease.getId(), deadline);
        byDeadline.add(deadline);
    }

    void remove(long id) {
        StoredLease lease = byId.remove(id);
        if (lease != null) {
            usage.add(lease.getPrincipal(), -1);
        }
        cancel(id);
    }

    private void cancel(long id) {
        Deadline deadline = deadlines.remove(id);
        if (deadline != null) {
            byDeadline.remove(deadline);
        }
    }

    /** Long.MAX_VALUE if there is no lease. */
    long nextDeadlineNanos() {
        return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().nanos();
    }

    long nextToExpire() {
        return byDeadline.first().lease();
    }
}
