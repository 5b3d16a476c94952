package io.flotilla.gateway.consume;

import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.gateway.stream.ConsumeMemory;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.time.Clock;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The newest chunks of the partitions that several streams read, so that the first stream encodes them for all. Each
 * isolation level has its own. A stream holds a chunk only while it copies from it, so a stalled one pins none.
 * Thread-safe.
 */
final class SharedChunks {
    static final int PARTITION_BYTES_MAX = 4 << 20;

    /** An older chunk is dropped when the next is added, or a cursor checks its partition. */
    static final long RETENTION_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ConsumeMemory memory;
    private final Clock clock;
    private final Map<Key, Tail> tails = new ConcurrentHashMap<>();

    private record Key(PartitionId partition, boolean readCommitted) {}

    /** @param source the view that the chunk was read from */
    private record Entry(RecordChunk chunk, LogView source, MemoryPool.Lease lease, long addedNanos) {}

    /** @param memory a chunk is not shared if its pool is full, or the budget has nothing to spare */
    SharedChunks(ConsumeMemory memory, Clock clock) {
        this.memory = memory;
        this.clock = clock;
    }

    /** Registers a cursor, which closes the result once. */
    Tail open(PartitionId partition, boolean readCommitted) {
        return Objects.requireNonNull(tails.compute(new Key(partition, readCommitted), (key, known) -> {
            Tail tail = known == null ? new Tail(key) : known;
            tail.cursors.incrementAndGet();
            return tail;
        }));
    }

    /** The chunks of one partition at one isolation level. They may overlap. */
    final class Tail {
        private final Key key;
        private final AtomicInteger cursors = new AtomicInteger();

        /** By start offset. */
        private final TreeMap<Long, Entry> entries = new TreeMap<>();

        private long heapBytes;

        private Tail(Key key) {
            this.key = key;
        }

        /** A chunk that has this offset, and that equals what reading the log would give. */
        synchronized @Nullable RecordChunk find(CommittedLog log, long offset) {
            Map.Entry<Long, Entry> floor = entries.floorEntry(offset);
            if (floor == null) {
                return null;
            }
            Entry entry = floor.getValue();
            if (!entry.source().readsLike(log.view(), offset)) { // truncated, compacted, or another replica's log
                remove(floor.getKey());
                return null;
            }
            long end = entry.chunk().endOffset();
            return offset < end && end <= log.readableEnd(key.readCommitted()) ? entry.chunk() : null;
        }

        /** Keeps a copy of a chunk that was read from the view, if another cursor may need it soon. */
        void offer(RecordChunk chunk, LogView source) {
            long start = chunk.startOffset();
            if (cursors.get() == 1 || !source.isNearEnd(chunk.endOffset(), PARTITION_BYTES_MAX)) {
                return;
            }
            MemoryPool.Lease lease = memory.shared().emptyLease();
            synchronized (this) {
                long bytes = chunk.heapBytesFrom(start);
                remove(start);
                shrinkTo(PARTITION_BYTES_MAX - bytes);
                if (memory.budget().spareBytes() >= bytes && lease.tryResize(bytes)) {
                    entries.put(start, new Entry(chunk.copyFrom(start), source, lease, clock.nanos()));
                    heapBytes += bytes;
                }
            }
        }

        void dropExpired() {
            shrinkTo(PARTITION_BYTES_MAX);
        }

        private synchronized void shrinkTo(long bytesMax) {
            long expiredNanos = clock.nanos() - RETENTION_NANOS;
            while (!entries.isEmpty()
                    && (heapBytes > bytesMax || entries.firstEntry().getValue().addedNanos() < expiredNanos)) {
                remove(entries.firstKey());
            }
        }

        private void remove(long startOffset) {
            Entry removed = entries.remove(startOffset);
            if (removed != null) {
                heapBytes -= removed.lease().bytes();
                removed.lease().release();
            }
        }

        void close() {
            if (tails.compute(key, (same, tail) -> cursors.decrementAndGet() == 0 ? null : tail) == null) {
                shrinkTo(0);
            }
        }
    }
}
