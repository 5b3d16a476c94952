package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.image.Replica;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;
import java.util.Map;
import java.util.TreeMap;

/**
 * Within a leader epoch, a replica's high watermark never decreases, unless faults have exceeded the topic's durability
 * guarantee, the replica's own data was destroyed, or it was reassigned away and back with a new log.
 */
public final class HwMonotone implements Predicate {
    /** @param assignment the metadata revision of the replica assignment for which this log was created */
    private record Seen(ActiveRole role, long highWatermark, long assignment) {}

    private final Map<ReplicaId, Seen> replicas = new TreeMap<>();

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            ActiveRole.of(replica)
                    .ifPresent(role -> verify(
                            replica,
                            new Seen(
                                    role,
                                    replica.status()
                                            .map(PartitionStatus::highWatermark)
                                            .orElse(0L),
                                    assignment(replica)),
                            cluster));
        }
    }

    private static long assignment(ReplicaView replica) {
        return replica.node()
                .applied()
                .topics()
                .partition(replica.partition())
                .flatMap(state -> state.replica(replica.node().id()))
                .map(Replica::assignmentRevision)
                .orElse(-1L);
    }

    private void verify(ReplicaView replica, Seen now, ClusterView cluster) {
        Seen before = replicas.put(ReplicaId.of(replica), now);
        boolean sameRole = before != null && before.role().equals(now.role());
        if (sameRole && before.highWatermark() <= now.highWatermark()) {
            // The old log may still be open after a new assignment, so keep its revision unless the log looks new.
            long assignment = now.highWatermark() == 0 ? now.assignment() : before.assignment();
            replicas.put(ReplicaId.of(replica), new Seen(now.role(), now.highWatermark(), assignment));
            return;
        }
        check(
                !sameRole
                        || before.assignment() < now.assignment()
                        || !cluster.losses().mustKeep(replica.partition())
                        || cluster.losses().isDestroyed(replica.node().id(), replica.partition()),
                "the high watermark of %s on broker %d decreases from %s to %s",
                replica.partition(),
                replica.node().id(),
                before,
                now);
    }
}
