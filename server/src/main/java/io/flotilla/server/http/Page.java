package io.flotilla.server.http;

import java.util.function.Supplier;

/**
 * A status page, rendered for each request on the page threads.
 *
 * @param path the full path, such as {@code /metrics}
 */
public record Page(String path, Supplier<Response> content) {
    /**
     * A rendered page.
     *
     * @param status the HTTP status: 200, or 503 if the node is not ready
     */
    public record Response(int status, String contentType, String body) {}
}
