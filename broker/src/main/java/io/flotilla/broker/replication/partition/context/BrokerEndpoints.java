package io.flotilla.broker.replication.partition.context;

import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.id.ClientListener;

/** Looks up brokers' client endpoints in the applied metadata. Thread-safe. */
@FunctionalInterface
public interface BrokerEndpoints {
    /** Where a client of the listener reaches the broker, as "host:port"; empty where unknown. */
    String clientEndpoint(int brokerId, ClientListener listener);

    /** A hint with the leader's default listener. A client listener replaces the endpoint with its own. */
    default LeaderHint hint(int leaderId, int leaderEpoch) {
        return new LeaderHint(leaderId, clientEndpoint(leaderId, ClientListener.DEFAULT), leaderEpoch);
    }
}
