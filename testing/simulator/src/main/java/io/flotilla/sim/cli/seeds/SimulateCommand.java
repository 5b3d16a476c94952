package io.flotilla.sim.cli.seeds;

import io.flotilla.model.time.Clock;
import io.flotilla.model.time.SystemClock;
import io.flotilla.sim.run.Family;
import io.flotilla.sim.run.Outcome;
import io.flotilla.sim.run.Simulation;
import io.flotilla.sim.run.Workload;
import io.flotilla.sim.upgrade.UpgradePlan;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs seeds of the simulator and reports their results. */
@Command(
        name = "simulate",
        description = "Run a cluster in simulated time with seeded faults, and check its invariants.",
        mixinStandardHelpOptions = true)
public final class SimulateCommand implements Callable<Integer> {
    private static final long NANOS_PER_MINUTE = 60_000_000_000L;
    private static final String FEATURES =
            "--queues, --kv, --jobs, --mirror, --remote, --settings, --schemas, --filters and --trash";

    private final LongFunction<Outcome> simulation;
    private final Clock clock = new SystemClock();

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Option(
            names = "--seeds",
            defaultValue = "240",
            description = "number of non-vacuous seeds to run; default: ${DEFAULT-VALUE}")
    private int seeds;

    @Option(names = "--from", defaultValue = "1", description = "the first one; default: ${DEFAULT-VALUE}")
    private long from;

    @Option(names = "--minutes", description = "time limit for starting seeds")
    private @Nullable Double minutes;

    @Option(names = "--threads", defaultValue = "0", description = "default: one for each core")
    private int threads;

    @Option(names = "--trace", description = "print what happens; for one seed")
    private boolean trace;

    @Option(names = "--corpus", description = "file that failing seeds are added to, and that runs first")
    private @Nullable Path corpus;

    @Option(names = "--alone", description = "skip the seeds in --corpus")
    private boolean alone;

    @Option(names = "--transactions", description = "skip the seeds without transactional producers")
    private boolean transactions;

    @Option(names = "--upgrades", description = "skip the seeds that start at the current feature level")
    private boolean upgrades;

    @Option(names = "--queues", description = "run the seeds with share groups, which are those from 1000000")
    private boolean queues;

    @Option(names = "--kv", description = "run the seeds with the key-value store, which are those from 2000000")
    private boolean kv;

    @Option(names = "--jobs", description = "run the seeds with a queue, which are those from 3000000")
    private boolean jobs;

    @Option(names = "--mirror", description = "run the seeds with a mirror, which are those from 4000000")
    private boolean mirror;

    @Option(names = "--remote", description = "run the seeds with remote storage, which are those from 5000000")
    private boolean remote;

    @Option(names = "--settings", description = "run the seeds whose nodes' files differ, which are those from 6000000")
    private boolean settings;

    @Option(names = "--schemas", description = "run the seeds with the schema registry, which are those from 7000000")
    private boolean schemas;

    @Option(names = "--filters", description = "run the seeds with filtered share groups, which are those from 8000000")
    private boolean filters;

    @Option(names = "--trash", description = "run the seeds that check the trash, which are those from 9000000")
    private boolean trash;

    @Option(names = "--features", paramLabel = "N", description = "run plain seeds, and then N each of " + FEATURES)
    private int featureSeeds;

    public SimulateCommand() {
        this(seed -> Simulation.outcome(seed, null));
    }

    SimulateCommand(LongFunction<Outcome> simulation) {
        this.simulation = simulation;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        if (seeds < 1) {
            throw new ParameterException(spec.commandLine(), "--seeds " + seeds + ": must be at least 1");
        }
        if (featureSeeds < 0) {
            throw new ParameterException(spec.commandLine(), "--features " + featureSeeds + ": must be at least 0");
        }
        from = family().seed(from);
        if (trace) {
            return traced(out);
        }
        LongSupplier timeLeft = limit();
        boolean held = run(alone ? List.of() : Corpus.known(corpus), from, seeds, timeLeft);
        // In this JVM, because warming up another costs as much as the few seeds that it would run.
        for (Family family : Family.values()) {
            if (featureSeeds > 0 && family != Family.PLAIN) {
                held &= run(List.of(), family.seed(from), featureSeeds, timeLeft);
            }
        }
        return held ? 0 : 1;
    }

    /** The family that runs first. Without an option that chooses it, it is that of {@code --from}. */
    private Family family() {
        List<Family> named = Stream.of(Family.values()).filter(this::isNamed).toList();
        if (featureSeeds > 0 && (!named.isEmpty() || transactions || trace)) {
            throw new ParameterException(
                    spec.commandLine(), "--features excludes --transactions, --trace, " + FEATURES);
        }
        if (named.size() > 1) {
            throw new ParameterException(
                    spec.commandLine(), "--" + named.get(0) + " excludes --" + named.get(1) + "; --features runs both");
        }
        Family family = featureSeeds > 0 ? Family.PLAIN : named.isEmpty() ? Family.of(from) : named.get(0);
        if (transactions && !family.hasTransactions()) {
            throw new ParameterException(spec.commandLine(), "--transactions: no " + family + " seed has any");
        }
        return family;
    }

    private boolean isNamed(Family family) {
        return switch (family) {
            case PLAIN -> false;
            case QUEUES -> queues;
            case KV -> kv;
            case JOBS -> jobs;
            case MIRROR -> mirror;
            case REMOTE -> remote;
            case SETTINGS -> settings;
            case SCHEMAS -> schemas;
            case FILTERS -> filters;
            case TRASH -> trash;
        };
    }

    /** Runs the known seeds and then {@code count} non-vacuous ones, prints their report, and returns its verdict. */
    private boolean run(List<Long> known, long first, int count, LongSupplier timeLeft)
            throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        out.printf("%n%s seeds from %s%n", Family.of(first), first);
        Seeds queue = new Seeds(
                known,
                first,
                count,
                seed -> (!transactions || Workload.of(seed).transactional())
                        && (!upgrades || UpgradePlan.isUpgraded(seed)),
                featureSeeds > 0 ? RequiredCounts.of(Family.of(first)) : Set.of());
        int workers = threads > 0 ? threads : Runtime.getRuntime().availableProcessors();
        Report report = new Report(out, clock::nanos);
        new SeedRun(simulation, queue, workers, timeLeft).run(report::take, report::differs);
        report.print(workers);
        for (Outcome failed : report.failed()) {
            Corpus.add(corpus, failed);
        }
        if (!queue.enough()) {
            out.println("fewer than " + queue.wanted()
                    + " seeds were non-vacuous (\"telling\" in the summary): this run proves nothing");
        }
        queue.missingCounts()
                .forEach(name -> out.println("  a feature did nothing: \"" + name + "\" is 0 in every seed"));
        return report.failed().isEmpty()
                && report.holds()
                && queue.enough()
                && queue.missingCounts().isEmpty();
    }

    private LongSupplier limit() {
        long end = minutes == null ? Long.MAX_VALUE : clock.nanos() + (long) (minutes * NANOS_PER_MINUTE);
        return () -> end == Long.MAX_VALUE ? Long.MAX_VALUE : end - clock.nanos();
    }

    private int traced(PrintWriter out) {
        Outcome outcome = Simulation.outcome(from, out::println);
        Report.describe(outcome).forEach(out::println);
        outcome.failure().ifPresent(failure -> failure.cause().printStackTrace(out));
        return outcome.failure().isEmpty() ? 0 : 1;
    }
}
