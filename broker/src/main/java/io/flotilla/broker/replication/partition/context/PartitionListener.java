package io.flotilla.broker.replication.partition.context;

import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.id.PartitionId;

/** Receives partition events for logs and metrics. Called on the loop; must not block or slow the normal path. */
public interface PartitionListener {
    /** The partition's log failed: it is offline until the broker is restarted. */
    void onOffline(PartitionId partition, DiskException cause);

    /** Corruption was found at run time and its marker is durable. The log is read-only and requests are rejected. */
    void onCorrupt(PartitionId partition, LogCorruption corruption);

    /** A follower cannot append because its disk is full. Called once, not for each retry. */
    void onDiskFull(PartitionId partition, DiskException cause);

    /** A follower truncates below its high watermark, which only an unclean election can cause. */
    void onCommittedTruncated(PartitionId partition, long offset, long highWatermark);

    /** A follower discarded an invalid response from its leader. */
    void onResponseDiscarded(PartitionId partition, String reason);

    /** Called for every request that a leader appends. */
    default void onAppended(PartitionId partition, long records, int bytes) {}

    /** Called for every fetch response that a follower appends. */
    default void onReplicated(int bytes) {}

    /** The ISR of a partition led by this broker expanded or, if negative, shrank. */
    default void onIsrResized(int growth) {}
}
