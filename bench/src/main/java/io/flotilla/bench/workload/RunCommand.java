package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Variant;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Alternates the two systems round by round, and compares their medians. */
@Command(
        name = "run",
        description = {
            "Measure Flotilla and Kafka in turn and print, for each workload,",
            "  result NAME flotilla=MEDIAN kafka=MEDIAN ratio=R unit=U",
            "where a ratio above 1 means that Flotilla is better."
        },
        mixinStandardHelpOptions = true)
public final class RunCommand implements Callable<Integer> {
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

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        if (rounds < 1) {
            throw new ParameterException(spec.commandLine(), "--rounds " + rounds + ": must be at least 1");
        }
        List<Workload> chosen =
                names.stream().flatMap(name -> workloads(name).stream()).toList();
        load.validate(spec.commandLine());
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
            throw new ParameterException(
                    spec.commandLine(), workload.name() + " has no variant noop; use any of " + Variant.BROKERS);
        }
        if (load.secure && workload.usesStub()) {
            throw new ParameterException(
                    spec.commandLine(), workload.name() + " runs only in plaintext; omit --secure");
        }
        workload.requireDisk(clusterOptions.work());
    }

    private List<Workload> workloads(String name) {
        List<Workload> named = Workloads.named(name);
        if (named.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "unknown workload '" + name + "'; expected one of "
                            + Workloads.ALL.stream().map(Workload::name).toList());
        }
        return named;
    }

    private void compare(Workload workload) throws IOException {
        print("%s: %s", workload.name(), workload.description());
        if (load.partitions != null || load.rate != null) {
            print(
                    "  overrides: partitions=%s rate=%s",
                    Objects.toString(load.partitions, "-"), Objects.toString(load.rate, "-"));
        }
        List<Variant> order = new ArrayList<>(variants.isEmpty() ? workload.variants() : variants);
        Map<Variant, Series> series = new EnumMap<>(Variant.class);
        for (int round = 1; round <= rounds; round++) {
            for (Variant variant : order) {
                series.computeIfAbsent(variant, key -> new Series()).add(measure(workload, round, variant));
            }
            // Rotate so that no variant always runs first.
            Collections.rotate(order, -1);
        }
        Series kafka = series.get(Variant.KAFKA);
        series.forEach((variant, measured) -> {
            Map<String, Double> metrics = new LinkedHashMap<>();
            if (kafka != null) {
                metrics.put("ratio", ratio(workload, measured, kafka));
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
            printResult(workload, replicated, kafka);
        }
    }

    private static double ratio(Workload workload, Series measured, Series kafka) {
        return workload.higherIsBetter() ? measured.median() / kafka.median() : kafka.median() / measured.median();
    }

    private void printResult(Workload workload, Series flotilla, Series others) {
        double ratio = ratio(workload, flotilla, others);
        print(
                "  ranges flotilla=%s kafka=%s; CPU s of the nodes flotilla=%.1f kafka=%.1f",
                flotilla.range(), others.range(), flotilla.medianCpuSeconds(), others.medianCpuSeconds());
        print(
                "result %s flotilla=%.1f kafka=%.1f ratio=%.2f unit=%s",
                workload.name(), flotilla.median(), others.median(), ratio, workload.unit());
    }

    private Workload.Figure measure(Workload workload, int round, Variant variant) throws IOException {
        try (Cluster cluster = clusterOptions.cluster(variant, workload.nodes(), load.security())) {
            Workload.Figure figure = workload.measure(
                    cluster, new Round(workload.name() + "-" + variant + "-" + round, Topics.NAME, load));
            cluster.measured();
            print(
                    "  round %d %-11s %.1f %s (CPU s of the nodes %.1f, load %.1f)",
                    round,
                    variant,
                    figure.value(),
                    workload.unit(),
                    figure.cpuSeconds(),
                    ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
            results.append(Results.round(workload, variant, round, figure, options()));
            return figure;
        }
    }

    /** The options that affect a result, as typed on the command line. */
    private List<String> options() {
        List<String> options = new ArrayList<>(load.asArguments());
        options.addAll(clusterOptions.asArguments());
        return options;
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }
}
