package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** Latency of 1 KiB records sent at a fixed rate with acks=all and no linger. */
record Latency(String name, int nodes, int partitions, int rate, boolean endToEnd) implements Workload {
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
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        Topics.create(cluster, round.partitions(partitions));
        return round.measure(
                cluster,
                endToEnd ? "e2e_p50_ms" : "ack_p50_ms",
                "timed-produce",
                "--partitions=" + round.partitions(partitions),
                "--connections=" + round.options().connections,
                "--record-bytes=1024",
                "--rate=" + Objects.requireNonNullElse(round.options().rate, rate),
                "--end-to-end=" + endToEnd);
    }
}
