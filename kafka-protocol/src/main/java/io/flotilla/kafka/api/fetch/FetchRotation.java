package io.flotilla.kafka.api.fetch;

import com.google.common.hash.Hashing;
import io.flotilla.broker.loop.memory.MemoryPool;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Orders a connection's partitions, least recently served first, for fetches that the broker's size limit cuts short.
 * Not every client rotates them, and a fixed rotation could cancel out a client's own. Used by one fetch at a time. A
 * session's own order would not help a client without a session.
 */
public final class FetchRotation {
    private static final int PARTITIONS_MAX = 10_000;

    /** The heap that an entry takes, without the topic's name. */
    private static final int ENTRY_BYTES = 224;

    private final MemoryPool.Lease lease;
    private Map<SessionPartition.Key, Long> lastServed = new HashMap<>();
    private long turn;

    /** Shuffles the partitions without an entry, so that none starves. 0 until entries have been dropped. */
    private int shuffleSeed;

    /** Whether the broker cut the last response short. If not, the next is filled in the client's order. */
    boolean active;

    private boolean closed;

    /** @param memory shared by the broker's connections */
    public FetchRotation(MemoryPool memory) {
        this.lease = memory.emptyLease();
    }

    Comparator<FetchedPartition> order() {
        return Comparator.comparingLong(partition -> rank(partition.key()));
    }

    private long rank(SessionPartition.Key key) {
        Long served = lastServed.get(key);
        if (served != null) {
            return served;
        }
        return shuffleSeed == 0
                ? 0
                : -Hashing.murmur3_32_fixed(shuffleSeed).hashInt(key.hashCode()).padToLong();
    }

    /** Records the served partitions. The first may have received more than the others, so it goes last next time. */
    synchronized void onServed(List<FetchedPartition> served) {
        long addedBytes = 0;
        for (FetchedPartition partition : served) {
            if (!lastServed.containsKey(partition.key())) {
                addedBytes += ENTRY_BYTES + partition.key().topic().name().length();
            }
        }
        if (closed
                || lastServed.size() > PARTITIONS_MAX
                || (addedBytes > 0 && !lease.tryResize(lease.bytes() + addedBytes))) {
            lastServed = new HashMap<>(); // clear() would keep the table
            lease.release();
            shuffleSeed++;
            return;
        }
        for (int i = served.size() - 1; i >= 0; i--) {
            lastServed.put(served.get(i).key(), ++turn);
        }
    }

    /** Releases the memory. A cancelled fetch may still be running on another thread. */
    public synchronized void close() {
        closed = true;
        lease.release();
    }
}
