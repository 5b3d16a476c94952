package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;

/** A member's position in one assigned partition. Confined to the member's thread. */
final class Holding {
    final PartitionId id;
    long generation;
    /** The next offset to read; {@link GroupPage#NONE} until it is known. */
    long position = GroupPage.NONE;

    long committed = GroupPage.NONE;
    /** Whether the partition is being revoked. */
    boolean ending;

    Holding(PartitionId id) {
        this.id = id;
    }
}
