package io.flotilla.bench.suite;

import io.flotilla.bench.cluster.Security;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.FlameGraphs;
import io.flotilla.bench.runner.LoadOptions;
import io.flotilla.bench.runner.Results;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.SharedWorkload;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.workload.BatchSizes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Measures the table of docs/benchmarks.md. Rows share clusters that are started and warmed up once. */
@Command(name = "table", description = "Measure the rows of docs/benchmarks.md.", mixinStandardHelpOptions = true)
public final class TableCommand extends Runner {
    /** Speeds up the warm-up: at their normal rates, fixed-rate workloads take minutes to trigger C2 compilation. */
    private static final int WARM_UP_RATE_FACTOR = 4;

    /** A search depth that finds SYSTEM/NODE/server.log, but no log segment. */
    private static final int LOG_DEPTH = 3;

    /** The share of a warm-up pass below which the JIT compilers of the nodes, or the client, count as idle. */
    private static final double COMPILER_IDLE_SHARE = 0.2;

    private static final int TRIAL_SECONDS = 2;

    private final List<String> failed = new ArrayList<>();

    @Parameters(paramLabel = "ROW", arity = "0..*", description = "rows to measure (default: all)")
    private List<String> names = List.of();

    @Option(names = "--rounds", description = "measured rounds of each variant (default 3)")
    private int rounds = 3;

    @Option(
            names = "--warm-up",
            description = "seconds per row and system, up to half more while compiling (default 12)")
    private int warmUp = 12;

    @Option(names = "--duration", description = "seconds per round (default 3; more for keyed and idle rows)")
    private @Nullable Integer duration;

    @Option(names = "--batch-size", description = "batch.size of Kafka's unthrottled producer (default: the fastest)")
    private @Nullable Integer batchSize;

    @Option(names = "--flotilla-only", description = "run only each row's first variant, and --baseline")
    private boolean flotillaOnly;

    @Option(names = "--output", paramLabel = "FILE", required = true, description = "results file to update")
    private Path output = Path.of("");

    @Option(names = "--certificate-script", hidden = true)
    private Path certificateScript = Path.of("");

