package io.flotilla.sim.invariant;

import io.flotilla.broker.storage.LeaderEpochCache.EpochEntry;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A log's leader epoch history matches its batches and increases strictly, and no batch has an epoch above the
 * replica's current leader epoch.
 */
public final class EpochHistory implements Predicate {
    private final Map<ReplicaId, Walk> walks = new TreeMap<>();

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            int own = ActiveRole.of(replica).map(ActiveRole::leaderEpoch).orElse(Integer.MAX_VALUE);
            int latest = replica.log().map(PartitionLog::lastEpoch).orElse(-1);
            check(
                    latest <= own,
                    "broker %d holds a batch of epoch %d of %s, and knows epochs up to %d",
                    replica.node().id(),
                    latest,
                    replica.partition(),
                    own);
        }
    }

    @Override
    public void wholeLogs(ClusterView cluster) {
        for (PartitionId partition : cluster.partitions()) {
            for (ReplicaView replica : cluster.replicas(partition)) {
                replica.log().filter(log -> ActiveRole.hasHealthyLog(replica)).ifPresent(log -> verify(replica, log));
            }
        }
    }

    private void verify(ReplicaView replica, PartitionLog log) {
        Walk walk = walks.computeIfAbsent(ReplicaId.of(replica), id -> new Walk());
        walk.follow(replica.stored());
        List<EpochEntry> remembered = ofBatches(log);
        List<EpochEntry> computed = walk.from(log.logStart(), log.logEnd());
        check(
                remembered.equals(computed),
                "broker %d has the epoch history %s for %s, but its batches have %s",
                replica.node().id(),
                remembered,
                replica.partition(),
                computed);
    }

    /** The log's epoch history, without the entry that it may keep for the last deleted batch. */
    private static List<EpochEntry> ofBatches(PartitionLog log) {
        List<EpochEntry> starts = log.epochs().starts();
        boolean given = !starts.isEmpty()
                && starts.get(0).startOffset() == log.logStart()
                && (starts.size() > 1 ? starts.get(1).startOffset() : log.logEnd()) == log.logStart();
        return given ? starts.subList(1, starts.size()) : starts;
    }

    private static final class Walk extends LogFold {
        private final List<EpochEntry> starts = new ArrayList<>();

        @Override
        void reset() {
            starts.clear();
        }

        @Override
        void add(StoredBatch batch) {
            if (starts.isEmpty() || starts.get(starts.size() - 1).epoch() != batch.leaderEpoch()) {
                starts.add(new EpochEntry(batch.leaderEpoch(), batch.baseOffset()));
            }
        }

        /** The epoch history that a log with these bounds should have. */
        List<EpochEntry> from(long logStart, long logEnd) {
            List<EpochEntry> kept = new ArrayList<>();
            for (EpochEntry start : starts) {
                if (start.startOffset() <= logStart) {
                    kept.clear();
                }
                kept.add(new EpochEntry(start.epoch(), Math.max(start.startOffset(), logStart)));
            }
            return logStart >= logEnd ? List.of() : kept;
        }
    }
}
