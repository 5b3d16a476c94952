package io.flotilla.broker.replication.partition.replication;

/** Receives the responses to a follower's request; a replaced fetch gets none. Called on the loop; must not block. */
@FunctionalInterface
public interface ReplicaResponseCallback {
    void onResult(ReplicaResponse response);
}
