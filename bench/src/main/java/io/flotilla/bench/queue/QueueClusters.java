package io.flotilla.bench.queue;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.RabbitCluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.ClusterOptions;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The three-node clusters and load generators of the queue benchmark, started on demand. Used by one thread. */
final class QueueClusters implements AutoCloseable {
    private static final int NODES = 3;

    private final ClusterOptions clusterOptions;
    private final Map<Variant, Cluster> clusters = new EnumMap<>(Variant.class);
    private final List<QueueLoad> loads = new ArrayList<>();
    private @Nullable RabbitCluster rabbit;

    QueueClusters(ClusterOptions clusterOptions) {
        this.clusterOptions = clusterOptions;
    }

    /** Creates a topic on the variant's cluster, and starts a load generator for it. */
    QueueLoad start(Variant variant, Client client, int partitions, String[] arguments) throws IOException {
        Cluster cluster = clusters.get(variant);
        if (cluster == null) {
            cluster = clusterOptions.cluster(variant, NODES, Optional.empty());
            clusters.put(variant, cluster);
            cluster.start();
        }
        return add(QueueLoad.start(cluster, Topics.NAME + loads.size(), client, partitions, arguments));
    }

    QueueLoad startRabbit(Path installation, String[] arguments) throws IOException {
        rabbit = clusterOptions.rabbitCluster(installation);
        rabbit.start();
        return add(new QueueLoad(rabbit.drive("rabbitmq-queue", arguments), rabbit.pids()));
    }

    private QueueLoad add(QueueLoad load) {
        loads.add(load);
        return load;
    }

    /** Lets {@link #close} delete the data and logs. */
    void measured() {
        clusters.values().forEach(Cluster::measured);
        if (rabbit != null) {
            rabbit.measured();
        }
    }

    @Override
    @SuppressWarnings("try") // the resources are named only to be closed; null ones are skipped
    public void close() throws IOException {
        try (Cluster flotilla = clusters.get(Variant.SYNCED);
                Cluster kafka = clusters.get(Variant.KAFKA);
                RabbitCluster rabbitMq = rabbit) {
            loads.forEach(QueueLoad::close);
        }
    }
}
