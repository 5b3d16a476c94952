package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.AckedRecord;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredLog;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Every record acknowledged with acks=all is at its offset on the leader and, at the end, on every ISR member. */
public final class NoAckedLost implements Predicate, RunObserver {
    /** How many acknowledged records have been verified in a log that has only grown since. */
    private record Progress(Object lineage, PartitionHistory history, int acked) {}

    private final ClusterView cluster;
    private final Map<ReplicaView, Progress> progress = new LinkedHashMap<>();

    public NoAckedLost(ClusterView cluster) {
        this.cluster = cluster;
    }

    @Override
    public void acked(PartitionId partition, AckedRecord record) {
        AckedRecord before = cluster.histories().of(partition).acked().get(record.offset());
        check(
                before == null
                        || before.value() == record.value()
                        || !cluster.losses().mustKeep(partition),
                "offset %d of %s is acknowledged for value %d, and was for %s",
                record.offset(),
                partition,
                record.value(),
                before);
    }

    /** Checks the leaders, which serve the records to consumers. */
    @Override
    public void wholeLogs(ClusterView view) {
        for (PartitionId partition : view.partitions()) {
            if (view.losses().mustKeep(partition)) {
                view.replicas(partition).stream()
                        .filter(ReplicaView::leadsByController)
                        .filter(leader ->
                                !view.losses().isDestroyed(leader.node().id(), partition))
                        .forEach(leader -> verify(leader, view.histories().of(partition)));
            }
        }
    }

    /**
     * Checks every ISR member. A partition without an electable replica may stay offline; each acknowledged record must
     * then still be on some disk, for manual recovery (R19).
     */
    @Override
    public void healed(ClusterView view) {
        for (PartitionId partition : view.partitions()) {
            PartitionState state = view.controller().partition(partition).orElseThrow();
            if (!view.losses().mustKeep(partition)) {
                continue;
            }
            PartitionHistory history = view.histories().of(partition);
            view.replicas(partition).stream()
                    .filter(replica -> replica.status().isPresent())
                    .filter(replica -> state.isr().contains(replica.node().id()))
                    .filter(replica -> !view.losses().isDestroyed(replica.node().id(), partition))
                    .forEach(replica -> verify(replica, history));
            if (!state.hasLeader() && !view.losses().isReplaced(partition)) {
                verifyOnAnyReplica(view.replicas(partition), history);
            }
        }
    }

    private void verifyOnAnyReplica(List<ReplicaView> replicas, PartitionHistory history) {
        for (AckedRecord record : history.ackedInOrder()) {
            check(
                    record.offset() < history.localStart()
                            || replicas.stream().anyMatch(replica -> holds(replica.stored(), record, history)),
                    "%s is on no replica, and there is no leader; the replicas are %s",
                    record,
                    replicas);
        }
    }

    private void verify(ReplicaView replica, PartitionHistory history) {
        if (replica.status()
                .filter(status -> status.role() == PartitionStatus.Role.OFFLINE)
                .isPresent()) {
            return;
        }
        StoredLog log = replica.stored();
        List<AckedRecord> acked = history.ackedInOrder();
        Progress seen = progress.get(replica);
        int from = seen != null && seen.lineage() == log.lineage() && seen.history() == history ? seen.acked() : 0;
        for (AckedRecord record : acked.subList(from, acked.size())) {
            if (record.offset() >= history.localStart()) { // lower offsets were deleted on request, or uploaded
                verify(replica, log, record, history);
            }
        }
        progress.put(replica, new Progress(log.lineage(), history, acked.size()));
    }

    private void verify(ReplicaView replica, StoredLog log, AckedRecord record, PartitionHistory history) {
        check(
                holds(log, record, history),
                "%s of %s is not on broker %d, which holds %s there, begins at %d and ends at %d",
                record,
                replica.partition(),
                replica.node().id(),
                log.at(record.offset()),
                log.logStart(),
                log.end());
    }

    /** Whether the log has the record, or compaction removed it in favour of a later one with its key. */
    private static boolean holds(StoredLog log, AckedRecord record, PartitionHistory history) {
        return log.at(record.offset())
                .filter(batch -> batch.recordAt(record.offset())
                        .map(found -> found.value() == record.value())
                        .orElseGet(() -> history.isSuperseded(record.offset())))
                .isPresent();
    }
}
