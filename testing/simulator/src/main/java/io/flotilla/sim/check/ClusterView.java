package io.flotilla.sim.check;

import io.flotilla.model.id.PartitionId;
import java.util.List;

/** The whole cluster at one moment; read-only, and valid until the next event. */
public interface ClusterView {
    /** Simulated time since the start of the run. */
    long nowNanos();

    /** The sequence number of the last event. */
    long event();

    ControllerView controller();

    /** All nodes, running or not, by id. */
    List<NodeView> nodes();

    NodeView node(int id);

    /** Partitions of the topics that exist in the committed metadata, in order. */
    List<PartitionId> partitions();

    /** The partition's replicas on all nodes that store or run one, ordered by node id. */
    List<ReplicaView> replicas(PartitionId partition);

    RunHistory histories();

    /** The data that faults have destroyed, and the guarantees that still hold. */
    LossBudget losses();
}
