package io.flotilla.server.remote;

import static io.flotilla.server.remote.ObjectStoreContract.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.flotilla.broker.remote.store.ObjectStore;
import io.flotilla.broker.remote.store.ObjectStoreException;
import io.flotilla.broker.remote.store.ObjectStoreException.Kind;
import io.flotilla.broker.remote.store.RemoteSettings;
import io.flotilla.broker.remote.store.ThrottledStore;
import io.flotilla.server.config.RemoteConfig;
import io.flotilla.server.metrics.Readings;
import io.flotilla.system.support.SeaweedFs;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.internal.Await;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Responses that SeaweedFS does not give, from a scripted server. */
@Tag("unit")
class S3ResponsesTest {
    private static final String CRC = "x-amz-checksum-crc32c";

    private final List<Headers> requests = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final List<String> notes = new CopyOnWriteArrayList<>();
    private Duration patience = Duration.ZERO;
    private Optional<String> region = Optional.of("us-east-1");
    private HttpServer server;
    private ObjectStoreClient store;

    private void serve(HttpHandler... script) throws IOException {
        serve(HttpServer.create(), 60_000, script);
    }

    /** The last handler serves all later requests too. */
    private void serve(HttpServer unbound, int timeoutMs, HttpHandler... script) throws IOException {
        SeaweedFs.CREDENTIALS.forEach(System::setProperty);
        server = unbound;
        server.bind(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/bucket", exchange -> {
            requests.add(exchange.getRequestHeaders());
            script[Math.min(requests.size(), script.length) - 1].handle(exchange);
        });
        server.start();
        String endpoint = (server instanceof HttpsServer ? "https" : "http") + "://127.0.0.1:"
                + server.getAddress().getPort();
        RemoteConfig config = ObjectStoreContract.config(URI.create("s3://bucket"), URI.create(endpoint));
        store = new ObjectStoreClient(
                new RemoteConfig(config.uri(), config.endpoint(), region, config.settings()),
                timeoutMs,
                patience,
                notes::add);
    }

    @AfterEach
    void stop() {
        ended.complete(null);
        store.close();
        server.stop(0);
    }

    private static HttpHandler reply(int status, String body) {
        return exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
            if (!body.isEmpty()) {
                exchange.getResponseBody().write(body.getBytes(UTF_8));
            }
            exchange.close();
        };
    }

    private static HttpHandler error(int status, String code) {
        return reply(status, "<Error><Code>" + code + "</Code><Message>no</Message></Error>");
    }

    private static void confirmCrc(HttpExchange exchange) throws IOException {
        exchange.getResponseHeaders().add(CRC, exchange.getRequestHeaders().getFirst(CRC));
        reply(200, "").handle(exchange);
    }

    @Test
    void theRegionOfTheAwsProfileAppliesToAnEndpoint(@TempDir Path home) throws IOException {
        assumeTrue(System.getenv("AWS_REGION") == null, "AWS_REGION overrides the profile");
        Path config = Files.writeString(home.resolve("config"), "[profile store]\nregion = eu-north-1\n");
        Map<String, String> properties = Map.of("aws.configFile", config.toString(), "aws.profile", "store");
        properties.forEach(System::setProperty);
        region = Optional.empty();
        try {
            serve(S3ResponsesTest::confirmCrc);
            store.put("a", new byte[1]).join();
        } finally {
            properties.keySet().forEach(System::clearProperty);
        }

        assertThat(requests.get(0).getFirst("Authorization")).contains("/eu-north-1/s3/");
    }

    @Test
    void uploadHasOnlyACrcAndIsRepeatedAfterThrottling() throws IOException {
        serve(error(503, "SlowDown"), S3ResponsesTest::confirmCrc);

        store.put("a", "123456789".getBytes(UTF_8)).join();

        assertThat(requests).hasSize(2).allSatisfy(headers -> {
            assertThat(headers.getFirst(CRC)).isEqualTo("4waSgw==");
            assertThat(headers.getFirst("Content-MD5")).isNull();
            assertThat(headers.getFirst("x-amz-content-sha256")).isEqualTo("UNSIGNED-PAYLOAD");
        });
        var readings = new Readings();
        store.read(readings);
        assertThat(readings.sum("remote_requests_total")).isEqualTo(2);
        assertThat(readings.sum("remote_request_errors_total")).isZero();
        assertThat(readings.sum("remote_put_bytes_total")).isEqualTo(9);
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 400, 501})
    void storeThatIgnoresOrRefusesTheCrcGetsMd5(int status) throws IOException {
        serve(reply(status, ""), reply(200, ""));

        store.put("a", new byte[1]).join();
        store.put("b", new byte[1]).join();

        assertThat(requests)
                .extracting(headers -> headers.containsKey("Content-MD5"))
                .containsExactly(false, true, true);
    }

    @Test
    void contentIsOpenedTwiceAndClosed() throws IOException {
        serve(S3ResponsesTest::confirmCrc);
        var opened = new AtomicInteger();
        Set<Object> closed = ConcurrentHashMap.newKeySet();

        store.put("a", 9, () -> {
                    opened.incrementAndGet();
                    return new ByteArrayInputStream(new byte[9]) {
                        @Override
                        public void close() {
                            closed.add(this);
                        }
                    };
                })
                .join();

        assertThat(opened).hasValue(2);
        assertThat(closed).hasSize(2);
    }

    @Test
    void truncatedResponseIsRepeatedEvenIfTheReaderReportsCorruption() throws IOException {
        serve(
                exchange -> {
                    exchange.sendResponseHeaders(206, 5);
                    exchange.getResponseBody().write('w');
                    exchange.getResponseBody().flush();
                    throw new IOException("closes the connection");
                },
                reply(206, "whole"));

        var read = store.get("a", 0, 5, bytes -> {
            try {
                return new String(bytes.readAllBytes(), UTF_8);
            } catch (IOException e) {
                throw new ObjectStoreException(Kind.CORRUPT, "short", e);
            }
        });

        assertThat(read.join()).isEqualTo("whole");
    }

    @Test
    void missingBucketWrongServerAndIgnoredRangeAreUnavailable() throws IOException {
        serve(error(404, "NoSuchBucket"), reply(404, "<html>"), reply(200, "whole"));

        for (String reason : List.of("NoSuchBucket", "HTTP 404", "Content-Range")) {
            assertFails(store.get("a", 1, 1, InputStream::read), Kind.UNAVAILABLE, "s3://bucket/a", reason);
        }
    }

    @Test
    void shortPageIsContinued() throws IOException {
        String page = "<ListBucketResult>%s<Contents><Key>%s</Key><Size>1</Size></Contents></ListBucketResult>";
        String more = "<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>";
        serve(reply(200, page.formatted(more, "a/1")), reply(200, page.formatted("", "a/2")));

        assertThat(store.list("a/", "").join())
                .extracting(ObjectStore.Entry::key)
                .containsExactly("a/1", "a/2");
    }

    @ParameterizedTest
    @CsvSource({"true, http://store.test:9000/bucket/prefix/a", "false, http://bucket.store.test:9000/prefix/a"})
    void bucketIsInThePathOrInTheHost(boolean pathStyle, URI expected) throws IOException {
        serve(reply(404, ""));
        store.close();
        List<URI> requested = new CopyOnWriteArrayList<>();
        store = ObjectStoreClient.open(new RemoteConfig(
                URI.create("s3://bucket/prefix"),
                Optional.of(URI.create("http://store.test:9000")),
                Optional.of("us-east-1"),
                new RemoteSettings(1, 1, 1, 1, 1, 1, RemoteSettings.Scrub.OFF),
                pathStyle,
                ThrottledStore.Rates.UNLIMITED));
        server.removeContext("/bucket");
        server.createContext("/", exchange -> {
            requested.add(exchange.getRequestURI());
            reply(206, "x").handle(exchange);
        });
        // As a proxy, the server gets the whole URL, and no name is resolved.
        ProxySelector usual = ProxySelector.getDefault();
        ProxySelector.setDefault(ProxySelector.of(server.getAddress()));
        try {
            assertThat(store.get("a", 0, 1, InputStream::read).join()).isEqualTo('x');
        } finally {
            ProxySelector.setDefault(usual);
        }

        assertThat(requested).containsExactly(expected);
    }

    private void reopenForCommand() {
        store.close();
        var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        store = ObjectStoreClient.openForCommand(
                ObjectStoreContract.config(URI.create("s3://bucket"), endpoint), notes::add);
    }

    @Test
    void commandOutlastsThrottlingThatFailsABrokersRequest() throws IOException {
        // After the broker's three attempts, five more take about 3 s.
        serve(exchange -> (requests.size() <= 8 ? error(503, "SlowDown") : reply(206, "x")).handle(exchange));
        assertFails(store.get("a", 0, 1, InputStream::read), Kind.UNAVAILABLE, "SlowDown");
        assertThat(requests).hasSize(3);

        reopenForCommand();

        assertThat(store.get("a", 0, 1, InputStream::read).join()).isEqualTo('x');
        assertThat(notes)
                .first()
                .isEqualTo("cannot get s3://bucket/a: HTTP 503 SlowDown: no; retrying for up to 10 minutes");
    }

    @Test
    void commandOutlastsResetsAndAStall() throws IOException {
        patience = Duration.ofMinutes(10);
        var unbound = HttpServer.create();
        unbound.setExecutor(task -> new Thread(task).start());
        HttpHandler reset = exchange -> {
            exchange.sendResponseHeaders(206, 5);
            throw new IOException("closes the connection");
        };
        HttpHandler stall = exchange -> ended.join();
        serve(unbound, 2_000, reply(206, "x"), reset, reset, reset, stall, reply(206, "y"));
        Await.until(
                "the store has responded",
                Duration.ofSeconds(60),
                () -> store.get("a", 0, 1, InputStream::read)
                        .handle((first, failure) -> failure == null)
                        .join());

        assertThat(store.get("a", 0, 1, InputStream::read).join()).isEqualTo('y');
    }

    @Test
    void commandGivesUpWithTheStoresError() throws IOException {
        patience = Duration.ofMillis(500);
        serve(error(503, "SlowDown"));

        assertFails(store.list("a/", ""), Kind.UNAVAILABLE, "SlowDown");
    }

    @Test
    void commandDoesNotRepeatARefusal() throws IOException {
        serve(error(403, "AccessDenied"), error(404, "NoSuchBucket"));
        reopenForCommand();

        assertThat(ObjectStoreContract.failureOf(store.put("a", new byte[1])).isDenied())
                .isTrue();
        assertThat(ObjectStoreContract.failureOf(store.list("a/", "")).isDenied())
                .isFalse();
        assertThat(requests).hasSize(2);
    }

    @Test
    void commandDoesNotWaitForAnEndpointThatNeverResponded() throws IOException {
        serve(exchange -> {
            throw new IOException("closes the connection");
        });
        reopenForCommand();

        assertFails(store.list("a/", ""), Kind.UNAVAILABLE, "cannot list s3://bucket/a/");
        assertThat(notes).isEmpty();
    }

    @Test
    void commandDoesNotWaitForItsOwnDisk() throws IOException {
        serve(reply(206, "x"));
        reopenForCommand();

        var read = store.get("a", 0, 1, bytes -> {
            throw new IOException("No space left on device");
        });

        assertFails(read, Kind.UNAVAILABLE, "No space left");
        assertThat(notes).isEmpty();
    }

    private void serveTls(Path folder, int timeoutMs, HttpHandler handler) throws Exception {
        SSLContext tls = selfSigned(folder.resolve("keys.p12"));
        HttpsServer secure = HttpsServer.create();
        secure.setHttpsConfigurator(new HttpsConfigurator(tls));
        var usual = HttpsURLConnection.getDefaultSSLSocketFactory();
        HttpsURLConnection.setDefaultSSLSocketFactory(tls.getSocketFactory());
        try {
            serve(secure, timeoutMs, handler);
        } finally {
            HttpsURLConnection.setDefaultSSLSocketFactory(usual);
        }
    }

    @Test
    void tlsNeedsNoMd5(@TempDir Path folder) throws Exception {
        serveTls(folder, 60_000, reply(200, ""));

        store.put("a", new byte[2 << 20]).join();

        assertThat(requests)
                .extracting(headers -> headers.containsKey("Content-MD5"))
                .containsExactly(false);
    }

    @Test
    void stalledTlsUploadTimesOutAndFreesItsThread(@TempDir Path folder) throws Exception {
        serveTls(folder, 1_000, exchange -> ended.join());
        byte[] bytes = new byte[32 << 20];
        Set<Thread> writers = ConcurrentHashMap.newKeySet();

        Await.until("an upload reaches the server", Duration.ofSeconds(60), () -> {
            var put = store.put("a", bytes.length, () -> {
                writers.add(Thread.currentThread());
                return new ByteArrayInputStream(bytes);
            });
            assertFails(put, Kind.UNAVAILABLE, "cannot put s3://bucket/a");
            return !requests.isEmpty();
        });

        Await.until(
                "the threads are idle",
                Duration.ofSeconds(60),
                () -> writers.stream()
                        .flatMap(thread -> Stream.of(thread.getStackTrace()))
                        .noneMatch(frame -> frame.getClassName().equals(S3Bucket.class.getName())));
    }

    private static SSLContext selfSigned(Path file) throws Exception {
        Shell.Run run = Shell.run(
                Map.of("JDK", System.getProperty("java.home"), "FILE", file.toString()),
                "\"$JDK/bin/keytool\" -genkeypair -keyalg EC -dname CN=test -ext san=ip:127.0.0.1"
                        + " -storepass secret -keystore \"$FILE\"");
        assertThat(run.code()).as(run.output()).isZero();
        KeyStore keys = KeyStore.getInstance(file.toFile(), "secret".toCharArray());
        var own = KeyManagerFactory.getInstance("PKIX");
        own.init(keys, "secret".toCharArray());
        var trusted = TrustManagerFactory.getInstance("PKIX");
        trusted.init(keys);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
        return tls;
    }
}
