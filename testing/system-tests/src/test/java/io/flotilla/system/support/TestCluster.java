package io.flotilla.system.support;

import io.flotilla.chaos.fault.ReplicaAgreement;
import io.flotilla.client.NewTopic;
import io.flotilla.client.ReplicaDigest;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.LocalCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * A cluster of node processes that runs for the duration of a test class. When a test fails, it prints the end of each
 * node's log and keeps the nodes' folders. Register it in a static field, or in an instance field for a new cluster in
 * each test.
 */
public final class TestCluster extends LocalCluster<NodeProcess>
        implements BeforeAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                TestExecutionExceptionHandler {
    /** The proxy in front of each node's internal listener; empty unless the layout has proxies. */
    private final Map<Integer, TcpProxy> proxies = new TreeMap<>();

    /** Overrides for every node's server.properties. */
    private final Map<String, String> settings = new TreeMap<>();

    private boolean defaultLeaderBalancing;

    /** JUnit calls beforeAll only for an extension in a static field. */
    private boolean perClass;

    private TestCluster(
            List<Integer> controllers, List<Integer> initialVoters, List<Integer> brokers, boolean behindProxies) {
        super(
                new ClusterLayout(controllers, initialVoters, brokers, behindProxies),
                Path.of("target", "process", UUID.randomUUID().toString().substring(0, 8))
                        .toAbsolutePath());
        with(Map.of());
    }

    /** Nodes 1 to {@code size}, each a broker and a controller. */
    public static TestCluster ofNodes(int size) {
        return new TestCluster(upTo(1, size), upTo(1, size), upTo(1, size), false);
    }

    /** Like {@link #ofNodes(int)}, with overrides for every node's server.properties. */
    public static TestCluster ofNodes(int size, Map<String, String> more) {
        return ofNodes(size).with(more);
    }

    /** Like {@link #ofNodes(int)}, with several log directories per node and the minimum segment size. */
    public static TestCluster ofNodesWithLogDirs(int size, int logDirs) {
        TestCluster cluster = ofNodes(size);
        for (NodeProcess node : cluster.nodes()) {
            node.setProperty(
                    "log.dirs",
                    IntStream.rangeClosed(1, logDirs)
                            .mapToObj(number -> node.data() + "-" + number)
                            .collect(Collectors.joining(",")));
            node.setProperty("log.segment.bytes", Integer.toString(1 << 20));
        }
        return cluster;
    }

    /** Replaces one log directory of a node. Call it before the cluster starts. */
    public TestCluster withLogDir(int id, int number, Path place) {
        List<String> dirs =
                new ArrayList<>(List.of(node(id).property("log.dirs").split(",")));
        dirs.set(number, place.toString());
        node(id).setProperty("log.dirs", String.join(",", dirs));
        return this;
    }

    /**
     * Like {@link #ofNodes(int)}, with a proxy in front of each internal listener. Heartbeats, probes, the metadata
     * feed and replication pass through it; Raft traffic does not.
     */
    public static TestCluster ofNodesBehindProxies(int size) {
        return new TestCluster(upTo(1, size), upTo(1, size), upTo(1, size), true);
    }

    /** Dedicated controllers numbered from 1, followed by dedicated brokers. */
    public static TestCluster ofRoles(int controllers, int brokers) {
        return ofFounders(controllers, controllers, brokers);
    }

    /** Like {@link #ofRoles}, but only the first {@code initialVoters} controllers are started as voters. */
    public static TestCluster ofFounders(int initialVoters, int controllers, int brokers) {
        return new TestCluster(
                upTo(1, controllers), upTo(1, initialVoters), upTo(controllers + 1, controllers + brokers), false);
    }

    /** Adds these keys to every node's server.properties. Call it before the cluster starts. */
    public TestCluster with(Map<String, String> more) {
        settings.putAll(more);
        layout.ids().forEach(id -> put(id, newNode(id, !layout.initialVoters().contains(id))));
        return this;
    }

    /** Lets preferred leaders return as soon as they do by default. Call it before the cluster starts. */
    public TestCluster withDefaultLeaderBalancing() {
        defaultLeaderBalancing = true;
        return with(Map.of());
    }

    /** A test that has looked up a leader must not lose it because an earlier test restarted a broker. */
    public static void keepLeadersInPlace(Map<String, String> properties) {
        if (!"broker".equals(properties.get("process.roles"))) {
            properties.put("leader.imbalance.check.interval.seconds", "300");
        }
    }

    /** Runs every node with this {@link Release}. Call it last before the cluster starts. */
    public TestCluster running(String commit) {
        try {
            Path lib = Release.of(commit).lib();
            nodes().forEach(node -> node.useDistribution(lib));
        } catch (Exception e) {
            throw new IllegalStateException("cannot build release " + commit, e);
        }
        return this;
    }

    /** Restarts a node with this build, as one step of a rolling upgrade from 1.1.0 or later. */
    public void upgrade(int id) {
        awaitVotersInSync();
        node(id).stop();
        node(id).useDistribution(NodeProcess.distribution());
        node(id).start();
        awaitNodeReady(id);
        awaitFullIsr();
    }

    /** Stops all running nodes, and starts them with the distribution in {@code lib}: a full-stop upgrade. */
    public void upgradeAll(Path lib) {
        List<Integer> running =
                layout.ids().stream().filter(id -> node(id).isRunning()).toList();
        running.stream()
                .map(id -> CompletableFuture.runAsync(node(id)::stop, task -> new Thread(task, "stop-node").start()))
                .toList()
                .forEach(CompletableFuture::join);
        running.forEach(id -> node(id).useDistribution(lib));
        running.forEach(id -> node(id).start());
        running.forEach(this::awaitNodeReady);
    }

    /** Reconfigures a stopped controller to join the quorum instead of being an initial voter. Does not start it. */
    public NodeProcess joining(int id) {
        put(id, newNode(id, true));
        return node(id);
    }

    private static List<Integer> upTo(int first, int last) {
        return IntStream.rangeClosed(first, last).boxed().toList();
    }

    private NodeProcess newNode(int id, boolean joins) {
        Map<String, String> properties = layout.properties(id, home(id), joins);
        if (!defaultLeaderBalancing) {
            keepLeadersInPlace(properties);
        }
        properties.putAll(settings);
        return new NodeProcess(home(id), properties);
    }

    public String client(int id) {
        return layout.client(id);
    }

    public String http(int id) {
        return layout.http(id);
    }

    public String internal(int id) {
        return layout.internal(id);
    }

    /** The proxy in front of the node's internal listener. */
    public TcpProxy proxy(int id) {
        return Objects.requireNonNull(proxies.get(id), () -> "no proxy for node " + id);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        perClass = true;
        startNodes();
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        if (!perClass) {
            startNodes();
        }
    }

    private void startNodes() {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> nodes().forEach(NodeProcess::close), "end-nodes"));
        try {
            if (layout.behindProxies()) {
                layout.ids()
                        .forEach(id -> proxies.put(id, new TcpProxy(layout.proxyPort(id), layout.internalPort(id))));
            }
            for (int id : layout.ids()) {
                if (layout.initialVoters().contains(id) || layout.brokers().contains(id)) {
                    node(id).start();
                }
            }
            awaitReady(layout.brokers().size());
        } catch (AssertionError e) {
            reportFailure();
            nodes().forEach(NodeProcess::close);
            throw e;
        }
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        reportFailure();
        throw failure;
    }

    /** Restarts the nodes that a failed test left down, so that later tests can run. */
    @Override
    public void afterEach(ExtensionContext context) {
        if (!perClass) {
            afterAll(context);
        } else if (hasFailed()) {
            nodes().stream().filter(node -> !node.isRunning()).forEach(NodeProcess::start);
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        try {
            close();
        } finally {
            proxies.values().forEach(TcpProxy::close);
        }
    }

    public TopicDescription createTopic(String name, int partitions, int replicationFactor) {
        return createTopic(new NewTopic(name, partitions, replicationFactor));
    }

    @Override
    public TopicDescription createTopic(NewTopic topic) {
        TopicDescription created = super.createTopic(topic);
        awaitEqualReplicas(topic.name());
        return created;
    }

    /**
     * Waits until the leader has quarantined its corrupt log, the leader epoch has increased and the ISR is full again.
     * The broker must keep running, and must log the corruption.
     */
    public void awaitRepaired(String topic, PartitionDescription before) {
        String partition = topic + "-" + before.partition();
        NodeProcess damaged = node(before.leader());
        Await.until(
                "broker " + before.leader() + " quarantines the corrupt log of " + partition,
                READY,
                () -> Segments.folders(damaged, partition).stream().anyMatch(name -> name.endsWith(".damaged-1")));
        Await.until( // the broker that serves the request may have stale metadata
                "the leader epoch of " + partition + " is above " + before.leaderEpoch(),
                READY,
                () -> partition(topic, before.partition()).leaderEpoch() > before.leaderEpoch());
        awaitFullIsr();
        if (!damaged.isRunning()) {
            throw new AssertionError("broker " + before.leader() + " has exited");
        }
        damaged.awaitOutput("on this broker is corrupt from offset ", "is kept as " + partition + ".");
    }

    /** Waits until the replicas of every partition of a topic hold the same bytes, up to the leader's end. */
    public List<ReplicaDigest> awaitEqualReplicas(String topic) {
        List<ReplicaDigest> last = new ArrayList<>();
        Await.untilNoneMissing(READY, () -> {
            int partitions = Objects.requireNonNull(
                            admin().describeTopics(List.of(topic)).get(topic))
                    .partitions()
                    .size();
            ReplicaAgreement now = ReplicaAgreement.compare(admin(), topic, partitions);
            last.clear();
            last.addAll(now.digests());
            return now.mismatch();
        });
        return List.copyOf(last);
    }
}
