package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Series;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Repeats each incident on one cluster, and compares the gaps between acknowledgements with the goals. */
@Command(
        name = "failover",
        description = {
            "Let a cluster of three suffer each incident many times at 500 records/s with acks=all and defaults,",
            "and print the longest gaps between acknowledgements, one line for each incident:",
            "  incident NAME system=S runs=N median=MS max=MS goal_median=MS goal_max=MS failed_records=N verdict=V"
        },
        mixinStandardHelpOptions = true)
public final class FailoverCommand extends Runner {
    @Parameters(paramLabel = "NAME", arity = "0..*", description = "incidents (default: all)")
    private List<String> names = List.of();

    @Option(names = "--rounds", defaultValue = "20", description = "times that each happens (default ${DEFAULT-VALUE})")
    private int rounds;

    @Option(
            names = "--system",
            defaultValue = "flotilla",
            description = "flotilla or kafka, whose goals are the same here (default ${DEFAULT-VALUE})")
    private LoadClients system = LoadClients.FLOTILLA;

    @Option(
            names = "--kv-writers",
            paramLabel = "N",
            description = "repeat each round while N threads write to the key-value store as fast as they can")
    private int kvWriters;

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, Integer.MAX_VALUE);
        List<Incident> chosen = choose("incident", names, List.of(Incident.values()), Incident::label);
        requireRange("--kv-writers", 0, system == LoadClients.KAFKA ? 0 : 1_000);
        try (Cluster cluster = clusterOptions.cluster(system, IncidentRunner.NODES);
                IncidentRunner runner = new IncidentRunner(cluster)) {
            if (kvWriters > 0) {
                runner.startKvWriters(kvWriters);
            }
            for (Incident incident : chosen) {
                measure(runner, incident);
            }
            cluster.measured();
        }
        return 0;
    }

    private Figure suffer(IncidentRunner runner, Incident incident, boolean loaded, int round) throws IOException {
        if (loaded) {
            runner.startKvLoad();
        }
        SteadyLoad.Gaps gaps = runner.run(incident);
        String load = loaded ? ", with " + runner.awaitKvLoad() + " key-value writes" : "";
        print("  %s %d: %.0f ms, %d failed%s", incident.label(), round, gaps.longestMs(), gaps.failedRecords(), load);
        return new Figure(gaps.longestMs(), 0).with("failed", (double) gaps.failedRecords());
    }

    private void measure(IncidentRunner runner, Incident incident) throws IOException {
        List<Boolean> loads = kvWriters > 0 ? List.of(false, true) : List.of(false);
        List<Series> results = alternate(loads, rounds, (loaded, round) -> suffer(runner, incident, loaded, round));
        Series gaps = results.get(0);
        double max = gaps.statistics().getMax();
        long failed = results.stream()
                .mapToLong(series -> (long) series.of("failed").statistics().getSum())
                .sum();
        boolean within = gaps.median() <= incident.goalMedianMs && max <= incident.goalMaxMs && failed == 0;
        print(
                "incident %s system=%s runs=%d median=%.0f max=%.0f goal_median=%.0f goal_max=%.0f failed_records=%d"
                        + " verdict=%s",
                incident.label(),
                system.name().toLowerCase(Locale.ROOT),
                rounds,
                gaps.median(),
                max,
                incident.goalMedianMs,
                incident.goalMaxMs,
                failed,
                within ? "within" : "beyond");
        if (kvWriters > 0) {
            print(
                    "incident %s kv_writers=%d %s",
                    incident.label(), kvWriters, results.get(1).format("median=%1$.0f max=%3$.0f"));
        }
    }
}
