package io.flotilla.system.support;

import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/**
 * One bootstrap address that leads applications to one cluster at a time, as a DNS name does. They reach each broker
 * through a proxy too, so they can be cut off from a cluster that a mirror still reads. Closing it closes the clusters.
 * Not thread-safe.
 */
public final class RepointedAddress implements AutoCloseable {
    /** A request header with API key 0, and the default client id of Kafka's Java producer. */
    private static final Pattern JAVA_PRODUCE = Pattern.compile("(?s).{4}\\x00\\x00.{8}producer-");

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

    /** As {@link #cutOff}, once the cluster has received a Java producer's request and the response was lost. */
    public void cutOffDuringSend(InProcessCluster cluster) {
        AtomicBoolean lost = new AtomicBoolean();
        for (TcpProxy broker : Objects.requireNonNull(routes.get(cluster)).brokers()) {
            Set<String> correlationIds = ConcurrentHashMap.newKeySet();
            broker.filter((toTarget, bytes, length) -> {
                String frame = new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
                if (toTarget && JAVA_PRODUCE.matcher(frame).lookingAt()) {
                    correlationIds.add(frame.substring(8, 12));
                } else if (!toTarget && correlationIds.stream().anyMatch(id -> frame.startsWith(id, 4))) {
                    lost.set(true);
                    throw new IOException("the response is dropped");
                }
            });
        }
        Await.until("a produce response is lost", Duration.ofMinutes(1), lost::get);
        cutOff();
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
