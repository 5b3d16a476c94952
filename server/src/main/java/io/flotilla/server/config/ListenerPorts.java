package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Detects listeners of one node that would bind the same address and port. Does not resolve host names. */
final class ListenerPorts {
    private ListenerPorts() {}

    /**
     * Adds a problem for each collision.
     *
     * @param voter this node's entry in controller.quorum.voters, if it has one
     * @return the endpoints that the node binds by listener name, Raft's included
     */
    static Map<String, Endpoint> check(
            Map<String, Endpoint> listeners, Roles roles, @Nullable Endpoint voter, List<String> problems) {
        Map<String, Endpoint> bound = new LinkedHashMap<>(listeners);
        if (!roles.broker()) {
            bound.keySet().retainAll(ListenerList.RESERVED);
        }
        Endpoint internal = bound.get(BrokerRegistration.INTERNAL_LISTENER);
        if (voter != null && internal != null) {
            bound.putIfAbsent(NodeConfig.RAFT_LISTENER, defaultRaftListener(internal, voter));
        }
        Map<String, Endpoint> earlier = new LinkedHashMap<>();
        bound.forEach((name, endpoint) -> {
            ServerKey key = listeners.containsKey(name) ? ServerKey.LISTENERS : ServerKey.CONTROLLER_QUORUM_VOTERS;
            earlier.forEach((otherName, other) -> {
                if (collide(endpoint, other)) {
                    problems.add(key.key() + ": " + otherName + " and " + name + " both bind port " + endpoint.port()
                            + "; give each listener its own port");
                }
            });
            earlier.put(name, endpoint);
        });
        return bound;
    }

    /** See {@link NodeConfig#raftListener}. */
    static Endpoint defaultRaftListener(Endpoint internal, Endpoint voter) {
        return internal.isWildcard() ? new Endpoint(internal.host(), voter.port()) : voter;
    }

    private static boolean collide(Endpoint a, Endpoint b) {
        return a.port() != 0
                && a.port() == b.port()
                && (a.isWildcard() || b.isWildcard() || address(a).equalsIgnoreCase(address(b)));
    }

    private static String address(Endpoint endpoint) {
        return endpoint.host().equalsIgnoreCase("localhost") ? "127.0.0.1" : endpoint.host();
    }
}
