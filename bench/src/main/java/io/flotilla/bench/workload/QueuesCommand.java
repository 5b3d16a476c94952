package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.LiveHeap;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Measures how fast Flotilla, Kafka and RabbitMQ drain a queue, and how Flotilla's heap depends on the backlog. */
@Command(
        name = "queues",
        description = "Measure the queue table of docs/benchmarks.md.",
        mixinStandardHelpOptions = true)
public final class QueuesCommand implements Callable<Integer> {
    private static final int RECORD_BYTES = 100;
    private static final int TINY_RECORD_BYTES = 8;
    private static final int SMALL_BACKLOG = 100_000;

    /** What can be measured. */
    enum Part {
        FLOTILLA("synced", "queue-rf3"),
        FLOTILLA_KAFKA_CLIENT("synced", "kafka-queue-rf3"),
        KAFKA("kafka", "queue-rf3", "kafka-queue-rf3"),
        RABBITMQ("rabbitmq", "queue-rf3"),
        HEAP("synced");

        final String column;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
        final List<String> rows;

        Part(String column, String... rows) {
            this.column = column;
            this.rows = List.of(rows);
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private final Clock clock = new SystemClock();
    private final long startNanos = clock.nanos();

    @Parameters(paramLabel = "PART", arity = "0..*", description = "any of ${COMPLETION-CANDIDATES} (default: all)")
    private List<Part> names = List.of();

    @Option(names = "--rounds", description = "measured rounds of each system (default 3)")
    private int rounds = 3;

    @Option(names = "--warm-up", description = "seconds of filling and draining per system and client (default 60)")
    private int warmUp = 60;

    @Option(names = "--duration", description = "seconds that a backlog should take to drain (default 3)")
    private int duration = 3;

    @Option(names = "--consumers", description = "consumers, and partitions or queues (default 6)")
    private int consumers = 6;

    @Option(names = "--prefetch", description = "unacknowledged records per consumer (default 500)")
    private int prefetch = 500;

    @Option(names = "--backlog", description = "records in the larger backlog of heap (default 10000000)")
    private int backlog = 10_000_000;

    @Option(names = "--output", paramLabel = "FILE", required = true, description = "results file to update")
    private Path output = Path.of("");

    @Option(names = "--flame-graph", paramLabel = "DIR", description = "write a CPU flame graph per JVM and round")
    private @Nullable Path flameGraphs;

    @Option(names = "--profiler", hidden = true)
    private Path profiler = Path.of("");

    @Option(names = "--rabbitmq", hidden = true)
    private @Nullable Path rabbitMq;

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        LoadOptions.requireRange(spec.commandLine(), "--rounds", rounds, 1, 100);
        LoadOptions.requireRange(spec.commandLine(), "--warm-up", warmUp, 0, 300);
        LoadOptions.requireRange(spec.commandLine(), "--duration", duration, 1, 60);
        LoadOptions.requireRange(spec.commandLine(), "--consumers", consumers, 1, 100);
        LoadOptions.requireRange(spec.commandLine(), "--prefetch", prefetch, 1, 2_000);
        LoadOptions.requireRange(spec.commandLine(), "--backlog", backlog, SMALL_BACKLOG, 1_000_000_000);
        Set<Part> parts = names.isEmpty() ? EnumSet.allOf(Part.class) : EnumSet.copyOf(names);
        if (rabbitMq == null && parts.remove(Part.RABBITMQ)) {
            print("skipping RabbitMQ, which is not installed; with micromamba on the path, bench.sh installs it");
        }
        TableFile file = new TableFile(output);
        boolean heap = parts.remove(Part.HEAP);
        compare(parts, file);
        if (heap) {
            for (int records : new TreeSet<>(List.of(SMALL_BACKLOG, backlog))) {
                report(file, Part.HEAP, List.of("queue-heap-" + records), "heap MB", 1, measureHeap(records));
            }
        }
        return 0;
    }

    private void compare(Set<Part> parts, TableFile file) throws IOException {
        try (QueueClusters clusters = new QueueClusters(clusterOptions)) {
            Map<Part, QueueLoad> loads = new EnumMap<>(Part.class);
            for (Part part : parts) {
                print("starting and warming up " + part);
                QueueLoad load = start(clusters, part);
                load.warmUp(consumers, warmUp);
                loads.put(part, load);
            }
            List<Part> order = new ArrayList<>(parts);
            for (int round = 1; round <= rounds; round++) {
                for (Part part : order) {
                    QueueLoad load = Objects.requireNonNull(loads.get(part));
                    load.fillFor(duration);
                    Round.settle(clusterOptions.work(), load.nodes());
                    report(file, part, part.rows, "acks/s", round, load.measure(round(part, round)));
                }
                Collections.rotate(order, -1);
            }
            clusters.measured();
        }
    }

    private QueueLoad start(QueueClusters clusters, Part part) throws IOException {
        String[] arguments = arguments(RECORD_BYTES);
        if (part == Part.RABBITMQ) {
            return clusters.startRabbit(Objects.requireNonNull(rabbitMq), arguments);
        }
        return clusters.start(
                part == Part.KAFKA ? Variant.KAFKA : Variant.SYNCED,
                part == Part.FLOTILLA ? Client.OWN : Client.KAFKA,
                consumers,
                arguments);
    }

    private String[] arguments(int recordBytes) {
        return new String[] {"--consumers=" + consumers, "--prefetch=" + prefetch, "--record-bytes=" + recordBytes};
    }

    private Round round(Part part, int number) {
        LoadOptions options = new LoadOptions();
        options.profiler = profiler;
        options.flameGraphs = part == Part.RABBITMQ ? null : flameGraphs;
        return new Round("queues-" + part + "-" + number, Topics.NAME, options);
    }

    /** The larger of a fresh node's live heaps with 90% and with 50% of the backlog left. */
    private Workload.Figure measureHeap(int records) throws IOException {
        try (Cluster cluster = clusterOptions.cluster(Variant.SYNCED, 1, Optional.empty())) {
            cluster.start();
            long bytes = 0;
            try (QueueLoad load =
                    QueueLoad.start(cluster, Topics.NAME, Client.OWN, consumers, arguments(TINY_RECORD_BYTES))) {
                load.fill(records);
                for (int left : List.of(records / 10 * 9, records / 2)) {
                    load.drain(left);
                    bytes = Math.max(bytes, LiveHeap.bytes(cluster.pids().get(0)));
                }
                load.drain(0);
            }
            cluster.measured();
            return new Workload.Figure(bytes / 1e6, cluster.cpuSeconds());
        }
    }

    private void report(TableFile file, Part part, List<String> rows, String unit, int round, Workload.Figure figure)
            throws IOException {
        print(String.format(
                Locale.ROOT,
                "round %d %-21s %9.1f %s %s",
                round,
                part == Part.HEAP ? rows.get(0) : part,
                figure.value(),
                unit,
                Results.format(figure.metrics())));
        List<String> options = new ArrayList<>(List.of(
                "--warm-up=" + warmUp, "--duration=" + duration, "--consumers=" + consumers, "--prefetch=" + prefetch));
        options.addAll(clusterOptions.asArguments());
        for (String row : rows) {
            file.add(row, Results.toJson(Results.round(row, unit, part.column, round, figure, options)));
        }
    }

    private void print(String line) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(clock.nanos() - startNanos);
        spec.commandLine().getOut().printf(Locale.ROOT, "%2d:%02d %s%n", seconds / 60, seconds % 60, line);
    }
}
