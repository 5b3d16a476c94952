package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestSender;
import io.flotilla.model.id.PartitionId;

/** A sender that delivers each request immediately. */
public record DirectLink(Taker taker) implements ReplicaRequestSender {
    @FunctionalInterface
    public interface Taker {
        void take(int leaderId, PartitionId partition, ReplicaRequest params);
    }

    @Override
    public void enqueue(int leaderId, PartitionId partition, ReplicaRequest params) {
        taker.take(leaderId, partition, params);
    }

    @Override
    public void send() {
        // Nothing is queued.
    }
}
