package io.flotilla.broker.replication.partition.replication;

import io.flotilla.model.error.FlotillaError;

/**
 * A follower's request to the leader of one partition.
 *
 * @param logRevision the metadata revision from which the follower's log is valid
 * @param session increases with each truncation and restart of the follower; echoed in the response
 * @param seenRound the highest confirmation round (R15) that the follower has received in this leader epoch
 */
public record ReplicaRequest(int leaderEpoch, long logRevision, long session, long seenRound, ReplicaRequestType type) {
    /** The follower's log end offset in a fetch; 0 for other request types. */
    public long fetchOffset() {
        return type instanceof ReplicaRequestType.Fetch fetch ? fetch.logEnd() : 0;
    }

    public void reject(ReplicaResponseCallback callback, FlotillaError error) {
        var header = new ReplicaResponseHeader(leaderEpoch, session, fetchOffset(), -1, -1, 0, null, null, error);
        callback.onResult(new ReplicaResponse(header, null));
    }
}
