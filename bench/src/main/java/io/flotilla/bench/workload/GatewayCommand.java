package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.Driver;
import io.flotilla.bench.load.LoadClients;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Alternates a generated stub and the Java client on one warm cluster, and compares their throughput. */
@Command(
        name = "gateway",
        description = "Compare PublishStream and Consume with the Java client, for records of 1 KiB.",
        mixinStandardHelpOptions = true)
public final class GatewayCommand implements Callable<Integer> {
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

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        if (rounds < 1 || nodes < 1 || nodes > 5) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--rounds " + rounds + " --nodes " + nodes + ": use at least 1 round and 1 to 5 nodes");
        }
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
        Series stub = new Series();
        Series java = new Series();
        for (int round = 0; round <= rounds; round++) {
            for (boolean useStub : List.of(round % 2 == 0, round % 2 != 0)) {
                Workload.Figure figure = measure(cluster, command, useStub, options);
                if (round > 0) { // round 0 warms up the brokers
                    (useStub ? stub : java).add(figure);
                }
            }
        }
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                Locale.ROOT,
                "  ranges stub=%s java=%s; CPU s of the nodes stub=%.1f java=%.1f%n",
                stub.range(),
                java.range(),
                stub.medianCpuSeconds(),
                java.medianCpuSeconds());
        out.printf(
                Locale.ROOT,
                "result gateway-%s stub=%.1f java=%.1f ratio=%.2f unit=MB/s%n",
                command,
                stub.median(),
                java.median(),
                stub.median() / java.median());
    }

    private static Workload.Figure measure(Cluster cluster, String command, boolean stub, String... options)
            throws IOException {
        List<String> arguments =
                new ArrayList<>(List.of("--stub=" + stub, "--partitions=" + PARTITIONS, "--records=" + RECORDS));
        arguments.addAll(List.of(options));
        double cpuBefore = cluster.cpuSeconds();
        try (Driver driver = cluster.drive(command, Topics.NAME, arguments.toArray(String[]::new))) {
            return new Workload.Figure(
                    MEGABYTES / Double.parseDouble(driver.await("seconds")), cluster.cpuSeconds() - cpuBefore);
        }
    }
}
