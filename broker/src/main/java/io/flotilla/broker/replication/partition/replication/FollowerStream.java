package io.flotilla.broker.replication.partition.replication;

/**
 * Identifies the stream on which a follower's request arrived.
 *
 * @param brokerEpoch the follower's broker epoch when it opened the stream
 * @param streamId increases with each stream that this leader accepts
 */
public record FollowerStream(int brokerId, long brokerEpoch, long streamId) {}
