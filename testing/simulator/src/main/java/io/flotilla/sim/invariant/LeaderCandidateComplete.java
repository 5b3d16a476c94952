package io.flotilla.sim.invariant;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredLog;
import java.util.ArrayList;
import java.util.List;

/**
 * Every ISR and ELR member, running or not, holds all committed records: durably on {@code synced} topics, and at least
 * in the page cache on {@code replicated} ones.
 */
public final class LeaderCandidateComplete implements Predicate {
    private final HistoryComparator comparator = new HistoryComparator();

    @Override
    public void wholeLogs(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            if (cluster.losses().mustKeep(partition)) {
                cluster.controller().partition(partition).ifPresent(state -> verify(cluster, partition, state));
            }
        }
    }

    private void verify(ClusterView cluster, PartitionId partition, PartitionState state) {
        PartitionHistory history = cluster.histories().of(partition);
        long needed = history.trueHighWatermark();
        List<Integer> candidates = new ArrayList<>(state.isr());
        candidates.addAll(state.elr());
        for (int id : candidates) {
            if (needed > history.localStart() && !cluster.losses().isDestroyed(id, partition)) {
                ReplicaView replica = cluster.node(id).replica(partition).orElse(null);
                StoredLog log = replica == null ? StoredLog.EMPTY : kept(replica);
                if (log.end() < history.localStart() && cluster.losses().isReplaced(partition)) {
                    continue; // the corrupt segment holds only deleted records, and recovery skips it
                }
                check(
                        log.end() >= needed && log.logStart() <= history.localStart(),
                        "broker %d may lead %s (isr %s, elr %s) and keeps [%d, %d) of the offsets [%d, %d) committed",
                        id,
                        partition,
                        state.isr(),
                        state.elr(),
                        log.logStart(),
                        log.end(),
                        history.localStart(),
                        needed);
                if (replica != null) {
                    comparator
                            .verify(replica, log, history, needed)
                            .ifPresent(other -> check(
                                    false,
                                    "broker %d may lead %s (isr %s, elr %s) and keeps %s instead of %s",
                                    id,
                                    partition,
                                    state.isr(),
                                    state.elr(),
                                    other,
                                    history.committed().get(other.baseOffset())));
                }
            }
        }
    }

    private static StoredLog kept(ReplicaView replica) {
        return replica.durability() == Durability.SYNCED ? replica.surviving() : replica.stored();
    }
}
