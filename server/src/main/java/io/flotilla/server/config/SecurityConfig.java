package io.flotilla.server.config;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSet;
import io.flotilla.broker.security.Authenticator;
import io.flotilla.broker.security.Authorizer;
import io.flotilla.client.internal.security.StoreFile;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import javax.security.auth.x500.X500Principal;

/**
 * A node's TLS, authentication and ACL settings.
 *
 * @param nodeSubject the attributes that mark a node's certificate, in the form of RFC 2253
 * @param tlsHosts the hosts that the TLS listeners advertise
 * @param mechanisms of a SASL_SSL listener
 * @param certificateLogin whether a client certificate can replace SASL on a SASL_SSL listener
 */
public record SecurityConfig(
        Protocols protocols,
        StoreFile keyStore,
        StoreFile trustStore,
        String clientAuth,
        String nodeSubject,
        Set<String> tlsHosts,
        List<String> mechanisms,
        boolean certificateLogin,
        Optional<Jwks> jwks,
        Authorizer.Settings acls) {
    static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    /** A listener's security protocol, named as in Kafka. */
    public enum Protocol {
        PLAINTEXT,
        SSL,
        SASL_SSL;

        public boolean isTls() {
            return this != PLAINTEXT;
        }
    }

    /** The listeners' protocols, and the phase of a migration from plaintext. */
    public record Protocols(Protocol client, Protocol http, Protocol internal, String migrationPhase) {
        public boolean usesTls() {
            return client.isTls() || http.isTls() || internal.isTls();
        }

        /** The protocol of a gRPC listener; RAFT uses that of INTERNAL. */
        Protocol of(String listener) {
            return listener.equals("CLIENT") ? client : internal;
        }

        public boolean acceptsPlaintext() {
            return !migrationPhase.equals("none");
        }

        public boolean dialsTls() {
            return internal.isTls() && !migrationPhase.equals("prepare");
        }
    }

    /** The settings that validate bearer tokens. */
    public record Jwks(String url, String issuer, Set<String> audiences, String userClaim, int clockSkewSeconds) {}

    static SecurityConfig of(ServerProperties properties, NodeConfig.Listeners listeners) {
        Map<String, Protocol> named = protocols(properties.text(ServerKey.LISTENER_SECURITY_PROTOCOL_MAP));
        Protocol client = named.getOrDefault("CLIENT", Protocol.PLAINTEXT);
        UnaryOperator<String> values =
                key -> properties.text(ServerKey.named(key).orElseThrow());
        Optional<Jwks> jwks = Optional.of(properties.text(ServerKey.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL))
                .filter(url -> !url.isEmpty())
                .map(url -> new Jwks(
                        url,
                        properties.text(ServerKey.SASL_OAUTHBEARER_EXPECTED_ISSUER),
                        Set.copyOf(split(properties.text(ServerKey.SASL_OAUTHBEARER_EXPECTED_AUDIENCE), ',')),
                        properties.text(ServerKey.SASL_OAUTHBEARER_SUB_CLAIM_NAME),
                        properties.number(ServerKey.SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS)));
        var protocols = new Protocols(
                client,
                named.getOrDefault("HTTP", client),
                named.getOrDefault("INTERNAL", Protocol.PLAINTEXT),
                properties.text(ServerKey.SECURITY_MIGRATION_PHASE));
        return new SecurityConfig(
                protocols,
                StoreFile.of(StoreFile.KEYSTORE, values),
                StoreFile.of(StoreFile.TRUSTSTORE, values),
                properties.text(ServerKey.SSL_CLIENT_AUTH),
                properties.text(ServerKey.SSL_NODE_SUBJECT),
                listeners.advertised().entrySet().stream()
                        .filter(listener -> protocols.of(listener.getKey()).isTls())
                        .map(listener -> listener.getValue().host())
                        .collect(ImmutableSet.toImmutableSet()),
                split(properties.text(ServerKey.SASL_ENABLED_MECHANISMS), ',').stream()
                        .filter(name -> jwks.isPresent()
                                || (properties.isGiven(ServerKey.SASL_ENABLED_MECHANISMS)
                                        && properties.isValid(ServerKey.SASL_ENABLED_MECHANISMS))
                                || !name.equals(Authenticator.OAUTHBEARER))
                        .distinct()
                        .toList(),
                properties.flag(ServerKey.SASL_CERTIFICATE_LOGIN_ENABLE),
                jwks,
                new Authorizer.Settings(
                        !properties.text(ServerKey.AUTHORIZER_CLASS_NAME).isEmpty(),
                        Set.copyOf(split(properties.text(ServerKey.SUPER_USERS), ';')),
                        properties.flag(ServerKey.ALLOW_EVERYONE_IF_NO_ACL_FOUND)));
    }

    /** Reports missing settings, and those that would have no effect. */
    void check(ServerProperties properties, List<String> problems) {
        if (!properties.isValid(
                ServerKey.LISTENERS, ServerKey.LISTENER_SECURITY_PROTOCOL_MAP, ServerKey.AUTHORIZER_CLASS_NAME)) {
            return;
        }
        boolean sasl = protocols.client() == Protocol.SASL_SSL || protocols.http() == Protocol.SASL_SSL;
        boolean broker = properties.text(ServerKey.PROCESS_ROLES).contains("broker"); // nodes may share a file
        for (ServerKey key : ServerKey.values()) {
            String missing = key.key().matches("ssl\\..*|security\\..*") && !protocols.usesTls()
                    ? "an SSL or SASL_SSL listener"
                    : key.key().startsWith("sasl.") && !sasl && broker
                            ? "a SASL_SSL listener"
                            : key == ServerKey.SUPER_USERS && !acls.enabled()
                                    ? ServerKey.AUTHORIZER_CLASS_NAME.key()
                                    : "";
            if (!missing.isEmpty()
                    && properties.isValid(key)
                    && !key.defaultValue().equals(Optional.of(properties.text(key)))) {
                problems.add(key.key() + " needs " + missing + "; Flotilla never ignores a security setting");
            }
        }
        if (protocols.usesTls() && !keyStore.isSet()) {
            problems.add("ssl.keystore.location must be set for a TLS listener");
        }
        if ((protocols.internal().isTls() || (protocols.usesTls() && !clientAuth.equals("none")))
                && !trustStore.isSet()) {
            problems.add("ssl.truststore.location must name the CAs whose certificates this node accepts");
        }
        if (mechanisms.contains(Authenticator.OAUTHBEARER)
                && jwks.filter(set ->
                                !set.issuer().isEmpty() && !set.audiences().isEmpty())
                        .isEmpty()) {
            problems.add("sasl.oauthbearer.jwks.endpoint.url, .expected.issuer and .expected.audience"
                    + " must all be set for OAUTHBEARER");
        }
    }

    /** A warning if a listener accepts plaintext on a non-loopback address. */
    public List<String> warnings(NodeConfig.Listeners listeners) {
        List<String> open = new ArrayList<>();
        listeners.bound().forEach((name, endpoint) -> {
            Protocol protocol = protocols.of(name);
            if ((!protocol.isTls() || protocols.acceptsPlaintext())
                    && !endpoint.host().matches("localhost|127\\..*|::1|\\[::1]")) {
                open.add(name + "://" + endpoint);
            }
        });
        return open.isEmpty()
                ? List.of()
                : List.of("plaintext is accepted on " + String.join(", ", open)
                        + ": anyone who can connect can read and change data; see docs/operate/security.md");
    }

    private static Map<String, Protocol> protocols(String text) {
        Map<String, Protocol> protocols = new TreeMap<>();
        for (String mapping : split(text.toUpperCase(Locale.ROOT), ',')) {
            if (!mapping.matches("(CLIENT|HTTP):(PLAINTEXT|SSL|SASL_SSL)|INTERNAL:(PLAINTEXT|SSL)")) {
                throw new IllegalArgumentException("'" + mapping
                        + "' must map CLIENT or HTTP to PLAINTEXT, SSL or SASL_SSL, or"
                        + " INTERNAL to PLAINTEXT or SSL;" + " Kafka's listener names need controller.listener.names");
            }
            String[] parts = mapping.split(":", 2);
            if (protocols.put(parts[0], Protocol.valueOf(parts[1])) != null) {
                throw new IllegalArgumentException(parts[0] + " is listed twice");
            }
        }
        return protocols;
    }

    static Optional<String> protocolsDefect(String text) {
        try {
            protocols(text);
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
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
