package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.List;

/** The time until records of 1 KiB are acknowledged, at a fixed rate, with acks=all and without linger. */
record Latency(String name, int nodes, int partitions, int rate) implements SharedWorkload {
    @Override
    public String description() {
        return "median acknowledgement latency at %d records/s, RF %d, %d partitions"
                .formatted(rate, nodes, partitions);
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
        cluster.useKafkaClient(false);
        String[] arguments = Records.KIB.arguments(
                "--batch-bytes=0",
                "--linger-ms=0",
                "--partitions=" + round.partitions(partitions),
                "--connections=" + round.options().connections,
                "--rate=" + round.rate(rate));
        return round.measure(cluster, "ack_p50_ms", "produce", arguments);
    }
}
