package io.flotilla.client;

import io.flotilla.client.internal.config.ConfigValues;
import io.flotilla.client.internal.rpc.SecureChannels;
import io.flotilla.client.internal.security.CipherSuites;
import io.flotilla.client.internal.security.Login;
import io.flotilla.client.internal.security.StoreFile;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A client's TLS and login settings, from Kafka's keys. Immutable; its string form omits the secrets. */
public final class SecurityConfig {
    /** No TLS and no login. */
    public static final SecurityConfig PLAINTEXT = new SecurityConfig(Optional.empty());

    private static final String HOST_CHECK = "ssl.endpoint.identification.algorithm";

    static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("ssl.truststore.location", ""),
            Map.entry("ssl.truststore.type", "JKS"),
            Map.entry("ssl.truststore.password", ""),
            Map.entry("ssl.keystore.location", ""),
            Map.entry("ssl.keystore.type", "JKS"),
            Map.entry("ssl.keystore.password", ""),
            Map.entry("ssl.key.password", ""),
            Map.entry(CipherSuites.KEY, ""),
            Map.entry(HOST_CHECK, "https"),
            Map.entry(Login.MECHANISM, "SCRAM-SHA-256"),
            Map.entry(Login.JAAS_CONFIG, ""),
            Map.entry(Login.TOKEN_URL, ""),
            Map.entry(Login.CALLBACK_HANDLER, ""),
            Map.entry(Login.JWT_RETRIEVER, "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever"),
            // Accepted for compatibility with Kafka, but unused: this client does not parse the token.
            Map.entry("sasl.oauthbearer.sub.claim.name", "sub"),
            Map.entry("sasl.oauthbearer.scope.claim.name", "scope"));

    private final Optional<SecureChannels.Settings> tls;

    private SecurityConfig(Optional<SecureChannels.Settings> tls) {
        this.tls = tls;
    }

    static SecurityConfig of(ConfigValues values) {
        String protocol = values.choice(
                ClientConfig.SECURITY_PROTOCOL, List.of("plaintext", "ssl", "sasl_plaintext", "sasl_ssl"));
        boolean sasl = protocol.startsWith("sasl_");
        boolean ssl = protocol.endsWith("ssl");
        for (String key : new TreeSet<>(DEFAULTS.keySet())) {
            boolean used = key.startsWith("sasl.") ? sasl : ssl;
            if (!used && !values.text(key).isEmpty() && (key.endsWith(".location") || key.equals(Login.JAAS_CONFIG))) {
                throw new IllegalArgumentException(key + " has no effect with " + ClientConfig.SECURITY_PROTOCOL + "="
                        + values.text(ClientConfig.SECURITY_PROTOCOL) + "; remove it, or use SSL or SASL_SSL");
            }
        }
        if (protocol.equals("plaintext")) {
            return PLAINTEXT;
        }
        if (!ssl && Login.mechanism(values).startsWith("scram")) {
            // The login is a header with the password, which a user who asks for SCRAM does not expect.
            throw new IllegalArgumentException(Login.MECHANISM + "=" + values.text(Login.MECHANISM)
                    + " needs SASL_SSL: gRPC has no SCRAM exchange, so SASL_PLAINTEXT would send the password in"
                    + " clear text. Use a TLS listener, or accept that with "
                    + Login.MECHANISM + "=PLAIN");
        }
        for (String store : List.of(StoreFile.KEYSTORE, StoreFile.TRUSTSTORE)) {
            values.choice(store + ".type", List.of("pem", "pkcs12", "jks"));
        }
        String suites = ssl ? values.text(CipherSuites.KEY) : "";
        CipherSuites.defect(suites).ifPresent(defect -> {
            throw new IllegalArgumentException(CipherSuites.KEY + ": " + defect);
        });
        return new SecurityConfig(Optional.of(new SecureChannels.Settings(
                ssl,
                StoreFile.of(StoreFile.KEYSTORE, values::text),
                StoreFile.of(StoreFile.TRUSTSTORE, values::text),
                CipherSuites.parse(suites),
                !values.text(HOST_CHECK).isEmpty()
                        && values.choice(HOST_CHECK, List.of("https")).equals("https"),
                sasl ? Optional.of(Login.of(values)) : Optional.empty())));
    }

    Optional<SecureChannels.Settings> tls() {
        return tls;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SecurityConfig that && tls.equals(that.tls);
    }

    @Override
    public int hashCode() {
        return tls.hashCode();
    }

    @Override
    public String toString() {
        return tls.map(Object::toString).orElse("PLAINTEXT");
    }
}
