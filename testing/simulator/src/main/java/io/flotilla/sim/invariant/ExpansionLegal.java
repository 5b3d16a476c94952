package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.sim.check.ClusterView;
import io.flotilla.sim.check.EventChanges;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import io.flotilla.sim.check.RunObserver;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A broker that joins the ISR is unfenced, has the broker epoch that the leader last saw in its fetches, and has
 * reported an offset at or above both the high watermark and the start of the leader epoch (R3, R5).
 */
public final class ExpansionLegal implements Predicate, RunObserver {
    private record Leadership(PartitionId partition, int leaderEpoch) implements Comparable<Leadership> {
        private static final Comparator<Leadership> ORDER =
                Comparator.comparing(Leadership::partition).thenComparingInt(Leadership::leaderEpoch);

        @Override
        public int compareTo(Leadership other) {
            return ORDER.compare(this, other);
        }
    }

    private final FollowerReports reports = new FollowerReports();
    private final Map<Leadership, Long> epochStarts = new TreeMap<>();
    /** For each leader epoch, the highest broker epoch that the leader has seen from each follower. */
    private final Map<Leadership, Map<Integer, Long>> seenBrokerEpochs = new TreeMap<>();

    private long revision;

    @Override
    public void truncated(ReplicaView replica, long from, long to, long watermark) {
        reports.truncated(replica, to);
    }

    @Override
    public void reported(NodeView node, PartitionId partition, int leaderEpoch, long offset) {
        reports.onReported(node, partition, leaderEpoch, offset);
    }

    @Override
    public void afterEvent(ClusterView cluster, EventChanges changed) {
        for (ReplicaView replica : changed.replicas()) {
            replica.leadership().ifPresent(leader -> record(replica.partition(), leader));
        }
        if (changed.controller()) {
            long last = cluster.controller().image().revision();
            for (; revision < last; revision++) {
                Optional<MetadataImage> before = cluster.controller().at(revision);
                Optional<MetadataImage> after = cluster.controller().at(revision + 1);
                if (before.isPresent() && after.isPresent()) {
                    compare(cluster, before.get(), after.get());
                }
            }
        }
    }

    private void record(PartitionId partition, LeaderState leader) {
        Leadership leadership = new Leadership(partition, leader.leaderEpoch());
        epochStarts.putIfAbsent(leadership, leader.epochStart());
        Map<Integer, Long> runs = seenBrokerEpochs.computeIfAbsent(leadership, first -> new TreeMap<>());
        for (io.flotilla.broker.replication.isr.ReplicaView member :
                leader.committed().replicas()) {
            runs.merge(member.brokerId(), leader.followerBrokerEpoch(member.brokerId()), Math::max);
        }
    }

    private void compare(ClusterView cluster, MetadataImage before, MetadataImage after) {
        if (before.topics() == after.topics()) {
            return;
        }
        for (PartitionId partition : cluster.partitions()) {
            Optional<PartitionState> old = before.topics().partition(partition);
            Optional<PartitionState> now = after.topics().partition(partition);
            boolean sameLeadership = old.isPresent()
                    && now.isPresent()
                    && old.get() != now.get()
                    && old.get().hasLeader()
                    && old.get().leader() == now.get().leader()
                    && old.get().leaderEpoch() == now.get().leaderEpoch();
            if (sameLeadership) {
                now.get().isr().stream()
                        .filter(id -> !old.get().isr().contains(id))
                        .forEach(id -> verify(cluster, partition, now.get(), after, id));
            }
        }
    }

    private void verify(
            ClusterView cluster, PartitionId partition, PartitionState state, MetadataImage image, int added) {
        Optional<BrokerRegistration> broker = image.brokers().broker(added);
        check(
                broker.filter(BrokerRegistration::eligible).isPresent(),
                "broker %d joins the isr of %s and is not in service: %s",
                added,
                partition,
                broker);
        long held = broker.map(
                        registered -> reports.offset(partition, added, state.leaderEpoch(), registered.incarnation()))
                .orElse(FollowerReports.NONE);
        long seenEpoch = seenBrokerEpochs
                .getOrDefault(new Leadership(partition, state.leaderEpoch()), Map.of())
                .getOrDefault(added, FollowerReports.NONE);
        check(
                broker.filter(registered -> registered.epoch() == seenEpoch).isPresent(),
                "broker %d joins the isr of %s in leader epoch %d, whose leader last saw its broker epoch %d, but"
                        + " it is now %s",
                added,
                partition,
                state.leaderEpoch(),
                seenEpoch,
                broker);
        long epochStart = epochStarts.getOrDefault(new Leadership(partition, state.leaderEpoch()), 0L);
        long committed = cluster.losses().mustKeep(partition)
                ? cluster.histories().of(partition).trueHighWatermark()
                : 0;
        check(
                held >= Math.max(epochStart, committed),
                "broker %d joins the isr of %s in leader epoch %d, where it reported %d; the epoch began at %d,"
                        + " and %d offsets are committed",
                added,
                partition,
                state.leaderEpoch(),
                held,
                epochStart,
                committed);
    }
}
