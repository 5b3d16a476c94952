package io.flotilla.server.config;

import io.flotilla.model.id.Endpoint;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings of the JSON API on the HTTP listener.
 *
 * @param hosts the names that a Host header may have, in lower case
 */
public record HttpApiConfig(boolean enabled, Set<String> hosts, int connectionsMax) {
    private static final String HOST = "[\\w.-]+|\\[?(\\p{XDigit}*:){2,7}[\\p{XDigit}.]*]?";

    static HttpApiConfig of(ServerProperties properties, NodeConfig.Listeners listeners) {
        Stream<String> own = Stream.concat(
                        listeners.advertised().values().stream(),
                        Stream.concat(listeners.http().stream(), listeners.registry().stream()))
                .filter(endpoint -> !endpoint.isWildcard())
                .map(Endpoint::host);
        return new HttpApiConfig(
                properties.flag(ServerKey.HTTP_API_ENABLE),
                Stream.concat(own, split(properties.text(ServerKey.HTTP_API_ALLOWED_HOSTS)))
                        .map(host -> host.toLowerCase(Locale.ROOT))
                        .collect(Collectors.toUnmodifiableSet()),
                properties.number(ServerKey.HTTP_API_MAX_CONNECTIONS));
    }

    static Optional<String> hostsDefect(String text) {
        return split(text)
                .filter(host -> !host.matches(HOST))
                .findFirst()
                .map(host -> "'" + host + "' must be a host name or IP address, without scheme, port or wildcard");
    }

    private static Stream<String> split(String text) {
        return Stream.of(text.split(",")).map(String::strip).filter(host -> !host.isEmpty());
    }

    /** The maximum number of event streams and waiting receive requests; leaves a quarter of the connections free. */
    public int tailsMax() {
        return connectionsMax * 3 / 4;
    }
}
