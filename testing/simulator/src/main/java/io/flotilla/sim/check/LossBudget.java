package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;

/**
 * Tracks the data that faults have destroyed, and which durability guarantees still hold. A {@code synced} topic
 * survives any number of crashes and the loss of at most minIsr - 1 disks at a time; a {@code replicated} one survives
 * at most minIsr - 1 unclean shutdowns at a time. Disks are replaced or corrupted only within this budget, but crashes
 * and I/O errors may exceed it. A lost disk counts until its replicas have caught up again.
 */
public interface LossBudget {
    /** Whether every acknowledged record of the partition must still exist. */
    boolean mustKeep(PartitionId partition);

    /** Whether every electable replica may be lost, so that the partition may stay offline until an operator acts. */
    boolean mayStall(PartitionId partition);

    /** Whether min.insync.replicas has stayed at 2 or more since all replicas were last in sync and intact. */
    boolean survivesOne(PartitionId partition);

    /**
     * Whether the node's replica was destroyed or corrupted, or may have lost unsynced data of a {@code replicated}
     * topic, and has not caught up since.
     */
    boolean isDestroyed(int node, PartitionId partition);

    /** Whether a disk with a replica of the partition was ever replaced or corrupted. */
    boolean isReplaced(PartitionId partition);
}
