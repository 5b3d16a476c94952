package io.flotilla.sim.cli.seeds;

import io.flotilla.sim.fault.Swarm;
import io.flotilla.sim.run.Outcome;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** Prints each failing seed as it finishes, and a summary at the end. */
final class Report {
    private static final double NANOS_PER_SECOND = 1e9;
    private static final double NANOS_PER_HOUR = 3_600e9;

    private final PrintWriter out;
    private final LongSupplier clock;
    private final long startNanos;
    private final List<Outcome> outcomes = new ArrayList<>();
    private final List<Outcome> failed = new ArrayList<>();
    private final List<Long> different = new ArrayList<>();

    /** @param clock real time in nanoseconds */
    Report(PrintWriter out, LongSupplier clock) {
        this.out = out;
        this.clock = clock;
        this.startNanos = clock.getAsLong();
    }

    /** Records a finished seed, and prints it if it failed. */
    void take(Outcome outcome) {
        outcomes.add(outcome);
        if (outcome.failure().isPresent()) {
            failed.add(outcome);
            describe(outcome).forEach(out::println);
        }
    }

    /** Records a seed whose second run differed from its first. */
    void differs(Outcome outcome) {
        different.add(outcome.seed());
        out.println("seed " + outcome.seed() + ": two runs differ, so it is not reproducible");
    }

    List<Outcome> failed() {
        return failed;
    }

    /** Whether at least one seed ran, each seed that ran twice gave the same result, and no feature was idle. */
    boolean holds() {
        return !outcomes.isEmpty() && different.isEmpty() && idleFeatures().isEmpty();
    }

    /**
     * The counts that stayed 0 in all the seeds that have their feature, with those seeds. Seeds without the feature
     * would otherwise replace them unnoticed. A single idle seed is only vacuous, since its faults can be the cause.
     */
    private Map<String, List<Long>> idleFeatures() {
        Map<String, List<Long>> idle = new TreeMap<>();
        for (Outcome outcome : outcomes) {
            for (String name : outcome.featureMinimums().keySet()) {
                idle.computeIfAbsent(name, absent -> new ArrayList<>()).add(outcome.seed());
            }
        }
        idle.values().removeIf(seeds -> seeds.size() == 1);
        idle.keySet().removeIf(name -> sum(outcome -> outcome.counts().getOrDefault(name, 0L)) > 0);
        return idle;
    }

    private long nonVacuous() {
        return outcomes.stream().filter(Outcome::isNonVacuous).count();
    }

    /** Describes one seed in a few lines. */
    static List<String> describe(Outcome outcome) {
        List<String> lines = new ArrayList<>();
        String extent = String.format(
                Locale.ROOT,
                "%,d events in %.1f simulated seconds, %d acknowledged, %d leader changes, faults %s",
                outcome.extent().events(),
                outcome.extent().simulatedNanos() / NANOS_PER_SECOND,
                outcome.counts().getOrDefault(Outcome.ACKED, 0L),
                outcome.counts().getOrDefault(Outcome.LEADER_CHANGES, 0L),
                outcome.faults());
        lines.add("seed " + outcome.seed() + ": " + extent);
        outcome.failure().ifPresent(failure -> {
            lines.add(String.format(
                    Locale.ROOT,
                    "seed %d FAILED after %.3f s: %s: %s",
                    outcome.seed(),
                    failure.atNanos() / NANOS_PER_SECOND,
                    failure.predicate(),
                    failure.seen()));
            Arrays.stream(failure.cause().getStackTrace()).limit(6).forEach(frame -> lines.add("    at " + frame));
            lines.add("  again: scripts/dev/simulate.sh --seeds 1 --from " + outcome.seed() + " --trace");
        });
        return lines;
    }

    void print(int threads) {
        double seconds = (clock.getAsLong() - startNanos) / NANOS_PER_SECOND;
        long events = sum(outcome -> outcome.extent().events());
        double hours = sum(outcome -> outcome.extent().simulatedNanos()) / NANOS_PER_HOUR;
        out.printf(Locale.ROOT, "%n%-44s %12s %12s %12s%n", "per seed", "least", "median", "most");
        row("events", outcome -> outcome.extent().events());
        TreeSet<String> names = new TreeSet<>();
        outcomes.forEach(outcome -> names.addAll(outcome.counts().keySet()));
        names.forEach(name -> row(name, outcome -> outcome.counts().getOrDefault(name, 0L)));
        row("kinds of fault", outcome -> outcome.faults().size());
        row(
                "faults",
                outcome -> outcome.faults().values().stream()
                        .mapToInt(Integer::intValue)
                        .sum());
        for (String kind : Swarm.kinds()) {
            row("  " + kind, outcome -> outcome.faults().getOrDefault(kind, 0));
        }
        out.printf(
                Locale.ROOT,
                "%nsimulated %.2f hours in %.0f s on %d threads: %,.0f events/s per thread, %.2f simulated hours per"
                        + " thread-minute%n",
                hours,
                seconds,
                threads,
                events / seconds / threads,
                hours / seconds / threads * 60);
        out.printf(
                Locale.ROOT,
                "seeds: %d, telling: %d, failed: %d%s%n",
                outcomes.size(),
                nonVacuous(),
                failed.size(),
                different.isEmpty() ? "" : ", not repeatable: " + different);
        idleFeatures()
                .forEach((name, seeds) ->
                        out.println("  a feature did nothing: \"" + name + "\" is 0 in seeds " + seeds));
        byPredicate();
    }

    private void byPredicate() {
        Map<String, List<Long>> found = new TreeMap<>();
        failed.forEach(outcome -> outcome.failure()
                .ifPresent(failure -> found.computeIfAbsent(failure.predicate(), name -> new ArrayList<>())
                        .add(outcome.seed())));
        found.forEach((predicate, seeds) -> out.println("  " + predicate + ": seeds " + seeds));
        out.flush();
    }

    private long sum(ToLongFunction<Outcome> number) {
        return outcomes.stream().mapToLong(number).sum();
    }

    private void row(String name, ToLongFunction<Outcome> number) {
        long[] sorted = outcomes.stream().mapToLong(number).sorted().toArray();
        if (sorted.length > 0) {
            out.printf(
                    Locale.ROOT,
                    "%-44s %,12d %,12d %,12d%n",
                    name,
                    sorted[0],
                    sorted[sorted.length / 2],
                    sorted[sorted.length - 1]);
        }
    }
}
