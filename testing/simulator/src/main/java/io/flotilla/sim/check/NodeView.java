package io.flotilla.sim.check;

import io.flotilla.model.id.IncarnationId;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import java.util.List;
import java.util.Optional;

/** A read-only view of one node: its process, if it is running, and its disks. */
public interface NodeView {
    int id();

    /** Whether its process exists, even if it is paused. */
    boolean running();

    /** Whether its process is paused, as by SIGSTOP. */
    boolean frozen();

    /** The current incarnation, or the last one while the node is down. */
    IncarnationId incarnation();

    /** The broker epoch; -1 before registration and while the node is down. */
    long brokerEpoch();

    /** The applied metadata; empty, at revision 0, before the first update and while the node is down. */
    MetadataImage applied();

    /** The replicas that it runs or stores, ordered by partition. */
    List<ReplicaView> replicas();

    /** Its replica of the partition; empty when it neither runs nor stores one. */
    Optional<ReplicaView> replica(PartitionId partition);
}
