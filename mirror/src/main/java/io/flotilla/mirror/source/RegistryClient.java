package io.flotilla.mirror.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.flotilla.broker.loop.memory.MemoryPool;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sends GET requests to a source's schema registry, and bounds their responses in size and time. Blocks; thread-safe.
 * An error has the code REQUEST_TIMED_OUT if the registry does not serve at all, and INVALID_CONFIG otherwise.
 *
 * <p>It follows no redirects, since they would take the credentials elsewhere.
 */
final class RegistryClient {
    private static final int RESPONSE_BYTES_MAX = 4 << 20;

    /** A response up to this size needs no lease. */
    private static final int BUFFER_BYTES = 16 << 10;

    private static final int TIMEOUT_MS = 10_000;
    private static final String PREFIX = "schema.registry.";
    private static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxTokenCount(100_000)
                            .maxNestingDepth(20)
                            .build())
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private record Response(int status, JsonNode body) {}

    private final String url;
    private final Credentials credentials;
    private final MemoryPool memory;
    private final Task task;
    private final Executor threads;
    private final Optional<String> authorization;
    private final @Nullable SSLSocketFactory sockets;

    RegistryClient(String url, Credentials credentials, MemoryPool memory, Task task, Executor threads) {
        this.url = trimmed(url);
        this.credentials = credentials;
        this.memory = memory;
        this.task = task;
        this.threads = threads;
        // Without the prefix, ssl.* belongs to the Kafka client.
        Map<String, String> properties = new TreeMap<>();
        credentials.properties().forEach((key, value) -> {
            if (key.matches("(schema\\.registry\\.)?(basic|bearer)\\.auth\\..*|schema\\.registry\\.ssl\\..*")) {
                properties.put(key.startsWith(PREFIX) ? key.substring(PREFIX.length()) : key, value.strip());
            }
        });
        if (!properties.isEmpty()
                && Splitter.on(',')
                        .splitToStream(credentials.properties().getOrDefault(PREFIX + "url", ""))
                        .noneMatch(listed -> trimmed(listed).equals(this.url))) {
            throw unusable("its credentials are sent only to the registries in schema.registry.url; add " + this.url);
        }
        this.authorization = authorization(properties);
        this.sockets = sockets(Maps.filterKeys(properties, key -> key.startsWith("ssl.")));
    }

    private static String trimmed(String url) {
        return CharMatcher.is('/').trimTrailingFrom(url.strip());
    }

    private Optional<String> authorization(Map<String, String> properties) {
        if (!properties
                        .getOrDefault("basic.auth.credentials.source", "USER_INFO")
                        .equals("USER_INFO")
                || !properties
                        .getOrDefault("bearer.auth.credentials.source", "STATIC_TOKEN")
                        .equals("STATIC_TOKEN")) {
            throw unusable("only the credentials sources USER_INFO and STATIC_TOKEN are supported");
        }
        String user = properties.getOrDefault("basic.auth.user.info", "");
        String token = properties.getOrDefault("bearer.auth.token", "");
        if (!CharMatcher.inRange('!', '~').matchesAllOf(token)) { // the JDK's error would quote it
            throw unusable("bearer.auth.token has a space or another invalid character");
        } else if (!user.isEmpty()) {
            return Optional.of("Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)));
        }
        return token.isEmpty() ? Optional.empty() : Optional.of("Bearer " + token);
    }

    private @Nullable SSLSocketFactory sockets(Map<String, String> properties) {
        if (properties.isEmpty()) {
            return null;
        } else if (properties.values().stream().anyMatch(SourceChannels.SECRET_SETTING.asPredicate())) {
            throw unusable("a value of schema.registry.ssl.* contains another setting; end its line");
        }
        try (var factory = new DefaultSslEngineFactory()) {
            factory.configure(new ConfigDef().withClientSslSupport().parse(properties));
            return factory.sslContext().getSocketFactory();
        } catch (KafkaException e) {
            throw unusable("schema.registry.ssl.*: " + credentials.redactor().apply(SourceErrors.rootMessage(e)));
        }
    }

    private FlotillaException unusable(String problem) {
        return SourceErrors.exception(credentials + " cannot be used for the registry: " + problem);
    }

    /** Empty if the registry says that it has no such resource. A proxy's 404 must not pass for a deletion. */
    Optional<JsonNode> get(String path) {
        Response response = exchange(path);
        int status = response.status();
        String message =
                credentials.redactor().apply(response.body().path("message").asText());
        String problem = "status " + status + (message.isEmpty() ? "" : ": " + Ascii.truncate(message, 200, "..."));
        if (status == 200) {
            return Optional.of(response.body());
        } else if (status == 404 && response.body().path("error_code").asInt() / 100 == 404) {
            return Optional.empty();
        } else if (status == 401 || status == 403) {
            throw invalid(path, problem + "; check basic.auth.user.info and that user's rights (" + credentials + ")");
        } else if (status / 100 == 3) {
            throw invalid(path, problem + "; redirects are not followed, so give the final URL");
        }
        throw status == 429 || status == 503 ? Task.timedOut(describe(path, problem)) : invalid(path, problem);
    }

    FlotillaException invalid(String path, String problem) {
        return SourceErrors.exception(describe(path, problem));
    }

    private String describe(String path, String problem) {
        return "GET " + url + Ascii.truncate(path, 150, "...") + ": " + problem;
    }

    /** Another thread reads, because the connection's timeout does not end a response that trickles. */
    private Response exchange(String path) {
        var response = new CompletableFuture<Response>();
        var status = new CompletableFuture<Integer>();
        HttpURLConnection connection = open(path);
        threads.execute(() -> {
            try {
                status.complete(connection.getResponseCode());
                response.complete(read(path, connection, response));
            } catch (IOException | RuntimeException e) {
                connection.disconnect();
                response.completeExceptionally(e);
            }
        });
        try {
            return task.await(response, failure -> translate(path, failure));
        } finally {
            if (response.cancel(false) && !status.isDone()) { // after the headers, this would wait for the reader
                connection.disconnect();
            }
        }
    }

    private FlotillaError translate(String path, Throwable failure) {
        if (failure instanceof FlotillaException known) {
            return known.error().code() == ErrorCode.INVALID_CONFIG
                    ? known.error()
                    : Task.timedOut(describe(path, known.error().message())).error();
        }
        return Task.timedOut(describe(path, SourceErrors.rootMessage(failure))).error();
    }

    private HttpURLConnection open(String path) {
        try {
            var connection = (HttpURLConnection) URI.create(url + path).toURL().openConnection();
            if (sockets != null && connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(sockets);
            }
            connection.setInstanceFollowRedirects(false);
            connection.setUseCaches(false);
            connection.setConnectTimeout(TIMEOUT_MS / 2);
            connection.setReadTimeout(TIMEOUT_MS);
            connection.setRequestProperty("Accept", "application/vnd.schemaregistry.v1+json, application/json");
            connection.setRequestProperty("Confluent-Accept-Unknown-Properties", "true"); // or it omits GUIDs
            authorization.ifPresent(value -> connection.setRequestProperty("Authorization", value));
            return connection;
        } catch (IOException | IllegalArgumentException e) {
            throw invalid(path, SourceErrors.rootMessage(e));
        }
    }

    private Response read(String path, HttpURLConnection connection, CompletableFuture<?> response) throws IOException {
        int status = connection.getResponseCode();
        if (status < 0) {
            throw invalid(path, "the response is not HTTP; check the port, and whether it needs https");
        }
        MemoryPool.Lease lease = null;
        try (InputStream in = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            var body = new ByteArrayOutputStream();
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int count; in != null && !response.isDone() && (count = in.read(buffer)) >= 0; ) {
                if (body.size() + count > RESPONSE_BYTES_MAX) {
                    throw invalid(path, "the response has more than " + RESPONSE_BYTES_MAX + " bytes");
                } else if (lease == null && body.size() + count > BUFFER_BYTES) {
                    var granted = new CompletableFuture<Boolean>();
                    lease = memory.acquire(RESPONSE_BYTES_MAX, () -> granted.complete(true));
                    task.await(granted);
                }
                body.write(buffer, 0, count);
            }
            return new Response(status, JSON.readTree(body.toByteArray()));
        } catch (JsonProcessingException e) {
            if (status == 200) {
                throw invalid(path, "the response is not JSON, or has more than 100,000 values; check the URL");
            }
            return new Response(status, MissingNode.getInstance());
        } finally {
            if (lease != null) {
                lease.release();
            }
        }
    }
}
