package io.flotilla.broker.replication.partition.replication;

import io.flotilla.broker.loop.LoopMember;
import io.flotilla.model.id.PartitionId;

/**
 * Sends followers' requests to their leaders; implemented by the replica fetcher. Called on the loop; must not block.
 * Requests to one leader arrive in order or not at all; {@link FollowerPartition#onStreamOpened} invalidates earlier
 * ones.
 */
public interface ReplicaRequestSender extends LoopMember {
    /** Queues a request until the end of the loop iteration at the latest. May drop it if no stream is open. */
    void enqueue(int leaderId, PartitionId partition, ReplicaRequest request);

    /** Sends as many queued requests as the streams accept. Thread-safe. */
    void send();

    /** Batches an iteration's requests: thousands of partitions fetch at once after an election or topic creation. */
    @Override
    default void afterIteration(long nowNanos) {
        send();
    }

    @Override
    default boolean onTick(long nowNanos) {
        return false;
    }
}
