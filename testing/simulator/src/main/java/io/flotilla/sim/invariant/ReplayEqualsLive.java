package io.flotilla.sim.invariant;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.LogTransactions;
import io.flotilla.sim.check.PartitionHistory;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import io.flotilla.sim.check.StoredBatch;
import io.flotilla.sim.check.StoredLog;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A replica's open transactions and last markers in memory equal those in its files. Its files keep the marker of every
 * batch that is still transactional, so that a replay finds the same outcome on every replica.
 */
public final class ReplayEqualsLive implements Predicate, RunObserver {
    private final ClusterView cluster;
    private final Map<ReplicaId, Walk> walks = new TreeMap<>();

    public ReplayEqualsLive(ClusterView cluster) {
        this.cluster = cluster;
    }

    /** Checks at once, because the next fetch usually replaces a truncated marker. */
    @Override
    public void truncated(ReplicaView replica, long from, long to, long watermark) {
        verify(replica);
    }

    @Override
    public void wholeLogs(ClusterView view) {
        view.partitions().forEach(partition -> view.replicas(partition).forEach(this::verify));
    }

    private void verify(ReplicaView replica) {
        PartitionLog log = replica.log().orElse(null);
        if (log == null || !cluster.losses().mustKeep(replica.partition()) || !ActiveRole.hasHealthyLog(replica)) {
            return;
        }
        StoredLog stored = replica.stored();
        Walk walk = walks.computeIfAbsent(ReplicaId.of(replica), id -> new Walk(replica));
        walk.follow(stored);
        walk.transactions.firstOpenBatches().forEach(first -> verifyNoMarkerBefore(stored.end(), first, replica));
        log.producers().forEach((id, entry) -> {
            long firstOpen = walk.transactions.openOf(id).stream()
                    .mapToLong(StoredBatch::baseOffset)
                    .findFirst()
                    .orElse(-1);
            long marker = walk.transactions
                    .lastMarker(id)
                    .map(StoredBatch::baseOffset)
                    .orElse(-1L);
            boolean opensInDeleted =
                    entry.hasOpenTransaction() && entry.firstOpenOffset() < stored.logStart() && marker < 0;
            check(
                    (entry.firstOpenOffset() == firstOpen || opensInDeleted)
                            && (entry.markerOffset() == marker
                                    || (marker < 0 && entry.markerOffset() < stored.logStart())),
                    "%s: producer %d is open from %d with its last marker at %d, but the files say %d and %d",
                    replica,
                    id,
                    entry.firstOpenOffset(),
                    entry.markerOffset(),
                    firstOpen,
                    marker);
        });
    }

    /** The replica has no marker for this batch below {@code end}, so none may be committed there. */
    private void verifyNoMarkerBefore(long end, StoredBatch first, ReplicaView replica) {
        PartitionHistory history = cluster.histories().of(replica.partition());
        StoredBatch marker = history.transactions().markerOf(first.baseOffset()).orElse(null);
        if (marker != null && marker.baseOffset() < end && history.isComplete()) {
            check(
                    replica.stored()
                            .at(marker.baseOffset())
                            .filter(there -> there.leaderEpoch() == marker.leaderEpoch())
                            .isEmpty(),
                    "%s holds %s, but not its marker %s",
                    replica,
                    first,
                    marker);
        }
    }

    private final class Walk extends LogFold {
        private final ReplicaView replica;
        private LogTransactions transactions = new LogTransactions();

        Walk(ReplicaView replica) {
            this.replica = replica;
        }

        @Override
        void reset() {
            transactions = new LogTransactions();
        }

        @Override
        void add(StoredBatch batch) {
            List<StoredBatch> ended = transactions.add(batch);
            if (!ended.isEmpty()) {
                verifyNoMarkerBefore(batch.baseOffset(), ended.get(0), replica);
            }
        }
    }
}
