package io.flotilla.server.http;

/**
 * The limits of the HTTP listener.
 *
 * @param apiConnectionsMax maximum connections that have used the API; 0 if it is disabled
 * @param headersMs timeout for receiving a request's headers, from its first byte or from connecting
 * @param pageMs timeout for rendering and sending a status page
 * @param idleMs timeout between requests; also for reserving a body's memory, receiving the body, and each write
 */
public record HttpLimits(int apiConnectionsMax, long headersMs, long pageMs, long idleMs) {
    /** Connections that the API cannot occupy, so that it cannot lock out monitoring. */
    static final int RESERVED_CONNECTIONS = 64;

    /** For the request line, and for all headers. Either may hold a cursor over 10,000 partitions. */
    static final int HEADER_BYTES_MAX = 96 << 10;

    static final int HEADERS_MAX = 200;
    static final int BODY_BYTES_MAX = 8 << 20;

    public static HttpLimits of(int apiConnectionsMax) {
        return new HttpLimits(apiConnectionsMax, 5_000, 10_000, 30_000);
    }
}
