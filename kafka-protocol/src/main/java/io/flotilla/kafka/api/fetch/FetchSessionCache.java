package io.flotilla.kafka.api.fetch;

import io.flotilla.model.time.Clock;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A broker's fetch sessions (KIP-227), with limits on the number of sessions and of partitions. As in Kafka, a session
 * stays until its client closes it or another needs its place: then one that was unused for two minutes is evicted, or
 * else the smallest that is older than two minutes, if it is smaller than the new one. Thread-safe. Most fetches lock
 * only their slot. Lock order: cache, slot.
 */
public final class FetchSessionCache {
    static final long EVICTION_NANOS = TimeUnit.MINUTES.toNanos(2);

    /** Session epochs: a full fetch that asks for a session, and one that does not. */
    static final int INITIAL_EPOCH = 0;

    static final int FINAL_EPOCH = -1;

    /** One partition is cached per this much network memory. It takes about 300 bytes, and always under 1 KiB. */
    private static final int NETWORK_BYTES_PER_PARTITION = 4 << 10;

    private static final long REORDER_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int slotsMax;
    private final long partitionsMax;
    private final Clock clock;

    /** By session id. Changed under the cache's lock. */
    private final Map<Integer, Slot> slots = new ConcurrentHashMap<>();

    /** Least recently used first, to within {@link #REORDER_NANOS}. */
    private final Set<Slot> byUse = new LinkedHashSet<>();

    /** The sessions that were older than {@link #EVICTION_NANOS} at their last use, smallest first. */
    private final NavigableSet<Slot> evictable =
            new TreeSet<>(Comparator.<Slot>comparingInt(slot -> slot.size).thenComparingInt(slot -> slot.session.id));

    private long partitions;
    private long evictions;

    /** The session of a request, or the error for the whole request. */
    record Opened(@Nullable FetchSession session, Errors error) {}

    private static final class Slot {
        final FetchSession session;
        final long createdNanos;
        volatile long usedNanos;
        long reorderedNanos;
        int size;
        int nextEpoch = 1;
        boolean inUse = true;
        boolean mature;

        Slot(FetchSession session, long nowNanos) {
            this.session = session;
            this.createdNanos = nowNanos;
            this.usedNanos = nowNanos;
            this.reorderedNanos = nowNanos - REORDER_NANOS;
            this.size = session.size();
        }
    }

    /** @param slotsMax max.incremental.fetch.session.cache.slots; 0 declines every session */
    public FetchSessionCache(int slotsMax, long partitionsMax, Clock clock) {
        this.slotsMax = slotsMax;
        this.partitionsMax = partitionsMax;
        this.clock = clock;
    }

    /** Derives the limit on cached partitions from network.memory.max.bytes. */
    public static long partitionsFor(long networkMemoryBytes) {
        return networkMemoryBytes / NETWORK_BYTES_PER_PARTITION;
    }

    public synchronized int sessions() {
        return slots.size();
    }

    public synchronized long partitions() {
        return partitions;
    }

    public long partitionsMax() {
        return partitionsMax;
    }

    public synchronized long evictions() {
        return evictions;
    }

    /**
     * Applies a request to its session, or to a new one that is not cached yet. The caller has the session to itself
     * until it calls {@link #release} or {@link #discard}.
     */
    Opened open(FetchRequestData request, boolean usesTopicIds, String principal) {
        if (request.sessionEpoch() != INITIAL_EPOCH && request.sessionEpoch() != FINAL_EPOCH) {
            Opened opened = acquire(request, usesTopicIds, principal);
            FetchSession session = opened.session();
            if (session == null) {
                return opened;
            }
            session.add(request);
            session.forget(request);
            if (session.size() > 0 && resize(session)) {
                return opened;
            }
            discard(session);
            if (session.size() > 0) {
                return new Opened(null, Errors.FETCH_SESSION_ID_NOT_FOUND);
            }
        } else if (request.sessionId() != 0) {
            close(request.sessionId(), principal);
        }
        var session = new FetchSession(principal, usesTopicIds);
        session.add(request);
        return new Opened(session, Errors.NONE);
    }

