package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.ReplicaRole;
import io.flotilla.model.error.FlotillaError;
import java.util.List;
import java.util.function.Supplier;

/**
 * The role of a replica that rejects all requests: leaderless, corrupt, offline or stopped.
 *
 * @param error built lazily, because every partition starts in this role and rarely gets a request in it
 */
record InactiveReplica(PartitionStatus.Role role, int leaderEpoch, long highWatermark, Supplier<FlotillaError> error)
        implements ReplicaRole {
    @Override
    public FlotillaError unavailableError() {
        return error.get();
    }

    @Override
    public PartitionStatus status() {
        return new PartitionStatus(role, -1, leaderEpoch, List.of(), -1, -1, -1, highWatermark, 0, 0, 0);
    }
}
