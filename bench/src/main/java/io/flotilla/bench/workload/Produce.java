package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.util.List;

/** Unthrottled producer throughput with acks=all, idempotence and a linger of 5 ms. */
record Produce(String name, int nodes, int recordBytes, int partitions, int batchKib, String compression)
        implements Workload {
    @Override
    public String description() {
        return "produce %d-byte records, RF %d, %d partitions, %d KiB batches, compression %s"
                .formatted(recordBytes, nodes, partitions, batchKib, compression);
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
    public List<Variant> variants() {
        return List.of(Variant.values());
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        Topics.create(cluster, round.partitions(partitions));
        return round.measure(
                cluster,
                "mb_per_s",
                "timed-produce",
                "--partitions=" + round.partitions(partitions),
                "--connections=" + round.options().connections,
                "--record-bytes=" + recordBytes,
                "--batch-bytes=" + batchKib * 1024,
                "--compression=" + compression);
    }
}
