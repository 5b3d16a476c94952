package io.flotilla.sim.invariant;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.IsrSettings;
import io.flotilla.broker.replication.isr.LeaderStart;
import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.isr.ReplicaReport;
import io.flotilla.broker.replication.isr.ReplicaView;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.Durability;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.StoredLog;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** A fake replica, whose state the test sets. */
final class FakeReplica implements io.flotilla.sim.check.ReplicaView {
    private static final int MIN_ISR = 2;

    private final FakeCluster cluster;
    private final FakeNode node;
    private Optional<PartitionStatus> status = Optional.empty();
    private Optional<LeaderState> leadership = Optional.empty();
    Optional<PartitionLog> log = Optional.empty();
    StoredLog stored = StoredLog.EMPTY;
    OptionalLong recoveryPoint = OptionalLong.empty();

    FakeReplica(FakeCluster cluster, FakeNode node) {
        this.cluster = cluster;
        this.node = node;
    }

    /** Becomes a follower in the epoch; {@code holds} is its log end offset. */
    FakeReplica follows(int epoch, long holds, long highWatermark) {
        leadership = Optional.empty();
        return is(Role.FOLLOWER, epoch, holds, highWatermark);
    }

    /** Becomes the leader in the epoch, with a fully durable log. */
    FakeReplica leads(int epoch, List<Integer> isr, long logEnd, long highWatermark) {
        LeaderStart start = new LeaderStart(node.id(), node.brokerEpoch(), logEnd, logEnd, highWatermark);
        leadership = Optional.of(new LeaderState(start, view(epoch, 1, isr), IsrSettings.defaults(), 0));
        return is(Role.LEADER, epoch, logEnd, highWatermark);
    }

    static CommittedPartition view(int leaderEpoch, int partitionEpoch, List<Integer> isr) {
        return view(leaderEpoch, partitionEpoch, isr, MIN_ISR);
    }

    static CommittedPartition view(int leaderEpoch, int partitionEpoch, List<Integer> isr, int minIsr) {
        List<ReplicaView> replicas =
                Stream.of(1, 2, 3).map(id -> new ReplicaView(id, 1, 100 + id)).toList();
        return new CommittedPartition(leaderEpoch, partitionEpoch, replicas, isr, minIsr);
    }

    /** The leader accepts a follower's reported offset. */
    FakeReplica onFetch(int follower, long reported) {
        return onFetch(follower, 1, reported);
    }

    /** As {@link #onFetch(int, long)}, from the follower's n-th incarnation. */
    FakeReplica onFetch(int follower, int run, long reported) {
        long brokerEpoch = 100L * run + follower;
        leadership.orElseThrow().onFetch(new ReplicaReport(follower, brokerEpoch, 1, 1, reported, 0), 1);
        return publishes();
    }

    /** The leader appends durably up to the offset. */
    FakeReplica appends(long logEnd) {
        leadership.orElseThrow().onAppended(logEnd, 1);
        leadership.orElseThrow().onOwnReported(logEnd, 1);
        return publishes();
    }

    FakeReplica applies(CommittedPartition committed) {
        leadership.orElseThrow().onMetadata(committed, 1);
        return publishes();
    }

    private FakeReplica publishes() {
        LeaderState leader = leadership.orElseThrow();
        return is(Role.LEADER, leader.leaderEpoch(), leader.logEnd(), leader.highWatermark());
    }

    FakeReplica is(Role role, int epoch, long logEnd, long highWatermark) {
        status =
                Optional.of(new PartitionStatus(role, -1, epoch, List.of(), 0, logEnd, logEnd, highWatermark, 0, 0, 0));
        return this;
    }

    FakeReplica stores(StoredLog batches) {
        stored = batches;
        return this;
    }

    @Override
    public NodeView node() {
        return node;
    }

    @Override
    public PartitionId partition() {
        return FakeCluster.PARTITION;
    }

    @Override
    public Durability durability() {
        return Durability.SYNCED;
    }

    @Override
    public Optional<PartitionStatus> status() {
        return status;
    }

    @Override
    public Optional<LeaderState> leadership() {
        return leadership;
    }

    @Override
    public boolean leadsByController() {
        return status.filter(now -> now.role() == Role.LEADER)
                .flatMap(now -> cluster.partition(partition())
                        .filter(state -> state.leader() == node.id() && state.leaderEpoch() == now.leaderEpoch()))
                .isPresent();
    }

    @Override
    public Optional<PartitionLog> log() {
        return log;
    }

    @Override
    public StoredLog stored() {
        return stored;
    }

    @Override
    public OptionalLong recoveryPoint() {
        return recoveryPoint;
    }

    @Override
    public StoredLog surviving() {
        return stored;
    }
}
