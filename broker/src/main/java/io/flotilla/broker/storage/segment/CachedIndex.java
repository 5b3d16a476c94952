package io.flotilla.broker.storage.segment;

import io.flotilla.model.record.BatchView;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Holds a segment's index while it is in memory, and charges it to the {@link IndexBudget}. Thread-safe; no I/O. */
final class CachedIndex {
    private volatile @Nullable OffsetIndex index;
    private volatile @Nullable IndexBudget budget;

    /** The index file covers the whole segment. */
    private boolean stored;
    /** The index file's name may belong to another segment by now. */
    private boolean pinned;

    private long entryBytes;
    private long abortBytes;

    /** Null if it was evicted. */
    @Nullable
    OffsetIndex get() {
        return index;
    }

    void set(@Nullable OffsetIndex next, boolean isStored) {
        synchronized (this) {
            stored = isStored;
            replace(next);
        }
        enforce();
    }

    /** Indexes a batch and returns the new marker bounds. Uses {@code loaded} if the index was evicted meanwhile. */
    MarkerIndex.Bounds append(
            OffsetIndex loaded, BatchView batch, int relativeOffset, int position, long newestBeforeMs) {
        MarkerIndex.Bounds bounds;
        boolean grown;
        synchronized (this) {
            var current = Objects.requireNonNullElse(index, loaded);
            current.maybeAppend(relativeOffset, position, newestBeforeMs);
            current.markers().maybeAppend(batch);
            bounds = current.markers().bounds();
            stored = false;
            grown = replace(current);
        }
        if (grown) {
            enforce();
        }
        return bounds;
    }

    /** Moves the charge to this budget, or with null releases it. */
    void chargeTo(@Nullable IndexBudget next) {
        synchronized (this) {
            charge(0, 0);
            budget = next;
            replace(index);
        }
        enforce();
    }

    /** Whether the budget could evict the index if it were known to have a file. */
    synchronized boolean awaitsFile() {
        return budget != null && !stored && entryBytes + abortBytes > 0;
    }

    synchronized void markStored() {
        stored = true;
    }

    synchronized void pin() {
        pinned = true;
    }

    synchronized void evictIfStored() {
        if (stored && !pinned) {
            replace(null);
        }
    }

    synchronized void thinTo(int entries) {
        if (index != null && index.capacity() > entries) {
            replace(index.thinnedTo(entries));
        }
    }

    int capacity() {
        var known = index;
        return known == null ? 0 : known.capacity();
    }

    boolean areTooMany(int aborts) {
        var known = budget;
        return known != null && known.areTooMany(aborts);
    }

    /** The entries that thinning always leaves are not charged: they are part of a segment's fixed cost. */
    private boolean replace(@Nullable OffsetIndex next) {
        index = next;
        return charge(
                (long) Math.max(0, capacity() - OffsetIndex.THINNED_CAPACITY_MIN) * OffsetIndex.ENTRY_BYTES,
                next == null ? 0 : next.markers().heapBytes());
    }

    /** Returns whether the charge has changed. */
    private boolean charge(long newEntryBytes, long newAbortBytes) {
        boolean changed = newEntryBytes != entryBytes || newAbortBytes != abortBytes;
        if (changed && budget != null) {
            budget.charge(
                    this, newEntryBytes + newAbortBytes > 0, newEntryBytes - entryBytes, newAbortBytes - abortBytes);
        }
        entryBytes = newEntryBytes;
        abortBytes = newAbortBytes;
        return changed;
    }

    private void enforce() {
        var known = budget;
        if (known != null) {
            known.enforce(this);
        }
    }
}
