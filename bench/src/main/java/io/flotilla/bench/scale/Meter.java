package io.flotilla.bench.scale;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.LiveHeap;
import io.flotilla.bench.cluster.Profiler;
import io.flotilla.bench.failover.SteadyLoad;
import io.flotilla.bench.runner.Round;
import io.flotilla.bench.runner.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Measures steps on one cluster, beside a bystander. Used by one thread. */
final class Meter {
    /** Leaves room for the bystander's writes. */
    private static final double QUIET_CORES_PER_NODE = 0.25;

    private final Cluster cluster;
    private final SteadyLoad bystander;
    private final Deadline deadline;
    private final Settings settings;

    /** @param name of the run, for the flame graphs' files */
    record Settings(
            String name,
            Path work,
            Profiler profiler,
            @Nullable Path flameGraphs) {}

    /** Work on the cluster. */
    interface Step {
        void run() throws IOException;
    }

    /** Work that returns its own time, in milliseconds. */
    interface TimedStep {
        double run() throws IOException;
    }

    Meter(Cluster cluster, SteadyLoad bystander, Deadline deadline, Settings settings) {
        this.cluster = cluster;
        this.bystander = bystander;
        this.deadline = deadline;
        this.settings = settings;
    }

    Cost once(Operation operation, Step step) throws IOException {
        return measure(operation, () -> {
            step.run();
            return deadline.elapsedMs();
        });
    }

    /** Starts a short step once per interval, so that each size gets the same rate, and reports its median time. */
    Cost repeated(Operation operation, int times, int intervalMs, TimedStep step) throws IOException {
        return measure(operation, () -> {
            List<Double> ms = new ArrayList<>();
            for (long i = 1; i <= times; i++) {
                ms.add(step.run());
                Cluster.pause(Duration.ofMillis(i * intervalMs - (long) deadline.elapsedMs()));
            }
            return Series.median(ms);
        });
    }

    private Cost measure(Operation operation, TimedStep step) throws IOException {
        if (operation != Operation.LEADERS) { // which begins when the restart ends
            Round.settle(
                    settings.work(), List.copyOf(cluster.livePids().values()), QUIET_CORES_PER_NODE * cluster.size());
        }
        Map<Integer, Long> profiled = settings.flameGraphs() == null ? Map.of() : cluster.livePids();
        for (long pid : profiled.values()) {
            settings.profiler().start(pid);
        }
        try {
            return sample(step, cluster.size() > 1 || !operation.restartsNode());
        } finally {
            for (var node : cluster.livePids().entrySet()) {
                if (profiled.containsValue(node.getValue())) {
                    Path directory = Files.createDirectories(Objects.requireNonNull(settings.flameGraphs()));
                    String file = operation + "-" + settings.name() + "-node-" + node.getKey() + ".html";
                    settings.profiler().stop(node.getValue(), directory.resolve(file));
                }
            }
            deadline.restart();
        }
    }

    private Cost sample(TimedStep step, boolean withBystander) throws IOException {
        if (withBystander) {
            bystander.latency(); // waits for the records that an earlier step delayed
            bystander.watch();
        }
        double cpuBefore = cluster.cpuSeconds();
        double ms = Double.NaN;
        String failure = "";
        deadline.restart();
        try {
            ms = step.run();
        } catch (Deadline.ExceededException e) {
            failure = String.valueOf(e.getMessage());
        }
        double cpuSeconds = cluster.cpuSeconds() - cpuBefore;
        return new Cost(
                ms,
                cpuSeconds,
                Double.NaN,
                Double.NaN,
                withBystander ? bystander.latency() : Cost.NO_BYSTANDER,
                failure);
    }

    long liveHeap(int node) throws IOException {
        Long pid = cluster.livePids().get(node);
        if (pid == null) {
            throw new IOException("node " + node + " has exited");
        }
        return LiveHeap.bytes(pid);
    }
}
