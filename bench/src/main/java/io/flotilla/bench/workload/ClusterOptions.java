package io.flotilla.bench.workload;

import io.flotilla.bench.cluster.Bucket;
import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.FlotillaNodes;
import io.flotilla.bench.cluster.Home;
import io.flotilla.bench.cluster.KafkaNodes;
import io.flotilla.bench.cluster.KvPeerCluster;
import io.flotilla.bench.cluster.Nodes;
import io.flotilla.bench.cluster.NoopNodes;
import io.flotilla.bench.cluster.Ports;
import io.flotilla.bench.cluster.RabbitCluster;
import io.flotilla.bench.cluster.Security;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options for where clusters run. scripts/bench.sh supplies the directories. */
public final class ClusterOptions {
    private static final int PORTS_APART = 100;

    @Option(
            names = "--base-port",
            defaultValue = "29000",
            description = "first of 200 ports (default ${DEFAULT-VALUE})")
    private int basePort;

    @Option(names = "--jvm-option", description = "JVM option for the nodes and clients of both systems; repeatable")
    private List<String> jvmOptions = new ArrayList<>();

    @Option(names = "--flotilla-lib", required = true, hidden = true)
    private Path flotillaLib = Path.of("");

    @Option(names = "--bench-lib", required = true, hidden = true)
    private Path benchLib = Path.of("");

    @Option(names = "--kafka", required = true, hidden = true)
    private Path kafka = Path.of("");

    @Option(names = "--work", required = true, hidden = true)
    private Path work = Path.of("");

    private boolean c2NeedsCores;

    List<String> jvmOptions() {
        return jvmOptions;
    }

    /** Sets the heap of later JVMs, unless --jvm-option does. */
    public void useHeap(int mib) {
        jvmOptions.addAll(0, List.of("-Xms" + mib + "m", "-Xmx" + mib + "m"));
    }

    /**
     * Disables C2 for later clusters whose nodes have fewer than two cores each, as start-cluster.sh does. Their
     * compilers would take half of the CPU for minutes. --jvm-option takes precedence.
     */
    public void disableC2WhenShortOfCores() {
        c2NeedsCores = true;
    }

    public Path work() {
        return work;
    }

    /** Configures a cluster without starting its nodes. */
    Cluster cluster(LoadClients system, int size) throws IOException {
        return cluster(system == LoadClients.KAFKA ? Variant.KAFKA : Variant.REPLICATED, size, Optional.empty());
    }

    public Cluster cluster(Variant variant, int size, Optional<Security> security) throws IOException {
        LoadClients system = variant.system();
        List<String> options = new ArrayList<>(jvmOptions);
        if (c2NeedsCores && size > 1 && Runtime.getRuntime().availableProcessors() < 2 * size) {
            options.add(0, "-XX:TieredStopAtLevel=1");
        }
        Home home = new Home(flotillaLib, benchLib, kafka, work, options);
        if (variant == Variant.NOOP) {
            Ports ports = new Ports(basePort + PORTS_APART / 2);
            return new Cluster(new NoopNodes(home, ports), home, ports, 1, Optional.empty());
        }
        Nodes nodes = switch (system) {
            case FLOTILLA -> new FlotillaNodes(home, variant);
            case KAFKA -> new KafkaNodes(home, variant);
        };
        Ports ports = new Ports(basePort + (system == LoadClients.KAFKA ? PORTS_APART : 0));
        return new Cluster(nodes, home, ports, size, security);
    }

    Bucket bucket(Path weed) throws IOException {
        return new Bucket(weed, work.resolve("bucket"), new Ports(basePort + PORTS_APART));
    }

    RabbitCluster rabbitCluster(Path installation) {
        return new RabbitCluster(home(), installation, new Ports(basePort + PORTS_APART / 2));
    }

    /** @param index 0 or 1, so that two can run at once */
    KvPeerCluster kvPeerCluster(Path installation, String name, int index) {
        return new KvPeerCluster(
                home(), installation, new Ports(basePort + PORTS_APART + index * PORTS_APART / 2), name);
    }

    private Home home() {
        return new Home(flotillaLib, benchLib, kafka, work, jvmOptions);
    }
}
