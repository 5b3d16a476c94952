package io.flotilla.sim.invariant;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.sim.check.NodeView;
import io.flotilla.sim.check.ReplicaView;
import java.util.List;
import java.util.Optional;

/** A fake running broker, whose state the test sets. */
final class FakeNode implements NodeView {
    private final int id;
    final FakeReplica replica;
    int run = 1;
    MetadataImage applied = MetadataImage.EMPTY;

    FakeNode(FakeCluster cluster, int id) {
        this.id = id;
        this.replica = new FakeReplica(cluster, this);
    }

    @Override
    public int id() {
        return id;
    }

    @Override
    public boolean running() {
        return true;
    }

    @Override
    public boolean frozen() {
        return false;
    }

    @Override
    public IncarnationId incarnation() {
        return FakeCluster.incarnation(id, run);
    }

    @Override
    public long brokerEpoch() {
        return 100L * run + id;
    }

    @Override
    public MetadataImage applied() {
        return applied;
    }

    @Override
    public List<ReplicaView> replicas() {
        return List.of(replica);
    }

    @Override
    public Optional<ReplicaView> replica(PartitionId partition) {
        return Optional.of(replica);
    }
}
