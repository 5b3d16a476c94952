package io.flotilla.system.support;

import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/**
 * One bootstrap address that leads applications to one cluster at a time, as a DNS name does. They reach each broker
 * through a proxy too, so they can be cut off from a cluster that a mirror still reads. Closing it closes the clusters.
 * Not thread-safe.
 */
public final class RepointedAddress implements AutoCloseable {
    private record Route(int bootstrapPort, List<TcpProxy> brokers) {}

    private final int port = FreePorts.take(1).get(0);
    private final TcpProxy bootstrap = new TcpProxy(port, 0);
    private final Map<InProcessCluster, Route> routes = new LinkedHashMap<>();

    public String servers() {
        return "127.0.0.1:" + port;
    }

    /** Starts a cluster. Its own addresses stay reachable for operators and mirrors. */
    public InProcessCluster start(ClusterLayout layout, Map<String, String> overrides) {
        return start(layout, overrides, (home, properties) -> {});
    }

    /** @param prepare gets each node's folder and properties before its start */
    public InProcessCluster start(
            ClusterLayout layout, Map<String, String> overrides, BiConsumer<Path, Map<String, String>> prepare) {
        InProcessCluster cluster = InProcessCluster.of(layout, Map.of());
        List<Integer> ports = FreePorts.take(layout.ids().size());
        List<TcpProxy> brokers = new ArrayList<>();
        for (int id : layout.ids()) {
            Map<String, String> properties = layout.properties(id, cluster.home(id), false);
            properties.merge(
                    "listeners",
                    ",PLAINTEXT://127.0.0.1:" + ports.get(layout.ids().indexOf(id)),
                    String::concat);
            properties.put(
                    "advertised.listeners",
                    "CLIENT://" + layout.client(id) + ",PLAINTEXT://127.0.0.1:" + layout.proxyPort(id));
            properties.putAll(overrides);
            prepare.accept(cluster.home(id), properties);
            cluster.put(id, InProcessCluster.newNode(properties));
            brokers.add(
                    new TcpProxy(layout.proxyPort(id), ports.get(layout.ids().indexOf(id))));
        }
        routes.put(cluster, new Route(ports.get(0), brokers));
        return cluster.start();
    }

    /** Applications reach no cluster until {@link #pointAt}. */
    public void cutOff() {
        bootstrap.close();
        routes.values().forEach(route -> route.brokers().forEach(TcpProxy::close));
    }

    public void pointAt(InProcessCluster cluster) {
        Route route = Objects.requireNonNull(routes.get(cluster));
        routes.values().stream()
                .filter(other -> !other.equals(route))
                .forEach(other -> other.brokers().forEach(TcpProxy::close));
        route.brokers().forEach(TcpProxy::accept);
        bootstrap.repoint(route.bootstrapPort());
    }

    /** Stops a cluster for good. */
    public void destroy(InProcessCluster cluster) {
        Objects.requireNonNull(routes.remove(cluster)).brokers().forEach(TcpProxy::close);
        cluster.close();
    }

    @Override
    public void close() {
        bootstrap.close();
        List.copyOf(routes.keySet()).forEach(this::destroy);
    }
}
