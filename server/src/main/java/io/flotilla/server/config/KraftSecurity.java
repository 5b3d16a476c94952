package io.flotilla.server.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Translates the security keys of a Kafka KRaft file, keeping their meaning. A key is dropped only if Flotilla is at
 * least as strict without it. Any remaining key is either one of Flotilla's, or fails startup as unknown.
 */
final class KraftSecurity {
    static final String NEVER_IGNORED = "Flotilla never ignores a security setting";

    private static final String PREFIX = "listener.name.";
    private static final String CLIENT_AUTH = ServerKey.SSL_CLIENT_AUTH.key();
    private static final String CERTIFICATE_LOGIN = ServerKey.SASL_CERTIFICATE_LOGIN_ENABLE.key();
    private static final String REAUTH = ServerKey.CONNECTIONS_MAX_REAUTH_MS.key();
    private static final String NODES_USE_CERTIFICATES = "nodes always authenticate each other with certificates";
    private static final String OAUTH = "org\\.apache\\.kafka\\.common\\.security\\.oauthbearer\\.(secured\\.)?";

    /** The part after a listener's prefix: a mechanism, for some SASL keys, and the key. */
    private static final Pattern LISTENER_KEY = Pattern.compile(
            "(?:(scram-sha-256|scram-sha-512|plain|oauthbearer)\\.(?!ssl\\.))?((?:ssl|sasl|principal)\\..*|" + REAUTH
                    + ")");

    private static final List<ServerKey> STORE_KEYS = Stream.of(ServerKey.values())
            .filter(key -> key.key().matches("ssl\\.(keystore|truststore|key)\\..*"))
            .toList();

    /** Keys that Flotilla does not have, with the values for which it is at least as strict as Kafka. */
    private static final List<Redundant> REDUNDANT = List.of(
            new Redundant(
                    "sasl\\.mechanism\\.(inter\\.broker|controller)\\.protocol|sasl\\.login\\..*"
                            + "|sasl\\.oauthbearer\\.token\\.endpoint\\.url",
                    ".*",
                    NODES_USE_CERTIFICATES),
            new Redundant(
                    "sasl\\.jaas\\.config",
                    "(?!.*\\b(user_|ssl\\.))"
                            + "org\\.apache\\.kafka\\.[a-z.]+(Scram|Plain|OAuthBearer)LoginModule\\s[^;]*;",
                    NODES_USE_CERTIFICATES),
            new Redundant(
                    "sasl\\.server\\.callback\\.handler\\.class",
                    OAUTH + "OAuthBearerValidatorCallbackHandler",
                    "tokens are always checked against the JWKS"),
            new Redundant(
                    "sasl\\.oauthbearer\\.jwks\\.endpoint\\.refresh\\.ms",
                    "[3-9]\\d{5}|[1-9]\\d{6,}",
                    "the JWKS is cached for 300000 ms"),
            new Redundant(
                    "sasl\\.oauthbearer\\.jwks\\.endpoint\\.retry\\.backoff\\.(max\\.)?ms",
                    ".*",
                    "the backoff is fixed"),
            new Redundant("sasl\\.oauthbearer\\.scope\\.claim\\.name", ".*", "ACLs do not depend on scopes"),
            new Redundant(
                    "ssl\\.endpoint\\.identification\\.algorithm",
                    "(?i)|https",
                    "nodes always verify each other's host names"),
            new Redundant("ssl\\.enabled\\.protocols", ".*TLSv1\\.2.*", "TLS 1.2 and 1.3 are enabled"),
            new Redundant("ssl\\.protocol", "TLS(v1\\.[23])?", "TLS 1.2 and 1.3 are enabled"),
            new Redundant("ssl\\.(key|trust)manager\\.algorithm", "SunX509|PKIX", "certificates are checked by PKIX"),
            new Redundant(
                    "ssl\\.principal\\.mapping\\.rules|principal\\.builder\\.class",
                    "DEFAULT|org\\.apache\\.kafka\\.common\\.security\\.authenticator\\.DefaultKafkaPrincipalBuilder",
                    "principals are always named as by Kafka's default"));

    private final Map<String, String> entries;
    private final Map<String, String> protocols;
    private final String client;
    private final List<String> notes = new ArrayList<>();

    private record Redundant(String keyPattern, String valuePattern, String reason) {}

    /** An entry named {@code listener.name.LISTENER.[MECHANISM.]KEY}. */
    private record Prefixed(String name, String listener, boolean forMechanism, String key) {}

    /**
     * @param protocols of the listeners that this node binds or connects to, by Kafka's name in upper case
     * @param client the name of the client listener; empty on a controller-only node
     */
    KraftSecurity(Map<String, String> entries, Map<String, String> protocols, String client) {
        this.entries = entries;
        this.protocols = protocols;
        this.client = client;
    }

    /**
     * Rewrites the entries in place, and returns a note for each change.
     *
     * @param mapped the listeners in listener.security.protocol.map, including those that only other nodes have
     * @throws IllegalArgumentException with a message that starts with the key at fault
     */
    List<String> translate(Collection<String> mapped) {
        if (protocols.keySet().stream().anyMatch(this::usesTls)) {
            List.copyOf(entries.keySet()).forEach(name -> dropIfRedundant(name, name));
        }
        if ("SASL_SSL".equals(protocols.get(client))) {
            requireSasl();
        }
        mergeStores();
        List<Prefixed> prefixed = Stream.concat(protocols.keySet().stream(), mapped.stream())
                .distinct()
                .flatMap(this::prefixed)
                .toList();
        // A mechanism's value overrides its listener's.
        prefixed.stream().filter(entry -> !entry.forMechanism()).forEach(this::translate);
        prefixed.stream().filter(Prefixed::forMechanism).forEach(this::translate);
        if ("SASL_SSL".equals(protocols.get(client)) && !entries.containsKey(ServerKey.SASL_ENABLED_MECHANISMS.key())) {
            notes.add("sasl.enabled.mechanisms is not set: Flotilla's mechanisms replace Kafka's default, GSSAPI");
        }
        return notes;
    }

