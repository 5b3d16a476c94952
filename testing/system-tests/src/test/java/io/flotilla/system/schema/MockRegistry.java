package io.flotilla.system.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/** A registry on loopback that counts its ids from 1, and serves what a mirror reads. The test closes it. */
final class MockRegistry implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** By subject; the empty name has the default. */
    final Map<String, String> levels = new ConcurrentHashMap<>(Map.of("", "BACKWARD"));

    /** Replace the responses for these paths. */
    final Map<String, HttpHandler> faults = new ConcurrentHashMap<>();

    final List<String> requests = new CopyOnWriteArrayList<>();
    final Set<String> authorizations = ConcurrentHashMap.newKeySet();

    private final Map<String, Map<Integer, ObjectNode>> subjects = new ConcurrentSkipListMap<>();
    private final Set<String> deleted = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private int lastId;

    MockRegistry() throws IOException {
        this(HttpServer.create());
    }

    MockRegistry(HttpServer server) throws IOException {
        this.server = server;
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
        server.setExecutor(threads);
        server.start();
    }

    String url() {
        return (server instanceof HttpsServer ? "https" : "http") + "://127.0.0.1:"
                + server.getAddress().getPort();
    }

    void setLastId(int id) {
        lastId = id;
    }

    /** Adds the next version, and returns its id. Single quotes stand for double ones. */
    int add(String subject, String schema, String moreFields) throws IOException {
        int version = subjects.getOrDefault(subject, Map.of()).size() + 1;
        var body = (ObjectNode) JSON.readTree("{" + moreFields.replace('\'', '"') + "}");
        body.put("subject", subject)
                .put("version", version)
                .put("id", ++lastId)
                .put("schema", schema.replace('\'', '"'));
        subjects.computeIfAbsent(subject, name -> new ConcurrentSkipListMap<>()).put(version, body);
        return lastId;
    }

    void softDelete(String subject, int version) {
        deleted.add(subject + " " + version);
    }

    void purge(String subject) {
        subjects.remove(subject);
        deleted.removeIf(name -> name.startsWith(subject + " "));
    }

    private void serve(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getRawPath();
        requests.add(path);
        authorizations.addAll(exchange.getRequestHeaders().getOrDefault("Authorization", List.of()));
        try (exchange) {
            if (faults.containsKey(path)) {
                faults.get(path).handle(exchange);
                return;
            }
            Object body = find(
                    path.split("/", -1),
                    "deleted=true".equals(exchange.getRequestURI().getQuery()));
            respond(
                    exchange,
                    body == null ? 404 : 200,
                    JSON.writeValueAsString(body == null ? Map.of("error_code", 40401) : body));
        }
    }

    private @Nullable Object find(String[] path, boolean withDeleted) {
        String subject = path.length > 2 ? URLDecoder.decode(path[2], UTF_8) : "";
        if (path[1].equals("config")) {
            return levels.containsKey(subject) ? Map.of("compatibilityLevel", levels.get(subject)) : null;
        } else if (!path[1].equals("subjects")) {
            return null;
        } else if (subject.isEmpty()) {
            return subjects.keySet();
        }
        Map<Integer, ObjectNode> versions = subjects.getOrDefault(subject, Map.of());
        List<Integer> visible = versions.keySet().stream()
                .filter(version -> withDeleted || !deleted.contains(subject + " " + version))
                .toList();
        if (path.length > 4) {
            return visible.contains(Integer.valueOf(path[4])) ? versions.get(Integer.valueOf(path[4])) : null;
        }
        return visible.isEmpty() ? null : visible;
    }

    static void respond(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
