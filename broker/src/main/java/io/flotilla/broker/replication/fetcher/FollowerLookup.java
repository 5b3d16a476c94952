package io.flotilla.broker.replication.fetcher;

import io.flotilla.broker.replication.partition.replication.FollowerPartition;
import io.flotilla.model.id.PartitionId;
import java.util.Optional;

/** Looks up the replicas on this broker. Thread-safe. */
@FunctionalInterface
public interface FollowerLookup {
    Optional<FollowerPartition> find(PartitionId partition);
}
