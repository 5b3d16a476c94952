package io.flotilla.server.http;

import java.util.LinkedHashSet;
import java.util.Set;

/** The connections of one listener that count against http.api.max.connections. Event loop only. */
final class ApiConnections {
    private final int max;
    private final Set<HttpConnection> admitted = new LinkedHashSet<>();

    /** Those that wait for their next request, the longest first. */
    private final Set<HttpConnection> idle = new LinkedHashSet<>();

    ApiConnections(int max) {
        this.max = max;
    }

    /** At the limit, closes the longest idle connection, whose client reconnects. Throws if all are in use. */
    void admit(HttpConnection connection) {
        if (admitted.size() >= max) {
            HttpConnection oldest = idle.stream()
                    .findFirst()
                    .orElseThrow(() -> HttpException.overloaded("this node has " + max
                            + " HTTP API connections; retry, use another broker or raise http.api.max.connections"));
            remove(oldest);
            oldest.close();
        }
        admitted.add(connection);
    }

    boolean contains(HttpConnection connection) {
        return admitted.contains(connection);
    }

    void onIdle(HttpConnection connection) {
        if (admitted.contains(connection)) {
            idle.add(connection);
        }
    }

    void onRequest(HttpConnection connection) {
        idle.remove(connection);
    }

    void remove(HttpConnection connection) {
        admitted.remove(connection);
        idle.remove(connection);
    }
}
