package io.flotilla.bench.scenario;

import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.load.LoadClients;
import io.flotilla.bench.runner.Runner;
import io.flotilla.bench.scenario.DistanceLoad.Row;
import java.io.IOException;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Compares one partition's rates over a delayed link with those of plain TCP, and with its own without delay. */
@Command(
        name = "distance",
        description = "Measure replication and fetches of one partition over a link with a long round trip.",
        mixinStandardHelpOptions = true)
public final class DistanceCommand extends Runner {
    @Parameters(paramLabel = "ROW", description = "what to measure (default: all)")
    private List<String> names = List.of();

    @Option(names = "--round-trip-ms", defaultValue = "50", description = "1 to 200 (default ${DEFAULT-VALUE})")
    private int roundTripMs;

    @Option(names = "--delay-script", required = true, hidden = true)
    private String delayScript = "";

    @Override
    public Integer call() throws IOException {
        requireRange("--round-trip-ms", 1, 200);
        List<Row> rows = choose("row", names, List.of(Row.values()), Row::toString);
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
}
