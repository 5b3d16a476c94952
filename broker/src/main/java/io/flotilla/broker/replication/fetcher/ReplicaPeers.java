package io.flotilla.broker.replication.fetcher;

import java.util.Optional;

/** Looks up this broker's registration and its leaders in the applied metadata. Thread-safe. */
public interface ReplicaPeers {
    /** The parameters of a stream to the leader; empty unless both brokers are registered. */
    Optional<ReplicaStreamParams> streamParams(int leaderId);

    /** Whether the broker is registered, unfenced and not shutting down. */
    boolean mayLead(int brokerId);

    /** The number of other registered brokers. */
    int count();
}
