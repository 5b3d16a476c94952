package io.flotilla.sim.check;

import io.flotilla.broker.log.PartitionLog;
import io.flotilla.broker.partition.context.PartitionStatus;
import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/**
 * The highest offset that each follower can validly have reported in each leader epoch: the end of its log at the
 * topic's durability while it followed in that epoch. Derived from the replicas, independently of the leader's state.
 */
final class FollowerReports {
    /** The replica never followed in that epoch. */
    static final long NOTHING = -1;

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
    private record Report(IncarnationId run, long offsetOfRun, long offsetOfAnyRun) {}

    private final Map<Following, Report> reports = new TreeMap<>();

    /** Records the current offsets of the changed replicas. */
    void note(Touched touched) {
        for (ReplicaView replica : touched.replicas()) {
            replica.status()
                    .filter(status -> status.role() == PartitionStatus.Role.FOLLOWER || endedHere(replica, status))
                    .ifPresent(status -> note(replica, status));
        }
    }

    /**
     * A follower may report a higher offset and then stop within one event: on a disk failure, corruption or deletion.
     */
    private boolean endedHere(ReplicaView replica, PartitionStatus status) {
        boolean damaged = replica.log().filter(log -> log.corruption() != null).isPresent();
        boolean ended = status.role() == PartitionStatus.Role.OFFLINE || status.role() == PartitionStatus.Role.STOPPED;
        return (damaged || ended)
                && offset(
                                replica.partition(),
                                replica.node().id(),
                                status.leaderEpoch(),
                                replica.node().incarnation())
                        != NOTHING;
    }

    /** Records a node's final offsets: it may have reported them in the same event in which its process ends. */
    void noteLast(NodeView node) {
        for (ReplicaView replica : node.replicas()) {
            boolean replicated = node.applied()
                    .topics()
                    .withId(replica.partition().topic())
                    .filter(topic -> topic.settings().durability() == Durability.REPLICATED)
                    .isPresent();
            long held = replicated ? replica.log().map(PartitionLog::logEnd).orElse(0L) : 0L;
            replica.status()
                    .filter(status -> status.role() == PartitionStatus.Role.FOLLOWER)
                    .ifPresent(status -> note(replica, status, held));
        }
    }

    private void note(ReplicaView replica, PartitionStatus status) {
        note(replica, status, 0);
    }

    private void note(ReplicaView replica, PartitionStatus status, long held) {
        long offset = Math.max(
                Math.max(held, status.reportedOffset()),
                replica.log().map(PartitionLog::durableEnd).orElse(0L));
        note(
                new Following(replica.partition(), replica.node().id(), status.leaderEpoch()),
                replica.node().incarnation(),
                offset);
    }

    /** Records an offset that a follower has just reported to its leader. */
    void told(NodeView node, PartitionId partition, int leaderEpoch, long offset) {
        note(new Following(partition, node.id(), leaderEpoch), node.incarnation(), offset);
    }

    private void note(Following key, IncarnationId run, long offset) {
        Report before = reports.get(key);
        long ofAny = before == null ? offset : Math.max(before.offsetOfAnyRun(), offset);
        long ofRun = before != null && before.run().equals(run) ? Math.max(before.offsetOfRun(), offset) : offset;
        reports.put(key, new Report(run, ofRun, ofAny));
    }

    /** Lowers a follower's reports after a truncation, because they referred to batches that it no longer has. */
    void truncated(ReplicaView replica, long to) {
        replica.status()
                .ifPresent(status -> reports.computeIfPresent(
                        new Following(replica.partition(), replica.node().id(), status.leaderEpoch()),
                        (key, report) -> new Report(
                                report.run(),
                                Math.min(report.offsetOfRun(), to),
                                Math.min(report.offsetOfAnyRun(), to))));
    }

    /** The highest offset that any incarnation of the node reported in the epoch, or {@link #NOTHING}. */
    long offset(PartitionId partition, int node, int leaderEpoch) {
        Report report = reports.get(new Following(partition, node, leaderEpoch));
        return report == null ? NOTHING : report.offsetOfAnyRun();
    }

    /** As {@link #offset}, for one incarnation. */
    long offset(PartitionId partition, int node, int leaderEpoch, IncarnationId run) {
        Report report = reports.get(new Following(partition, node, leaderEpoch));
        return report == null || !report.run().equals(run) ? NOTHING : report.offsetOfRun();
    }
}
