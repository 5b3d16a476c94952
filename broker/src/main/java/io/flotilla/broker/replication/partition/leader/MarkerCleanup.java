package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.isr.ReplicaView;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.storage.CompactionState;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the offset below which the replicas of a compacted partition may remove transaction markers. Every assigned
 * replica must have cleaned that far, in sync or not: one that still has a transaction's batches could otherwise never
 * learn their outcome. One per leader epoch; loop thread only.
 */
final class MarkerCleanup {
    private final PartitionContext context;
    private final LeaderState leader;
    /** The cleaned offset in each follower's last fetch. */
    private final Map<Integer, Long> cleanedOffsets = new TreeMap<>();

    MarkerCleanup(PartitionContext context, LeaderState leader) {
        this.context = context;
        this.leader = leader;
    }

    void onFetch(int brokerId, long cleanedOffset) {
        cleanedOffsets.put(brokerId, cleanedOffset);
    }

    void advance() {
        CompactionState compaction = context.log().compaction();
        long lowest = compaction.cleanedOffset();
        if (lowest > compaction.markerCleanupOffset()) {
            for (ReplicaView replica : leader.committed().replicas()) {
                if (replica.brokerId() != context.services().brokerId()) {
                    lowest = Math.min(lowest, cleanedOffsets.getOrDefault(replica.brokerId(), 0L));
                }
            }
            compaction.advanceMarkerCleanup(lowest);
        }
    }
}
