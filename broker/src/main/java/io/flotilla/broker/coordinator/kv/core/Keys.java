package io.flotilla.broker.coordinator.kv.core;

import io.flotilla.model.coordinator.QuotaUsage;
import io.flotilla.proto.internal.v1.LockGrant;
import io.flotilla.proto.v1.KeyEvent;
import io.flotilla.proto.v1.KeyValue;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The current keys, indexed by lease and by lock. */
public final class Keys {
    /** The heap of a key's objects and index entries, besides its name and value. */
    private static final int ENTRY_BYTES = 256;

    final NavigableMap<String, KeyValue> byName = new TreeMap<>();

    /** The part of {@link #byName} that is in the queues of locks. */
    final NavigableMap<String, KeyValue> lockEntries = new TreeMap<>();

    /** By the key of a lock's holder. A grant below feature level 18 has none. */
    final Map<String, LockGrant> grants = new TreeMap<>();

    private final Map<Long, NavigableSet<String>> byLease = new TreeMap<>();

    /** By lock name: the tokens by lease, and in order. */
    private final Map<String, LockQueue> locks = new TreeMap<>();

    /** The last writer of each key, unless it has no owner. */
    private final Map<String, Long> owners = new TreeMap<>();

    QuotaUsage<Long> usage;
    private long lockBytes;

    private record LockQueue(NavigableMap<Long, Long> tokenByLease, NavigableSet<Long> tokens) {}

    Keys(long bytesMax) {
        this.usage = QuotaUsage.singleThreaded(bytesMax);
    }

    /** Appends a revision, so that later revisions sort later. */
    static String sequential(String prefix, long revision) {
        String digits = Long.toString(revision);
        return prefix + "0".repeat(KvLimits.SEQUENCE_DIGITS - digits.length()) + digits;
    }

    /** The key of a place in a lock's queue. */
    public static String lockKey(String name, long token) {
        return sequential(name + "/", token);
    }

    static String lockName(String lockKey) {
        return lockKey.substring(0, lockKey.length() - KvLimits.SEQUENCE_DIGITS - 1);
    }

    /** The name in the request that created the entry: without the suffix of a lock or a sequential put. */
    static String requestedName(KeyValue entry) {
        String key = entry.getKey();
        if (entry.getLock()) {
            return lockName(key);
        }
        int end = key.length() - KvLimits.SEQUENCE_DIGITS;
        return end > 0 && key.endsWith(sequential("", entry.getCreateRevision())) ? key.substring(0, end) : key;
    }

    static long heapBytes(@Nullable KeyValue entry) {
        return entry == null
                ? 0
                : (entry.getLock() ? 3L : 1L)
                                * (ENTRY_BYTES + 2L * entry.getKey().length())
                        + entry.getValue().size();
    }

    long heapBytes() {
        return usage.total();
    }

    long ownerOf(String key) {
        return owners.getOrDefault(key, QuotaUsage.NO_OWNER);
    }

    long lockHeapBytes() {
        return lockBytes;
    }

    /** Returns the entry that the event has replaced. */
    @Nullable
    KeyValue apply(KeyEvent event, long owner) {
        KeyValue entry = event.getEntry();
        KeyValue previous = event.getDeleted() ? byName.remove(entry.getKey()) : byName.put(entry.getKey(), entry);
        if (previous != null) {
            unindex(previous);
        }
        if (event.getDeleted()) {
            grants.remove(entry.getKey());
        } else {
            index(entry, owner);
        }
        return previous;
    }

    private void index(KeyValue entry, long owner) {
        usage.add(owner, heapBytes(entry));
        if (owner != QuotaUsage.NO_OWNER) {
            owners.put(entry.getKey(), owner);
        }
        if (entry.getLease() != 0) {
            byLease.computeIfAbsent(entry.getLease(), lease -> new TreeSet<>()).add(entry.getKey());
        }
        if (entry.getLock()) {
            lockBytes += heapBytes(entry);
            lockEntries.put(entry.getKey(), entry);
            LockQueue queue = locks.computeIfAbsent(
                    lockName(entry.getKey()), name -> new LockQueue(new TreeMap<>(), new TreeSet<>()));
            queue.tokenByLease().put(entry.getLease(), entry.getCreateRevision());
            queue.tokens().add(entry.getCreateRevision());
        }
    }

    private void unindex(KeyValue entry) {
        usage.add(ownerOf(entry.getKey()), -heapBytes(entry));
        owners.remove(entry.getKey());
        byLease.computeIfPresent(
                entry.getLease(), (lease, keys) -> keys.remove(entry.getKey()) && keys.isEmpty() ? null : keys);
        if (entry.getLock()) {
            lockBytes -= heapBytes(entry);
            lockEntries.remove(entry.getKey());
            locks.computeIfPresent(lockName(entry.getKey()), (name, queue) -> {
                queue.tokenByLease().remove(entry.getLease());
                queue.tokens().remove(entry.getCreateRevision());
                return queue.tokens().isEmpty() ? null : queue;
            });
        }
    }

    NavigableSet<String> ofLease(long lease) {
        return byLease.getOrDefault(lease, Collections.emptyNavigableSet());
    }

    /** The token that holds the lock; 0 if it is free. */
    long holder(String lock) {
        LockQueue queue = locks.get(lock);
        return queue == null ? 0 : queue.tokens().first();
    }

    /** Whether a place in a lock's queue is the first. */
    boolean holds(String lockKey) {
        String lock = lockName(lockKey);
        return lockKey.equals(lockKey(lock, holder(lock)));
    }

    /** The keys of the lock's queue, in order. */
    Stream<String> places(String lock) {
        LockQueue queue = locks.get(lock);
        return queue == null ? Stream.of() : queue.tokens().stream().map(token -> lockKey(lock, token));
    }

    /** The lease's token in the lock's queue; 0 if it has none. */
    long token(String lock, long lease) {
        LockQueue queue = locks.get(lock);
        return queue == null ? 0 : queue.tokenByLease().getOrDefault(lease, 0L);
    }
}
