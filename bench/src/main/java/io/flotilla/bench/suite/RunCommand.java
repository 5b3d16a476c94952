package io.flotilla.bench.suite;

import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.LoadOptions;
import io.flotilla.bench.runner.Results;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Series;
import io.flotilla.bench.runner.Topics;
import io.flotilla.bench.runner.Workload;
import io.flotilla.bench.workload.Workloads;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Alternates the two systems round by round, and compares their medians. */
@Command(
        name = "run",
        description = {
            "Measure Flotilla and Kafka in turn and print, for each workload,",
            "  result NAME flotilla=MEDIAN kafka=MEDIAN ratio=R unit=U",
            "where a ratio above 1 means that Flotilla is better."
        },
        mixinStandardHelpOptions = true)
public final class RunCommand extends Runner {
    @Parameters(paramLabel = "NAME", arity = "1..*", description = "what to measure; see: bench list")
    private List<String> names = List.of();

    @Option(names = "--rounds", defaultValue = "5", description = "rounds of each system (default ${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--variants", split = ",", description = "any of ${COMPLETION-CANDIDATES}")
    private List<Variant> variants = new ArrayList<>();

    @Mixin
    private LoadOptions load = new LoadOptions();

    @Mixin
    private Results results = new Results();

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, Integer.MAX_VALUE);
        List<Workload> chosen = choose("workload", names, Workloads.ALL, Workload::name);
        load.validate(this);
        for (Workload workload : chosen) {
            validate(workload);
        }
        results.open();
        for (Workload workload : chosen) {
            compare(workload);
        }
        return 0;
    }

    private void validate(Workload workload) throws IOException {
        if (variants.contains(Variant.NOOP) && !workload.variants().contains(Variant.NOOP)) {
            throw usageError(workload.name() + " has no variant noop; use any of " + Variant.BROKERS);
        }
        if (variants.contains(Variant.BASELINE) && !clusterOptions.hasBaseline()) {
            throw usageError("the variant baseline needs --baseline DIR");
        }
        if (!workload.variants().contains(Variant.KAFKA)
                && variants.stream().anyMatch(variant -> variant.system() == LoadClients.KAFKA)) {
            throw usageError(workload.name() + " runs only on Flotilla; omit Kafka's variants");
        }
        if (load.secure && workload.needsPlaintext()) {
            throw usageError(workload.name() + " runs only in plaintext; omit --secure");
        }
        workload.requireDisk(clusterOptions.work());
    }

    private void compare(Workload workload) throws IOException {
        print("%s: %s", workload.name(), workload.description());
        if (load.partitions != null || load.rate != null) {
            print(
                    "  overrides: partitions=%s rate=%s",
                    Objects.toString(load.partitions, "-"), Objects.toString(load.rate, "-"));
        }
        List<Variant> order = clusterOptions.withBaseline(variants.isEmpty() ? workload.variants() : variants);
        List<Series> all = alternate(order, rounds, (variant, round) -> measure(workload, round, variant));
        Map<Variant, Series> series = new EnumMap<>(Variant.class);
        order.forEach(variant -> series.put(variant, all.get(order.indexOf(variant))));
        Series kafka = series.get(Variant.KAFKA);
        series.forEach((variant, measured) -> {
            Map<String, Double> metrics = new LinkedHashMap<>();
            if (kafka != null) {
                metrics.put("ratio", measured.advantageOver(kafka, workload.unit()));
            }
            metrics.putAll(measured.medianMetrics());
            print(
                    "median %s %s=%.2f unit=%s range=%s %s",
                    workload.name(),
                    variant,
                    measured.median(),
                    workload.unit(),
                    measured.range(),
                    Results.format(metrics));
        });
        Series replicated = series.get(Variant.REPLICATED);
        if (replicated != null && kafka != null) {
            printResult(workload.name(), workload.unit(), "flotilla", replicated, "kafka", kafka);
        }
    }

    private Figure measure(Workload workload, int round, Variant variant) throws IOException {
        Round named = new Round(workload.name() + "-" + variant + "-" + round, Topics.NAME, load);
        Figure figure =
                onNewCluster(variant, workload.nodes(), load.security(), cluster -> workload.measure(cluster, named));
        print(
                "  round %d %-11s %.1f %s (CPU s of the nodes %.1f, load %.1f)",
                round,
                variant,
                figure.value(),
                workload.unit(),
                figure.cpuSeconds(),
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        List<String> options =
                Stream.concat(load.asArguments().stream(), arguments().stream()).toList();
        results.append(Results.round(workload.name(), workload.unit(), variant.toString(), round, figure, options));
        return figure;
    }
}
