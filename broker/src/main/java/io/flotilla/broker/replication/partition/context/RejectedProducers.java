package io.flotilla.broker.replication.partition.context;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The producers that had a batch rejected by this replica, in any role. A new producer's following batches then fail as
 * out of order rather than as from an unknown producer (R20). Thread-safe.
 */
public final class RejectedProducers {
    private final PartitionId partition;
    private final Shared shared;

    /** The rejections of all replicas of a broker. The oldest is evicted first, which only changes an error code. */
    public static final class Shared {
        /** About 1.5 MiB. */
        static final int ENTRIES_MAX = 16_384;

        private final Set<Entry> entries = new LinkedHashSet<>();

        private synchronized void add(Entry entry) {
            entries.remove(entry);
            entries.add(entry);
            if (entries.size() > ENTRIES_MAX) {
                entries.remove(entries.iterator().next());
            }
        }

        private synchronized boolean contains(Entry entry) {
            return entries.contains(entry);
        }
    }

    private record Entry(PartitionId partition, long producerId) {}

    RejectedProducers(PartitionId partition, Shared shared) {
        this.partition = partition;
        this.shared = shared;
    }

    /** Records the producer of these batches, unless they are malformed. */
    public void add(ByteBuffer batches) {
        int position = batches.position();
        if (BatchCheck.prefix(batches, position, batches.limit(), batches.remaining()) != null) {
            return;
        }
        long id = BatchView.at(batches, position).producerId();
        if (id != BatchLayout.NO_PRODUCER_ID) {
            shared.add(new Entry(partition, id));
        }
    }

    public boolean contains(long producerId) {
        return shared.contains(new Entry(partition, producerId));
    }
}
