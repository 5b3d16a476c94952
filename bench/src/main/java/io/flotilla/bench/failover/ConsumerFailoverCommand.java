package io.flotilla.bench.failover;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Series;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Each round has a new cluster, because a node that has failed once no longer leads or coordinates its share. */
@Command(
        name = "consumer-failover",
        description = "Kill or freeze a node, and print the longest wait of any partition in a consumer group.",
        mixinStandardHelpOptions = true)
public final class ConsumerFailoverCommand extends Runner {
    private static final int NODES = 3;
    private static final int PARTITIONS = 6;
    private static final String WRITERS = "writers";

    /** The failing node's roles, besides leading a third of the partitions and serving one stub. */
    private enum Victim {
        BROKER,
        COORDINATOR,
        COORDINATOR_AND_CONTROLLER
    }

    @Parameters(paramLabel = "FAULT", arity = "0..*", description = "kill or freeze (default: both)")
    private List<Fault> faults = List.of(Fault.values());

    @Option(names = "--rounds", description = "faults of each kind and victim (default 3)")
    private int rounds = 3;

    @Option(names = "--warm-up", description = "seconds of reading before the fault (default 12)")
    private int warmUp = 12;

    @Option(names = "--flotilla-only", description = "do not run Kafka")
    private boolean flotillaOnly;

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, 1_000);
        requireRange("--warm-up", 0, 600);
        clusterOptions.disableC2WhenShortOfCores();
        List<Variant> variants = flotillaOnly ? List.of(Variant.SYNCED) : Variant.DEFAULTS;
        List<Runnable> rows = new ArrayList<>();
        for (Fault fault : faults) {
            for (Victim victim : Victim.values()) {
                List<Series> waits = alternate(
                        variants,
                        rounds,
                        (variant, round) -> onNewCluster(
                                variant, NODES, Optional.empty(), cluster -> measure(cluster, fault, victim)));
                rows.add(() -> printRow(
                        label(fault, victim),
                        waits.stream()
                                .flatMap(ms -> Stream.of(ms, ms.of(WRITERS)))
                                .map(ms -> ms.format("%.0f (%.0f–%.0f)"))));
            }
        }
        printRow(
                "Longest wait, ms",
                variants.stream().flatMap(each -> Stream.of("`" + each + "` consumers", "`" + each + "` writers")));
        print("%s|", "|---".repeat(1 + 2 * variants.size()));
        rows.forEach(Runnable::run);
        return 0;
    }

    private Figure measure(Cluster cluster, Fault fault, Victim victim) throws IOException {
        cluster.start();
        Topics.create(cluster, Topics.NAME, PARTITIONS);
        try (Driver admin = cluster.drive("admin", Topics.NAME)) {
            String controller = admin.request("controller");
            int node = victim == Victim.COORDINATOR_AND_CONTROLLER
                    ? Integer.parseInt(controller)
                    : Integer.parseInt(controller) % NODES + 1;
            int coordinator = victim == Victim.BROKER ? node % NODES + 1 : node;
            try (var load = new SteadyLoad(cluster.drive(
                    "group-load", Topics.NAME, "--partitions=" + PARTITIONS, "--coordinator=" + coordinator))) {
                load.driver().await("reading");
                Cluster.pause(Duration.ofSeconds(warmUp));
                if (!admin.request("controller").equals(controller)) {
                    throw new IOException(
                            "the controller changed without a fault; see the logs in " + clusterOptions.work());
                }
                Outage.cause(cluster, fault, node, load);
                double ms = load.gaps().longestMs();
                double writersMs = Double.parseDouble(load.driver().request(WRITERS));
                spec.commandLine()
                        .getErr()
                        .println("  " + cluster.variant() + ", " + label(fault, victim) + ": consumers="
                                + Math.round(ms) + " writers=" + Math.round(writersMs));
                return new Figure(ms, 0).with(WRITERS, writersMs);
            }
        }
    }

    private static String label(Fault fault, Victim victim) {
        return (fault + " " + victim).toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