    @Mixin
    private FlameGraphs flameGraphs = new FlameGraphs();

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, 1_000);
        requireRange("--warm-up", 0, 3_600);
        requireRange("--duration", 1, 3_600);
        requireRange("--batch-size", 1, 1_000_000);
        Collection<List<TableRow>> groups = groups();
        for (TableRow row : groups.stream().flatMap(List::stream).toList()) {
            row.workload().requireDisk(clusterOptions.work());
        }
        clusterOptions.disableC2WhenShortOfCores();
        TableFile file = new TableFile(output);
        for (List<TableRow> rows : groups) {
            TableRow first = rows.get(0);
            Optional<Security> security =
                    first.secure() ? Optional.of(new Security(certificateScript)) : Optional.empty();
            try (SharedClusters clusters =
                    new SharedClusters(clusterOptions, first.workload().nodes(), security)) {
                new TableSchedule(rows, new ClusterLoad(clusters), file).run(rounds);
                clusters.measured();
            }
        }
        if (!failed.isEmpty()) {
            spec.commandLine().getErr().println("Measure these rows again: " + String.join(" ", failed));
        }
        return failed.isEmpty() ? 0 : 1;
    }

    /** Copies a failed cluster's server logs elsewhere, because the next cluster reuses its directories. */
    private Path keepLogs(TableRow row) throws IOException {
        Path work = Files.createDirectories(clusterOptions.work());
        Path kept = work.resolveSibling("failed").resolve(row.name());
        try (Stream<Path> logs = Files.find(
                work, LOG_DEPTH, (path, attributes) -> path.toString().endsWith(".log"))) {
            for (Path log : logs.toList()) {
                Path copy = kept.resolve(work.relativize(log));
                Files.createDirectories(copy.getParent());
                Files.copy(log, copy, StandardCopyOption.REPLACE_EXISTING);
            }
        }
        return kept;
    }

    private Collection<List<TableRow>> groups() {
        List<TableRow> rows =
                Stream.concat(TableRow.ALL.stream(), TableRow.OPTIONAL.stream()).toList();
        List<TableRow> chosen = names.isEmpty() ? TableRow.ALL : choose("row", names, rows, TableRow::name);
        return rows.stream()
                .filter(chosen::contains)
                .map(row -> flotillaOnly ? row.withVariants(row.variants().subList(0, 1)) : row)
                .map(row -> row.withVariants(clusterOptions.withBaseline(row.variants())))
                .collect(Collectors.groupingBy(TableRow::clusterKey, LinkedHashMap::new, Collectors.toList()))
                .values();
    }

    private final class ClusterLoad implements TableSchedule.Load {
        private final SharedClusters clusters;
        private final Map<List<Object>, Integer> batchSizes = new HashMap<>();

        ClusterLoad(SharedClusters clusters) {
            this.clusters = clusters;
        }

        /** A pass takes half of --warm-up per system, split between its variants. */
        @Override
        public boolean warmUp(TableRow row, Variant variant) throws IOException {
            if (warmUp == 0 || !(row.workload() instanceof SharedWorkload workload)) {
                return true;
            }
            int seconds =
                    Math.max(1, warmUp / 2 / row.warmedUpOn(variant.server()).size());
            Figure figure = clusters.run(workload, variant, LoadOptions.of(0, seconds, WARM_UP_RATE_FACTOR), false);
            report("warm-up", row, variant, figure);
            return Stream.of("broker_compiler_s", "client_compiler_s")
                    .allMatch(metric -> figure.metrics().getOrDefault(metric, 0.0) < COMPILER_IDLE_SHARE * seconds);
        }

        @Override
        public String measure(TableRow row, Variant variant, int round) throws IOException {
            Figure figure = row.workload() instanceof SharedWorkload workload
                    ? runOnSharedCluster(row, workload, variant)
                    : runOnFreshCluster(row, variant);
            report("round " + round, row, variant, figure);
            List<String> options = arguments("--warm-up", "--duration", "--batch-size");
            Map<String, Object> result =
                    Results.round(row.name(), row.workload().unit(), variant.toString(), round, figure, options);
            result.put(
                    Results.C2_DISABLED,
                    clusterOptions.disablesC2(row.workload().nodes()));
            return Results.toJson(result);
        }

        private Figure runOnSharedCluster(TableRow row, SharedWorkload workload, Variant variant) throws IOException {
            int seconds = variant == Variant.KAFKA_FSYNC
                    ? Math.min(workload.roundSeconds(), SharedWorkload.KAFKA_FSYNC_SECONDS)
                    : workload.roundSeconds();
            // The first second of a round opens connections and fills buffers.
            LoadOptions options = LoadOptions.of(1, Objects.requireNonNullElse(duration, seconds), 1);
            options.flameGraphs = flameGraphs;
            if (workload.batchSizes(variant).isEmpty()) {
                return clusters.run(workload, variant, options, true);
            }
            int size = batchSize == null ? fastestBatchSize(row, workload, variant) : batchSize;
            options.batchSize = size;
            return clusters.run(workload, variant, options, true).with("batch_size", size);
        }

        /** Chosen once, by trials that are not rounds: the best of several noisy rounds would overstate a rate. */
        private int fastestBatchSize(TableRow row, SharedWorkload workload, Variant variant) throws IOException {
            Integer fastest = batchSizes.get(List.of(row, variant));
            if (fastest == null) {
                fastest = BatchSizes.fastest(workload.batchSizes(variant), size -> {
                    LoadOptions options = LoadOptions.of(0, TRIAL_SECONDS, 1);
                    options.batchSize = size;
                    Figure figure = clusters.run(workload, variant, options, false);
                    report("batch.size=" + size, row, variant, figure);
                    return figure.value();
                });
                batchSizes.put(List.of(row, variant), fastest);
            }
            return fastest;
        }

        @Override
        public void onFailure(TableRow row, Variant variant, Exception cause) throws IOException {
            failed.add(row.name());
            spec.commandLine()
                    .getErr()
                    .printf(
                            "bench table: %s failed on %s: %s%nThe logs are kept in %s%n",
                            row.name(), variant, cause, keepLogs(row));
            clusters.discard(variant);
        }
    }

    private Figure runOnFreshCluster(TableRow row, Variant variant) throws IOException {
        Round round = new Round(row.name(), Topics.NAME, new LoadOptions());
        return onNewCluster(
                variant,
                row.workload().nodes(),
                Optional.empty(),
                cluster -> row.workload().measure(cluster, round));
    }

    private void report(String round, TableRow row, Variant variant, Figure figure) {
        Map<String, Double> metrics = new LinkedHashMap<>(figure.metrics());
        metrics.keySet().removeIf(name -> !name.matches("(broker|machine|disk|wire|e2e|lag)_.*"));
        printTimed(
                "%s %-22s %-10s %7.1f %s %s",
                round, row.name(), variant, figure.value(), row.workload().unit(), Results.format(metrics));
    }
}
