package io.flotilla.chaos.cluster;

import com.google.common.io.Closer;
import io.flotilla.client.Admin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Nodes that are both broker and controller, numbered from 1, in containers on a private network. Closing the cluster
 * removes the containers and their data; so does SIGINT or SIGTERM.
 */
public final class ContainerCluster implements AutoCloseable {
    private final PrivateNetwork network;
    private final List<ContainerNode> nodes = new CopyOnWriteArrayList<>();
    private final List<DriverContainer> drivers = new CopyOnWriteArrayList<>();
    private @Nullable ContainerCluster second;
    private final Set<Integer> retired = ConcurrentHashMap.newKeySet();
    private volatile Map<String, String> credentials = Map.of();
    private boolean closed;

    /** @param roundTripMs added between nodes, but not to clients; above 0 requires {@link Capability#PACKET_DELAY} */
    public ContainerCluster(int roundTripMs) {
        this(PrivateNetwork.create(roundTripMs));
    }

    private ContainerCluster(PrivateNetwork network) {
        this.network = network;
    }

    /** Returns another cluster on the same network, without packet delay. Closing this one closes both. */
    public synchronized ContainerCluster secondCluster() {
        second = new ContainerCluster(network.upperHalf());
        return second;
    }

    /** An operation on one node. */
    public interface NodeAction {
        void apply(ContainerNode node) throws IOException, InterruptedException;
    }

    /**
     * Starts the nodes, without waiting until they serve.
     *
     * @param overrides environment variables for every node
     */
    public synchronized void start(String image, int size, Set<Capability> capabilities, Map<String, String> overrides)
            throws IOException {
        start(image, size, capabilities, overrides, (node, container) -> {});
    }

    public synchronized void start(
            String image,
            int size,
            Set<Capability> capabilities,
            Map<String, String> overrides,
            ContainerNode.Setup setup)
            throws IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "cluster-cleanup"));
        for (int id = 1; id <= size; id++) {
            LoopDisk disk = capabilities.contains(Capability.LOOP_DISKS) ? LoopDisk.create() : null;
            nodes.add(new ContainerNode(id, size, network, overrides, disk, (node, container) -> {
                setup.apply(node, container);
                if (capabilities.contains(Capability.FAKE_TIME)) {
                    FakeTime.install(container);
                }
            }));
        }
        onAllNodes(node -> node.startFrom(image));
    }

    /** Adds a node with the next id and a loop disk, without starting it. The setup must configure it. */
    public synchronized ContainerNode add(ContainerNode.Setup setup) throws IOException {
        if (closed) {
            throw new IllegalStateException("the cluster is closed");
        }
        int id = nodes.size() + 1;
        nodes.add(new ContainerNode(id, id, network, Map.of(), LoopDisk.create(), setup));
        return node(id);
    }

    /** The nodes that have not been retired. */
    public List<ContainerNode> nodes() {
        return nodes.stream().filter(node -> !retired.contains(node.id())).toList();
    }

    /** Marks a node that has left the cluster for good. */
    public void retire(ContainerNode node) {
        retired.add(node.id());
    }

    public List<Integer> nodeIds() {
        return nodes.stream().map(ContainerNode::id).toList();
    }

    public ContainerNode node(int id) {
        return nodes.get(id - 1);
    }

    /** Runs the action on all current nodes concurrently, and waits for all of them even if one fails. */
    public void onAllNodes(NodeAction action) {
        onEach(nodes(), action);
    }

    private static void onEach(List<ContainerNode> nodes, NodeAction action) {
        CompletableFuture.allOf(nodes.stream()
                        .map(node ->
                                CompletableFuture.runAsync(() -> apply(action, node), task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private static void apply(NodeAction action, ContainerNode node) {
        try {
            action.apply(node);
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException("node " + node.id() + ": " + e, e);
        }
    }

    public String bootstrapServers() {
        return nodes().stream().map(ContainerNode::endpoint).collect(Collectors.joining(","));
    }

    /** Creates a client on the host. The caller closes it. */
    public Admin newAdmin(Duration timeout) {
        return newAdmin(bootstrapServers(), timeout);
    }

    public Admin newAdmin(String servers, Duration timeout) {
        Map<String, String> config = clientConfig();
        config.put("bootstrap.servers", servers);
        config.put("default.api.timeout.ms", Long.toString(timeout.toMillis()));
        return new Admin(config);
    }

    /** Returns a new map with the settings that any client on the host needs. */
    public Map<String, String> clientConfig() {
        Map<String, String> config = new TreeMap<>(credentials);
        config.put("bootstrap.servers", bootstrapServers());
        return config;
    }

    /** Sets the security keys of the clients that are created from now on. */
    public void useCredentials(Map<String, String> keys) {
        credentials = Map.copyOf(keys);
    }

    /** Creates the container for the workload, which uses the image's client and writes {@code history} on the host. */
    public synchronized DriverContainer driver(String image, Path history, List<String> arguments) {
        var driver = new DriverContainer(image, network, bootstrapServers(), history, arguments);
        drivers.add(driver);
        return driver;
    }

    /** Calls the action with the name and the output of each container. */
    public void forEachLog(BiConsumer<String, String> action) {
        nodes.forEach(node -> action.accept(ContainerNode.name(node.id()), node.log()));
        for (int i = 0; i < drivers.size(); i++) {
            action.accept(i == 0 ? "driver" : "driver-" + i, drivers.get(i).log());
        }
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        ContainerCluster other = second;
        try (network;
                other;
                Closer workloads = Closer.create()) {
            drivers.forEach(driver -> workloads.register(driver::close));
            onEach(nodes, ContainerNode::close);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
