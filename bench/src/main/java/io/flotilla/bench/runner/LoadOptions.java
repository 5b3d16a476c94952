package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Security;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options of the produce, consume and latency workloads. */
public final class LoadOptions {
    @Option(names = "--warm-up", description = "seconds of load before measuring (default 60)")
    public int warmUp = 60;

    @Option(names = "--duration", description = "seconds to measure (default 20)")
    public int duration = 20;

    @Option(names = "--partitions", description = "overrides the workload's partition count")
    public @Nullable Integer partitions;

    @Option(names = "--connections", description = "producers, each with its own connections (default 1)")
    public int connections = 1;

    @Option(names = "--rate", description = "overrides the records per second of a latency workload")
    public @Nullable Integer rate;

    @Option(names = "--batch-size", description = "overrides the batch.size of Kafka's unthrottled producer")
    public @Nullable Integer batchSize;

    @Option(names = "--secure", description = "use mutual TLS and ACLs")
    public boolean secure;

    @Option(names = "--certificate-script", hidden = true)
    Path certificateScript = Path.of("");

    @Mixin
    public FlameGraphs flameGraphs = new FlameGraphs();

    /** Multiplies the rate of a fixed-rate workload. */
    int rateFactor = 1;

    public static LoadOptions of(int warmUp, int duration, int rateFactor) {
        LoadOptions options = new LoadOptions();
        options.warmUp = warmUp;
        options.duration = duration;
        options.rateFactor = rateFactor;
        return options;
    }

    /** The same load and profiling, for other times. */
    public LoadOptions withTimes(int warmUpSeconds, int durationSeconds) {
        LoadOptions options = of(warmUpSeconds, durationSeconds, rateFactor);
        options.partitions = partitions;
        options.connections = connections;
        options.rate = rate;
        options.batchSize = batchSize;
        options.flameGraphs = flameGraphs;

        return options;
    }

    public void validate(Runner runner) {
        runner.requireRange("--warm-up", 0, 3_600);
        runner.requireRange("--duration", 1, 3_600);
        runner.requireRange("--partitions", 1, 10_000);
        runner.requireRange("--connections", 1, 1_000);
        runner.requireRange("--rate", 1, 1_000_000);
        runner.requireRange("--batch-size", 1, 1_000_000);
    }

    public Optional<Security> security() {
        return secure ? Optional.of(new Security(certificateScript)) : Optional.empty();
    }

    public List<String> asArguments() {
        List<String> arguments = new ArrayList<>(List.of("--warm-up=" + warmUp, "--duration=" + duration));
        if (partitions != null) {
            arguments.add("--partitions=" + partitions);
        }
        if (connections != 1) {
            arguments.add("--connections=" + connections);
        }
        if (rate != null) {
            arguments.add("--rate=" + rate);
        }
        if (batchSize != null) {
            arguments.add("--batch-size=" + batchSize);
        }
        if (secure) {
            arguments.add("--secure");
        }
        return arguments;
    }
}
