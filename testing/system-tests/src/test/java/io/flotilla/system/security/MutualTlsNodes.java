package io.flotilla.system.security;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.flotilla.broker.request.security.AuditLog;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Up to three brokers in this JVM that require client certificates, each with its own file. Node 1 is the voter. */
final class MutualTlsNodes implements AutoCloseable {
    final ClusterLayout layout = new ClusterLayout(List.of(1), List.of(1), List.of(1, 2, 3), false);

    private final Path folder;
    private final CertificateAuthority ca;
    private final NavigableMap<Integer, EmbeddedServer> running = new TreeMap<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.flotilla");
    private final @Nullable Level level = logger.getLevel();
    /** It has a level of its own once any test in this JVM has changed a node's log levels. */
    private final Logger audit = (Logger) LoggerFactory.getLogger(AuditLog.LOGGER);

    private final @Nullable Level auditLevel = audit.getLevel();
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage());
        }
    };

    /** @param ca has issued the certificate of node 1, which all nodes use */
    MutualTlsNodes(Path folder, CertificateAuthority ca) {
        this.folder = folder;
        this.ca = ca;
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.INFO);
        audit.setLevel(Level.INFO);
    }

    void start(int id, Map<String, String> keys) throws Exception {
        start(id, keys, Map.of());
    }

    /** As {@link #launch}, and waits until the node is ready. */
    void start(int id, Map<String, String> keys, Map<String, String> overrides) throws Exception {
        launch(id, keys, overrides);
        var client = new TlsClient(ca.ca(), ca.pem("node-1"));
        Await.until(
                "node " + id + " is ready",
                TlsClient.TIMEOUT,
                () -> client.https(layout.http(id), "/health/ready", "").status() == 200);
    }

    /** Starts or restarts a node, with these keys in its file and these on its command line. */
    void launch(int id, Map<String, String> keys, Map<String, String> overrides) throws Exception {
        stop(id);
        var properties = new Properties();
        properties.putAll(layout.properties(id, folder.resolve("node-" + id), false));
        properties.putAll(Map.of(
                "listener.security.protocol.map", "CLIENT:SSL",
                "http.api.enable", "true",
                "ssl.client.auth", "required",
                "ssl.keystore.type", "PEM",
                "ssl.keystore.location", ca.pem("node-1").toString(),
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", ca.ca().toString()));
        properties.putAll(keys);
        Path file = folder.resolve(id + ".properties");
        try (Writer out = Files.newBufferedWriter(file)) {
            properties.store(out, null);
        }
        running.put(id, EmbeddedServer.start(NodeConfig.load(file, overrides, Map.of())));
    }

    void stop(int id) {
        Optional.ofNullable(running.remove(id)).ifPresent(EmbeddedServer::close);
    }

    String log() {
        return String.join("\n", log);
    }

    @Override
    public void close() {
        running.descendingMap().values().forEach(EmbeddedServer::close);
        logger.setLevel(level);
        audit.setLevel(auditLevel);
        logger.detachAppender(appender);
    }
}
