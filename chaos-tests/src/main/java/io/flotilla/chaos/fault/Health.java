package io.flotilla.chaos.fault;

import io.flotilla.chaos.cluster.ContainerCluster;
import io.flotilla.chaos.cluster.ContainerNode;
import io.flotilla.client.Admin;
import io.flotilla.client.ClusterDescription;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Waits until every broker serves, there is a controller, and every replica is in sync. Thread-safe. */
public final class Health {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int POLL_INTERVAL_MS = 250;

    private final ContainerCluster containers;
    private final Clock clock;

    public Health(ContainerCluster cluster, Clock clock) {
        this.containers = cluster;
        this.clock = clock;
    }

    /** @throws IllegalStateException on timeout, or if a node has exited */
    public void await() throws InterruptedException {
        awaitReturn(Map.of());
    }

    /**
     * Also waits until restarted nodes have registered again. Until then, the metadata may predate their exit.
     *
     * @param epochsBefore their broker epochs before the restart
     */
    void awaitReturn(Map<Integer, Long> epochsBefore) throws InterruptedException {
        long beganNanos = clock.nanos();
        // Query every node: one that was cut off still has the healthy metadata from before the fault.
        for (ContainerNode node : containers.nodes()) {
            try (Admin admin = containers.newAdmin(node.endpoint(), Duration.ofSeconds(3))) {
                for (String problem = problem(admin, epochsBefore);
                        !problem.isEmpty();
                        problem = problem(admin, epochsBefore)) {
                    requireRunning();
                    if (clock.nanos() - beganNanos > TIMEOUT.toNanos()) {
                        throw new IllegalStateException(
                                "the cluster is not healthy after " + TIMEOUT.toSeconds() + " s: " + problem);
                    }
                    TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
                }
            }
        }
    }

    private void requireRunning() {
        for (ContainerNode node : containers.nodes()) {
            if (!node.isRunning()) {
                throw new IllegalStateException("node " + node.id() + " exited unexpectedly");
            }
        }
    }

    static Map<Integer, Long> epochs(ClusterDescription cluster) {
        return cluster.brokers().stream().collect(Collectors.toMap(broker -> broker.id(), broker -> broker.epoch()));
    }

    /** Describes the first failed health condition; empty if the cluster is healthy. */
    private String problem(Admin admin, Map<Integer, Long> epochsBefore) {
        try {
            ClusterDescription cluster = admin.describeCluster();
            for (Map.Entry<Integer, Long> before : epochsBefore.entrySet()) {
                if (epochs(cluster).getOrDefault(before.getKey(), -1L) <= before.getValue()) {
                    return "node " + before.getKey() + " has not registered again";
                }
            }
            long serving = cluster.brokers().stream()
                    .filter(broker -> !broker.fenced() && !broker.shuttingDown())
                    .count();
            int nodes = containers.nodes().size();
            if (serving < nodes) {
                return serving + " of " + nodes + " brokers are serving";
            }
            if (cluster.controllerId() < 0) {
                return "there is no active controller";
            }
            return admin.describeTopics().values().stream()
                    .flatMap(topic -> topic.partitions().stream()
                            .filter(partition -> partition.isr().size()
                                    < partition.replicas().size())
                            .map(partition ->
                                    topic.name() + "-" + partition.partition() + " has the ISR " + partition.isr()))
                    .collect(Collectors.joining(", "));
        } catch (FlotillaException e) {
            return e.error().toString();
        }
    }
}
