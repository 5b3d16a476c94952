package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The topic of a round. */
public final class Topics {
    public static final String NAME = "bench";

    private Topics() {}

    /** Creates a topic with a replica on every node, and configs in the form KEY=VALUE. */
    public static void createEmpty(Cluster cluster, String topic, int partitions, List<String> configs)
            throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("--partitions=" + partitions, "--replication-factor=" + cluster.size()));
        configs.forEach(config -> arguments.add("--config=" + config));
        cluster.useKafkaClient(false);
        try (Driver driver = cluster.drive("create-topic", topic, arguments.toArray(String[]::new))) {
            driver.await("created");
        }
    }

    /** Creates a topic with a replica on every node, and waits until it has acknowledged a record. */
    public static void create(Cluster cluster, String topic, int partitions) throws IOException {
        // Only Flotilla's admin client sets the durability.
        cluster.useKafkaClient(false);
        try (Driver driver = cluster.drive(
                "first-ack",
                topic,
                "--partitions",
                Integer.toString(partitions),
                "--replication-factor",
                Integer.toString(cluster.size()))) {
            driver.await("acknowledged");
        }
    }
}
