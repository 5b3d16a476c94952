package io.flotilla.server.http;

import java.util.List;
import java.util.Optional;

/**
 * An entry of the route table. A GET route also serves HEAD.
 *
 * @param path may have variable segments, as in {@code /v1/topics/{topic}}
 * @param parameters the query parameters that the handler reads
 */
public record Route(String method, String path, List<String> parameters, Handler handler) {
    /** Runs on the event loop and must not block. An exception becomes the response. */
    public interface Handler {
        /** @param resource the first variable segment, decoded; empty if the path has none */
        void handle(Exchange exchange, RequestTarget target, String resource);
    }

    /** Returns the resource if the path matches. */
    Optional<String> match(List<String> segments) {
        String[] expected = path.split("/", -1);
        if (expected.length != segments.size()) {
            return Optional.empty();
        }
        String resource = "";
        for (int i = 0; i < expected.length; i++) {
            if (expected[i].startsWith("{") && !segments.get(i).isEmpty()) {
                resource = resource.isEmpty() ? segments.get(i) : resource;
            } else if (!expected[i].equals(segments.get(i))) {
                return Optional.empty();
            }
        }
        return Optional.of(resource);
    }
}
