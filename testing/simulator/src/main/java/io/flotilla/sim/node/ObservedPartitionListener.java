package io.flotilla.sim.node;

import io.flotilla.broker.replication.partition.context.PartitionListener;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;

/**
 * Forwards partition events to the server's listener, and first reports truncations of committed records to the checks.
 *
 * @param events the server's listener
 * @param dropped called when committed records are truncated
 */
record ObservedPartitionListener(PartitionListener events, Dropped dropped) implements PartitionListener {
    /** A follower truncates its log to {@code from}, below its high watermark. */
    interface Dropped {
        void on(PartitionId partition, long from, long watermark);
    }

    @Override
    public void onOffline(PartitionId partition, DiskException cause) {
        events.onOffline(partition, cause);
    }

    @Override
    public void onCorrupt(PartitionId partition, LogCorruption corruption) {
        events.onCorrupt(partition, corruption);
    }

    @Override
    public void onDiskFull(PartitionId partition, DiskException cause) {
        events.onDiskFull(partition, cause);
    }

    @Override
    public void onCommittedTruncated(PartitionId partition, long offset, long highWatermark) {
        dropped.on(partition, offset, highWatermark);
        events.onCommittedTruncated(partition, offset, highWatermark);
    }

    @Override
    public void onResponseDiscarded(PartitionId partition, String reason) {
        events.onResponseDiscarded(partition, reason);
    }
}
