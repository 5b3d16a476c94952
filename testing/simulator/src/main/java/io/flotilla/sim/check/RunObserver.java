package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;
import java.util.List;

/**
 * Receives the events of a run as they happen, for invariants that need more than the current state. Not thread-safe.
 */
public interface RunObserver {
    /** A producer received an acknowledgement. */
    default void acked(PartitionId partition, AckedRecord record) {}

    /** A producer received an acknowledgement for acks=1. */
    default void ackedByLeader(PartitionId partition, LeaderAck ack) {}

    /** A node's process is paused until this time, or the end of its pause has moved there. */
    default void paused(int node, long untilNanos) {}

    /**
     * A consumer received a record.
     *
     * @param server the broker that served it
     * @param highWatermark from the fetch response
     */
    default void served(PartitionId partition, int server, long offset, long value, long highWatermark) {}

    /** A consumer received a batch without records for the offsets from {@code from} to before {@code to}. */
    default void skipped(PartitionId partition, int server, long from, long to) {}

    /**
     * A consumer that had received everything below the position got OFFSET_OUT_OF_RANGE.
     *
     * @param server the leader as the consumer last knew it
     */
    default void outOfRange(PartitionId partition, int server, long position) {}

    /**
     * A consumer received the latest offset; {@code ackedEnd} is the end of the stable records acked before it asked.
     */
    default void latestOffsetReturned(PartitionId partition, int server, long end, long ackedEnd) {}

    /** A leader received a request to delete the records below the offset. */
    default void deleting(PartitionId partition, long below) {}

    /** A DeleteRecords request succeeded: the records below the offset are permanently deleted. */
    default void deleted(PartitionId partition, long below) {}

    /** A follower reported to its leader that it holds all offsets below this one, fsynced if the topic is synced. */
    default void reported(NodeView node, PartitionId partition, int leaderEpoch, long offset) {}

    /**
     * A leader that does not yet know that it was deposed advanced its high watermark. This can be correct: if it was
     * the only in-sync replica, no other can be elected.
     */
    default void committedByDeposedLeader(ReplicaView leader, long to) {}

    /** The current leader, according to the committed metadata, advanced its high watermark. */
    default void committed(ReplicaView leader, long from, long to) {}

    /**
     * A replica's log end decreased, by a truncation or a reset of the log.
     *
     * @param watermark its high watermark before the truncation, or {@code to} if the log held no record below that
     */
    default void truncated(ReplicaView replica, long from, long to, long watermark) {}

    /** A replica reported that it is truncating to {@code from}, below its high watermark. */
    default void droppedCommitted(NodeView node, PartitionId partition, long from, long watermark) {}

    /** The controller has committed the election of a partition leader. */
    default void elected(PartitionId partition, Election election) {}

    /** A node's process is about to end, possibly within an event; this is the last chance to read its state. */
    default void ending(NodeView node) {}

    /**
     * A node's process ended uncleanly. On {@code replicated} topics this counts as a loss even without a power
     * failure, because the restarted broker cannot tell the difference (KIP-966).
     */
    default void ended(NodeView node, boolean powerLost) {}

    /** A log directory failed on a running node; its logs count as lost (R6). */
    default void directoryFailed(NodeView node, List<PartitionId> partitions) {}
}
