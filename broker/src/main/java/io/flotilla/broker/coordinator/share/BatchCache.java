package io.flotilla.broker.coordinator.share;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The batches that groups with a filter have just scanned, for the other such groups of their partitions. It holds
 * nothing that depends on a group or a schema. A broker has one, which evicts the oldest batches of any partition
 * first. Thread-safe.
 */
final class BatchCache {
    /** Outlasts a round of sweeps. */
    private static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long EXPIRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Enough for a compressed batch of 1 MiB of records. No shared batch needs the {@link DecompressionLimit}. */
    private static final int BATCH_BYTES_MAX = DecompressionLimit.SMALL_BYTES_MAX;

    /** An estimate of the objects around a batch's contents. */
    private static final int ENTRY_BYTES = 400;

    private final long limitBytes;
    private final ControlLoop loop;
    private final Clock clock;

    /** How many members each partition has, if any. */
    private final Map<PartitionId, Integer> members = new ConcurrentHashMap<>();

    /** Changed under the lock. */
    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();

    /** Oldest first. Includes those that have been replaced in {@link #entries}. */
    private final Deque<Entry> byAge = new ArrayDeque<>();

    /** Of {@link #byAge}; at most the limit. */
    private long usedBytes;

    private boolean expiryScheduled;

    private record Key(PartitionId partition, long baseOffset) {}

    /** @param source the view from which the batch was read */
    private record Entry(Key key, VerifiedBatch batch, LogView source, long bytes, long addedNanos) {}

    BatchCache(long limitBytes, ControlLoop loop, Clock clock) {
        this.limitBytes = limitBytes;
        this.loop = loop;
        this.clock = clock;
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    /** The caller closes the result, once. */
    Member join(PartitionId partition) {
        members.merge(partition, 1, Integer::sum);
        return new Member(partition);
    }

    /** One group's access to the batches of a partition. Its reads may outlast {@link #close}. */
    final class Member {
        private final PartitionId partition;

        private Member(PartitionId partition) {
            this.partition = partition;
        }

        /** The batch that starts at the offset; null unless it is cached, and is what a read of the view would find. */
        @Nullable
        VerifiedBatch get(LogView view, long baseOffset) {
            Entry entry = entries.get(new Key(partition, baseOffset));
            if (entry == null || !view.isCurrent() || !entry.source().readsLike(view, baseOffset)) {
                return null;
            }
            return entry.batch();
        }

        /**
         * Returns the batch to use in place of one that was just read from the view. The first group keeps its own, so
         * one that is alone in a backlog builds no indexes.
         */
        VerifiedBatch share(LogView view, VerifiedBatch read) {
            long bytes = ENTRY_BYTES + read.sharedBytes();
            if (groups() < 2 || bytes > Math.min(limitBytes / 2, BATCH_BYTES_MAX)) {
                return read;
            }
            var key = new Key(partition, read.view().baseOffset());
            synchronized (BatchCache.this) {
                VerifiedBatch cached = get(view, key.baseOffset());
                if (cached != null) {
                    return cached;
                }
                add(new Entry(key, read.sharedCopy(), view, bytes, clock.nanos()));
                return read;
            }
        }

        /** How many members the partition has. */
        int groups() {
            return members.getOrDefault(partition, 0);
        }

        void close() {
            members.computeIfPresent(partition, (same, count) -> count == 1 ? null : count - 1);
        }
    }

    private void add(Entry entry) {
        while (usedBytes + entry.bytes() > limitBytes) {
            removeOldest();
        }
        entries.put(entry.key(), entry);
        byAge.add(entry);
        usedBytes += entry.bytes();
        scheduleExpiry();
    }

    private void removeOldest() {
        Entry oldest = byAge.remove();
        entries.remove(oldest.key(), oldest);
        usedBytes -= oldest.bytes();
    }

    private void scheduleExpiry() {
        if (!expiryScheduled && !byAge.isEmpty()) {
            expiryScheduled = true;
            loop.after(EXPIRY_INTERVAL_NANOS, this::expire);
        }
    }

    private synchronized void expire() {
        long nowNanos = clock.nanos();
        while (!byAge.isEmpty() && nowNanos - byAge.element().addedNanos() >= LIFETIME_NANOS) {
            removeOldest();
        }
        expiryScheduled = false;
        scheduleExpiry();
    }
}
