package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The latency of records produced at a fixed rate with acks=all, to their acknowledgement or their delivery.
 *
 * @param consumers how many consumers each read every record; with 0, acknowledgements are measured
 */
record Latency(
        String name,
        String description,
        int nodes,
        Client client,
        int partitions,
        int rate,
        int consumers,
        List<String> producerArguments)
        implements SharedWorkload {
    /** Records of 1 KiB without linger. */
    static Latency unbatched(String name, int nodes, int partitions, int rate) {
        String description = "median acknowledgement latency at %d records/s, RF %d, %d partitions"
                .formatted(rate, nodes, partitions);
        List<String> arguments = List.of(Records.KIB.arguments("--batch-bytes=0", "--linger-ms=0"));
        return new Latency(name, description, nodes, Client.OWN, partitions, rate, 0, arguments);
    }

    /** Batched JSON events in six partitions, which several consumers tail. */
    static Latency tail(String name, int nodes, Client client, int consumers, int rate) {
        String description =
                "median end-to-end latency of %d consumers that tail %,d JSON events/s, compression zstd, RF %d%s"
                        .formatted(consumers, rate, nodes, client.note);
        List<String> arguments = List.of(Records.JSON.arguments("--batch-bytes=131072", "--linger-ms=5"));
        return new Latency(name, description, nodes, client, 6, rate, consumers, arguments);
    }

    @Override
    public String unit() {
        return "ms";
    }

    @Override
    public List<Variant> variants() {
        return Variant.BROKERS;
    }

    /** At 300 records/s, the 99th percentile of a shorter round would be a handful of records. */
    @Override
    public int roundSeconds() {
        return 20;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        Topics.create(cluster, round.topic(), round.partitions(partitions));
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        List<String> arguments = new ArrayList<>(producerArguments);
        arguments.add("--partitions=" + round.partitions(partitions));
        arguments.add("--connections=" + round.options().connections);
        arguments.add("--rate=" + round.rate(rate));
        arguments.add("--consumers=" + consumers);
        return round.measure(
                cluster, consumers > 0 ? "e2e_p50_ms" : "ack_p50_ms", "produce", arguments.toArray(String[]::new));
    }
}
