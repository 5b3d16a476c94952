package io.flotilla.kafkasuites.cluster;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/** The Flotilla broker that stands in for one of a test's. It keeps its ports across restarts. Thread-safe. */
public final class Broker {
    private static final String PRINCIPAL_BUILDER = "principal.builder.class";

    /** The users of the JAAS file that Kafka's tests write. */
    private static final Map<String, String> PLAIN_USERS = Map.of(
            "plain-admin", "plain-admin-secret",
            "plain-user1", "plain-user1-secret",
            "plain-user", "plain-user-secret",
            "plain-user2", "plain-user2-secret");

    private final Cluster cluster;
    private final int harnessPort = Sockets.freePort();
    private final int internalPort = Sockets.freePort();
    private final Map<String, Integer> ports = new ConcurrentHashMap<>();
    private final Map<String, Integer> portsBehindRelays = new ConcurrentHashMap<>();
    private final List<LoginRelay> relays = new ArrayList<>();
    private final Map<String, String> passwords = new TreeMap<>();
    private volatile KafkaConfig config;
    private volatile @Nullable AutoCloseable node;
    private volatile MetadataResponseData lastMetadata = new MetadataResponseData();

    Broker(Cluster cluster, KafkaConfig config) {
        this.cluster = cluster;
        this.config = config;
    }

    public Cluster cluster() {
        return cluster;
    }

    public KafkaConfig config() {
        return config;
    }

    public boolean isRunning() {
        return node != null;
    }

    /** A broker also serves the requests that a test sends to a controller. */
    public int port(String listener) {
        if (config.controllerListenerNames().contains(listener)) {
            return harnessPort;
        }
        return ports.computeIfAbsent(listener, name -> Sockets.freePort());
    }

    public Map<String, Integer> ports() {
        return ports;
    }

    String harnessAddress() {
        return "127.0.0.1:" + harnessPort;
    }

    public AbstractResponse send(AbstractRequest request) throws IOException {
        try (Socket socket = Sockets.connect(harnessPort)) {
            socket.setSoTimeout(30_000);
            return Sockets.send(socket, request);
        }
    }

    /** Of a stopped broker, the last that it has reported. */
    public MetadataResponseData metadata() throws IOException {
        if (isRunning()) {
            lastMetadata =
                    ((MetadataResponse) send(MetadataRequest.Builder.allTopics().build((short) 12))).data();
        }
        return lastMetadata;
    }

    /** Returns once every live broker lists this one. */
    public synchronized void start(KafkaConfig next) throws Exception {
        if (isRunning()) {
            return;
        }
        config = next;
        Map<String, String> keys = NodeKeys.of(config, cluster.id);
        keys.putAll(Map.of(
                "process.roles",
                "broker",
                "node.id",
                String.valueOf(config.nodeId()),
                "log.dirs",
                String.join(",", config.logDirs()),
                "controller.quorum.bootstrap.servers",
                "127.0.0.1:" + cluster.controllerPort()));
        addListeners(keys);
        restoreMetaFiles();
        cluster.awaitController();
        node = Flotilla.start(keys);
        Cluster.await("the registration of broker " + config.nodeId(), () -> {
            for (Broker other : cluster.liveBrokers()) {
                if (other.metadata().brokers().find(config.nodeId()) == null) {
                    return false;
                }
            }
            return true;
        });
        var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096);
        for (Map.Entry<String, String> user : passwords.entrySet()) {
            var upsertion = new UserScramCredentialUpsertion(user.getKey(), info, user.getValue());
            cluster.admin().alterUserScramCredentials(List.of(upsertion)).all().get();
        }
    }

    private void addListeners(Map<String, String> keys) throws Exception {
        var bound = new StringBuilder();
        var advertised = new StringBuilder();
        var protocols = new StringBuilder();
        for (Endpoint listener : CollectionConverters.asJava(config.dataPlaneListeners())) {
            String name = listener.listener();
            String protocol = listener.securityProtocol().name;
            int port = port(name);
            if (protocol.contains("SSL")) {
                throw new Findings.NotApplicable("TLS");
            } else if (protocol.startsWith("SASL")) {
                passwords.putAll(PLAIN_USERS);
            } else if (config.originals().containsKey(PRINCIPAL_BUILDER)) {
                port = startRelay(name);
                protocol = "SASL_PLAINTEXT";
                keys.put("sasl.enabled.mechanisms", "PLAIN");
            }
            String ours = "K" + name.replace("_", ""); // Flotilla reserves some names.
            bound.append(ours + "://127.0.0.1:" + port + ",");
            advertised.append(ours + "://localhost:" + port(name) + ",");
            protocols.append(ours + ":" + protocol + ",");
        }
        String own = "CLIENT://" + harnessAddress() + ",INTERNAL://127.0.0.1:" + internalPort;
        keys.put("listeners", bound + own);
        keys.put("advertised.listeners", advertised + own);
        keys.put("listener.security.protocol.map", protocols + "CLIENT:PLAINTEXT");
    }

    /** Returns the port on which the node must listen. */
    private int startRelay(String listener) throws Exception {
        var builder = (KafkaPrincipalBuilder)
                config.getClass(PRINCIPAL_BUILDER).getConstructor().newInstance();
        String user = builder.build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener))
                .getName();
        int target = portsBehindRelays.computeIfAbsent(listener, name -> Sockets.freePort());
        passwords.put(user, LoginRelay.PASSWORD);
        relays.add(new LoginRelay(port(listener), target, user));
        return target;
    }

    public synchronized void stop() throws Exception {
        AutoCloseable running = node;
        node = null;
        for (LoginRelay relay : relays) {
            relay.close();
        }
        relays.clear();
        if (running != null) {
            Cluster.stop(running);
            hideMetaFiles();
        }
    }

    /** Both systems write meta.properties, and Kafka's harness reads it before a restart. */
    private void hideMetaFiles() throws IOException {
        for (String directory : config.logDirs()) {
            if (Files.exists(metaFile(directory))) {
                Files.createDirectories(cluster.home);
                Files.move(metaFile(directory), hidden(directory), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private void restoreMetaFiles() throws IOException {
        for (String directory : config.logDirs()) {
            if (Files.exists(hidden(directory)) && Files.isDirectory(Path.of(directory))) {
                Files.copy(hidden(directory), metaFile(directory), StandardCopyOption.REPLACE_EXISTING);
                Files.deleteIfExists(Path.of(directory, "bootstrap.checkpoint"));
            } else {
                Utils.delete(new File(directory)); // It holds only what Kafka's formatter has written.
            }
        }
    }

    private static Path metaFile(String directory) {
        return Path.of(directory, "meta.properties");
    }

    private Path hidden(String directory) {
        return cluster.home.resolve("meta" + directory.replace('/', '-'));
    }
}
