package io.flotilla.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Security settings are validated, and their secrets are never printed. */
class SecurityConfigTest {
    private static final String SECRET = "hunter2";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            security.protocol                     | SASL_PLAINTEXT              | location has no effect
            security.protocol                     | TLS                         | is not one of
            security.protocol                     | SSL                         | sasl.jaas.config has no effect
            ssl.keystore.type                     | DER                         | is not one of
            ssl.endpoint.identification.algorithm | none                        | is not one of
            sasl.mechanism                        | GSSAPI                      | is not one of
            sasl.mechanism                        | OAUTHBEARER                 | must be file:/PATH
            sasl.jaas.config                      | M required password=hunter2 | must have username
            sasl.login.callback.handler.class     | com.example.Vault           | loads no login classes
            sasl.oauthbearer.jwt.retriever.class  | com.example.Vault           | loads no login classes
            ssl.keystore.pasword                  | hunter2                     | did you mean
            """)
    void invalidValueIsRejectedWithoutQuotingSecrets(String key, String value, String message) {
        Map<String, String> config = valid();
        config.put(key, value);

        assertThatThrownBy(() -> AdminConfig.of(config))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void withoutTlsThePasswordIsSentOnlyWithPlain() {
        Map<String, String> config = new HashMap<>(Map.of(
                "bootstrap.servers",
                "a:9092",
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.jaas.config",
                "M required username=alice password=" + SECRET + ";"));
        assertThatThrownBy(() -> AdminConfig.of(config)).hasMessageContaining("password in clear text");
        config.put("sasl.mechanism", "scram-sha-512");
        assertThatThrownBy(() -> AdminConfig.of(config)).hasMessageContaining("password in clear text");

        config.put("sasl.mechanism", "PLAIN");
        assertThat(AdminConfig.of(config).toString()).contains("tls=false").doesNotContain(SECRET);
    }

    @Test
    void theStringFormOmitsTheSecrets() {
        String header = Base64.getEncoder().encodeToString(("alice:" + SECRET).getBytes(UTF_8));

        assertThat(List.of(AdminConfig.of(valid()), ProducerConfig.of(valid()), ConsumerConfig.of(valid()))
                        .toString())
                .contains("keys.p12")
                .doesNotContain(SECRET, header);
    }

    private static Map<String, String> valid() {
        return new HashMap<>(Map.of(
                "bootstrap.servers",
                "localhost:9092",
                "security.protocol",
                "SASL_SSL",
                "sasl.jaas.config",
                "M required username=\"alice\" password=\"" + SECRET + "\";",
                "ssl.keystore.location",
                "keys.p12",
                "ssl.keystore.password",
                SECRET,
                "ssl.key.password",
                SECRET,
                "ssl.truststore.password",
                SECRET));
    }
}
