package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.cluster.YoungCollections;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.List;

/** Keyed records from ten of Kafka's producers to two consumer groups, as in the OpenMessaging benchmark. */
record Keyed(String name, int rate) implements SharedWorkload {
    private static final int PARTITIONS = 100;
    private static final int ROUND_SECONDS_MIN = 45;

    /** Two runs of three such rounds include ten young collections on Flotilla's three nodes together. */
    private static final int ROUND_RECORDS_MIN = 9_000;

    @Override
    public String description() {
        return "median end-to-end latency: %d keyed 1 KiB records/s, RF 3, %d partitions, 10 producers, 2 groups%s"
                .formatted(rate, PARTITIONS, Client.KAFKA.note);
    }

    @Override
    public int nodes() {
        return 3;
    }

    @Override
    public String unit() {
        return "ms";
    }

    @Override
    public List<Variant> variants() {
        return Variant.DEFAULTS;
    }

    @Override
    public int roundSeconds() {
        return Math.max(ROUND_SECONDS_MIN, ROUND_RECORDS_MIN / rate);
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        cluster.reuseDrivers();
        Topics.createEmpty(cluster, round.topic(), round.partitions(PARTITIONS), List.of());
    }

    @Override
    public Figure warmUp(Cluster cluster, Round round) throws IOException {
        return drive(cluster, round);
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        long before = YoungCollections.count(cluster.pids());
        Clock clock = new SystemClock();
        long startNanos = clock.nanos();
        double busySecondsBefore = CpuTime.machineSeconds();
        Figure figure = drive(cluster, round);
        double busyCores = (CpuTime.machineSeconds() - busySecondsBefore) * 1e9 / (clock.nanos() - startNanos);
        return figure.with(
                        "machine_busy_percent",
                        100 * busyCores / Runtime.getRuntime().availableProcessors())
                .with("broker_collections", (double) (YoungCollections.count(cluster.pids()) - before));
    }

    private Figure drive(Cluster cluster, Round round) throws IOException {
        cluster.useKafkaClient(true);
        return round.measureAndVerify(
                cluster,
                "e2e_p50_ms",
                "keyed",
                "--partitions=" + round.partitions(PARTITIONS),
                "--rate=" + round.rate(rate));
    }
}
