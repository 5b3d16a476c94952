package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.util.List;

/** Latency of 1 KiB records sent at a fixed rate with acks=all and no linger. */
record Latency(String name, int nodes, int partitions, int rate, boolean endToEnd) implements SharedWorkload {
    @Override
    public String description() {
        return "median %s latency at %d records/s, RF %d, %d partitions"
                .formatted(endToEnd ? "end-to-end" : "acknowledgement", rate, nodes, partitions);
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
        Topics.create(cluster, round.topic(), round.partitions(partitions));
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(false);
        return round.measure(
                cluster,
                endToEnd ? "e2e_p50_ms" : "ack_p50_ms",
                "timed-produce",
                "--partitions=" + round.partitions(partitions),
                "--connections=" + round.options().connections,
                "--record-bytes=1024",
                "--rate=" + round.rate(rate),
                "--consumers=" + (endToEnd ? 1 : 0));
    }
}
