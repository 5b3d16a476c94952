package io.flotilla.bench.queue;

import io.flotilla.bench.cluster.LiveHeap;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Client;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.FlameGraphs;
import io.flotilla.bench.runner.Results;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.suite.TableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Measures how fast Flotilla, Kafka and RabbitMQ drain a queue, and how Flotilla's heap depends on the backlog. */
@Command(
        name = "queues",
        description = "Measure the queue table of docs/benchmarks.md.",
        mixinStandardHelpOptions = true)
public final class QueuesCommand extends Runner {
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

    @Mixin
    private FlameGraphs flameGraphs = new FlameGraphs();

    @Option(names = "--rabbitmq", hidden = true)
    private @Nullable Path rabbitMq;

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, 100);
        requireRange("--warm-up", 0, 300);
        requireRange("--duration", 1, 60);
        requireRange("--consumers", 1, 100);
        requireRange("--prefetch", 1, 2_000);
        requireRange("--backlog", SMALL_BACKLOG, 1_000_000_000);
        Set<Part> parts = names.isEmpty() ? EnumSet.allOf(Part.class) : EnumSet.copyOf(names);
        if (rabbitMq == null && parts.remove(Part.RABBITMQ)) {
            printTimed("skipping RabbitMQ, which is not installed; with micromamba on the path, bench.sh installs it");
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
                printTimed("starting and warming up %s", part);
                QueueLoad load = start(clusters, part);
                load.warmUp(consumers, warmUp);
                loads.put(part, load);
            }
            alternate(List.copyOf(parts), rounds, (part, round) -> {
                QueueLoad load = Objects.requireNonNull(loads.get(part));
                load.fillFor(duration);
                Round.settle(clusterOptions.work(), load.nodes());
                FlameGraphs graphs = part == Part.RABBITMQ ? new FlameGraphs() : flameGraphs; // not a JVM
                Figure figure = load.measure(graphs, "queues-" + part + "-" + round);
                report(file, part, part.rows, "acks/s", round, figure);
                return figure;
            });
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

    /** The larger of a fresh node's live heaps with 90% and with 50% of the backlog left. */
    private Figure measureHeap(int records) throws IOException {
        return onNewCluster(Variant.SYNCED, 1, Optional.empty(), cluster -> {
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
            return new Figure(bytes / 1e6, cluster.cpuSeconds());
        });
    }

    private void report(TableFile file, Part part, List<String> rows, String unit, int round, Figure figure)
            throws IOException {
        printTimed(
                "round %d %-21s %9.1f %s %s",
                round, part == Part.HEAP ? rows.get(0) : part, figure.value(), unit, Results.format(figure.metrics()));
        List<String> options = arguments("--warm-up", "--duration", "--consumers", "--prefetch");
        for (String row : rows) {
            file.add(row, Results.toJson(Results.round(row, unit, part.column, round, figure, options)));
        }
    }
}
