package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.List;

/** Back-to-back transactions on three nodes, each of one small record per partition. */
record Transact(String name, Client client, int producers) implements SharedWorkload {
    private static final int PARTITIONS = 3;

    @Override
    public String description() {
        return "commit transactions of one 100-byte record in each of %d partitions, RF 3, %d producer%s%s"
                .formatted(PARTITIONS, producers, producers == 1 ? "" : "s", client.note);
    }

    @Override
    public int nodes() {
        return 3;
    }

    @Override
    public String unit() {
        return "txn/s";
    }

    @Override
    public List<Variant> variants() {
        return Variant.DEFAULTS;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        Topics.create(cluster, round.topic(), round.partitions(PARTITIONS));
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        return round.measureAndVerify(
                cluster,
                "txns_per_s",
                "transact",
                "--partitions=" + round.partitions(PARTITIONS),
                "--connections=" + producers * round.options().connections);
    }
}
