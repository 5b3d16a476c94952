package io.flotilla.server.config;

import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.client.internal.security.CipherSuites;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates the security keys of a Kafka KRaft file, keeping their meaning. A key is dropped only if Flotilla is at
 * least as strict without it. Any remaining key is either one of Flotilla's, or fails startup as unknown.
 */
final class KraftSecurity {
    static final String NEVER_IGNORED = "Flotilla never ignores a security setting";

    private static final String MECHANISMS = ServerKey.SASL_ENABLED_MECHANISMS.key();
    private static final String CLIENT_AUTH = ServerKey.SSL_CLIENT_AUTH.key();
    private static final String CERTIFICATE_LOGIN = ServerKey.SASL_CERTIFICATE_LOGIN_ENABLE.key();
    private static final String SUBJECT_RULES = ServerKey.SSL_PRINCIPAL_MAPPING_RULES.key();
    private static final String GSSAPI_JAAS = ServerKey.GSSAPI_SASL_JAAS_CONFIG.key();
    private static final String REAUTH = ServerKey.CONNECTIONS_MAX_REAUTH_MS.key();
    private static final String NODES_USE_CERTIFICATES = "nodes always authenticate each other with certificates";
    private static final String OAUTH = "org\\.apache\\.kafka\\.common\\.security\\.oauthbearer\\.(secured\\.)?";

    /** The part after a listener's prefix: a mechanism, for some SASL keys, and the key. */
    private static final Pattern LISTENER_KEY = Pattern.compile(
            "(?:(scram-sha-256|scram-sha-512|plain|oauthbearer|gssapi)\\.(?!ssl\\.))?((?:ssl|sasl|principal)\\..*|"
                    + REAUTH + ")");

