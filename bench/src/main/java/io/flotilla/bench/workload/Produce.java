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

/**
 * Unthrottled producer throughput with acks=all, idempotence and a linger of 5 ms.
 *
 * @param batchKib of Kafka's producer, unless the round has its own size; Flotilla's keeps its default batching
 */
record Produce(String name, int nodes, Client client, Records records, int partitions, int batchKib)
        implements SharedWorkload {
    /** Kafka's producer allocates a whole batch for each partition, from a buffer of this size. */
    private static final long BUFFER_BYTES = 64 << 20;

    @Override
    public String description() {
        return "produce %d-byte %s, RF %d, %d partitions, %d KiB batches in Kafka's client, compression %s%s"
                .formatted(
                        records.bytes(),
                        records.json() ? "JSON events" : "records",
                        nodes,
                        partitions,
                        batchKib,
                        records.compression(),
                        client.note);
    }

    @Override
    public String unit() {
        return "MB/s";
    }

    @Override
    public List<Variant> variants() {
        return Variant.BROKERS;
    }

    @Override
    public List<Integer> batchSizes(Variant variant) {
        return BatchSizes.ALL.stream()
                .filter(size -> client.isKafkasOn(variant) && size <= BUFFER_BYTES / partitions)
                .toList();
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        Topics.create(cluster, round.topic(), round.partitions(partitions));
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(client == Client.KAFKA);
        return round.measureAndVerify(cluster, "mb_per_s", "produce", arguments(cluster, round, Long.MAX_VALUE));
    }

    String[] arguments(Cluster cluster, Round round, long maxBytes) {
        return records.arguments(
                "--partitions=" + round.partitions(partitions),
                "--connections=" + round.options().connections,
                "--batch-bytes=" + (cluster.usesKafkaClient() ? round.batchSize(batchKib * 1024) : 0),
                "--linger-ms=5",
                "--max-bytes=" + maxBytes);
    }
}
