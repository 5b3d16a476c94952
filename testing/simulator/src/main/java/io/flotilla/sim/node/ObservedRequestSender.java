package io.flotilla.sim.node;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestSender;
import io.flotilla.model.id.PartitionId;
import java.util.function.BiConsumer;

/** Passes each follower request to an observer before it is sent to the leader. */
record ObservedRequestSender(ReplicaRequestSender sender, BiConsumer<PartitionId, ReplicaRequest> observer)
        implements ReplicaRequestSender {
    @Override
    public void enqueue(int leaderId, PartitionId partition, ReplicaRequest request) {
        observer.accept(partition, request);
        sender.enqueue(leaderId, partition, request);
    }

    @Override
    public void send() {
        sender.send();
    }
}
