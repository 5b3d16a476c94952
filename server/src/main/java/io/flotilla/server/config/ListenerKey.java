package io.flotilla.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A key with the prefix {@code listener.name.LISTENER.}, which overrides the unprefixed key for one client listener.
 *
 * @param listener in upper case; the prefix has it in lower case, as in Kafka
 */
record ListenerKey(String listener, ServerKey key) {
    static final String PREFIX = "listener.name.";

    static final List<ServerKey> STORE_KEYS = Stream.of(ServerKey.values())
            .filter(key -> key.key().matches("ssl\\.(keystore|truststore|key|cipher)\\..*"))
            .toList();

    static final List<ServerKey> KERBEROS_KEYS = List.of(
            ServerKey.GSSAPI_SASL_JAAS_CONFIG,
            ServerKey.SASL_KERBEROS_SERVICE_NAME,
            ServerKey.SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES);

    private static final Pattern NAME =
            Pattern.compile("listener\\.name\\.([a-z0-9_.-]+?)\\.((?:ssl|sasl|gssapi(?=\\.sasl\\.jaas))\\..*)");

    /** Empty unless the name has the prefix, and a key that can differ between listeners. */
    static Optional<ListenerKey> parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? ServerKey.named(parts.group(2))
                        .filter(ListenerKey::isPerListener)
                        .map(key -> new ListenerKey(parts.group(1).toUpperCase(Locale.ROOT), key))
                : Optional.empty();
    }

    static boolean isPerListener(ServerKey key) {
        return key == ServerKey.SSL_CLIENT_AUTH
                || key == ServerKey.SASL_ENABLED_MECHANISMS
                || key == ServerKey.SSL_PRINCIPAL_MAPPING_RULES
                || STORE_KEYS.contains(key)
                || KERBEROS_KEYS.contains(key);
    }

    static String prefix(String listener) {
        return PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
    }

    String name() {
        return prefix(listener) + key.key();
    }
}
