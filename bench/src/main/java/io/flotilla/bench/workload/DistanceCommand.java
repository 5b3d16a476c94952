package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.workload.DistanceLoad.Row;
import java.io.IOException;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Compares one partition's rates over a delayed link with those of plain TCP, and with its own without delay. */
@Command(
        name = "distance",
        description = "Measure replication and fetches of one partition over a link with a long round trip.",
        mixinStandardHelpOptions = true)
public final class DistanceCommand implements Callable<Integer> {
    @Parameters(paramLabel = "ROW", description = "what to measure (default: all)")
    private List<String> names = List.of();

    @Option(names = "--round-trip-ms", defaultValue = "50", description = "1 to 200 (default ${DEFAULT-VALUE})")
    private int roundTripMs;

    @Option(names = "--delay-script", required = true, hidden = true)
    private String delayScript = "";

    @Mixin
    private ClusterOptions clusterOptions = new ClusterOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        if (roundTripMs < 1 || roundTripMs > 200) {
            throw new ParameterException(spec.commandLine(), "--round-trip-ms " + roundTripMs + ": must be 1 to 200");
        }
        List<Row> rows = names.isEmpty()
                ? List.of(Row.values())
                : names.stream().map(this::row).toList();
        requirePrivateNetwork();
        clusterOptions.disableC2WhenShortOfCores();
        clusterOptions.jvmOptions().add(0, "-XX:+AlwaysPreTouch"); // the rows are too short to warm up the heap

        try (Cluster cluster = clusterOptions.cluster(LoadClients.FLOTILLA, 2)) {
            // The delayed pass is first, since congestion control remembers a connection's shortest round trip.
            Process delay = startDelay(cluster);
            cluster.start();
            try (DistanceLoad load =
                    new DistanceLoad(cluster, spec.commandLine().getOut())) {
                load.writeBacklog();
                load.requireNear(Duration.ofMillis(roundTripMs));
                double tcp = load.plainTcp();
                print("plain TCP with a round trip of %d ms: %.1f MB/s", roundTripMs, tcp);
                Map<Row, Double> delayed = new EnumMap<>(Row.class);
                for (Row row : rows) {
                    delayed.put(row, load.measure(row));
                }
                delay.getOutputStream().close();
                delay.onExit().join();
                for (Map.Entry<Row, Double> row : delayed.entrySet()) {
                    double direct = load.measure(row.getKey());
                    print(
                            "result %s delayed=%.1f direct=%.1f ratio=%.2f unit=MB/s",
                            row.getKey(), row.getValue(), direct, row.getValue() / Math.min(tcp, direct));
                }
            }
            cluster.measured();
        }
        return 0;
    }

    private Row row(String name) {
        List<Row> all = List.of(Row.values());
        return all.stream()
                .filter(row -> row.toString().equals(name))
                .findFirst()
                .orElseThrow(() -> new ParameterException(
                        spec.commandLine(), "unknown row '" + name + "'; expected one of " + all));
    }

    private static void requirePrivateNetwork() throws IOException {
        for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
            if (device.isUp() && !device.isLoopback()) {
                throw new IOException("this network namespace has " + device.getName() + "; use scripts/bench.sh");
            }
        }
    }

    /** Delays all but node 1's client connections, until the script's input closes or this process exits. */
    private Process startDelay(Cluster cluster) throws IOException {
        String port = cluster.bootstrap().split("[:,]", -1)[1];
        List<String> command = new ArrayList<>(List.of("python3", delayScript, Double.toString(roundTripMs / 2.0)));
        // Two matches: within one, iptables-nft 1.8.9 exempts a packet only if both of its ports are this one.
        command.addAll(List.of("-p", "tcp", "-m", "tcp", "!", "--sport", port, "-m", "tcp", "!", "--dport", port));
        Process script = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (script.getInputStream().read() < 0) {
            throw new IOException("cannot delay packets; the kernel needs nfnetlink_queue");
        }
        return script;
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().println(String.format(Locale.ROOT, format, values));
    }
}
