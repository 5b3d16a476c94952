package io.flotilla.broker.storage.segment;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Bounds the heap of the segment indexes in all logs of a broker (docs/design/storage-format.md). It evicts entries
 * from the largest indexes, and whole indexes that have a file. Neither does I/O, so the thread that exceeds the limit
 * restores it. Thread-safe.
 */
public final class IndexBudget {
    /** Indexes that have a file are evicted before any index gets fewer entries than this. */
    private static final int PREFERRED_ENTRIES_MIN = 1_024;

    /** No segment rolls for fewer aborted transactions than this. */
    private static final int ABORTS_TO_ROLL_MIN = 1_024;

    private final long limitBytes;
    /** Taken before the lock of a {@link CachedIndex}, which is taken before this object's. */
    private final Object evictionLock = new Object();
    /** Guarded by this. In the order in which they were loaded. */
    private final Set<CachedIndex> indexes = new LinkedHashSet<>();

    private volatile long usedBytes;
    private volatile long abortBytes;
    /** The limit, or more while aborts that have no file yet exceed it. */
    private volatile long evictAboveBytes;

    public IndexBudget(long limitBytes) {
        this.limitBytes = limitBytes;
        this.evictAboveBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public long usedBytes() {
        return usedBytes;
    }

    synchronized void charge(CachedIndex index, boolean holdsBytes, long entryDelta, long abortDelta) {
        if (holdsBytes) {
            indexes.add(index);
        } else {
            indexes.remove(index);
        }
        usedBytes += entryDelta + abortDelta;
        abortBytes += abortDelta;
        evictAboveBytes = Math.max(limitBytes, Math.min(evictAboveBytes, usedBytes + limitBytes / 8));
    }

    /** Whether this many aborts should leave the heap. Unlike index entries, they can do so only through a file. */
    boolean areTooMany(int aborts) {
        return aborts >= ABORTS_TO_ROLL_MIN && abortBytes > limitBytes / 2;
    }

    /** Restores the limit, without evicting the whole index that the caller is about to use. */
    void enforce(CachedIndex inUse) {
        if (usedBytes > evictAboveBytes) {
            synchronized (evictionLock) {
                if (usedBytes > evictAboveBytes) {
                    evict(inUse);
                    evictAboveBytes = Math.max(limitBytes, usedBytes + limitBytes / 8);
                }
            }
        }
    }

    private void evict(CachedIndex inUse) {
        List<CachedIndex> all = loaded();
        int largest = all.stream().mapToInt(CachedIndex::capacity).max().orElse(0);
        for (int entries = Integer.highestOneBit(largest); entries >= PREFERRED_ENTRIES_MIN; entries /= 2) {
            thin(all, entries);
        }
        for (CachedIndex index : all) {
            if (index != inUse && usedBytes > targetBytes()) {
                index.evictIfStored();
            }
        }
        for (int entries = PREFERRED_ENTRIES_MIN / 2; entries >= OffsetIndex.THINNED_CAPACITY_MIN; entries /= 2) {
            thin(all, entries);
        }
    }

    /** Aborts beyond their half of the limit take no entries from other logs. */
    private void thin(List<CachedIndex> all, int entries) {
        for (CachedIndex index : all) {
            if (usedBytes - Math.max(0, abortBytes - limitBytes / 2) > targetBytes()) {
                index.thinTo(entries);
            }
        }
    }

    private long targetBytes() {
        return limitBytes - limitBytes / 8;
    }

    private synchronized List<CachedIndex> loaded() {
        return List.copyOf(indexes);
    }
}
