package io.flotilla.sim.node;

import io.flotilla.broker.partition.replication.ReplicaRequest;
import io.flotilla.broker.partition.replication.ReplicaRequestSender;
import io.flotilla.model.id.PartitionId;
import java.util.function.BiConsumer;

/** Passes each follower request to an observer before it is sent to the leader. */
record WatchedLink(ReplicaRequestSender link, BiConsumer<PartitionId, ReplicaRequest> asked)
        implements ReplicaRequestSender {
    @Override
    public void enqueue(int leaderId, PartitionId partition, ReplicaRequest question) {
        asked.accept(partition, question);
        link.enqueue(leaderId, partition, question);
    }

    @Override
    public void send() {
        link.send();
    }
}
