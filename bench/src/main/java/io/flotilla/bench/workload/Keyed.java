package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.CpuTime;
import io.flotilla.bench.cluster.Driver;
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
record Keyed(String name, Kind kind, int rate) implements SharedWorkload {
    private static final int PARTITIONS = 100;
    private static final int P99_LIMIT_MS = 100;

    /** In records per second. Unthrottled, the system that reads faster would disturb its writers more. */
    private static final int CATCH_UP_RATE = 20_000;

    /** Bounds the disk use. In a longer round, the reader starts over. */
    private static final int BACKLOG_SECONDS_MAX = 120;

    /** Two runs of three such rounds include ten young collections on Flotilla's three nodes together. */
    private static final int ROUND_RECORDS_MIN = 9_000;

    enum Kind {
        ALONE("median end-to-end latency", 45),
        CATCH_UP(ALONE.description + " beside a catch-up reader", 10),
        MAX_RATE("highest rate with an end-to-end p99 under " + P99_LIMIT_MS + " ms", 3);

        private final String description;
        private final int seconds;

        Kind(String description, int seconds) {
            this.description = description;
            this.seconds = seconds;
        }
    }

    @Override
    public String description() {
        return "%s: %s%d keyed 1 KiB records/s, RF 3, %d partitions, 10 producers, 2 groups%s"
                .formatted(kind.description, kind == Kind.MAX_RATE ? "from " : "", rate, PARTITIONS, Client.KAFKA.note);
    }

    @Override
    public int nodes() {
        return 3;
    }

    @Override
    public String unit() {
        return kind == Kind.MAX_RATE ? "records/s" : "ms";
    }

    @Override
    public List<Variant> variants() {
        return Variant.DEFAULTS;
    }

    @Override
    public int roundSeconds() {
        return kind == Kind.ALONE ? Math.max(kind.seconds, ROUND_RECORDS_MIN / rate) : kind.seconds;
    }

    @Override
    public void prepare(Cluster cluster, Round round) throws IOException {
        cluster.reuseDrivers();
        Topics.createEmpty(cluster, round.topic(), round.partitions(PARTITIONS), List.of());
        if (kind == Kind.CATCH_UP) {
            cluster.useKafkaClient(true);
            try (Driver driver = cluster.drive(
                    "produce",
                    round.topic(),
                    "--partitions=" + round.partitions(PARTITIONS),
                    "--records=" + backlog(round),
                    "--linger-ms=1000")) {
                driver.await("seconds");
            }
            cluster.evictFromPageCache(round.topic() + "-");
        }
    }

    private int backlog(Round round) {
        return kind == Kind.CATCH_UP ? CATCH_UP_RATE * Math.min(round.options().duration, BACKLOG_SECONDS_MAX) : 0;
    }

    @Override
    public Figure warmUp(Cluster cluster, Round round) throws IOException {
        return drive(cluster, round, kind == Kind.MAX_RATE ? Round.RECORDS_PER_SECOND : "e2e_p50_ms", 0);
    }

    @Override
    public Figure run(Cluster cluster, Round round) throws IOException {
        if (kind != Kind.MAX_RATE) {
            long before = YoungCollections.count(cluster.pids());
            Clock clock = new SystemClock();
            long startNanos = clock.nanos();
            double busySecondsBefore = CpuTime.machineSeconds();
            Figure figure = drive(cluster, round, "e2e_p50_ms", 0);
            double busyCores = (CpuTime.machineSeconds() - busySecondsBefore) * 1e9 / (clock.nanos() - startNanos);
            return figure.with(
                            "machine_busy_percent",
                            100 * busyCores / Runtime.getRuntime().availableProcessors())
                    .with("broker_collections", (double) (YoungCollections.count(cluster.pids()) - before));
        }
        // Costs per byte would average over the rates that the search happened to try.
        Figure search = drive(cluster, round, "max_rate", P99_LIMIT_MS);
        return new Figure(search.value(), search.cpuSeconds());
    }

    private Figure drive(Cluster cluster, Round round, String headline, int p99LimitMs) throws IOException {
        cluster.useKafkaClient(true);
        return round.measureAndVerify(
                cluster,
                headline,
                "keyed",
                "--partitions=" + round.partitions(PARTITIONS),
                "--rate=" + round.rate(rate),
                "--records=" + backlog(round),
                "--catch-up-rate=" + CATCH_UP_RATE,
                "--p99-limit-ms=" + p99LimitMs);
    }
}
