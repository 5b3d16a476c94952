package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import java.io.IOException;

/** The topic of a round. */
final class Topics {
    static final String NAME = "bench";

    private Topics() {}

    /** Creates a topic with a replica on every node, and waits until it has acknowledged a record. */
    static void create(Cluster cluster, String topic, int partitions) throws IOException {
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
