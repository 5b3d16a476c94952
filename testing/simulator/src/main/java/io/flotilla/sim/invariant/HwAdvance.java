package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.invariant.IntermediateStates.Step;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A leader's high watermark advances only to an offset that every member of its maximal ISR holds and has reported in
 * this epoch, and only while the ISR has its minimum size.
 */
public final class HwAdvance implements Predicate, RunObserver {
    /**
     * A leader's state at the last check.
     *
     * @param revision of the metadata that the node had applied
     */
    private record Seen(
            ActiveRole role, long highWatermark, CommittedPartition known, List<Integer> counted, long revision) {
        IntermediateStates.End at() {
            return new IntermediateStates.End(known, revision);
        }

        boolean belowMinIsr() {
            return known.belowMinIsr();
        }
    }

    private final Map<ReplicaId, Seen> leaders = new TreeMap<>();
    private final FollowerReports reports = new FollowerReports();

    @Override
    public void truncated(ReplicaView replica, long from, long to, long watermark) {
        reports.truncated(replica, to);
    }

    @Override
    public void reported(NodeView node, PartitionId partition, int leaderEpoch, long offset) {
        ReplicaView replica = node.replica(partition).orElse(null);
        PartitionLog log = replica == null ? null : replica.log().orElse(null);
        if (replica != null && log != null) {
            boolean synced = node.applied()
                    .topics()
                    .withId(partition.topic()) // the durability of a deleted topic is unknown
                    .filter(topic -> topic.settings().durability() == Durability.SYNCED)
                    .isPresent();
            long held = synced ? log.durableEnd() : log.logEnd();
            check(
                    offset <= held,
                    "broker %d reports %d of %s in epoch %d and holds %d",
                    node.id(),
                    offset,
                    partition,
                    leaderEpoch,
                    held);
        }
        reports.onReported(node, partition, leaderEpoch, offset);
    }

    @Override
    public void ending(NodeView node) {
        reports.recordFinal(node);
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        reports.record(changed);
        for (ReplicaView replica : changed.replicas()) {
            ActiveRole role = ActiveRole.of(replica).filter(ActiveRole::leads).orElse(null);
            LeaderState leader = replica.leadership().orElse(null);
            if (role != null && leader != null) {
                verify(cluster, replica, seen(replica, role, leader));
            }
        }
    }

    private static Seen seen(ReplicaView replica, ActiveRole role, LeaderState leader) {
        return new Seen(
                role,
                leader.highWatermark(),
                leader.committed(),
                leader.maximalIsr(),
                replica.node().applied().revision());
    }

    /**
     * One event may deliver several metadata changes. The advance is valid if the leader's state before or after the
     * event allows it, or any committed state in between.
     */
    private void verify(ClusterView cluster, ReplicaView replica, Seen now) {
        Seen before = leaders.put(ReplicaId.of(replica), now);
        if (before == null || !before.role().equals(now.role()) || now.highWatermark() <= before.highWatermark()) {
            return;
        }
        List<Step> between = IntermediateStates.between(cluster, replica.partition(), before.at(), now.at());
        check(
                !before.belowMinIsr() || !now.belowMinIsr() || between.stream().anyMatch(step -> !step.belowMinIsr()),
                "broker %d moves the high watermark of %s from %d to %d below min ISR",
                replica.node().id(),
                replica.partition(),
                before.highWatermark(),
                now.highWatermark());
        long held = Math.max(held(replica, now.role(), before.counted()), held(replica, now.role(), now.counted()));
        for (Step step : between) {
            held = Math.max(held, held(replica, now.role(), step.isr()));
        }
        check(
                now.highWatermark() <= held,
                "broker %d moves the high watermark of %s in epoch %d from %d to %d; %s hold all below %d",
                replica.node().id(),
                replica.partition(),
                now.role().leaderEpoch(),
                before.highWatermark(),
                now.highWatermark(),
                now.counted(),
                held);
    }

    private long held(ReplicaView leader, ActiveRole role, Collection<Integer> counted) {
        long held = leader.status().map(PartitionStatus::reportedOffset).orElse(FollowerReports.NONE);
        for (int id : counted) {
            if (id != leader.node().id()) {
                held = Math.min(held, reports.offset(leader.partition(), id, role.leaderEpoch()));
            }
        }
        return held;
    }
}
