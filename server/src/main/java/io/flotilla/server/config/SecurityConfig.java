package io.flotilla.server.config;

import com.google.common.base.Splitter;
import io.flotilla.broker.request.security.Authenticator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.client.internal.security.CipherSuites;
import io.flotilla.client.internal.security.Secret;
import io.flotilla.client.internal.security.StoreFile;
import io.flotilla.kafka.security.KerberosJaas;
import io.flotilla.kafka.security.PrincipalRules;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.model.image.ListenerSettings;
import io.flotilla.model.image.ListenerSettings.Protection;
import io.flotilla.model.image.SecurityDrift;
import io.flotilla.server.input.ErrorMessages;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * A node's TLS, authentication and ACL settings.
 *
 * @param stores those of the unprefixed keys, which INTERNAL and Raft use
 * @param clients the settings of each client listener, the default one first
 * @param nodeSubject the attributes that mark a node's certificate, in the form of RFC 2253
 * @param tlsHosts for all stores in use, the hosts that their listeners advertise
 * @param certificateLogin whether a client certificate can replace SASL on a SASL_SSL listener
 * @param acls those of this node's file, which the cluster's replace from feature level 17
 * @param overridesSuperUsers whether super.users comes from the command line
 */
public record SecurityConfig(
        Protocols protocols,
        Stores stores,
        Map<ClientListener, ListenerSecurity> clients,
        ListenerSecurity http,
        String nodeSubject,
        Map<Stores, Set<String>> tlsHosts,
        boolean certificateLogin,
        Optional<Jwks> jwks,
        Authorizer.Settings acls,
        boolean overridesSuperUsers) {
    static final String AUTHORIZER = BrokerConfigKey.AUTHORIZER;

    private static final String LOOPBACK = "localhost|127\\..*|::1|\\[::1]";
    private static final String CLIENT = BrokerRegistration.CLIENT_LISTENER;
    private static final String INTERNAL = BrokerRegistration.INTERNAL_LISTENER;
    private static final ServerKey PROTOCOL_MAP = ServerKey.LISTENER_SECURITY_PROTOCOL_MAP;
    private static final ServerKey MECHANISMS = ServerKey.SASL_ENABLED_MECHANISMS;

    /** A listener's security protocol, named as in Kafka. */
    public enum Protocol {
        PLAINTEXT,
        SSL,
        SASL_PLAINTEXT,
        SASL_SSL;

        static Optional<Protocol> named(String name) {
            return Stream.of(values())
                    .filter(protocol -> protocol.name().equals(name))
                    .findFirst();
        }

        public boolean isTls() {
            return this == SSL || this == SASL_SSL;
        }

        public boolean isSasl() {
            return this == SASL_PLAINTEXT || this == SASL_SSL;
        }
    }

    /** The protocol of INTERNAL and Raft, and the phase of a migration from plaintext. */
    public record Protocols(Protocol internal, String migrationPhase) {
        public boolean acceptsPlaintext() {
            return !migrationPhase.equals("none");
        }

        public boolean dialsTls() {
            return internal.isTls() && !migrationPhase.equals("prepare");
        }
    }

    /** A key store, a trust store, and the cipher suites that are used with them; none means the defaults. */
    public record Stores(StoreFile keyStore, StoreFile trustStore, List<String> cipherSuites) {
        static Stores of(Function<ServerKey, String> values) {
            UnaryOperator<String> byName =
                    key -> values.apply(ServerKey.named(key).orElseThrow());
            return new Stores(
                    StoreFile.of(StoreFile.KEYSTORE, byName),
                    StoreFile.of(StoreFile.TRUSTSTORE, byName),
                    CipherSuites.parse(values.apply(ServerKey.SSL_CIPHER_SUITES)));
        }
    }

    /**
     * What a client listener or the HTTP listener demands of its clients.
     *
     * @param mechanisms empty unless the protocol has SASL
     * @param subjectRules ssl.principal.mapping.rules
     * @param kerberos present on a broker, if the mechanisms include GSSAPI
     */
    public record ListenerSecurity(
            Protocol protocol,
            Stores stores,
            String clientAuth,
            List<String> mechanisms,
            String subjectRules,
            Optional<Kerberos> kerberos) {
        /** PLAIN and OAUTHBEARER show their secret to the network, so without TLS they are never a default. */
        static ListenerSecurity of(ServerProperties properties, String listener, Protocol protocol) {
            boolean given = properties.listenerValues().containsKey(new ListenerKey(listener, MECHANISMS))
                    || (properties.isGiven(MECHANISMS) && properties.isValid(MECHANISMS));
            boolean tokens = !properties
                    .text(ServerKey.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL)
                    .isEmpty();
            List<String> mechanisms =
                    split(protocol.isSasl() ? properties.text(listener, MECHANISMS) : "", ',').stream()
                            .filter(name -> given || protocol.isTls() || name.startsWith("SCRAM-"))
                            .filter(name -> given || tokens || !name.equals(Authenticator.OAUTHBEARER))
                            .distinct()
                            .toList();
            return new ListenerSecurity(
                    protocol,
                    Stores.of(key -> properties.text(listener, key)),
                    properties.text(listener, ServerKey.SSL_CLIENT_AUTH),
                    mechanisms,
                    properties.text(listener, ServerKey.SSL_PRINCIPAL_MAPPING_RULES),
                    mechanisms.contains(Authenticator.GSSAPI)
                                    && Roles.of(properties).broker()
                            ? Optional.of(Kerberos.of(properties, listener))
                            : Optional.empty());
        }
    }

    /**
     * The settings of GSSAPI on one listener.
     *
     * @param listener its name in Kafka, which prefixes its section of a JAAS file
     * @param jaas empty to read the JVM's JAAS file
     */
    public record Kerberos(String listener, Secret jaas, String rules) {
        static Kerberos of(ServerProperties properties, String listener) {
            return new Kerberos(
                    listener.replaceFirst("^KAFKA_(INTERNAL|RAFT|HTTP|CLIENT)$", "$1"),
                    new Secret(properties.text(listener, ServerKey.GSSAPI_SASL_JAAS_CONFIG)),
                    properties.text(listener, ServerKey.SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES));
        }
    }

    /** The settings that validate bearer tokens. */
    public record Jwks(String url, String issuer, Set<String> audiences, String userClaim, int clockSkewSeconds) {}

    static SecurityConfig of(ServerProperties properties, NodeConfig.Listeners listeners) {
        Map<String, Protocol> named = protocols(properties.text(PROTOCOL_MAP));
        Function<String, Protocol> protocol =
                name -> named.getOrDefault(name, Protocol.named(name).orElse(Protocol.PLAINTEXT));
        Map<ClientListener, ListenerSecurity> clients = new LinkedHashMap<>();
        listeners
                .clients()
                .forEach(listener -> clients.put(
                        listener, ListenerSecurity.of(properties, listener.name(), protocol.apply(listener.name()))));
        String first =
                clients.keySet().stream().map(ClientListener::name).findFirst().orElse(CLIENT);
        var http = ListenerSecurity.of(properties, first, named.getOrDefault(ListenerList.HTTP, protocol.apply(first)));
        var protocols = new Protocols(protocol.apply(INTERNAL), properties.text(ServerKey.SECURITY_MIGRATION_PHASE));
        Stores stores = Stores.of(properties::text);
        Map<Stores, Set<String>> tlsHosts = new LinkedHashMap<>();
        listeners.advertised().forEach((name, endpoint) -> {
            if (protocol.apply(ListenerList.RESERVED.contains(name) ? INTERNAL : name)
                    .isTls()) {
                tlsHosts.computeIfAbsent(Stores.of(key -> properties.text(name, key)), any -> new TreeSet<>())
                        .add(endpoint.host());
            }
        });
        if (http.protocol().isTls()) {
            tlsHosts.putIfAbsent(http.stores(), Set.of());
        }
        return new SecurityConfig(
                protocols,
                stores,
                clients,
                http,
                properties.text(ServerKey.SSL_NODE_SUBJECT),
                tlsHosts,
                properties.flag(ServerKey.SASL_CERTIFICATE_LOGIN_ENABLE),
                jwks(properties),
                acls(key -> properties.text(ServerKey.named(key.key()).orElseThrow())),
                properties.isOverridden(ServerKey.SUPER_USERS));
    }

    /** @param values gives the value of a security key */
    public static Authorizer.Settings acls(Function<BrokerConfigKey, String> values) {
        return new Authorizer.Settings(
                !values.apply(BrokerConfigKey.AUTHORIZER_CLASS_NAME).isEmpty(),
                Set.copyOf(split(values.apply(BrokerConfigKey.SUPER_USERS), ';')),
                Boolean.parseBoolean(values.apply(BrokerConfigKey.ALLOW_EVERYONE_IF_NO_ACL_FOUND)));
    }

    /** What is wrong with a value of a key that holds principal rules. */
    public static Optional<String> rulesDefect(BrokerConfigKey key, String value) {
        Optional<String> defect = switch (key) {
            case SSL_PRINCIPAL_MAPPING_RULES -> subjectRulesDefect(value);
            case SASL_KERBEROS_PRINCIPAL_TO_LOCAL_RULES -> kerberosRulesDefect(value);
            default -> Optional.empty();
        };
        return defect.map(problem -> key.key() + " " + ErrorMessages.excerpt(problem));
    }

    /** What a broker registers about its listeners besides their rules; see {@link ListenerSettings}. */
    Map<String, String> report(boolean servesHttp) {
        Map<String, ListenerSecurity> byName = new TreeMap<>();
        clients.forEach((listener, security) -> byName.put(listener.name(), security));
        if (servesHttp) {
            byName.put(ListenerSettings.HTTP, http);
        }
        Map<String, String> report = new TreeMap<>();
        byName.forEach((name, listener) -> {
            // During a migration, a TLS listener also accepts anonymous clients in plaintext.
            boolean encrypts = listener.protocol().isTls() && !protocols.acceptsPlaintext();
            boolean logins =
                    listener.protocol().isSasl() || listener.clientAuth().equals("required");
            boolean authenticates = listener.protocol() == Protocol.SASL_PLAINTEXT || (encrypts && logins);
            report.put(Protection.ENCRYPTION.entry(name), Boolean.toString(encrypts));
            report.put(Protection.AUTHENTICATION.entry(name), Boolean.toString(authenticates));
        });
        if (protocols.acceptsPlaintext()) {
            report.put(ListenerSettings.MIGRATION_PHASE, protocols.migrationPhase());
        }
        if (overridesSuperUsers) {
            report.put(SecurityDrift.OVERRIDE, "true");
        }
        return report;
    }

    private static Optional<Jwks> jwks(ServerProperties properties) {
        return Optional.of(properties.text(ServerKey.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL))
                .filter(url -> !url.isEmpty())
                .map(url -> new Jwks(
                        url,
                        properties.text(ServerKey.SASL_OAUTHBEARER_EXPECTED_ISSUER),
                        Set.copyOf(split(properties.text(ServerKey.SASL_OAUTHBEARER_EXPECTED_AUDIENCE), ',')),
                        properties.text(ServerKey.SASL_OAUTHBEARER_SUB_CLAIM_NAME),
                        properties.number(ServerKey.SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS)));
    }

    public boolean usesTls() {
        return !tlsHosts.isEmpty();
    }

    public boolean usesSasl() {
        return clientsAndHttp().anyMatch(listener -> listener.protocol().isSasl());
    }

    /** The settings of each client listener that has GSSAPI. */
    public List<Kerberos> kerberos() {
        return clients.values().stream()
                .flatMap(listener -> listener.kerberos().stream())
                .toList();
    }

    private Stream<ListenerSecurity> clientsAndHttp() {
        return Stream.concat(clients.values().stream(), Stream.of(http));
    }

    /** Reports missing settings, and those that would have no effect. */
    void check(ServerProperties properties, List<String> problems) {
        if (!properties.isValid(ServerKey.LISTENERS, PROTOCOL_MAP, ServerKey.AUTHORIZER_CLASS_NAME)) {
            return;
        }
        boolean broker = properties.text(ServerKey.PROCESS_ROLES).contains("broker"); // nodes may share a file
        if (broker) {
            checkProtocolMap(protocols(properties.text(PROTOCOL_MAP)), problems);
        }
        properties.listenerValues().keySet().forEach(key -> checkPrefixed(key, problems));
        for (ServerKey key : ServerKey.values()) {
            String missing = missingFor(key, broker);
            if (!missing.isEmpty()
                    && properties.isValid(key)
                    && !key.defaultValue().equals(Optional.of(properties.text(key)))) {
                problems.add(key.key() + " needs " + missing + "; " + KraftSecurity.NEVER_IGNORED);
            }
        }
        if (tlsHosts.keySet().stream().anyMatch(used -> !used.keyStore().isSet())) {
            problems.add("ssl.keystore.location must be set for a TLS listener");
        }
        if ((protocols.internal().isTls() && !stores.trustStore().isSet())
                || clientsAndHttp()
                        .anyMatch(listener -> listener.protocol().isTls()
                                && !listener.clientAuth().equals("none")
                                && !listener.stores().trustStore().isSet())) {
            problems.add("ssl.truststore.location must name the CAs whose certificates this node accepts");
        }
        if (clientsAndHttp()
                .anyMatch(listener ->
                        listener.protocol().isSasl() && listener.mechanisms().isEmpty())) {
            problems.add(MECHANISMS.key() + " must name a mechanism for each SASL listener");
        }
        if (clientsAndHttp().anyMatch(listener -> listener.mechanisms().contains(Authenticator.OAUTHBEARER))
                && jwks.filter(set ->
                                !set.issuer().isEmpty() && !set.audiences().isEmpty())
                        .isEmpty()) {
            problems.add("sasl.oauthbearer.jwks.endpoint.url, .expected.issuer and .expected.audience"
                    + " must all be set for OAUTHBEARER");
        }
    }

    /** What the key needs in order to have an effect; empty if it has one. */
    private String missingFor(ServerKey key, boolean broker) {
        if (key.key().startsWith("ssl.") && !usesTls()) {
            return "an SSL or SASL_SSL listener";
        }
        if (key.key().startsWith("sasl.") && !usesSasl() && broker) {
            return "a SASL_SSL or SASL_PLAINTEXT listener";
        }
        if (ListenerKey.KERBEROS_KEYS.contains(key) && kerberos().isEmpty() && broker) {
            return "GSSAPI in " + MECHANISMS.key();
        }
        // An override is for an emergency, in which the authorizer may be the cluster's.
        return key == ServerKey.SUPER_USERS && !acls.enabled() && !overridesSuperUsers
                ? ServerKey.AUTHORIZER_CLASS_NAME.key()
                : "";
    }

    /** A misspelled name must not leave a listener without the security that was meant for it. */
    private void checkProtocolMap(Map<String, Protocol> named, List<String> problems) {
        List<String> names = clients.keySet().stream().map(ClientListener::name).toList();
        names.stream()
                .filter(name -> !name.equals(CLIENT)
                        && !named.containsKey(name)
                        && Protocol.named(name).isEmpty())
                .forEach(name -> problems.add(PROTOCOL_MAP.key() + " has no protocol for listener " + name + "; add "
                        + name + ":PROTOCOL, with one of " + List.of(Protocol.values())));
        named.forEach((name, protocol) -> {
            if (!names.contains(name) && !ListenerList.RESERVED.contains(name) && !name.equals(protocol.name())) {
                problems.add(PROTOCOL_MAP.key() + " maps " + name + ", but the client listeners are " + names
                        + "; correct the name, or remove it");
            }
        });
    }

    private void checkPrefixed(ListenerKey key, List<String> problems) {
        boolean kerberos = ListenerKey.KERBEROS_KEYS.contains(key.key());
        boolean sasl = kerberos || key.key() == MECHANISMS;
        boolean applies = clients.entrySet().stream()
                .filter(client -> client.getKey().name().equals(key.listener()))
                .filter(client -> !kerberos || client.getValue().kerberos().isPresent())
                .map(client -> client.getValue().protocol())
                .anyMatch(sasl ? Protocol::isSasl : Protocol::isTls);
        if (!applies) {
            problems.add(key.name() + " needs a client listener " + key.listener() + " with "
                    + (kerberos ? "GSSAPI" : sasl ? "SASL" : "TLS") + "; " + KraftSecurity.NEVER_IGNORED);
        }
    }

    /** Warnings about listeners that accept plaintext on a non-loopback address. */
    public List<String> warnings(NodeConfig.Listeners listeners) {
        Map<String, ListenerSecurity> byName = new TreeMap<>();
        clients.forEach((listener, security) -> byName.put(listener.name(), security));
        List<String> warnings = new ArrayList<>();
        List<String> open = new ArrayList<>();
        listeners.bound().forEach((name, endpoint) -> {
            ListenerSecurity client = byName.get(name);
            Protocol protocol = client == null ? protocols.internal() : client.protocol();
            if (endpoint.host().matches(LOOPBACK)) {
                return;
            }
            if (client != null && protocol == Protocol.SASL_PLAINTEXT) {
                boolean secrets = client.mechanisms().stream().anyMatch(each -> !each.matches("SCRAM-.*|GSSAPI"));
                warnings.add(name + "://" + endpoint + " is SASL_PLAINTEXT: "
                        + (secrets ? "passwords, tokens and records" : "records") + " cross the network in clear text");
            } else if (!protocol.isTls() || protocols.acceptsPlaintext()) {
                open.add(name + "://" + endpoint);
            }
        });
        boolean mixed = clients.values().stream().anyMatch(client -> client.protocol() != Protocol.PLAINTEXT);
        Stream.concat(listeners.http().stream(), listeners.registry().stream())
                .filter(endpoint -> mixed
                        && http.protocol() == Protocol.PLAINTEXT
                        && !endpoint.host().matches(LOOPBACK))
                .forEach(endpoint -> open.add(ListenerList.HTTP + "://" + endpoint));
        if (!open.isEmpty()) {
            warnings.add("plaintext is accepted on " + String.join(", ", open)
                    + ": anyone who can connect can read and change data; see docs/operate/security.md");
        }
        return warnings;
    }

    private static Map<String, Protocol> protocols(String text) {
        Map<String, Protocol> protocols = new TreeMap<>();
        for (String mapping : split(text.toUpperCase(Locale.ROOT), ',')) {
            String[] parts = mapping.split("\\s*:\\s*", 2);
            Protocol protocol = Protocol.named(parts.length < 2 ? "" : parts[1])
                    .orElseThrow(() -> new IllegalArgumentException(
                            "'" + mapping + "' must be NAME:PROTOCOL, with one of " + List.of(Protocol.values())));
            if (parts[0].equals(NodeConfig.RAFT_LISTENER) || (parts[0].equals(INTERNAL) && protocol.isSasl())) {
                throw new IllegalArgumentException("'" + mapping
                        + "' is invalid: INTERNAL is PLAINTEXT or SSL, and RAFT always has the same protocol");
            }
            if (protocols.put(parts[0], protocol) != null) {
                throw new IllegalArgumentException(parts[0] + " is listed twice");
            }
        }
        return protocols;
    }

    static Optional<String> protocolsDefect(String text) {
        return defect(() -> protocols(text));
    }

    static Optional<String> subjectRulesDefect(String text) {
        return defect(() -> PrincipalRules.forCertificates(text))
                .map(cause -> "must be a list of RULE:pattern/replacement/[L|U] or DEFAULT. " + cause);
    }

    static Optional<String> kerberosRulesDefect(String text) {
        return defect(() -> PrincipalRules.forKerberos(text, ""))
                .map(cause -> "must be a list of RULE:[n:format](pattern)s/from/to/[L|U] or DEFAULT. " + cause);
    }

    static Optional<String> jaasDefect(String text) {
        return text.isEmpty() ? Optional.empty() : defect(() -> KerberosJaas.load(CLIENT, text));
    }

    private static Optional<String> defect(Runnable parser) {
        try {
            parser.run();
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(
                    e instanceof PatternSyntaxException regex
                            ? regex.getDescription()
                            : String.valueOf(e.getMessage()));
        }
    }

    static Optional<String> subjectDefect(String text) {
        String problem = "must be attributes such as OU=flotilla-node";
        try {
            return new X500Principal(text).getName().isEmpty() ? Optional.of(problem) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(problem);
        }
    }

    private static List<String> split(String text, char separator) {
        return Splitter.on(separator).trimResults().omitEmptyStrings().splitToList(text);
    }
}
