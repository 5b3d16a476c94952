package io.flotilla.chaos.runbook;

import com.github.dockerjava.api.model.BlkioRateDevice;
import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.chaos.cluster.FakeTime;
import io.flotilla.chaos.cluster.Host;
import io.flotilla.chaos.fault.Health;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.GenericContainer;

/**
 * Containers that are laid out like the manual's hosts: each has a server.properties in /etc/flotilla, a slow disk at
 * /data, and the shared /backup. Not thread-safe. Closing it removes the containers and their files.
 */
public final class Deployment implements AutoCloseable {
    static final String CLUSTER_ID = "soak";
    static final String LOG_DIR = "/data/flotilla";
    static final String METADATA_DIR = LOG_DIR + "/__metadata";
    static final String VALUE = "example-value";
    static final String VOTERS = "controller.quorum.voters";
    static final String CONTROLLERS = "controller.quorum.bootstrap.servers";

    private static final long DISK_BYTES_PER_SECOND = 32 << 20;
    private static final long DISK_OPERATIONS_PER_SECOND = 1_000;
    private static final int NODE_UID = 9092;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ContainerCluster cluster;
    private final Map<ContainerNode, Map<String, String>> configs = new HashMap<>();
    private final String image;
    private final Map<String, String> sharedConfig;
    private final Clock clock;
    private final ContainerNode.Setup jvm;
    private final Path home;