    /** Keys that Flotilla does not have, with the values for which it is at least as strict as Kafka. */
    private static final List<Redundant> REDUNDANT = List.of(
            new Redundant(
                    "sasl\\.kerberos\\.(kinit\\.cmd|min\\.time\\.before\\.relogin|ticket\\.renew\\..*)",
                    ".*",
                    "a broker needs no Kerberos ticket of its own"),
            new Redundant(
                    "sasl\\.jaas\\.config",
                    "\\S+\\.Krb5LoginModule\\s[^;]*;",
                    "as in Kafka, a broker reads listener.name.NAME." + GSSAPI_JAAS),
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
                    "that is the default"));

    private final Map<String, String> entries;
    private final Map<String, String> protocols;
    private final Map<String, String> clients;

    /** Entries with the prefix of Flotilla's name for a listener; kept apart until all of Kafka's are read. */
    private final Map<String, String> translated = new LinkedHashMap<>();

    /** For keys that all SASL listeners share here, the value that each listener sets for itself. */
    private final Map<String, Map<String, String>> sharedKeys = new TreeMap<>();

    private final List<String> notes = new ArrayList<>();

    private record Redundant(String keyPattern, String valuePattern, String reason) {}

    /** An entry named {@code listener.name.LISTENER.[MECHANISM.]KEY}. */
    private record Prefixed(String name, String listener, boolean forMechanism, String key) {}

    /**
     * @param protocols of the listeners that this node binds or connects to, by Kafka's name in upper case
     * @param clients Flotilla's name of each client listener, by Kafka's name; empty on a controller-only node
     */
    KraftSecurity(Map<String, String> entries, Map<String, String> protocols, Map<String, String> clients) {
        this.entries = entries;
        this.protocols = protocols;
        this.clients = clients;
    }

    /**
     * Rewrites the entries in place, and returns a note for each change.
     *
     * @param mapped the listeners in listener.security.protocol.map, including those that only other nodes have
     * @throws IllegalArgumentException with a message that starts with the key at fault
     */
    List<String> translate(Collection<String> mapped) {
        if (protocols.values().stream().anyMatch(protocol -> !protocol.equals("PLAINTEXT"))) {
            List.copyOf(entries.keySet()).forEach(name -> dropIfRedundant(name, name));
        }
        if (!clientsWith("SASL_SSL").isEmpty()) {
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
        mergeSharedKeys();
        entries.putAll(translated);
        if (clientsWith("SASL_.*").stream()
                .anyMatch(
                        name -> !entries.containsKey(MECHANISMS) && !entries.containsKey(ownName(name, MECHANISMS)))) {
            if (hasKerberosKeys()) {
                entries.put(MECHANISMS, Authenticator.GSSAPI);
                notes.add("derived " + MECHANISMS + "=GSSAPI, which is Kafka's default");
            } else {
                notes.add("sasl.enabled.mechanisms is not set: Flotilla's mechanisms replace Kafka's default, GSSAPI");
            }
        }
        return notes;
    }

    private boolean hasKerberosKeys() {
        return ListenerKey.KERBEROS_KEYS.stream()
                .anyMatch(key -> entries.keySet().stream().anyMatch(name -> name.endsWith(key.key())));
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
            List<String> sasl = clientsWith("SASL_SSL");
            if (clientsWith("SSL").isEmpty()) {
                drop(CLIENT_AUTH, "as in Kafka, a SASL_SSL listener takes only " + prefix(sasl.get(0)) + CLIENT_AUTH);
            } else {
                sasl.forEach(name -> entries.putIfAbsent(prefix(name) + CLIENT_AUTH, "none"));
            }
        }
    }

    /**
     * The controller and inter-broker listeners become one, so their stores must be equal; they become the unprefixed
     * ones. A client listener whose stores differ from those gets its own keys.
     */
    private void mergeStores() {
        List<String> tls = protocols.keySet().stream().filter(this::usesTls).toList();
        List<String> nodes =
                tls.stream().filter(KraftFile.nodeListeners(entries)::contains).toList();
        for (ServerKey key : ListenerKey.STORE_KEYS) {
            String shared = entries.getOrDefault(key.key(), key.defaultValue().orElse(""));
            List<String> given = tls.stream()
                    .map(listener -> prefix(listener) + key.key())
                    .filter(entries::containsKey)
                    .toList();
            Map<String, String> values = tls.stream()
                    .collect(Collectors.toMap(
                            listener -> listener,
                            listener -> entries.getOrDefault(prefix(listener) + key.key(), shared)
                                    .trim()));
            List<String> merged = (nodes.isEmpty() ? tls.stream().limit(1) : nodes.stream())
                    .map(values::get)
                    .distinct()
                    .toList();
            if (merged.size() > 1 && key == ServerKey.SSL_CIPHER_SUITES) {
                merged = List.of(commonSuites(given.get(0), merged, nodes));
            } else if (merged.size() > 1) {
                throw new IllegalArgumentException(given.get(0) + " differs between " + nodes + ", which share one"
                        + " key store and one trust store here. " + NEVER_IGNORED + "; set only " + key.key());
            }
            if (given.isEmpty()) {
                continue;
            }
            entries.put(key.key(), merged.get(0));
            for (String listener : tls) {
                String name = prefix(listener) + key.key();
                String value = values.getOrDefault(listener, shared);
                boolean wasGiven = entries.remove(name) != null;
                if (!value.equals(merged.get(0)) && clients.containsKey(listener)) {
                    translated.put(ownName(listener, key.key()), value);
                } else if (wasGiven) {
                    notes.add(name + " becomes " + key.key());
                }
            }
        }
    }

    /** The suites that all of these lists allow; an empty list allows any. */
    private static String commonSuites(String name, List<String> lists, List<String> listeners) {
        return lists.stream()
                .map(CipherSuites::parse)
                .filter(suites -> !suites.isEmpty())
                .reduce((first, second) ->
                        first.stream().filter(second::contains).toList())
                .filter(suites -> !suites.isEmpty())
                .map(suites -> String.join(",", suites))
                .orElseThrow(() -> new IllegalArgumentException(name + " leaves no common suite for " + listeners
                        + ", which are one listener here. " + NEVER_IGNORED + "; give them a common one"));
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
        boolean login = key.startsWith("sasl.")
                || List.of(CLIENT_AUTH, SUBJECT_RULES, REAUTH).contains(key);
        if (!protocols.containsKey(entry.listener())) {
            drop(entry.name(), "this node has no listener " + entry.listener());
        } else if (!usesTls(entry.listener()) && !(usesSasl(entry.listener()) && !key.startsWith("ssl."))) {
            throw new IllegalArgumentException(entry.name() + " needs a listener with "
                    + (key.startsWith("ssl.") ? "TLS" : "SASL") + "; " + NEVER_IGNORED);
        } else if (login && !clients.containsKey(entry.listener())) {
            drop(entry.name(), NODES_USE_CERTIFICATES);
        } else if (entry.name().equals(prefix(entry.listener()) + GSSAPI_JAAS)) {
            entries.remove(entry.name());
            translated.put(ownName(entry.listener(), GSSAPI_JAAS), value);
        } else if (key.equals("sasl.jaas.config") && value.contains("user_")) {
            throw new IllegalArgumentException(entry.name() + " lists users, and " + NEVER_IGNORED
                    + "; remove it, and create them with 'flotilla users --create'");
        } else if (key.equals(REAUTH)) {
            rename(entry.name(), key, entry.forMechanism() || clients.size() > 1 ? shortestReauth(value) : value);
        } else if (login && ServerKey.named(key).isPresent()) {
            if (clients.size() == 1) {
                rename(entry.name(), key, value);
            } else if (ServerKey.named(key).filter(ListenerKey::isPerListener).isPresent()) {
                entries.remove(entry.name());
                translated.put(ownName(entry.listener(), key), value);
            } else {
                entries.remove(entry.name());
                sharedKeys.computeIfAbsent(key, any -> new TreeMap<>()).put(entry.listener(), value);
            }
        } else {
            dropIfRedundant(entry.name(), key);
        }
    }

    /** A node validates tokens in one way, so the listeners that accept them must agree. */
    private void mergeSharedKeys() {
        sharedKeys.forEach((key, own) -> {
            Set<String> values = new TreeSet<>(own.values());
            for (String listener : clientsWith("SASL_.*")) {
                String mechanisms = translated.getOrDefault(
                        ownName(listener, MECHANISMS), entries.getOrDefault(MECHANISMS, Authenticator.OAUTHBEARER));
                if (!own.containsKey(listener)
                        && (mechanisms.contains(Authenticator.OAUTHBEARER) || !key.startsWith("sasl.oauthbearer."))) {
                    values.add(entries.getOrDefault(key, "").trim());
                }
            }
            String name = prefix(own.keySet().iterator().next()) + key;
            if (values.size() > 1) {
                throw new IllegalArgumentException(name + " differs between the SASL listeners, which share it here. "
                        + NEVER_IGNORED + "; set only " + key);
            }
            rename(name, key, values.iterator().next());
        });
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
        return protocols.getOrDefault(listener, "").endsWith("SSL");
    }

    private boolean usesSasl(String listener) {
        return protocols.getOrDefault(listener, "").startsWith("SASL_");
    }

    private List<String> clientsWith(String protocolPattern) {
        return clients.keySet().stream()
                .filter(name -> protocols.getOrDefault(name, "").matches(protocolPattern))
                .toList();
    }

    /** The key with the prefix of Flotilla's name for a client listener. */
    private String ownName(String listener, String key) {
        return prefix(clients.getOrDefault(listener, listener)) + key;
    }

    private static String prefix(String listener) {
        return ListenerKey.prefix(listener);
    }

    /** Whether a key is valid only in a KRaft file, where {@link #translate} handles it. */
    static boolean isKafkas(String name) {
        return name.startsWith(ListenerKey.PREFIX)
                || REDUNDANT.stream().anyMatch(rule -> name.matches(rule.keyPattern()));
    }
}
