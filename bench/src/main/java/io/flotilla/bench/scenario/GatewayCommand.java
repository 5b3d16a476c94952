package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.runner.Figure;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.runner.Series;
import io.flotilla.bench.runner.Topics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Alternates a generated stub and the Java client on one warm cluster, and compares their throughput. */
@Command(
        name = "gateway",
        description = "Compare PublishStream and Consume with the Java client, for records of 1 KiB.",
        mixinStandardHelpOptions = true)
public final class GatewayCommand extends Runner {
    private static final int PARTITIONS = 6;
    private static final int RECORDS = 500_000;
    private static final double MEGABYTES = RECORDS * 1024 / 1e6;

    @Option(names = "--rounds", defaultValue = "5", description = "rounds of each client (default ${DEFAULT-VALUE})")
    private int rounds;

    @Option(
            names = "--nodes",
            defaultValue = "1",
            description = "nodes and replicas, 1 to 5 (default ${DEFAULT-VALUE})")
    private int nodes;

    @Override
    public Integer call() throws IOException {
        requireRange("--rounds", 1, Integer.MAX_VALUE);
        requireRange("--nodes", 1, 5);
        try (Cluster cluster = clusterOptions.cluster(LoadClients.FLOTILLA, nodes)) {
            cluster.start();
            Topics.create(cluster, Topics.NAME, PARTITIONS);
            compare(cluster, "produce", "--warm-up-records=" + RECORDS / 2);
            compare(cluster, "consume");
            cluster.measured();
        }
        return 0;
    }

    private void compare(Cluster cluster, String command, String... options) throws IOException {
        Trial<Boolean> trial = (stub, round) -> measure(cluster, command, stub, options);
        alternate(List.of(true, false), 1, trial); // warms up the brokers
        List<Series> results = alternate(List.of(true, false), rounds, trial);
        printResult("gateway-" + command, "MB/s", "stub", results.get(0), "java", results.get(1));
    }

    private static Figure measure(Cluster cluster, String command, boolean stub, String... options) throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("--stub=" + stub, "--partitions=" + PARTITIONS, "--records=" + RECORDS));
        arguments.addAll(List.of(options));
        double cpuBefore = cluster.cpuSeconds();
        try (Driver driver = cluster.drive(command, Topics.NAME, arguments.toArray(String[]::new))) {
            return new Figure(
                    MEGABYTES / Double.parseDouble(driver.await("seconds")), cluster.cpuSeconds() - cpuBefore);
        }
    }
}
