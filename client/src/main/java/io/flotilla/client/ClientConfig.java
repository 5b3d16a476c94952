package io.flotilla.client;

import io.flotilla.client.internal.config.ConfigValues;
import io.flotilla.client.internal.routing.Backoff;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.retry.Backoff.Limits;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Connection settings common to all clients.
 *
 * @param bootstrap the brokers used to discover the cluster
 * @param clientId the id sent to brokers; may be empty
 * @param requestTimeoutMs the timeout of one attempt
 * @param retries the backoff between retries
 * @param reconnects the backoff between connection attempts
 */
public record ClientConfig(
        List<Endpoint> bootstrap,
        String clientId,
        long requestTimeoutMs,
        Backoff.Limits retries,
        Backoff.Limits reconnects,
        SecurityConfig security) {
    public static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
    public static final String CLIENT_ID = "client.id";
    public static final String REQUEST_TIMEOUT_MS = "request.timeout.ms";
    public static final String DEFAULT_API_TIMEOUT_MS = "default.api.timeout.ms";
    public static final String RETRY_BACKOFF_MS = "retry.backoff.ms";
    public static final String RETRY_BACKOFF_MAX_MS = "retry.backoff.max.ms";
    public static final String RECONNECT_BACKOFF_MS = "reconnect.backoff.ms";
    public static final String RECONNECT_BACKOFF_MAX_MS = "reconnect.backoff.max.ms";
    public static final String SECURITY_PROTOCOL = "security.protocol";

    private static final String PLAINTEXT = "PLAINTEXT";

    /** Backoffs are shorter than Kafka's 50, 100 and 1000 ms because a leader fails over in a few hundred ms. */
    private static final Map<String, String> DEFAULTS = Map.of(
            BOOTSTRAP_SERVERS, "",
            CLIENT_ID, "",
            SECURITY_PROTOCOL, PLAINTEXT,
            REQUEST_TIMEOUT_MS, "30000",
            RETRY_BACKOFF_MS, "20",
            RETRY_BACKOFF_MAX_MS, "200",
            RECONNECT_BACKOFF_MS, "20",
            RECONNECT_BACKOFF_MAX_MS, "1000");

    public ClientConfig {
        bootstrap = List.copyOf(bootstrap);
    }

    /** Creates a config without TLS. */
    public ClientConfig(
            List<Endpoint> bootstrap,
            String clientId,
            long requestTimeoutMs,
            Backoff.Limits retries,
            Backoff.Limits reconnects) {
        this(bootstrap, clientId, requestTimeoutMs, retries, reconnects, SecurityConfig.PLAINTEXT);
    }

    Limits retryBackoff() {
        return new Limits(retries.firstMs(), retries.longestMs());
    }

    Limits reconnectBackoff() {
        return new Limits(reconnects.firstMs(), reconnects.longestMs());
    }

    /** Returns the common keys and the given client-specific keys, with their defaults. */
    static Map<String, String> withDefaults(Map<String, String> own) {
        Map<String, String> all = new TreeMap<>(DEFAULTS);
        all.putAll(SecurityConfig.DEFAULTS);
        all.putAll(own);
        return all;
    }

    static ClientConfig of(ConfigValues values) {
        return new ClientConfig(
                values.endpoints(BOOTSTRAP_SERVERS),
                values.text(CLIENT_ID),
                values.integer(REQUEST_TIMEOUT_MS, 1),
                limits(values, RETRY_BACKOFF_MS, RETRY_BACKOFF_MAX_MS),
                limits(values, RECONNECT_BACKOFF_MS, RECONNECT_BACKOFF_MAX_MS),
                SecurityConfig.of(values));
    }

    private static Backoff.Limits limits(ConfigValues values, String first, String longest) {
        long firstMs = values.integer(first, 0);
        long longestMs = values.integer(longest, 0);
        return new Backoff.Limits(Math.min(firstMs, longestMs), longestMs);
    }
}