    /**
     * As in Kafka, a client certificate does not replace SASL on a SASL_SSL listener, and only the listener-prefixed
     * ssl.client.auth requests one (KIP-684).
     */
    private void requireSasl() {
        if (entries.putIfAbsent(CERTIFICATE_LOGIN, "false") == null) {
            notes.add("derived " + CERTIFICATE_LOGIN + "=false: as in Kafka, every client needs a password or a token");
        }
        if (entries.getOrDefault(CERTIFICATE_LOGIN, "").trim().equals("false") && entries.containsKey(CLIENT_AUTH)) {
            drop(CLIENT_AUTH, "as in Kafka, a SASL_SSL listener takes only " + prefix(client) + CLIENT_AUTH);
        }
    }

    /** All listeners share one key store and trust store here, so per-listener store settings must be equal. */
    private void mergeStores() {
        for (ServerKey key : STORE_KEYS) {
            String shared = entries.getOrDefault(key.key(), key.defaultValue().orElse(""));
            Set<String> values = new TreeSet<>();
            List<String> names = new ArrayList<>();
            for (String listener : protocols.keySet()) {
                String name = prefix(listener) + key.key();
                if (usesTls(listener)) {
                    values.add(entries.getOrDefault(name, shared).trim());
                    Optional.ofNullable(entries.remove(name)).ifPresent(value -> names.add(name));
                }
            }
            if (values.size() > 1) {
                throw new IllegalArgumentException(names.get(0) + " differs between the TLS listeners, which share one"
                        + " key store and one trust store here. " + NEVER_IGNORED + "; set only " + key.key());
            }
            names.forEach(name -> rename(name, key.key(), values.iterator().next()));
        }
    }

    private Stream<Prefixed> prefixed(String listener) {
        return entries.keySet().stream()
                .filter(name -> name.startsWith(prefix(listener)))
                .flatMap(name -> {
                    Matcher rest =
                            LISTENER_KEY.matcher(name.substring(prefix(listener).length()));
                    return rest.matches()
                            ? Stream.of(new Prefixed(name, listener, rest.group(1) != null, rest.group(2)))
                            : Stream.empty();
                });
    }

    private void translate(Prefixed entry) {
        String key = entry.key();
        String value = entries.getOrDefault(entry.name(), "").trim();
        boolean login = key.startsWith("sasl.") || key.equals(CLIENT_AUTH) || key.equals(REAUTH);
        if (!protocols.containsKey(entry.listener())) {
            drop(entry.name(), "this node has no listener " + entry.listener());
        } else if (!usesTls(entry.listener())) {
            throw new IllegalArgumentException(entry.name() + " needs an SSL or SASL_SSL listener; " + NEVER_IGNORED);
        } else if (login && !entry.listener().equals(client)) {
            drop(entry.name(), NODES_USE_CERTIFICATES);
        } else if (key.equals("sasl.jaas.config") && value.contains("user_")) {
            throw new IllegalArgumentException(entry.name() + " lists users, and " + NEVER_IGNORED
                    + "; remove it, and create them with 'flotilla users --create'");
        } else if (login && ServerKey.named(key).isPresent()) {
            rename(entry.name(), key, entry.forMechanism() && key.equals(REAUTH) ? shortestReauth(value) : value);
        } else {
            dropIfRedundant(entry.name(), key);
        }
    }

    /** The shorter of this reauth limit and the current one; 0 is unlimited. Passes an invalid value through. */
    private String shortestReauth(String value) {
        String other = entries.getOrDefault(REAUTH, "0").trim();
        boolean comparable = value.matches("\\d{1,18}") && other.matches("[1-9]\\d{0,17}");
        return comparable && (Long.parseLong(value) == 0 || Long.parseLong(other) < Long.parseLong(value))
                ? other
                : value;
    }

    private void dropIfRedundant(String name, String key) {
        // Quoted text, such as a password, is not part of the syntax.
        String value = entries.getOrDefault(name, "").trim().replaceAll("\"[^\"]*\"", "");
        REDUNDANT.stream()
                .filter(rule -> key.matches(rule.keyPattern()) && value.matches("(?s)" + rule.valuePattern()))
                .findFirst()
                .ifPresent(rule -> drop(name, rule.reason()));
    }

    private void drop(String name, String reason) {
        entries.remove(name);
        notes.add(name + " has no effect: " + reason);
    }

    private void rename(String name, String key, String value) {
        entries.remove(name);
        entries.put(key, value);
        notes.add(name + " becomes " + key);
    }

    private boolean usesTls(String listener) {
        return !"PLAINTEXT".equals(protocols.get(listener));
    }

    private static String prefix(String listener) {
        return PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
    }

    /** Whether a key is valid only in a KRaft file, where {@link #translate} handles it. */
    static boolean isKafkas(String name) {
        return name.startsWith(PREFIX) || REDUNDANT.stream().anyMatch(rule -> name.matches(rule.keyPattern()));
    }
}
