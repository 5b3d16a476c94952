package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.util.List;

/** Several consumers that each read all of a topic while a producer writes JSON events to it at a fixed rate. */
record Tail(String name, int nodes, Client client, int consumers, int rate) implements SharedWorkload {
    private static final int PARTITIONS = 6;

    @Override
    public String description() {
        return "median end-to-end latency of %d consumers that tail %,d JSON events/s, compression zstd, RF %d%s"
                .formatted(consumers, rate, nodes, client.note);
    }

    @Override
    public String unit() {
        return "ms";
    }

    @Override
    public boolean higherIsBetter() {
        return false;
    }

    @Override
    public List<Variant> variants() {
        return List.of(Variant.values());
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        Topics.create(cluster, round.topic(), round.partitions(PARTITIONS));
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        return round.measure(
                cluster,
                "e2e_p50_ms",
                "timed-produce",
                Records.JSON.arguments(
                        "--partitions=" + round.partitions(PARTITIONS),
                        "--connections=" + round.options().connections,
                        "--batch-bytes=131072",
                        "--linger-ms=5",
                        "--rate=" + round.rate(rate),
                        "--consumers=" + consumers));
    }
}
