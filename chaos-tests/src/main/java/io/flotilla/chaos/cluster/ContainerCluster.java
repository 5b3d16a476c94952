package io.flotilla.chaos.cluster;

import io.flotilla.client.Admin;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Nodes that are both broker and controller, numbered from 1, in containers on a private network. Closing the cluster
 * removes the containers and their data; so does SIGINT or SIGTERM.
 */
public final class ContainerCluster implements AutoCloseable {
    private final PrivateNetwork network = PrivateNetwork.create();
    private final List<ContainerNode> nodes = new ArrayList<>();
    private @Nullable DriverContainer driver;
    private final Set<Integer> retired = ConcurrentHashMap.newKeySet();
    private boolean closed;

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
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "cluster-cleanup"));
        for (int id = 1; id <= size; id++) {
            LoopDisk disk = capabilities.contains(Capability.LOOP_DISKS) ? LoopDisk.create() : null;
            nodes.add(
                    new ContainerNode(id, size, network, overrides, disk, capabilities.contains(Capability.FAKE_TIME)));
        }
        onAllNodes(node -> node.startFrom(image));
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

    /** Runs the action on all nodes concurrently, and waits for all of them even if one fails. */
    public void onAllNodes(NodeAction action) {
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
        return new Admin(Map.of(
                "bootstrap.servers", bootstrapServers(), "default.api.timeout.ms", Long.toString(timeout.toMillis())));
    }

    /** Creates the container for the workload, which uses the image's client and writes {@code history} on the host. */
    public synchronized DriverContainer driver(String image, Path history, List<String> arguments) {
        driver = new DriverContainer(image, network, bootstrapServers(), history, arguments);
        return driver;
    }

    /** Calls the action with the name and the output of each container. */
    public void forEachLog(BiConsumer<String, String> action) {
        nodes.forEach(node -> action.accept(ContainerNode.name(node.id()), node.log()));
        if (driver != null) {
            action.accept("driver", driver.log());
        }
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        DriverContainer workload = driver;
        try (network;
                workload) {
            onAllNodes(ContainerNode::close);
        }
    }
}
