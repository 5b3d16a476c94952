package io.flotilla.bench.scale;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Profiler;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Origin;
import io.flotilla.bench.runner.Runner;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs each operation at one size and at ten times that, and prints how its cost grows. */
@Command(
        name = "scale",
        description = "Measure operations at one size and at ten times that, beside a bystander.",
        mixinStandardHelpOptions = true)
public final class ScaleCommand extends Runner {
    private static final int SIZE_MAX = 100_000;
    private static final int SPARE_CONNECTIONS = 1_000;

    @Parameters(paramLabel = "OPERATION", arity = "0..*", description = "${COMPLETION-CANDIDATES} (default: all)")
    private List<Operation> operations = new ArrayList<>();

    @Option(names = "--size", description = "partitions, segments, connections or watchers (default 1000)")
    private int size = 1_000;

    @Option(names = "--one-size", description = "omit the run at ten times the size")
    private boolean oneSize;

    @Option(names = "--flotilla-only", description = "omit Kafka's run")
    private boolean flotillaOnly;

    @Option(names = "--nodes", description = "nodes, and replicas: 1 or 3 (default 3)")
    private int nodes = 3;

    @Option(names = "--heap-mib", description = "heap of each node (default 1024)")
    private int heapMib = 1_024;

    @Option(names = "--timeout", description = "seconds for each operation (default 120)")
    private int timeout = 120;

    @Option(names = "--config", paramLabel = "KEY=VALUE", description = "setting of Flotilla's nodes; repeatable")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--flame-graph",
            paramLabel = "DIR",
            description = "write a CPU flame graph per operation and node that runs throughout it")
    private @Nullable Path flameGraphs;

    @Option(names = "--profiler", hidden = true)
    private Path profiler = Path.of("");

    private final ScaleTable table = new ScaleTable();

    /** Returns 1 if an operation failed. A timeout is a result. */
    @Override
    public Integer call() throws IOException {
        validate();
        clusterOptions.useHeap(heapMib);
        clusterOptions.disableC2WhenShortOfCores();
        boolean passed = measure(new ScaleTable.Run(Variant.SYNCED, size));
        if (!oneSize) {
            passed &= measure(new ScaleTable.Run(Variant.SYNCED, ScaleTable.FACTOR * size));
        }
        if (!flotillaOnly) {
            passed &= measure(new ScaleTable.Run(Variant.KAFKA, size));
        }
        PrintWriter out = spec.commandLine().getOut();
        table.costs().forEach(out::println);
        if (!oneSize || !flotillaOnly) {
            out.println();
            table.ratios(size).forEach(out::println);
        }
        print(
                "%nMeasured with `--nodes=%d --heap-mib=%d` at %s: %d cores.",
                nodes, heapMib, Origin.current(), Runtime.getRuntime().availableProcessors());
        return passed ? 0 : 1;
    }

    private void validate() {
        requireRange("--size", 10, SIZE_MAX);
        requireRange("--heap-mib", 128, 1 << 20);
        requireRange("--timeout", 1, 3_600);
        if (!oneSize && ScaleTable.FACTOR * size > SIZE_MAX) {
            throw usageError("--size " + size + ": ten times that exceeds " + SIZE_MAX + "; add --one-size");
        }
        if (nodes != 1 && nodes != 3) {
            throw usageError("--nodes " + nodes + ": must be 1 or 3");
        }
        if (nodes == 1 && (operations.contains(Operation.FAILOVER) || operations.contains(Operation.LEADERS))) {
            throw usageError("failover and leaders need --nodes 3");
        }
    }

    /** Returns false after a failure, and then keeps the nodes' logs. */
    private boolean measure(ScaleTable.Run run) {
        Set<Operation> plan =
                Operation.plan(operations.isEmpty() ? List.of(Operation.values()) : operations, run.variant(), nodes);
        if (plan.isEmpty()) {
            return true;
        }
        var settings = new Meter.Settings(run.toString(), clusterOptions.work(), new Profiler(profiler), flameGraphs);
        try (Cluster cluster = clusterOptions.cluster(run.variant(), nodes, Optional.empty())) {
            cluster.configure(properties(run, plan));
            cluster.start();
            try (var scale = new ScaleRun(cluster, run.size(), Duration.ofSeconds(timeout), settings)) {
                progress(run + ": the bystander alone has a median of "
                        + scale.warmUp().medianMs() + " ms");
                if (runAll(scale, run, plan)) {
                    cluster.measured();
                    return true;
                }
            }
        } catch (IOException e) {
            progress(run + ": " + e.getMessage());
        }
        progress(run + " failed; see the logs in " + clusterOptions.work());
        return false;
    }

    private boolean runAll(ScaleRun scale, ScaleTable.Run run, Set<Operation> plan) {
        boolean passed = true;
        for (Operation operation : plan) {
            Cost cost;
            try {
                cost = scale.run(operation);
            } catch (Deadline.ExceededException e) {
                cost = Cost.failed("an untimed step " + e.getMessage());
            } catch (IOException | IllegalStateException e) {
                cost = Cost.failed("failed: " + e);
                passed = false;
            }
            progress(table.add(operation, run, cost));
            if (operation.isPrerequisite() && !cost.failure().isEmpty()) {
                break;
            }
        }
        return passed;
    }

    private List<String> properties(ScaleTable.Run run, Set<Operation> plan) {
        List<String> properties = new ArrayList<>();
        if (plan.contains(Operation.RETENTION)) {
            properties.add("log.retention.check.interval.ms=2000");
        }
        if (plan.contains(Operation.CONNECTIONS) || plan.contains(Operation.GRPC_CONNECTIONS)) {
            properties.add("max.connections=" + (run.size() + SPARE_CONNECTIONS));
        }
        if (run.variant() == Variant.KAFKA) {
            properties.add("leader.imbalance.check.interval.seconds=5");
        } else {
            configs.forEach((key, value) -> properties.add(key + "=" + value));
        }
        return properties;
    }

    private void progress(String line) {
        spec.commandLine().getErr().println("  " + line);
    }
}
