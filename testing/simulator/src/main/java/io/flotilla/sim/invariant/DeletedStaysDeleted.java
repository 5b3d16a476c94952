package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;

/** No leader's log starts below an offset for which DeleteRecords has succeeded. */
public final class DeletedStaysDeleted implements Predicate {
    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            boolean applies = replica.leadsByController()
                    && cluster.losses().mustKeep(replica.partition())
                    && !cluster.losses().isDestroyed(replica.node().id(), replica.partition());
            if (applies) {
                long start = replica.status().map(PartitionStatus::logStart).orElse(Long.MAX_VALUE);
                long deleted = cluster.histories().of(replica.partition()).deletedEnd();
                check(
                        start >= deleted,
                        "broker %d leads %s with a log that begins at %d, and all below %d was deleted",
                        replica.node().id(),
                        replica.partition(),
                        start,
                        deleted);
            }
        }
    }
}
