package io.flotilla.testkit;

import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.testkit.internal.ClassPathNode;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.IsolatedNode;
import io.flotilla.testkit.internal.LocalCluster;
import io.flotilla.testkit.internal.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/**
 * A JUnit 5 and 6 extension that runs a Flotilla cluster on free loopback ports. With {@code @RegisterExtension}, a
 * static field gives one cluster per class and an instance field one per test. Stopped nodes are restarted before each
 * test. If a test fails, the end of each node's log is printed and the cluster's files are kept.
 *
 * <p>Thread-safe. A method that waits throws AssertionError after two minutes, and IllegalStateException as soon as a
 * node has crashed.
 */
public final class FlotillaCluster
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, AutoCloseable {
    private static final Set<String> MANAGED_KEYS = Set.of(
            "process.roles",
            "node.id",
            "broker.id",
            "cluster.id",
            "listeners",
            "advertised.listeners",
            "http.listener",
            "controller.quorum.voters",
            "controller.quorum.bootstrap.servers",
            "log.dirs",
            "metadata.log.dir");

    /** Server settings that suit small heaps and small temporary file systems. */
    private static final Map<String, String> DEFAULTS = Map.of(
            "offsets.topic.num.partitions",
            "3",
            "transaction.state.log.num.partitions",
            "3",
            "log.cleaner.dedupe.buffer.size",
            "8388608",
            "log.free.bytes.min",
            "0",
            "metadata.log.free.bytes.min",
            "0");

    private final int size;
    private final Map<String, String> overrides = new TreeMap<>(DEFAULTS);

    /** The nodes known to be down. Any other node that is not running has crashed. */
    private final Set<Integer> stopped = new TreeSet<>();

    private volatile @Nullable LocalCluster<TestNode> cluster;

    /** The id of the class or test that started the cluster and closes it; null after a manual start. */
    private @Nullable String owner;

    private FlotillaCluster(int size) {
        this.size = size;
    }

    /** One node, with id 1, in this JVM. It logs through the application's SLF4J backend. */
    public static FlotillaCluster inProcess() {
        return new FlotillaCluster(1);
    }

    /** Nodes 1 to 3, each a broker and controller in a child JVM. */
    public static FlotillaCluster threeNodes() {
        return new FlotillaCluster(3);
    }

    /**
     * Sets a server key on every node, before the start.
     *
     * @throws IllegalArgumentException for roles, ids, addresses and directories, which the test kit assigns
     */
    public synchronized FlotillaCluster withConfig(String key, String value) {
        if (cluster != null) {
            throw new IllegalStateException(
                    "cannot set " + key + " on a running cluster; call withConfig before it starts");
        }
        if (MANAGED_KEYS.contains(key)) {
            throw new IllegalArgumentException(key + " is assigned by the test kit and cannot be overridden");
        }
        overrides.put(key, Objects.requireNonNull(value, key));
        return this;
    }

    /**
     * Starts an empty cluster, unless it is running, and waits until it is ready. JUnit does not close a cluster that
     * was started this way, so classes can share it.
     *
     * @throws IllegalArgumentException if a key or value given to {@link #withConfig} is invalid
     */
    public synchronized FlotillaCluster start() {
        if (cluster == null) {
            LocalCluster<TestNode> created = create();
            cluster = created;
            try {
                startNodes(created.layout().ids());
                if (size > 1) {
                    created.createOffsetsTopic();
                }
            } catch (RuntimeException | Error e) {
                created.reportFailure();
                close();
                throw e;
            }
        }
        return this;
    }

    private LocalCluster<TestNode> create() {
        ClusterLayout layout = ClusterLayout.combined(size);
        LocalCluster<TestNode> created;
        try {
            created = new LocalCluster<>(
                    layout, Files.createTempDirectory("flotilla-").toAbsolutePath(), this::checkNoneCrashed);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a directory in java.io.tmpdir", e);
        }
        try {
            for (int id : layout.ids()) {
                Map<String, String> properties = layout.properties(id, created.home(id), false);
                properties.putAll(overrides);
                TestNode validated = new IsolatedNode(properties);
                created.put(id, size == 1 ? validated : new ClassPathNode(created.home(id), properties));
            }
        } catch (RuntimeException | Error e) {
            created.close();
            throw e;
        }
        return created;
    }

    /** The value for a client's bootstrap.servers: each node's host:port, comma-separated. Stable across restarts. */
    public String bootstrapServers() {
        return running().layout().bootstrapServers();
    }

    /** The host:port of a node's metrics, health checks and, with http.api.enable, HTTP API. */
    public String httpAddress(int nodeId) {
        checkNodeId(nodeId);
        return running().layout().http(nodeId);
    }

    /** As {@link #createTopic(NewTopic)}, by default with a replica on every node. */
    public void createTopic(String name, int partitions) {
        createTopic(new NewTopic(name, partitions, 0));
    }

    /**
     * Creates a topic and waits until its replicas are online.
     *
     * @throws io.flotilla.model.error.FlotillaException if the topic exists or is invalid
     */
    public synchronized void createTopic(NewTopic topic) {
        if (!hasQuorum()) {
            throw new IllegalStateException(
                    "cannot create a topic while nodes " + stopped + " are down; call restart first");
        }
        running().createTopic(topic);
    }

    /**
     * Kills the partition's leader with SIGKILL and waits until another node leads. A partition with one replica stays
     * offline until {@link #restart}.
     *
     * @return the id of the killed node
     * @throws IllegalArgumentException if the partition does not exist
     * @throws IllegalStateException for an in-process node, or if a node is already down
     */
    public synchronized int killLeader(String topic, int partition) {
        LocalCluster<TestNode> local = running();
        if (size == 1) {
            throw new IllegalStateException("an in-process node cannot be killed; use FlotillaCluster.threeNodes()");
        }
        if (!stopped.isEmpty()) {
            throw new IllegalStateException(
                    "nodes " + stopped + " are down, so no quorum would remain to elect a leader; call restart first");
        }
        local.awaitFullIsr();
        local.awaitVotersInSync();
        checkPartition(topic, partition);
        PartitionDescription before = local.awaitLeader(topic, partition);
        stopped.add(before.leader());
        local.node(before.leader()).close();
        if (before.replicas().size() > 1) {
            local.awaitOtherLeader(topic, before);
        }
        return before.leader();
    }

    /** Shuts a node down gracefully, if it is running. */
    public synchronized void stop(int nodeId) {
        checkNodeId(nodeId);
        TestNode node = running().node(nodeId);
        stopped.add(nodeId);
        if (node.isRunning()) {
            node.shutDown();
        }
    }

    /**
     * Starts a node on its previous ports and data, stopping it first if it is running. If a majority of the nodes is
     * then running, waits until they are ready; if all are, also until every replica is in sync.
     */
    public synchronized void restart(int nodeId) {
        stop(nodeId);
        startNodes(List.of(nodeId));
    }

    private void startNodes(List<Integer> ids) {
        LocalCluster<TestNode> local = running();
        for (int id : ids) {
            local.node(id).start();
            stopped.remove(id);
        }
        if (hasQuorum()) {
            local.layout().ids().stream().filter(id -> !stopped.contains(id)).forEach(local::awaitNodeReady);
        }
        if (stopped.isEmpty()) {
            local.awaitFullIsr();
        }
    }

    private List<Integer> crashed() {
        LocalCluster<TestNode> local = running();
        return local.layout().ids().stream()
                .filter(id -> !stopped.contains(id) && !local.node(id).isRunning())
                .toList();
    }

    private void checkNoneCrashed() {
        List<Integer> crashed = crashed();
        if (!crashed.isEmpty()) {
            int id = crashed.get(0);
            throw new IllegalStateException("node " + id + " stopped unexpectedly:\n"
                    + running().node(id).tail());
        }
    }

    private boolean hasQuorum() {
        return stopped.size() * 2 < size;
    }

    private void checkNodeId(int nodeId) {
        if (nodeId < 1 || nodeId > size) {
            throw new IllegalArgumentException("no node " + nodeId + "; the ids are 1 to " + size);
        }
    }

    private void checkPartition(String topic, int partition) {
        TopicDescription found = running().admin().describeTopics().get(topic);
        if (found == null) {
            throw new IllegalArgumentException("no topic '" + topic + "'; call createTopic first");
        }
        int last = found.partitions().size() - 1;
        if (partition < 0 || partition > last) {
            throw new IllegalArgumentException(
                    "no partition " + partition + " in '" + topic + "'; its partitions are 0 to " + last);
        }
    }

    private LocalCluster<TestNode> running() {
        LocalCluster<TestNode> local = cluster;
        if (local == null) {
            throw new IllegalStateException("the cluster is not running; annotate its field with @RegisterExtension"
                    + " and use it from a test or lifecycle method, or call start()");
        }
        return local;
    }

    /** Stops all nodes and deletes their files, unless a test failed. Does nothing if the cluster is not running. */
    @Override
    public synchronized void close() {
        LocalCluster<TestNode> local = cluster;
        cluster = null;
        owner = null;
        stopped.clear();
        if (local != null) {
            local.close();
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        enter(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        enter(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        leave(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        leave(context);
    }

    private synchronized void enter(ExtensionContext context) {
        if (cluster == null) {
            start();
            owner = context.getUniqueId();
        } else if (!stopped.isEmpty()) {
            startNodes(List.copyOf(stopped));
        }
    }

    private synchronized void leave(ExtensionContext context) {
        LocalCluster<TestNode> local = cluster;
        if (local == null) {
            return;
        }
        try {
            List<Integer> crashed = crashed();
            if (!crashed.isEmpty()) {
                stopped.addAll(crashed);
                local.reportFailure();
                throw new AssertionError("nodes " + crashed + " stopped unexpectedly; see their logs on stderr");
            }
            if (context.getExecutionException()
                    .filter(e -> !(e instanceof TestAbortedException))
                    .isPresent()) {
                local.reportFailure();
            }
        } finally {
            if (context.getUniqueId().equals(owner)) {
                close();
            }
        }
    }
}
