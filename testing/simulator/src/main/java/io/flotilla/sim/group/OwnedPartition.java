package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;

/** A member's position in one assigned partition. Confined to the member's thread. */
final class OwnedPartition {
    final PartitionId id;
    long generation;
    /** The next offset to read; {@link GroupHistory#NONE} until it is known. */
    long position = GroupHistory.NONE;

    long committed = GroupHistory.NONE;
    boolean revoking;

    OwnedPartition(PartitionId id) {
        this.id = id;
    }
}
