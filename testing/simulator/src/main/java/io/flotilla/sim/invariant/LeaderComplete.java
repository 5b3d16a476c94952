package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;

/** The leader's log holds every committed record, unchanged. */
public final class LeaderComplete implements Predicate {
    private final HistoryComparator comparator = new HistoryComparator();

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            if (replica.leadsByController() && cluster.losses().mustKeep(replica.partition())) {
                long needed = cluster.histories().of(replica.partition()).trueHighWatermark();
                long end = replica.status().map(PartitionStatus::logEnd).orElse(0L);
                check(
                        end >= needed,
                        "broker %d leads %s with a log that ends at %d, and %d offsets were committed",
                        replica.node().id(),
                        replica.partition(),
                        end,
                        needed);
            }
        }
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            if (cluster.losses().mustKeep(partition)) {
                cluster.replicas(partition).stream()
                        .filter(ReplicaView::leadsByController)
                        .forEach(leader -> verify(leader, cluster.histories().of(partition)));
            }
        }
    }

    private void verify(ReplicaView leader, PartitionHistory history) {
        check(
                leader.stored().logStart() <= history.localStart(),
                "broker %d leads %s with a log that begins at %d, but no deletion up to there was requested",
                leader.node().id(),
                leader.partition(),
                leader.stored().logStart());
        comparator
                .verify(leader, leader.stored(), history, history.trueHighWatermark())
                .ifPresent(batch -> check(
                        false,
                        "broker %d leads %s with %s, but the committed batch is %s",
                        leader.node().id(),
                        leader.partition(),
                        batch,
                        history.committed().get(batch.baseOffset())));
    }
}
