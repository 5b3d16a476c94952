package io.flotilla.broker.replication.replica;

import io.flotilla.model.id.PartitionId;

/**
 * A local log that is corrupt or missing.
 *
 * @param logRevision the replica's log revision in the metadata when the log was lost (R8)
 * @param stillEmpty it was already lost before this incarnation, and nothing has been fetched since
 */
public record LostLog(PartitionId partition, long logRevision, boolean stillEmpty) {
    public LostLog(PartitionId partition, long logRevision) {
        this(partition, logRevision, false);
    }
}