    private Opened acquire(FetchRequestData request, boolean usesTopicIds, String principal) {
        Slot slot = find(request.sessionId(), principal);
        if (slot == null) {
            return new Opened(null, Errors.FETCH_SESSION_ID_NOT_FOUND);
        }
        synchronized (slot) {
            if (slotOf(slot.session) == null) {
                return new Opened(null, Errors.FETCH_SESSION_ID_NOT_FOUND);
            }
            if (slot.inUse || slot.nextEpoch != request.sessionEpoch()) {
                return new Opened(null, Errors.INVALID_FETCH_SESSION_EPOCH);
            }
            if (slot.session.usesTopicIds != usesTopicIds) {
                return new Opened(null, Errors.FETCH_SESSION_TOPIC_ID_ERROR);
            }
            slot.inUse = true;
            slot.nextEpoch = slot.nextEpoch == Integer.MAX_VALUE ? 1 : slot.nextEpoch + 1;
        }
        slot.usedNanos = clock.nanos();
        if (slot.usedNanos - slot.reorderedNanos >= REORDER_NANOS) {
            reorder(slot);
        }
        return new Opened(slot.session, Errors.NONE);
    }

    private synchronized void reorder(Slot slot) {
        if (!byUse.remove(slot)) {
            return;
        }
        byUse.add(slot);
        slot.reorderedNanos = slot.usedNanos;
        if (!slot.mature && slot.usedNanos - slot.createdNanos > EVICTION_NANOS) {
            slot.mature = true;
            evictable.add(slot);
        }
    }

    /** Null if the session does not exist or belongs to another principal. */
    private @Nullable Slot find(int id, String principal) {
        Slot slot = slots.get(id);
        return slot != null && slot.session.principal.equals(principal) ? slot : null;
    }

    private @Nullable Slot slotOf(FetchSession session) {
        Slot slot = slots.get(session.id);
        return slot != null && slot.session == session ? slot : null;
    }

    private synchronized void close(int id, String principal) {
        Slot slot = find(id, principal);
        if (slot != null) {
            remove(slot);
        }
    }

    /** Updates the session's partition count. Returns false if the session was evicted, or no longer fits. */
    private boolean resize(FetchSession session) {
        Slot slot = slotOf(session);
        return slot != null && ((slot.size == session.size() && session.isCacheable()) || reinsert(session));
    }

    private synchronized boolean reinsert(FetchSession session) {
        Slot slot = slotOf(session);
        if (slot == null) {
            return false;
        }
        remove(slot);
        slot.size = session.size();
        if (!makeRoom(session)) {
            evictions++;
            return false;
        }
        insert(slot);
        return true;
    }

    /** Caches the session of a full fetch and gives it an id, if there is room. */
    synchronized void add(FetchSession session) {
        if (makeRoom(session)) {
            do {
                session.id = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
            } while (slots.containsKey(session.id));
            insert(new Slot(session, clock.nanos()));
        }
    }

    private boolean makeRoom(FetchSession session) {
        int size = session.size();
        if (slotsMax == 0 || size > partitionsMax || !session.isCacheable()) {
            return false;
        }
        while (slots.size() >= slotsMax || partitions + size > partitionsMax) {
            Slot victim = byUse.iterator().next();
            if (clock.nanos() - victim.usedNanos <= EVICTION_NANOS) {
                victim = evictable.isEmpty() ? null : evictable.first();
                if (victim == null || victim.size >= size || partitions - victim.size + size > partitionsMax) {
                    return false;
                }
            }
            remove(victim);
            evictions++;
        }
        return true;
    }

    private void insert(Slot slot) {
        slots.put(slot.session.id, slot);
        byUse.add(slot);
        partitions += slot.size;
        if (slot.mature) {
            evictable.add(slot);
        }
    }

    /** A session that is in use is closed when its request ends. */
    private void remove(Slot slot) {
        byUse.remove(slot);
        partitions -= slot.size;
        evictable.remove(slot);
        boolean inUse;
        synchronized (slot) {
            slots.remove(slot.session.id);
            inUse = slot.inUse;
        }
        if (!inUse) {
            slot.session.close();
        }
    }

    /** Ends a request whose response will be sent. */
    void release(FetchSession session) {
        session.endRequest();
        if (session.id == 0 || !returnToSlot(session)) {
            session.close();
        }
    }

    private boolean returnToSlot(FetchSession session) {
        Slot slot = slotOf(session);
        if (slot == null) {
            return false;
        }
        synchronized (slot) {
            slot.inUse = false;
            return slotOf(session) != null;
        }
    }

    /** Ends a request without a response, after which the client cannot continue the session. */
    void discard(FetchSession session) {
        synchronized (this) {
            Slot slot = slotOf(session);
            if (slot != null) {
                remove(slot);
            }
        }
        session.close();
    }
}
