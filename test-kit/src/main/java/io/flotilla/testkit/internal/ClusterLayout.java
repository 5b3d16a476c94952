package io.flotilla.testkit.internal;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The roles, loopback ports and server properties of the nodes of a cluster. Immutable. */
public final class ClusterLayout {
    private static final int PORTS_PER_NODE = 5;

    private final String clusterId = UUID.randomUUID().toString().replace("-", "");
    private final List<Integer> controllers;
    private final List<Integer> initialVoters;
    private final List<Integer> brokers;
    private final boolean behindProxies;
    private final List<Integer> ports;

    /**
     * @param initialVoters a subset of the controllers
     * @param behindProxies whether nodes advertise their {@link #proxyPort} as the internal listener
     */
    public ClusterLayout(
            List<Integer> controllers, List<Integer> initialVoters, List<Integer> brokers, boolean behindProxies) {
        this.controllers = controllers;
        this.initialVoters = initialVoters;
        this.brokers = brokers;
        this.behindProxies = behindProxies;
        this.ports = FreePorts.take(ids().size() * PORTS_PER_NODE);
    }

    /** Nodes that are each a broker and an initial voter. */
    public static ClusterLayout combined(int size) {
        List<Integer> ids = IntStream.rangeClosed(1, size).boxed().toList();
        return new ClusterLayout(ids, ids, ids, false);
    }

    public List<Integer> ids() {
        return Stream.concat(controllers.stream(), brokers.stream()).distinct().toList();
    }

    public List<Integer> initialVoters() {
        return initialVoters;
    }

    public List<Integer> brokers() {
        return brokers;
    }

    public boolean behindProxies() {
        return behindProxies;
    }

    /** @param joins whether a controller waits to be added to the quorum */
    public Map<String, String> properties(int id, Path home, boolean joins) {
        boolean broker = brokers.contains(id);
        boolean controller = controllers.contains(id);
        Map<String, String> properties = new TreeMap<>();
        properties.putAll(Map.of(
                "process.roles",
                broker && controller ? "broker,controller" : broker ? "broker" : "controller",
                "node.id",
                Integer.toString(id),
                "cluster.id",
                clusterId,
                "listeners",
                (broker ? "CLIENT://" + client(id) + "," : "") + "INTERNAL://127.0.0.1:" + internalPort(id)));
        properties.put("http.listener", http(id));
        if (behindProxies) {
            properties.put("advertised.listeners", "CLIENT://" + client(id) + ",INTERNAL://" + internal(id));
        }
        // Keys that a role does not need are omitted, so that the tests prove that they are optional.
        if (controller && joins) {
            properties.merge("listeners", ",RAFT://127.0.0.1:" + raftPort(id), String::concat);
        } else if (controller) {
            properties.put(
                    "controller.quorum.voters", each(initialVoters, node -> node + "@127.0.0.1:" + raftPort(node)));
        }
        if (broker || (controller && joins)) {
            properties.put("controller.quorum.bootstrap.servers", each(controllers, this::internal));
        }
        properties.put(
                broker ? "log.dirs" : "metadata.log.dir", home.resolve("data").toString());
        return properties;
    }

    public String bootstrapServers() {
        return each(brokers, this::client);
    }

    public String client(int id) {
        return "127.0.0.1:" + port(id, 0);
    }

    public String http(int id) {
        return "127.0.0.1:" + port(id, 4);
    }

    public String internal(int id) {
        return "127.0.0.1:" + (behindProxies ? proxyPort(id) : internalPort(id));
    }

    public int internalPort(int id) {
        return port(id, 1);
    }

    public int raftPort(int id) {
        return port(id, 2);
    }

    public int proxyPort(int id) {
        return port(id, 3);
    }

    private int port(int id, int which) {
        return ports.get(ids().indexOf(id) * PORTS_PER_NODE + which);
    }

    private static String each(List<Integer> ids, IntFunction<String> text) {
        return ids.stream().map(text::apply).collect(Collectors.joining(","));
    }
}
