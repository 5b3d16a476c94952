package io.flotilla.sim.group;

import io.flotilla.model.id.PartitionId;
import java.util.Set;

/** One process of a consumer group, and the faults that it can suffer. */
interface Member {
    /** The partitions that it owns and is not revoking. */
    Set<PartitionId> reads();

    boolean isAlive();

    /** Ends the process without leaving the group. */
    void kill();

    /** Pauses the whole process. */
    void freeze(long nanos);

    /** Stops processing records, but stays connected. */
    void stall(long nanos);

    /** Commits, leaves the group and ends the process. */
    void leave();
}
