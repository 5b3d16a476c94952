package io.flotilla.bench.runner;

import com.google.errorprone.annotations.FormatMethod;
import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Security;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Runs a benchmark: checks its arguments, supplies its clusters, alternates its contenders, and prints. A subcommand
 * adds its options, its load and the format of its results. Used by one thread.
 */
public abstract class Runner implements Callable<Integer> {
    protected final Clock clock = new SystemClock();
    private final long startNanos = clock.nanos();

    @Mixin
    protected ClusterOptions clusterOptions = new ClusterOptions();

    @Spec
    protected CommandSpec spec = CommandSpec.create();

    /** Measures one contender once. Rounds count from 1. */
    @FunctionalInterface
    public interface Trial<C> {
        Figure measure(C contender, int round) throws IOException;
    }

    /** Starts a configured cluster, and measures it. */
    @FunctionalInterface
    public interface ClusterTrial {
        Figure measure(Cluster cluster) throws IOException;
    }

    /** Returns the contenders' results, in the order of the list. */
    public static <C> List<Series> alternate(List<C> contenders, int rounds, Trial<C> trial) throws IOException {
        List<Series> results =
                Stream.generate(Series::new).limit(contenders.size()).toList();
        for (int round = 1; round <= rounds; round++) {
            for (C contender : inTurn(contenders, round)) {
                results.get(contenders.indexOf(contender)).add(trial.measure(contender, round));
            }
        }
        return results;
    }

    /** The order within a round, which rotates so that no contender always runs first. */
    public static <C> List<C> inTurn(List<C> contenders, int round) {
        List<C> order = new ArrayList<>(contenders);
        Collections.rotate(order, 1 - round);
        return order;
    }

    /** Keeps the nodes' logs only if the trial fails. */
    protected final Figure onNewCluster(Variant variant, int nodes, Optional<Security> security, ClusterTrial trial)
            throws IOException {
        try (Cluster cluster = clusterOptions.cluster(variant, nodes, security)) {
            cluster.syncFileSystem();
            Figure figure = trial.measure(cluster);
            cluster.measured();
            return figure;
        }
    }

    /** Checks an integer option, if it has a value. */
    public final void requireRange(String option, int min, int max) {
        Integer value = spec.findOption(option).getValue();
        if (value != null && (value < min || value > max)) {
            throw usageError(option + " " + value + ": must be between " + min + " and " + max);
        }
    }

    public final ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /** The items with these names, or all of them if none is named. */
    protected final <T> List<T> choose(String kind, List<String> names, List<T> all, Function<T, String> nameOf) {
        List<String> known = all.stream().map(nameOf).toList();
        for (String name : names) {
            if (!known.contains(name)) {
                throw usageError("unknown " + kind + " '" + name + "'; expected one of " + known);
            }
        }
        return names.isEmpty()
                ? all
                : names.stream().map(known::indexOf).map(all::get).toList();
    }

    /** Those of the options that have a value, and the JVM options, as a result records them. */
    protected final List<String> arguments(String... options) {
        List<String> arguments = new ArrayList<>();
        for (String option : options) {
            Object value = spec.findOption(option).getValue();
            if (value != null) {
                arguments.add(option + "=" + value);
            }
        }
        arguments.addAll(clusterOptions.asArguments());
        return arguments;
    }

    protected final double secondsSince(long nanos) {
        return (clock.nanos() - nanos) / 1e9;
    }

    @FormatMethod
    protected final void print(String format, @Nullable Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }

    /** Prints a line after the time since the start. */
    @FormatMethod
    protected final void printTimed(String format, Object... values) {
        long seconds = (long) secondsSince(startNanos);
        print("%2d:%02d %s", seconds / 60, seconds % 60, String.format(Locale.ROOT, format, values));
    }

    /** Prints a row of a Markdown table. */
    protected final void printRow(String label, Stream<String> cells) {
        print("| %s | %s |", label, cells.collect(Collectors.joining(" | ")));
    }

    /** Prints the ranges and the "result" line of two contenders. A ratio above 1 means that the first is better. */
    protected final void printResult(
            String name, String unit, String first, Series ours, String second, Series theirs) {
        print(
                "  ranges %s=%s %s=%s; CPU s of the nodes %s=%.1f %s=%.1f",
                first,
                ours.range(),
                second,
                theirs.range(),
                first,
                ours.medianCpuSeconds(),
                second,
                theirs.medianCpuSeconds());
        print(
                "result %s %s=%.1f %s=%.1f ratio=%.2f unit=%s",
                name, first, ours.median(), second, theirs.median(), ours.advantageOver(theirs, unit), unit);
    }
}
