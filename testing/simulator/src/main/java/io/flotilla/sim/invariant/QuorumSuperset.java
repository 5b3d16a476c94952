package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;
import java.util.List;

/**
 * The high watermark waits for every electable replica: a leader's maximal ISR contains its own view of the ISR, the
 * committed ISR and, while the high watermark may advance, the committed ELR.
 */
public final class QuorumSuperset implements Predicate {
    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        if (changed.controller()) {
            for (PartitionId partition : cluster.partitions()) {
                cluster.replicas(partition).forEach(replica -> verify(cluster, replica));
            }
        } else {
            changed.replicas().forEach(replica -> verify(cluster, replica));
        }
    }

    private void verify(ClusterView cluster, ReplicaView replica) {
        if (replica.leadsByController()) {
            replica.leadership()
                    .ifPresent(leader -> cluster.controller()
                            .partition(replica.partition())
                            .ifPresent(state -> verify(replica, leader, state)));
        }
    }

    private void verify(ReplicaView replica, LeaderState leader, PartitionState state) {
        List<Integer> counted = leader.maximalIsr();
        boolean moves = !leader.committed().belowMinIsr();
        check(
                counted.containsAll(leader.committed().isr())
                        && counted.containsAll(state.isr())
                        && (!moves || counted.containsAll(state.elr())),
                "broker %d, leader of %s, has maximal isr %s and isr %s, but the committed isr is %s and elr %s",
                replica.node().id(),
                replica.partition(),
                counted,
                leader.committed().isr(),
                state.isr(),
                state.elr());
    }
}
