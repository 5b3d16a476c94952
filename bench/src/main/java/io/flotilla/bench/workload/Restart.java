package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.runner.Workload;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;

/** The time from restarting a node with many small logs after SIGKILL, until every partition returns its end offset. */
record Restart(String name, int partitionsPerTopic) implements Workload {
    private static final int TOPICS = 10;
    private static final double NANOS = 1e9;

    @Override
    public String description() {
        return "start of one node with %,d partitions of 10 records after kill -9, until each returns its end offset"
                .formatted(TOPICS * partitionsPerTopic);
    }

    @Override
    public String unit() {
        return "s";
    }

    @Override
    public int nodes() {
        return 1;
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        Clock clock = new SystemClock();
        cluster.start();
        try (Driver driver =
                cluster.drive("admin", Topics.NAME, "--partitions=" + partitionsPerTopic, "--topics=" + TOPICS)) {
            driver.request("create-many");
            driver.request("fill-many");
            cluster.kill(1);
            double cpuBefore = cluster.cpuSeconds();
            long beganNanos = clock.nanos();
            cluster.start(1);
            driver.request("await-many");
            return new Figure((clock.nanos() - beganNanos) / NANOS, cluster.cpuSeconds() - cpuBefore);
        }
    }
}
