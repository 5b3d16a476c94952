package io.flotilla.broker.replication.partition.replication;

import java.nio.ByteBuffer;

/**
 * A leader's response as received by a follower.
 *
 * @param batches whole, unvalidated entries between position and limit; owned by the partition until consumed
 */
public record ReceivedResponse(ReplicaResponseHeader header, ByteBuffer batches) {}
