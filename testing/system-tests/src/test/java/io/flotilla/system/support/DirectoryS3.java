package io.flotilla.system.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.collect.Streams;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;

/** Serves a file store's directory as the S3 bucket "bucket", with the failures that a test chooses. It closes it. */
public final class DirectoryS3 implements AutoCloseable {
    /** Given the method and the key, as in "GET shop/0-a/generation", the status of a failure, or else 0. */
    public volatile ToIntFunction<String> failure = request -> 0;

    private final Path root;
    private final HttpServer server;

    public DirectoryS3(Path root) throws IOException {
        SeaweedFs.CREDENTIALS.forEach(System::setProperty);
        this.root = root;
        this.server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/bucket", this::handle);
        server.start();
    }

    public Map<String, String> properties() {
        return Map.of(
                "remote.storage.uri",
                "s3://bucket",
                "remote.storage.endpoint",
                "http://127.0.0.1:" + server.getAddress().getPort());
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            String key = exchange.getRequestURI().getPath().replaceFirst("^/bucket/?", "");
            String method = key.isEmpty() ? "LIST" : exchange.getRequestMethod();
            int status = failure.applyAsInt(method + " " + key);
            if (status != 0) {
                fail(exchange, status, status == 503 ? "SlowDown" : "AccessDenied");
                return;
            }
            Path file = root.resolve(key);
            switch (method) {
                case "LIST" ->
                    respond(
                            exchange,
                            200,
                            list(exchange.getRequestURI().getQuery()).getBytes(UTF_8));
                case "GET" -> get(exchange, file);
                case "PUT" -> {
                    Files.createDirectories(file.getParent());
                    Files.write(file, body);
                    respond(exchange, 200, new byte[0]);
                }
                default -> {
                    Files.deleteIfExists(file);
                    respond(exchange, 204, new byte[0]);
                }
            }
        }
    }

    private static void get(HttpExchange exchange, Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            fail(exchange, 404, "NoSuchKey");
            return;
        }
        byte[] bytes = Files.readAllBytes(file);
        String[] range = exchange.getRequestHeaders().getFirst("Range").split("[=-]", -1);
        int from = (int) Math.min(bytes.length, Long.parseLong(range[1]));
        int to = range[2].isEmpty() ? bytes.length : (int) Math.min(bytes.length, Long.parseLong(range[2]) + 1);
        exchange.getResponseHeaders().add("Content-Range", "bytes " + from + "-" + (to - 1) + "/" + bytes.length);
        respond(exchange, from == to ? 416 : 206, Arrays.copyOfRange(bytes, from, to));
    }

    private String list(String query) {
        Map<String, String> params = Splitter.on('&').withKeyValueSeparator('=').split(query);
        String prefix = params.getOrDefault("prefix", "");
        Set<String> entries = new LinkedHashSet<>();
        Streams.stream(com.google.common.io.Files.fileTraverser()
                        .depthFirstPreOrder(root.resolve(prefix).toFile()))
                .filter(File::isFile)
                .map(file -> root.relativize(file.toPath()).toString())
                .filter(key -> key.compareTo(params.getOrDefault("start-after", "")) > 0 && !key.startsWith("."))
                .sorted()
                .forEach(key -> {
                    int slash = params.containsKey("delimiter") ? key.indexOf('/', prefix.length()) : -1;
                    entries.add(
                            slash >= 0
                                    ? "<CommonPrefixes><Prefix>" + key.substring(0, slash + 1)
                                            + "</Prefix></CommonPrefixes>"
                                    : "<Contents><Key>" + key + "</Key><Size>"
                                            + root.resolve(key).toFile().length() + "</Size></Contents>");
                });
        return "<ListBucketResult>" + String.join("", entries) + "</ListBucketResult>";
    }

    private static void fail(HttpExchange exchange, int status, String code) throws IOException {
        respond(exchange, status, ("<Error><Code>" + code + "</Code><Message>no</Message></Error>").getBytes(UTF_8));
    }

    private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        if (body.length > 0) {
            exchange.getResponseBody().write(body);
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
