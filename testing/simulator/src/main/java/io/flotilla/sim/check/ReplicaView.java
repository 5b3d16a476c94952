package io.flotilla.sim.check;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import java.util.Optional;
import java.util.OptionalLong;

/** A read-only view of one replica: its in-memory state and its files. If the node is down, it has only files. */
public interface ReplicaView {
    NodeView node();

    PartitionId partition();

    /** The topic's durability in the committed metadata. */
    Durability durability();

    /** The status that the partition last published; empty if it is not running. */
    Optional<PartitionStatus> status();

    /** The leader's state, with its ISR, maximal ISR, follower offsets and high watermark. Empty unless it leads. */
    Optional<LeaderState> leadership();

    /** Whether it leads, and the committed metadata confirms this incarnation as leader in this epoch. */
    boolean leadsByController();

    /** The open log; empty if the partition is not running. */
    Optional<PartitionLog> log();

    /** The batches in its files, including unsynced ones: the log that would survive a kill -9. */
    StoredLog stored();

    /** The batches that are certain to survive a power loss now. */
    StoredLog surviving();

    /** The recovery point on disk; empty if the log has no files, or its directory has no commit journal yet. */
    OptionalLong recoveryPoint();
}
