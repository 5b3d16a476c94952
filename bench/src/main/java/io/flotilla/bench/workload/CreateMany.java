package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Topics;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;

/**
 * The time from the first create request until every new partition returns its end offset.
 *
 * @param afterOne whether the cluster has already created a topic of this size; otherwise its JVMs are cold
 */
record CreateMany(String name, int topics, int partitions, boolean afterOne) implements TimedWorkload {
    private static final int NODES = 3;
    private static final double NANOS = 1e9;

    @Override
    public String description() {
        return ("creation of %,d partitions in %d topics on three nodes that have %s, until each"
                        + " returns its end offset")
                .formatted(
                        topics * partitions,
                        topics,
                        afterOne ? "created %,d before".formatted(partitions) : "only just started");
    }

    @Override
    public int nodes() {
        return NODES;
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        Clock clock = new SystemClock();
        cluster.start();
        try (Driver driver = cluster.drive(
                "admin",
                Topics.NAME,
                "--partitions=" + partitions,
                "--topics=" + topics,
                "--replication-factor=" + NODES)) {
            driver.request(afterOne ? "create" : "create-small");
            double cpuBefore = cluster.cpuSeconds();
            long beganNanos = clock.nanos();
            driver.request("create-many");
            return new Figure((clock.nanos() - beganNanos) / NANOS, cluster.cpuSeconds() - cpuBefore);
        }
    }
}
