package io.flotilla.sim.cli.mutant;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.sim.cli.mutant.MutantSources.TestSource;
import io.flotilla.sim.cli.mutant.MutantTrial.Verdict;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Checks that each mutant is caught by its test or by the simulator, or writes a mutant's classes for debugging. */
@Command(
        name = "mutants",
        description = "Check that each known bug is caught by its test or by an invariant of the simulator.",
        mixinStandardHelpOptions = true)
public final class MutantsCommand implements Callable<Integer> {
    private static final String ROW = "%-38s %7s %-34s %-9s %s%n";
    private static final long SEEDS_DEFAULT = 240;
    private static final double NANOS_PER_MINUTE = 60e9;

    private final Clock clock = new SystemClock();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Parameters(arity = "0..*", paramLabel = "NAME", description = "mutants to run; default: all")
    private List<String> names = List.of();

    @Option(names = "--simulate", description = "use the simulator also for the mutants that name a test")
    private boolean simulate;

    @Option(
            names = "--seeds",
            description =
                    "a mutant that survives this many seeds has escaped; implies --simulate; default: " + SEEDS_DEFAULT)
    private @Nullable Long seeds;

    @Option(names = "--from", description = "first seed; implies --simulate; default: 1")
    private @Nullable Long first;

    @Option(names = "--threads", description = "mutants at a time; default: one for each processor")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Option(
            names = "--minutes",
            description = "time limit for starting tests and seeds; then --least must have been caught")
    private @Nullable Double minutes;

    @Option(
            names = "--least",
            defaultValue = "15",
            description = "how many must be caught where the time is bounded; default: ${DEFAULT-VALUE}")
    private int least;

    @Option(names = "--sources", description = "root of the source tree; default: ${DEFAULT-VALUE}")
    private Path root = Path.of(".");

    @Option(
            names = "--classes",
            paramLabel = "DIR",
            description = "run nothing, but write the classes of the named mutant into this folder, which then has to"
                    + " come first on the class path")
    private @Nullable Path classes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (seeds != null && seeds < 1) {
            throw new IllegalArgumentException("--seeds " + seeds + ": must be 1 or more");
        }
        MutantSources sources = new MutantSources(root);
        List<Mutant> mutants = names.isEmpty()
                ? sources.all()
                : names.stream().map(sources::named).toList();
        List<TimedTrial> trials = new ArrayList<>();
        try (MutantCompiler compiler = new MutantCompiler()) {
            for (Mutant mutant : mutants) {
                long startNanos = clock.nanos();
                Map<String, byte[]> changed = compiler.compile(mutant.name(), sources.changedFiles(mutant));
                if (classes == null) {
                    MutantTrial trial = trial(mutant, changed, sources, compiler);
                    trials.add(new TimedTrial(trial, clock::nanos, clock.nanos() - startNanos));
                } else {
                    write(classes, changed);
                }
            }
        }
        return classes == null ? run(trials) : 0;
    }

    private MutantTrial trial(
            Mutant mutant, Map<String, byte[]> changed, MutantSources sources, MutantCompiler compiler) {
        if (mutant.test().isEmpty() || simulate || seeds != null || first != null) {
            LongStream candidates =
                    mutant.seedsFrom(first == null ? 1 : first).limit(seeds == null ? SEEDS_DEFAULT : seeds);
            return new SimulatedTrial(
                    mutant,
                    candidates.iterator(),
                    seed -> SeedRunner.ofThread().run(changed, seed),
                    SeedRunner::passesUnchanged);
        }
        TestSource test = sources.testOf(mutant);
        return new ScriptedTrial(mutant, changed, test.className(), compiler.compile(test));
    }

    private static void write(Path folder, Map<String, byte[]> compiled) throws IOException {
        for (Map.Entry<String, byte[]> each : compiled.entrySet()) {
            Path file = folder.resolve(each.getKey().replace('.', '/') + ".class");
            Files.createDirectories(file.toAbsolutePath().getParent());
            Files.write(file, each.getValue());
        }
    }

    private int run(List<TimedTrial> trials) throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        out.printf(Locale.ROOT, ROW, "mutant", "seconds", "rule", "verdict", "check");
        new MutantRounds(trials, threads, limit()).run(trial -> print(out, trial));
        List<TimedTrial> undecided = withVerdict(trials, Verdict.UNDECIDED);
        undecided.forEach(trial -> print(out, trial));
        int caught = withVerdict(trials, Verdict.CAUGHT).size();
        int escaped = withVerdict(trials, Verdict.ESCAPED).size();
        out.printf(
                Locale.ROOT,
                "mutants: %d, caught: %d, escaped: %d, undecided: %d%n",
                trials.size(),
                caught,
                escaped,
                undecided.size());
        int required = minutes == null ? trials.size() : Math.min(least, trials.size());
        return escaped == 0 && caught >= required ? 0 : 1;
    }

    private static List<TimedTrial> withVerdict(List<TimedTrial> trials, Verdict verdict) {
        return trials.stream()
                .filter(trial -> trial.result().verdict() == verdict)
                .toList();
    }

    private LongSupplier limit() {
        long end = minutes == null ? Long.MAX_VALUE : clock.nanos() + (long) (minutes * NANOS_PER_MINUTE);
        return () -> minutes == null ? Long.MAX_VALUE : end - clock.nanos();
    }

    private static void print(PrintWriter out, TimedTrial trial) {
        out.printf(
                Locale.ROOT,
                ROW,
                trial.mutant().name(),
                String.format(Locale.ROOT, "%.1f", trial.seconds()),
                trial.mutant().rule(),
                trial.result().verdict(),
                trial.result().detail());
        out.flush();
    }
}