    /** @param jvm sets the heap and the options of each node's JVM */
    public Deployment(
            String image, Map<String, String> sharedConfig, ContainerNode.Setup jvm, int roundTripMs, Clock clock)
            throws IOException {
        this.cluster = new ContainerCluster(roundTripMs);
        this.image = image;
        this.sharedConfig = sharedConfig;
        this.jvm = jvm;
        this.clock = clock;
        this.home = Files.createTempDirectory("flotilla-soak-");
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "deployment-cleanup"));
        Files.setAttribute(Files.createDirectory(home.resolve("backup")), "unix:uid", NODE_UID);
    }

    /** Starts the first nodes, each both broker and voter, and waits until they serve. */
    public void create(int size) throws IOException, InterruptedException {
        for (int i = 0; i < size; i++) {
            addHost();
        }

        String voters = join(node -> node.id() + "@" + node.address() + ":9094");
        for (ContainerNode node : nodes()) {
            configure(node, Map.of(VOTERS, voters, CONTROLLERS, controllers()));
        }
        startAll();
    }

    /** Adds a host whose node would join the current ones as a broker and a future voter. Does not start it. */
    ContainerNode addHost() throws IOException {
        return addHost(this::setUp);
    }

    private ContainerNode addHost(ContainerNode.Setup setup) throws IOException {
        Map<String, String> config = new TreeMap<>(sharedConfig);
        config.put(CONTROLLERS, controllers());
        ContainerNode node = cluster.add(setup);
        configs.put(node, config);
        Files.setAttribute(Files.createDirectories(configDirectory(node)), "unix:uid", NODE_UID);
        configure(
                node,
                Map.of(
                        "node.id",
                        Integer.toString(node.id()),
                        "cluster.id",
                        CLUSTER_ID,
                        "log.dirs",
                        LOG_DIR,
                        "listeners",
                        listeners(node)));
        return node;
    }

    ContainerNode addBroker() throws IOException, InterruptedException {
        return startAsBroker(addHost());
    }

    ContainerNode addBrokerWithFakeTime() throws IOException, InterruptedException {
        return startAsBroker(addHost((node, container) -> {
            setUp(node, container);
            FakeTime.install(container);
        }));
    }

    private ContainerNode startAsBroker(ContainerNode node) throws IOException, InterruptedException {
        configure(
                node,
                Map.of("process.roles", "broker", "listeners", listeners(node).replaceFirst(",RAFT.*", "")));
        start(node);
        awaitHealthy();
        return node;
    }

    static String listeners(ContainerNode node) {
        return "CLIENT://%1$s:9092,INTERNAL://%1$s:9093,RAFT://%1$s:9094".formatted(node.address());
    }

    String controllers() {
        return join(node -> node.address() + ":9093");
    }

    String join(Function<ContainerNode, String> text) {
        return nodes().stream().map(text).collect(Collectors.joining(","));
    }

    private void setUp(ContainerNode node, GenericContainer<?> container) throws IOException {
        String device = node.disk().device();
        var bytes = List.of(new BlkioRateDevice().withPath(device).withRate(DISK_BYTES_PER_SECOND));
        var operations = List.of(new BlkioRateDevice().withPath(device).withRate(DISK_OPERATIONS_PER_SECOND));
        container.setEnv(List.of());
        container
                .withCommand("server", "/etc/flotilla/server.properties")
                .withFileSystemBind(configDirectory(node).toString(), "/etc/flotilla", BindMode.READ_WRITE)
                .withFileSystemBind(node.disk().path().toString(), "/data", BindMode.READ_WRITE)
                .withFileSystemBind(home.resolve("backup").toString(), "/backup", BindMode.READ_WRITE)
                .withCreateContainerCmdModifier(command -> Objects.requireNonNull(command.getHostConfig())
                        .withBlkioDeviceReadBps(bytes)
                        .withBlkioDeviceWriteBps(bytes)
                        .withBlkioDeviceReadIOps(operations)
                        .withBlkioDeviceWriteIOps(operations));
        jvm.apply(node, container);
    }

    /** Edits the node's server.properties. An empty value removes its key. */
    void configure(ContainerNode node, Map<String, String> changes) throws IOException {
        Map<String, String> config = Objects.requireNonNull(configs.get(node));
        config.putAll(changes);
        config.values().removeIf(String::isEmpty);
        install(
                node,
                "server.properties",
                config.entrySet().stream().map(entry -> entry + "\n").collect(Collectors.joining()));
    }

    /** Writes a file in the node's /etc/flotilla. */
    void install(ContainerNode node, String name, String text) throws IOException {
        Files.setAttribute(Files.writeString(configDirectory(node).resolve(name), text), "unix:uid", NODE_UID);
    }

    Path configDirectory(ContainerNode node) {
        return home.resolve("run/cluster/node-" + node.id());
    }

    /** Starts the node unless it is running, and waits until its INTERNAL port is open. */
    void start(ContainerNode node) throws IOException, InterruptedException {
        if (!node.isCreated()) {
            node.startFrom(image);
        } else if (!node.isRunning()) {
            node.start();
        }
        await("node " + node.id() + " listens", () -> listens(node));
    }

    private static boolean listens(ContainerNode node) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.address(), 9093), 1_000);
            return true;
        } catch (IOException e) {
            if (!node.isRunning()) {
                throw new IllegalStateException("node " + node.id() + " exited at startup", e);
            }
            return false;
        }
    }

    void startAll() throws InterruptedException {
        cluster.onAllNodes(this::start);
        awaitHealthy();
    }

    void stopAll() {
        cluster.onAllNodes(ContainerNode::stop);
    }

    /** Waits for the exit of a node that has left the cluster. */
    void retire(ContainerNode node) throws InterruptedException {
        cluster.retire(node);
        await("node " + node.id() + " exits", () -> !node.isRunning());
    }

    public void awaitHealthy() throws InterruptedException {
        new Health(cluster, clock).await();
    }

    /** Polls the condition, and throws an IllegalStateException after two minutes. */
    public void await(String description, BooleanSupplier condition) throws InterruptedException {
        long beganNanos = clock.nanos();
        while (!condition.getAsBoolean()) {
            if (clock.nanos() - beganNanos > TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "timed out after " + TIMEOUT.toSeconds() + " s waiting until " + description);
            }
            TimeUnit.MILLISECONDS.sleep(250);
        }
    }

    /** Calls the function with a new client of the current nodes. */
    public <T> T admin(Function<Admin, T> call) {
        try (Admin admin = cluster.newAdmin(Duration.ofMinutes(1))) {
            return call.apply(admin);
        }
    }

    public void createTopic(NewTopic topic) {
        admin(admin -> admin.createTopics(List.of(topic))).forEach(TopicResult::orThrow);
    }

    TopicDescription describe(String topic) {
        return Objects.requireNonNull(
                admin(admin -> admin.describeTopics(List.of(topic))).get(topic));
    }

    /** Writes records with {@link #VALUE} to the topic's first partition. */
    void write(String topic, int count) {
        ProducerRecord record = new ProducerRecord(topic, 0, null, VALUE.getBytes(StandardCharsets.UTF_8));
        try (Producer producer = new Producer(cluster.clientConfig())) {
            Collections.nCopies(count, record).stream()
                    .map(producer::send)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    public ContainerCluster cluster() {
        return cluster;
    }

    public List<ContainerNode> nodes() {
        return cluster.nodes();
    }

    /** Returns the operator's working directory, which holds the nodes' configuration, the backups and the secrets. */
    public Path home() {
        return home;
    }

    @Override
    public void close() {
        cluster.close();
        Host.run("rm", "-rf", "--one-file-system", home.toString());
    }
}
