package io.flotilla.broker.replication.fetcher;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.id.IncarnationId;

/**
 * The follower and leader incarnations that a replica stream connects, according to the applied metadata. Any change
 * requires a new stream.
 *
 * @param followerEpoch this broker's epoch
 * @param leaderEndpoint the leader's internal listener
 * @param leaderEpoch the leader's broker epoch
 */
public record ReplicaStreamParams(
        String clusterId,
        int followerId,
        long followerEpoch,
        IncarnationId followerIncarnation,
        int leaderId,
        Endpoint leaderEndpoint,
        long leaderEpoch) {}
