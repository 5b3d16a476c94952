package io.flotilla.quorum.raft.config;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A node's cluster id and node id, both fixed once its directory is formatted.
 *
 * @param quorumId the Raft group id, shared by all nodes of a cluster, so that two clusters never mix. A recovery from
 *     a lost majority assigns a new one, so that lost voters are ignored if they return
 */
public record NodeIdentity(String clusterId, int nodeId, UUID quorumId) {

    public NodeIdentity {
        if (clusterId.isBlank()) {
            throw new IllegalArgumentException("The cluster id is empty.");
        }
        if (nodeId < 0) {
            throw new IllegalArgumentException("Node id " + nodeId + " is negative.");
        }
    }

    /** A node of the cluster's initial quorum. */
    public NodeIdentity(String clusterId, int nodeId) {
        this(clusterId, nodeId, initialQuorumId(clusterId));
    }

    /** Derives the initial quorum id from the cluster id, so that the initial voters agree without coordination. */
    public static UUID initialQuorumId(String clusterId) {
        return UUID.nameUUIDFromBytes(("flotilla/metadata/" + clusterId).getBytes(StandardCharsets.UTF_8));
    }

    public NodeIdentity in(UUID quorum) {
        return new NodeIdentity(clusterId, nodeId, quorum);
    }
}
