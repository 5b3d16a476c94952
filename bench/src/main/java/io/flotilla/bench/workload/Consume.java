package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import java.io.IOException;

/** Throughput of one consumer that rereads a topic from the page cache. */
record Consume(String name, int nodes, int recordBytes, long records) implements Workload {
    private static final int PARTITIONS = 6;

    @Override
    public String description() {
        return "consume %,d records of %d bytes from the page cache, %d node(s)".formatted(records, recordBytes, nodes);
    }

    @Override
    public String unit() {
        return "MB/s";
    }

    @Override
    public boolean higherIsBetter() {
        return true;
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        int partitions = round.partitions(PARTITIONS);
        Topics.create(cluster, partitions);
        try (Driver driver = cluster.drive(
                "produce",
                Topics.NAME,
                "--partitions=" + partitions,
                "--record-bytes=" + recordBytes,
                "--records=" + records)) {
            driver.await("seconds");
        }
        return round.measure(
                cluster, "mb_per_s", "timed-consume", "--partitions=" + partitions, "--records=" + records);
    }
}
