package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import java.util.Optional;

/**
 * A replica's log below its high watermark equals the committed history, and is never truncated, unless faults have
 * exceeded the topic's durability guarantee.
 */
public final class CommittedImmutable implements Predicate, RunObserver {
    private final ClusterView cluster;
    private final HistoryComparator comparator = new HistoryComparator();

    public CommittedImmutable(ClusterView cluster) {
        this.cluster = cluster;
    }

    @Override
    public void truncated(ReplicaView replica, long from, long to, long watermark) {
        check(
                to >= watermark || mayDrop(replica.node(), replica.partition()),
                "broker %d truncates %s from %d to %d, below its high watermark %d",
                replica.node().id(),
                replica.partition(),
                from,
                to,
                watermark);
    }

    /** Catches a truncation below a high watermark that rose in the same event, which later checks would miss. */
    @Override
    public void droppedCommitted(NodeView node, PartitionId partition, long from, long watermark) {
        check(
                mayDrop(node, partition),
                "broker %d truncates %s to %d, below its high watermark %d",
                node.id(),
                partition,
                from,
                watermark);
    }

    private boolean mayDrop(NodeView node, PartitionId partition) {
        return !cluster.losses().mustKeep(partition) || cluster.losses().isDestroyed(node.id(), partition);
    }

    @Override
    public void wholeLogs(ClusterView view) {
        for (PartitionId partition : view.partitions()) {
            if (view.losses().mustKeep(partition)) {
                view.replicas(partition).stream()
                        .filter(replica ->
                                !view.losses().isDestroyed(replica.node().id(), partition))
                        .forEach(replica -> verify(replica, view.histories().of(partition)));
            }
        }
    }

    private void verify(ReplicaView replica, PartitionHistory history) {
        Optional<PartitionStatus> status = replica.status().filter(CommittedImmutable::isActive);
        if (status.isEmpty() || replica.node().frozen()) {
            return;
        }
        long known = Math.min(status.get().highWatermark(), history.trueHighWatermark());
        comparator
                .verify(replica, replica.stored(), history, known)
                .ifPresent(batch -> check(
                        false,
                        "broker %d holds %s of %s below its high watermark, but the committed batch is %s",
                        replica.node().id(),
                        batch,
                        replica.partition(),
                        history.committed().get(batch.baseOffset())));
    }

    private static boolean isActive(PartitionStatus status) {
        return status.role() == PartitionStatus.Role.LEADER || status.role() == PartitionStatus.Role.FOLLOWER;
    }
}
