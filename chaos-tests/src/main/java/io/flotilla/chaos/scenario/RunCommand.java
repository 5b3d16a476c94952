package io.flotilla.chaos.scenario;

import io.flotilla.chaos.cluster.Capability;
import io.flotilla.chaos.soak.Resource;
import io.flotilla.chaos.soak.SoakRun;
import io.flotilla.chaos.soak.SoakSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs scenarios one by one, and exits with 1 if any of them fails. */
@Command(
        name = "run",
        description = "Run scenarios one by one in containers of the image, and check their histories.",
        mixinStandardHelpOptions = true)
public final class RunCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Parameters(arity = "1..*", paramLabel = "NAME", description = "as 'list' prints them, or all")
    private List<String> names = List.of();

    @Option(names = "--seed", description = "seed for fault targets, pauses and load; default: random")
    private @Nullable Long seed;

    @Option(
            names = "--minutes",
            description = "duration of the faults, 0.1 to 10; default: 2. For soak 3 to 120; default: 20")
    private @Nullable Double minutes;

    @Option(
            names = "--acks",
            defaultValue = "all",
            description = "all, or 1 to see what that loses; default: ${DEFAULT-VALUE}")
    private String acks = "all";

    @Option(names = "--image", defaultValue = "flotilla:latest", description = "default: ${DEFAULT-VALUE}")
    private String image = "";

    @Option(names = "--dir", description = "folder for histories and logs; default: ${DEFAULT-VALUE}")
    private Path folder = Path.of("run", "chaos");

    @Option(names = "--keep", description = "also keep the history of a passing run")
    private boolean keep;

    @Option(
            names = "--leak",
            split = ",",
            paramLabel = "RESOURCE",
            description = "soak: make a node leak any of ${COMPLETION-CANDIDATES}, which must fail the run")
    private Set<Resource> leaks = EnumSet.noneOf(Resource.class);

    @Option(names = "--runbooks", description = "soak: follow the runbooks even after less than 20 minutes")
    private boolean runbooks;

    @Option(names = "--hold", description = "soak: leave the cluster running after the verdict, until Ctrl-C")
    private boolean hold;

    @Option(names = "--round-trip-ms", description = "delay packets between nodes by this much in all, 0 to 1000")
    private int roundTripMs;

    @Option(names = "--saturate", description = "keep every core of the host busy")
    private boolean saturate;

    @Override
    public Integer call() throws InterruptedException {
        List<Scenario> scenarios = names.stream()
                .flatMap(name -> name.equals("all") ? Stream.of(Scenario.values()) : Stream.of(scenario(name)))
                .toList();
        if ((!leaks.isEmpty() || runbooks || hold) && !scenarios.contains(Scenario.SOAK)) {
            throw new ParameterException(spec.commandLine(), "--leak, --runbooks and --hold apply only to soak");
        }
        if (roundTripMs < 0 || roundTripMs > 1_000) {
            throw new ParameterException(spec.commandLine(), "--round-trip-ms " + roundTripMs + ": must be 0 to 1000");
        }
        if (roundTripMs > 0) {
            Capability.PACKET_DELAY.missing().ifPresent(reason -> {
                throw new ParameterException(spec.commandLine(), reason);
            });
        }
        List<Scenario> failed = new ArrayList<>();
        for (Scenario scenario : scenarios) {
            long drawn = seed == null ? new SplittableRandom().nextLong(1_000_000) : seed;
            if (!holds(scenario, prepare(scenario, drawn))) {
                failed.add(scenario);
            }
        }
        if (scenarios.size() > 1 && !failed.isEmpty()) {
            spec.commandLine()
                    .getErr()
                    .printf("chaos run: %d of %d failed: %s%n", failed.size(), scenarios.size(), failed);
        }
        return failed.isEmpty() ? 0 : 1;
    }

    private interface Run {
        boolean holds() throws IOException, InterruptedException;
    }

    private Run prepare(Scenario scenario, long drawn) {
        Path results = folder.resolve(scenario + "-" + drawn);
        PrintWriter out = spec.commandLine().getOut();
        if (scenario == Scenario.SOAK) {
            double length = minutes == null ? SoakSettings.FULL_MINUTES : minutes;
            boolean withRunbooks = runbooks || length >= SoakSettings.FULL_MINUTES;
            return new SoakRun(
                    new SoakSettings(image, drawn, length, results, leaks, withRunbooks, hold, roundTripMs), out)::run;
        }
        RunSettings settings =
                new RunSettings(image, drawn, minutes == null ? 2 : minutes, acks, results, keep, roundTripMs);
        if (scenario == Scenario.LOST_SOURCE) {
            return new StandbyRun(settings, out)::run;
        } else if (scenario == Scenario.LOST_CLUSTER) {
            return new RestoreRun(settings, out)::run;
        }
        return () -> new ScenarioRun(scenario, settings, out).run().holds();
    }

    /** An aborted scenario counts as failed, and does not stop the remaining ones. */
    private boolean holds(Scenario scenario, Run run) throws InterruptedException {
        List<Thread> spinners = Stream.generate(() -> new Thread(RunCommand::spin, "saturate"))
                .limit(saturate ? Runtime.getRuntime().availableProcessors() : 0)
                .toList();
        spinners.forEach(Thread::start);
        try {
            return run.holds();
        } catch (IOException | RuntimeException e) {
            spec.commandLine().getErr().printf("chaos run: %s aborted: %s%n", scenario, e);
            return false;
        } finally {
            spinners.forEach(Thread::interrupt);
        }
    }

    private static void spin() {
        while (!Thread.interrupted()) {
            Thread.onSpinWait();
        }
    }

    private Scenario scenario(String name) {
        return Scenario.named(name)
                .orElseThrow(() -> new ParameterException(
                        spec.commandLine(),
                        "unknown scenario '" + name + "'; expected one of " + List.of(Scenario.values())));
    }
}
