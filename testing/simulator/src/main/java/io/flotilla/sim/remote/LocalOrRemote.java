package io.flotilla.sim.remote;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.invariant.Predicate;
import java.util.Map;
import java.util.TreeMap;

/**
 * Every committed offset is on the replicas' disks or in a committed object, unless DeleteRecords or retention removed
 * it.
 */
final class LocalOrRemote implements Predicate {
    private final RemoteChecker checker;
    /** The largest uncommitted tail of each partition. Retention counts it, although it may be truncated. */
    private final Map<PartitionId, Long> uncommittedBytes = new TreeMap<>();

    LocalOrRemote(RemoteChecker checker) {
        this.checker = checker;
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            PartitionId partition = replica.partition();
            PartitionStatus status = replica.status().orElse(null);
            if (status == null || !checker.isTiered(partition)) {
                continue;
            }
            long bound = cluster.histories().of(partition).localStart();
            check(
                    status.logStart() <= bound,
                    "%s starts at %d, but offset %d is neither uploaded nor deleted",
                    replica,
                    status.logStart(),
                    bound);
            if (status.role() == PartitionStatus.Role.LEADER) {
                uncommittedBytes.merge(partition, replica.stored().bytesIn(status.highWatermark()), Math::max);
            }
        }
    }

    /** A live manifest gets this start offset. */
    void onStart(PartitionId partition, long start, TieringPlan plan) {
        PartitionHistory history = checker.cluster.histories().of(partition);
        if (start <= history.logStart()) {
            return;
        }
        checker.bucket.count("trims by retention");
        boolean known = checker.isLossless(partition) && history.isComplete() && !history.isBehind();
        long keptBytes = uncommittedBytes.getOrDefault(partition, 0L)
                + history.committed().tailMap(start).values().stream()
                        .mapToLong(StoredBatch::sizeBytes)
                        .sum();
        long ageMs = checker.clocks.latestTrustedMs()
                - history.committedAt(start - 1)
                        .filter(batch -> !batch.isMarker())
                        .map(batch -> Math.min(
                                batch.view().maxTimestampMs(), batch.view().appendTimeMs()))
                        .orElse(0L);
        check(
                (plan.retentionBytes() >= 0 && (!known || keptBytes >= plan.retentionBytes()))
                        || (plan.retentionMs() >= 0 && (!known || ageMs >= plan.retentionMs())),
                "the manifest of %s starts at %d, which keeps %d bytes and %d ms under %s",
                partition,
                start,
                keptBytes,
                ageMs,
                plan);
    }
}
