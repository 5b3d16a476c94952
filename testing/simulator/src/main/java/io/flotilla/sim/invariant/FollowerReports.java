package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * The highest offset that each follower can validly have reported in each leader epoch: the highest log end that it had
 * in that epoch, or durable end on {@code synced} topics. Derived from the followers, not from the leader's state.
 */
final class FollowerReports {
    /** The replica never followed in that epoch. */
    static final long NONE = -1;

    private record Following(PartitionId partition, int node, int leaderEpoch) implements Comparable<Following> {
        private static final Comparator<Following> ORDER = Comparator.comparing(Following::partition)
                .thenComparingInt(Following::node)
                .thenComparingInt(Following::leaderEpoch);

        @Override
        public int compareTo(Following other) {
            return ORDER.compare(this, other);
        }
    }

    /** @param run the last incarnation that followed in the epoch */
    private record Report(IncarnationId run, long offsetOfIncarnation, long offsetOfAnyIncarnation) {}

    private final Map<Following, Report> reports = new TreeMap<>();

    /** Records the current offsets of the changed replicas. */
    void record(EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            replica.status()
                    .filter(status ->
                            status.role() == PartitionStatus.Role.FOLLOWER || stoppedInThisEpoch(replica, status))
                    .ifPresent(status -> record(replica, status));
        }
    }

    /**
     * Whether the replica followed in this epoch and has stopped, after a disk failure, corruption or deletion. It may
     * have reported a higher offset in the same event.
     */
    private boolean stoppedInThisEpoch(ReplicaView replica, PartitionStatus status) {
        boolean corruptResponses =
                replica.log().filter(log -> log.corruption() != null).isPresent();
        boolean ended = status.role() == PartitionStatus.Role.OFFLINE || status.role() == PartitionStatus.Role.STOPPED;
        return (corruptResponses || ended)
                && offset(
                                replica.partition(),
                                replica.node().id(),
                                status.leaderEpoch(),
                                replica.node().incarnation())
                        != NONE;
    }

    /** Records a node's final offsets: it may have reported them in the same event in which its process ends. */
    void recordFinal(NodeView node) {
        for (ReplicaView replica : node.replicas()) {
            boolean replicated = node.applied()
                    .topics()
                    .withId(replica.partition().topic())
                    .filter(topic -> topic.settings().durability() == Durability.REPLICATED)
                    .isPresent();
            long held = replicated ? replica.log().map(PartitionLog::logEnd).orElse(0L) : 0L;
            replica.status()
                    .filter(status -> status.role() == PartitionStatus.Role.FOLLOWER)
                    .ifPresent(status -> record(replica, status, held));
        }
    }

    private void record(ReplicaView replica, PartitionStatus status) {
        record(replica, status, 0);
    }

    private void record(ReplicaView replica, PartitionStatus status, long held) {
        long offset = Math.max(
                Math.max(held, status.reportedOffset()),
                replica.log().map(PartitionLog::durableEnd).orElse(0L));
        record(
                new Following(replica.partition(), replica.node().id(), status.leaderEpoch()),
                replica.node().incarnation(),
                offset);
    }

    /** Records an offset that a follower has just reported to its leader. */
    void onReported(NodeView node, PartitionId partition, int leaderEpoch, long offset) {
        record(new Following(partition, node.id(), leaderEpoch), node.incarnation(), offset);
    }

    private void record(Following key, IncarnationId run, long offset) {
        Report before = reports.get(key);
        long ofAny = before == null ? offset : Math.max(before.offsetOfAnyIncarnation(), offset);
        long ofRun =
                before != null && before.run().equals(run) ? Math.max(before.offsetOfIncarnation(), offset) : offset;
        reports.put(key, new Report(run, ofRun, ofAny));
    }

    /** Lowers a follower's reports after a truncation, because they referred to batches that it no longer has. */
    void truncated(ReplicaView replica, long to) {
        replica.status()
                .ifPresent(status -> reports.computeIfPresent(
                        new Following(replica.partition(), replica.node().id(), status.leaderEpoch()),
                        (key, report) -> new Report(
                                report.run(),
                                Math.min(report.offsetOfIncarnation(), to),
                                Math.min(report.offsetOfAnyIncarnation(), to))));
    }

    /** The highest offset that any incarnation of the node reported in the epoch, or {@link #NONE}. */
    long offset(PartitionId partition, int node, int leaderEpoch) {
        Report report = reports.get(new Following(partition, node, leaderEpoch));
        return report == null ? NONE : report.offsetOfAnyIncarnation();
    }

    /** The highest offset that this incarnation reported in the epoch, or {@link #NONE}. */
    long offset(PartitionId partition, int node, int leaderEpoch, IncarnationId run) {
        Report report = reports.get(new Following(partition, node, leaderEpoch));
        return report == null || !report.run().equals(run) ? NONE : report.offsetOfIncarnation();
    }
}
