package io.flotilla.server.config;

import io.flotilla.model.id.ClientListener;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Text of the form {@code CLIENT://host:port,INTERNAL://host:port}. */
final class ListenerList {
    /** The name of http.listener in listener.security.protocol.map. */
    static final String HTTP = "HTTP";

    /** Every other name is that of a client listener. */
    static final Set<String> RESERVED = Set.of(BrokerRegistration.INTERNAL_LISTENER, NodeConfig.RAFT_LISTENER, HTTP);

    private static final int CLIENT_LISTENERS_MAX = 16;

    private ListenerList() {}

    static Map<String, Endpoint> parse(String text) {
        Map<String, Endpoint> listeners = new LinkedHashMap<>();
        if (text.isBlank()) {
            return listeners;
        }
        for (String part : text.split(",", -1)) {
            int scheme = part.indexOf("://");
            if (scheme < 0) {
                throw new IllegalArgumentException("'" + part.trim() + "' is not NAME://host:port");
            }
            String name = part.substring(0, scheme).trim().toUpperCase(Locale.ROOT);
            if (name.equals(HTTP)) {
                throw new IllegalArgumentException("the name HTTP is reserved; set that address in http.listener");
            }
            if (!name.matches("[\\w.-]{1,64}")) {
                throw new IllegalArgumentException(
                        "listener name '" + name + "' must be 1 to 64 letters, digits, '_', '-' or '.'");
            }
            if (listeners.put(name, Endpoint.parse(part.substring(scheme + 3).trim())) != null) {
                throw new IllegalArgumentException("listener " + name + " is listed twice");
            }
        }
        int clients = clients(listeners).size();
        if (clients > CLIENT_LISTENERS_MAX) {
            throw new IllegalArgumentException(
                    clients + " client listeners exceed the limit of " + CLIENT_LISTENERS_MAX);
        }
        return listeners;
    }

    /** The client listeners, the default one first: CLIENT if there is one, or else the first. */
    static List<ClientListener> clients(Map<String, Endpoint> listeners) {
        List<String> names = listeners.keySet().stream()
                .filter(name -> !RESERVED.contains(name))
                .sorted(Comparator.comparing(name -> !name.equals(BrokerRegistration.CLIENT_LISTENER)))
                .toList();
        return names.stream()
                .map(name -> new ClientListener(name, name.equals(names.get(0)), names.size() == 1))
                .toList();
    }

    static Optional<String> defect(String text) {
        try {
            parse(text);
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
