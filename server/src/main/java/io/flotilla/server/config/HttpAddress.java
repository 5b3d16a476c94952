package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Parses http.listener: host:port, or none. If it is unset, the address is derived from the INTERNAL listener. */
final class HttpAddress {
    private static final String NONE = "none";
    /** Gives 9095 for INTERNAL's 9093; by convention Raft uses the port between them. */
    private static final int PORTS_ABOVE_INTERNAL = 2;

    private static final int PORT_MAX = 65535;

    private HttpAddress() {}

    static Optional<String> defect(String text) {
        if (text.isBlank() || text.equals(NONE)) {
            return Optional.empty();
        }
        try {
            Endpoint.parse(text);
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of("must be host:port or " + NONE + ": " + e.getMessage());
        }
    }

    /**
     * The endpoint to bind; empty if HTTP is disabled.
     *
     * @param others the node's other listeners by name, which must use different ports
     */
    static Optional<Endpoint> of(String text, Map<String, Endpoint> others, List<String> problems) {
        Endpoint internal = others.get(BrokerRegistration.INTERNAL_LISTENER);
        if (text.equals(NONE) || internal == null) {
            return Optional.empty();
        }
        int port = text.isBlank()
                ? internal.port() + PORTS_ABOVE_INTERNAL
                : Endpoint.parse(text).port();
        if (port > PORT_MAX) {
            problems.add("http.listener is not set, and its default port " + port + " is above " + PORT_MAX
                    + "; set it to a host:port, or to " + NONE);
            return Optional.empty();
        }
        for (Map.Entry<String, Endpoint> other : others.entrySet()) {
            if (other.getValue().port() == port) {
                problems.add("http.listener" + (text.isBlank() ? " is not set, and its default" : "") + " has port "
                        + port + " of the " + other.getKey() + " listener; set it to another host:port, or to " + NONE);
                return Optional.empty();
            }
        }
        return Optional.of(text.isBlank() ? new Endpoint(internal.host(), port) : Endpoint.parse(text));
    }

    /** The endpoint of schema.registry.listener, if it has one. */
    static Optional<Endpoint> ofRegistry(String text, Stream<Endpoint> others, List<String> problems) {
        if (text.isBlank() || text.equals(NONE)) {
            return Optional.empty();
        }
        Endpoint endpoint = Endpoint.parse(text);
        if (others.anyMatch(other -> other.port() == endpoint.port())) {
            problems.add("schema.registry.listener has port " + endpoint.port()
                    + " of another listener; set it to another host:port, or to " + NONE);
        }
        return Optional.of(endpoint);
    }
}
