package io.flotilla.client.internal.security;

import io.flotilla.client.internal.config.ConfigValues;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a client sends in the {@code authorization} header: a password, or the token in a file.
 *
 * @param basic the whole header for a password; empty with a token
 */
public record Login(Secret basic, String tokenFile) {
    public static final String MECHANISM = "sasl.mechanism";
    public static final String JAAS_CONFIG = "sasl.jaas.config";
    public static final String TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";
    public static final String CALLBACK_HANDLER = "sasl.login.callback.handler.class";
    public static final String JWT_RETRIEVER = "sasl.oauthbearer.jwt.retriever.class";

    private static final String KAFKA_OAUTH = "org.apache.kafka.common.security.oauthbearer.";
    private static final int TOKEN_BYTES_MAX = 8 << 10;
    private static final Pattern OPTION =
            Pattern.compile("(\\w+)\\s*=\\s*(?:\"((?:\\\\.|[^\"\\\\])*+)\"|'((?:\\\\.|[^'\\\\])*+)'|([^\\s;\"']+))");

    /** Throws IllegalArgumentException for invalid settings. The message never contains a secret. */
    public static Login of(ConfigValues values) {
        String mechanism = mechanism(values);
        requireBuiltIn(
                values, CALLBACK_HANDLER, "OAuthBearerLoginCallbackHandler", "secured.OAuthBearerLoginCallbackHandler");
        requireBuiltIn(values, JWT_RETRIEVER, "FileJwtRetriever", "DefaultJwtRetriever");
        if (mechanism.equals("oauthbearer")) {
            if (!values.text(TOKEN_URL).startsWith("file:/")) {
                throw new IllegalArgumentException(
                        TOKEN_URL + " must be file:/PATH, a file that holds the current token");
            }
            return new Login(new Secret(""), URI.create(values.text(TOKEN_URL)).getPath());
        }
        Map<String, String> options = new TreeMap<>();
        OPTION.matcher(values.text(JAAS_CONFIG))
                .results()
                .forEach(option -> options.put(
                        option.group(1),
                        Stream.of(2, 3, 4)
                                .map(option::group)
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElseThrow()
                                .replaceAll("\\\\(.)", "$1")));
        if (!options.containsKey("username") || !options.containsKey("password")) {
            throw new IllegalArgumentException(JAAS_CONFIG + " must have username=\"...\" and password=\"...\";"
                    + " with a client certificate, use security.protocol=SSL");
        }
        byte[] pair = (options.get("username") + ":" + options.get("password")).getBytes(StandardCharsets.UTF_8);
        return new Login(new Secret("Basic " + Base64.getEncoder().encodeToString(pair)), "");
    }

    /** In lower case. Throws IllegalArgumentException for an unknown one. */
    public static String mechanism(ConfigValues values) {
        return values.choice(MECHANISM, List.of("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"));
    }

    /** Accepts only Kafka's built-in class names, so that one properties file can serve both clients. */
    private static void requireBuiltIn(ConfigValues values, String key, String... classes) {
        String given = values.text(key);
        if (!given.isEmpty() && Stream.of(classes).noneMatch(name -> given.equals(KAFKA_OAUTH + name))) {
            throw new IllegalArgumentException(key + "=" + given + ": this client loads no login classes; remove it,"
                    + " or name " + KAFKA_OAUTH + classes[0]);
        }
    }

    /** Reads the token each time, so that another program can refresh it. */
    public String header() throws IOException {
        if (tokenFile.isEmpty()) {
            return basic.value();
        }
        try (InputStream file = new FileInputStream(tokenFile)) {
            byte[] token = file.readNBytes(TOKEN_BYTES_MAX + 1);
            String text = new String(token, StandardCharsets.UTF_8).strip();
            if (token.length > TOKEN_BYTES_MAX || !text.matches("[\\w.=-]+")) {
                throw new IOException(tokenFile + " must hold one JWT of at most " + TOKEN_BYTES_MAX + " bytes");
            }
            return "Bearer " + text;
        }
    }
}
