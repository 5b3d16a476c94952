package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.runner.Workload;
import java.io.IOException;
import java.util.List;

/** The write amplification of 40 KB commits. It needs a new node, whose journal grows as after a quiet period. */
record Commits(String name) implements Workload {
    private static final int RECORDS = 100_000;

    /** Lets Kafka's producer put a call's records into one batch. */
    private static final int BATCH_SIZE = 131_072;

    @Override
    public String description() {
        return "bytes written to the device per byte, for 1,000 commits of 40 KB on a new node" + Client.STUB.note;
    }

    @Override
    public int nodes() {
        return 1;
    }

    @Override
    public String unit() {
        return "written bytes/byte";
    }

    @Override
    public List<Variant> variants() {
        return Variant.DEFAULTS;
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        cluster.reuseDrivers();
        Topics.createEmpty(cluster, round.topic(), 1, List.of());
        long writtenBefore = cluster.writtenBytes();
        double cpuBefore = cluster.cpuSeconds();
        try (Driver driver = cluster.drive(
                "publish", round.topic(), Publish.Calls.SERIAL.arguments(1, BATCH_SIZE, "--records=" + RECORDS))) {
            driver.await("verified");
        }
        double bytes = (double) RECORDS * Records.PLAIN_JSON.bytes();
        return new Figure((cluster.writtenBytes() - writtenBefore) / bytes, cluster.cpuSeconds() - cpuBefore);
    }
}
