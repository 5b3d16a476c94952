package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.runner.Workload;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** Throughput of Kafka's perf tools with their default client settings, against either system. */
record KafkaPerfTest(String name, int nodes, boolean consume) implements Workload {
    private static final int PARTITIONS = 6;

    @Override
    public String description() {
        return "kafka-%s-perf-test with 1024-byte records, RF %d, against both systems"
                .formatted(consume ? "consumer" : "producer", nodes);
    }

    @Override
    public String unit() {
        return "MB/s";
    }

    @Override
    public Figure measure(Cluster cluster, Round round) throws IOException {
        cluster.start();
        int partitions = round.partitions(PARTITIONS);
        Topics.create(cluster, round.topic(), partitions);
        cluster.useKafkaClient(true);
        String records = "--records=" + (consume ? 1_500_000 : 300_000);
        if (consume) {
            try (Driver driver = cluster.drive(
                    "produce", Topics.NAME, "--partitions=" + partitions, "--record-bytes=1024", records)) {
                driver.await("seconds");
            }
        }
        Figure figure = round.measure(cluster, "mb_per_s", "perf-test", records, "--consume=" + consume);
        Map<String, Double> metrics = new TreeMap<>(figure.metrics());
        metrics.remove(Round.WIRE_BYTES); // the tools close their connections before they can be counted
        return new Figure(figure.value(), figure.cpuSeconds(), metrics);
    }
}
