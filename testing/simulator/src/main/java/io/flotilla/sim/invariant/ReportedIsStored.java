package io.flotilla.sim.invariant;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.TopicImage;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;

/**
 * On {@code synced} topics, an offset that a follower reports or a leader commits is already durable on that replica.
 * The recovery point covers it too, or recovery would mistake corruption below it for a torn write (R19). Both are
 * checked against the simulated disk, independently of the log's own state.
 */
public final class ReportedIsStored implements Predicate, RunObserver {
    private final ClusterView cluster;

    public ReportedIsStored(ClusterView cluster) {
        this.cluster = cluster;
    }

    @Override
    public void reported(NodeView node, PartitionId partition, int leaderEpoch, long offset) {
        boolean synced = node.applied()
                .topics()
                .withId(partition.topic()) // the durability of a deleted topic is unknown
                .map(TopicImage::settings)
                .filter(settings -> settings.durability() == Durability.SYNCED)
                .isPresent();
        node.replica(partition)
                .filter(replica -> synced)
                .ifPresent(replica -> verify(replica, offset, "reports in epoch " + leaderEpoch));
    }

    @Override
    public void committed(ReplicaView leader, long from, long to) {
        if (leader.durability() == Durability.SYNCED) {
            verify(leader, to, "commits as leader");
        }
    }

    /** Offsets below the log start count as durable, because a log that was reset has no files for them. */
    private void verify(ReplicaView replica, long offset, String what) {
        if (cluster.losses().isDestroyed(replica.node().id(), replica.partition())
                || !cluster.losses().mustKeep(replica.partition())) {
            return;
        }
        long logStart = replica.log().map(PartitionLog::logStart).orElse(0L);
        long stored = Math.max(logStart, replica.surviving().end());
        check(
                offset <= stored,
                "broker %d %s all below %d of %s; only offsets below %d are durable",
                replica.node().id(),
                what,
                offset,
                replica.partition(),
                stored);
        replica.recoveryPoint()
                .ifPresent(recoveryPoint -> check(
                        offset <= Math.max(logStart, recoveryPoint),
                        "broker %d %s all below %d of %s; its recovery point on disk is %d",
                        replica.node().id(),
                        what,
                        offset,
                        replica.partition(),
                        recoveryPoint));
    }
}
