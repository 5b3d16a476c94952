package io.flotilla.bench.suite;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CompilerThreads;
import io.flotilla.bench.cluster.Security;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.ClusterOptions;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.LoadOptions;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A cluster of each system, started on first use. Only one is under load at a time. The idle one is not suspended,
 * because SIGSTOP would expire its broker sessions. Used by one thread.
 */
final class SharedClusters implements AutoCloseable {
    private final Clock clock = new SystemClock();
    private final Map<String, Cluster> byServer = new LinkedHashMap<>();
    private final ClusterOptions clusterOptions;
    private final int nodes;
    private final Optional<Security> security;
    /** The topics that are kept between rounds, by workload and variant. */
    private final Map<List<Object>, Topic> kept = new HashMap<>();

    private int topicCount;

    private record Topic(Variant variant, String name, long lastUsedNanos) {}

    SharedClusters(ClusterOptions clusterOptions, int nodes, Optional<Security> security) {
        this.clusterOptions = clusterOptions;
        this.nodes = nodes;
        this.security = security;
    }

    private Cluster running(Variant variant) throws IOException {
        Cluster cluster = byServer.get(variant.server());
        if (cluster == null) {
            // Only the topics of kafka-fsync may fsync, not the nodes that it shares with kafka.
            cluster = clusterOptions.cluster(variant == Variant.KAFKA_FSYNC ? Variant.KAFKA : variant, nodes, security);
            byServer.put(variant.server(), cluster);
            cluster.start();
            cluster.reuseDrivers();
        }
        return cluster;
    }

    /** Runs a workload once. If {@code measured}, first waits for the topic's idle time and for idle clusters. */
    Figure run(SharedWorkload workload, Variant variant, LoadOptions options, boolean measured) throws IOException {
        Cluster cluster = running(variant);
        if (measured && workload.runsAlone()) {
            deleteKeptTopics();
        }
        cluster.useVariant(variant);
        Topic existing = kept.get(List.of(workload, variant));
        String topic = existing == null ? Topics.NAME + ++topicCount : existing.name();
        Round round = new Round(workload.name() + "-" + variant, topic, options);
        if (existing == null) {
            workload.prepare(cluster, round);
        }
        CompilerThreads.prioritize(!measured);
        if (measured) {
            long idleNanos = existing == null ? 0 : clock.nanos() - existing.lastUsedNanos();
            Cluster.pause(workload.idleBeforeRun().minusNanos(idleNanos));
            Round.settle(
                    clusterOptions.work(),
                    byServer.values().stream()
                            .filter(Cluster::isRunning)
                            .flatMap(each -> each.pids().stream())
                            .toList());
        }
        Figure figure = measured ? workload.run(cluster, round) : workload.warmUp(cluster, round);
        if (workload.readsOnly()) {
            kept.put(List.of(workload, variant), new Topic(variant, topic, clock.nanos()));
        } else if (variant != Variant.NOOP) {
            cluster.deleteTopic(topic);
        }
        return figure;
    }

    private void deleteKeptTopics() throws IOException {
        for (Topic topic : List.copyOf(kept.values())) {
            kept.values().remove(topic);
            running(topic.variant()).deleteTopic(topic.name());
        }
    }

    /** Kills the variant's cluster, and deletes its data and logs. The next run starts a new one. */
    void discard(Variant variant) throws IOException {
        kept.values().removeIf(topic -> topic.variant().server().equals(variant.server()));
        Cluster cluster = byServer.remove(variant.server());
        if (cluster != null) {
            cluster.measured();
            cluster.close();
        }
    }

    /** Lets {@link #close} delete the data and logs. */
    void measured() {
        byServer.values().forEach(Cluster::measured);
    }

    @Override
    public void close() throws IOException {
        IOException failure = null;
        for (Cluster cluster : byServer.values()) {
            try {
                cluster.close();
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
