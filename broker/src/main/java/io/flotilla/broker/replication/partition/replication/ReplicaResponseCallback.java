package io.flotilla.broker.replication.partition.replication;

/** Receives the responses to a follower's request; a replaced fetch gets none. Called on the loop; must not block. */
@FunctionalInterface
public interface ReplicaResponseCallback {
    void onResult(ReplicaResponse response);

    /** Whether the follower has credit to spare for a fetch that the leader renews; see {@link ReplicaResponse}. */
    default boolean mayRenew() {
        return false;
    }
}
