package io.flotilla.client;

import java.util.List;

/**
 * The metadata quorum.
 *
 * @param leaderEpoch the Raft term of the leader
 * @param highWatermark the Raft commit index
 * @param maxFollowerLag the lag of the slowest voter, in entries
 * @param metadataRevision the leader's metadata revision
 * @param liveVoters the ids of the voters that respond to the leader
 */
public record QuorumDescription(
        String clusterId,
        int leaderId,
        long leaderEpoch,
        long highWatermark,
        long maxFollowerLag,
        long metadataRevision,
        List<Node> voters,
        List<Node> observers,
        List<Integer> liveVoters) {
    /** A quorum member, with its lag in entries; -1 if it has not responded to this leader. */
    public record Node(int id, String endpoint, long logEndIndex, long lag) {}
}
