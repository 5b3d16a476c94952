package io.flotilla.broker.replication.partition.follower;

/**
 * The applied metadata for a replica that is not the leader.
 *
 * @param leaderId {@link io.flotilla.model.image.PartitionState#NO_LEADER} if there is no leader
 * @param logRevision the metadata revision from which this broker's log is valid
 */
public record FollowerAssignment(int leaderId, int leaderEpoch, int partitionEpoch, long logRevision) {}
