package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;

/** Throughput of one consumer that rereads a topic from the page cache. */
record Consume(String name, int nodes, Client client, Records records, long count) implements SharedWorkload {
    private static final int PARTITIONS = 6;

    @Override
    public String description() {
        return "consume %,d %s of %d bytes from the page cache, %d node(s)%s"
                .formatted(
                        count,
                        records.json() ? "zstd-compressed JSON events" : "records",
                        records.bytes(),
                        nodes,
                        client.note);
    }

    @Override
    public String unit() {
        return "MB/s";
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        int partitions = round.partitions(PARTITIONS);
        Topics.create(cluster, round.topic(), partitions);
        cluster.useKafkaClient(client == Client.KAFKA);
        try (Driver driver = cluster.drive(
                "produce", round.topic(), records.arguments("--partitions=" + partitions, "--records=" + count))) {
            driver.await("seconds");
        }
    }

    @Override
    public boolean readsOnly() {
        return true;
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        return read(cluster, round, false);
    }

    Figure read(Cluster cluster, Round round, boolean once) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        return round.measure(
                cluster,
                "mb_per_s",
                "consume",
                "--partitions=" + round.partitions(PARTITIONS),
                "--records=" + count,
                "--once=" + once);
    }
}
