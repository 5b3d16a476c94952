package io.flotilla.bench.runner;

import io.flotilla.bench.cluster.Bucket;
import io.flotilla.bench.cluster.Cluster;
import io.flotilla.bench.cluster.FlotillaNodes;
import io.flotilla.bench.cluster.Home;
import io.flotilla.bench.cluster.KafkaNodes;
import io.flotilla.bench.cluster.KvPeerCluster;
import io.flotilla.bench.cluster.Launcher;
import io.flotilla.bench.cluster.Nodes;
import io.flotilla.bench.cluster.NoopNodes;
import io.flotilla.bench.cluster.Ports;
import io.flotilla.bench.cluster.RabbitCluster;
import io.flotilla.bench.cluster.Security;
import io.flotilla.bench.cluster.Variant;
import io.flotilla.bench.load.LoadClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options for where clusters run. scripts/bench.sh supplies the directories. */
public final class ClusterOptions {
    private static final int PORTS_APART = 100;
    private static final Path OWN_JAVA_HOME = Path.of(System.getProperty("java.home"));

    @Option(
            names = "--base-port",
            defaultValue = "29000",
            description = "first of 200 ports (default ${DEFAULT-VALUE})")
    private int basePort;

    @Option(names = "--jvm-option", description = "JVM option for the nodes and clients of both systems; repeatable")
    private List<String> jvmOptions = new ArrayList<>();

    @Option(names = "--flotilla-jvm-option", description = "JVM option for Flotilla's nodes only; repeatable")
    private List<String> flotillaJvmOptions = new ArrayList<>();

    @Option(
            names = "--flotilla-java-home",
            paramLabel = "DIR",
            converter = JavaHome.class,
            description = "JDK for Flotilla's nodes only")
    private Path flotillaJavaHome = OWN_JAVA_HOME;

    @Option(
            names = "--baseline",
            paramLabel = "DIR",
            converter = Lib.class,
            description = "the jars of another build, whose nodes are measured too")
    private @Nullable Path baselineLib;

    @Option(names = "--launcher", hidden = true)
    private Path launcher = Path.of("scripts/flotilla");

    @Option(names = "--flotilla-lib", required = true, hidden = true)
    private Path flotillaLib = Path.of("");

    @Option(names = "--bench-lib", required = true, hidden = true)
    private Path benchLib = Path.of("");

    @Option(names = "--kafka", required = true, hidden = true)
    private Path kafka = Path.of("");

    @Option(names = "--work", required = true, hidden = true)
    private Path work = Path.of("");

    private boolean c2NeedsCores;

    public List<String> jvmOptions() {
        return jvmOptions;
    }

    /** Adds the other build, if there is one, to variants that include Flotilla with its defaults. */
    public List<Variant> withBaseline(List<Variant> variants) {
        return baselineLib == null || !variants.contains(Variant.SYNCED)
                ? variants
                : Stream.concat(variants.stream(), Stream.of(Variant.BASELINE))
                        .distinct()
                        .toList();
    }

    public boolean hasBaseline() {
        return baselineLib != null;
    }

    /** The options that affect a result, as typed on the command line. */
    List<String> asArguments() {
        List<String> arguments = new ArrayList<>();
        jvmOptions.forEach(option -> arguments.add("--jvm-option=" + option));
        flotillaJvmOptions.forEach(option -> arguments.add("--flotilla-jvm-option=" + option));
        if (!flotillaJavaHome.equals(OWN_JAVA_HOME)) {
            arguments.add("--flotilla-java-home=" + flotillaJavaHome);
        }
        return arguments;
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

    /** Whether C2 is off in a cluster of this size because it is short of cores, and no option overrides that. */
    public boolean disablesC2(int nodes) {
        return c2NeedsCores
                && isShortOfCores(nodes)
                && jvmOptions.stream().noneMatch(option -> option.startsWith("-XX:TieredStopAtLevel="));
    }

    public static boolean isShortOfCores(int nodes) {
        return nodes > 1 && Runtime.getRuntime().availableProcessors() < 2 * nodes;
    }

    public Path work() {
        return work;
    }

    /** Configures a cluster without starting its nodes. */
    public Cluster cluster(LoadClients system, int size) throws IOException {
        return cluster(system == LoadClients.KAFKA ? Variant.KAFKA : Variant.REPLICATED, size, Optional.empty());
    }

    public Cluster cluster(Variant variant, int size, Optional<Security> security) throws IOException {
        LoadClients system = variant.system();
        List<String> options = new ArrayList<>(jvmOptions);
        if (disablesC2(size)) {
            options.add(0, "-XX:TieredStopAtLevel=1");
        }
        Home home = home(options, variant == Variant.BASELINE ? Objects.requireNonNull(baselineLib) : flotillaLib);
        if (variant == Variant.NOOP) {
            Ports ports = new Ports(basePort + PORTS_APART / 2);
            return new Cluster(new NoopNodes(home, ports), home, ports, 1, Optional.empty());
        }
        Nodes nodes = switch (system) {
            case FLOTILLA -> new FlotillaNodes(home, variant);
            case KAFKA -> new KafkaNodes(home, variant);
        };
        int portOffset = switch (variant) {
            case KAFKA, KAFKA_FSYNC -> PORTS_APART;
            case BASELINE -> PORTS_APART + PORTS_APART / 2;
            default -> 0;
        };
        return new Cluster(nodes, home, new Ports(basePort + portOffset), size, security);
    }

    public Bucket bucket(Path weed) throws IOException {
        return new Bucket(weed, work.resolve("bucket"), new Ports(basePort + PORTS_APART));
    }

    public RabbitCluster rabbitCluster(Path installation) {
        return new RabbitCluster(home(jvmOptions, flotillaLib), installation, new Ports(basePort + PORTS_APART / 2));
    }

    /** @param index 0 or 1, so that two can run at once */
    public KvPeerCluster kvPeerCluster(Path installation, String name, int index) {
        return new KvPeerCluster(
                home(jvmOptions, flotillaLib),
                installation,
                new Ports(basePort + PORTS_APART + index * PORTS_APART / 2),
                name);
    }

    private Home home(List<String> options, Path nodeLib) {
        return new Home(
                flotillaLib,
                benchLib,
                kafka,
                work,
                options,
                new Launcher(launcher, nodeLib, flotillaJavaHome, flotillaJvmOptions));
    }

    /** A node without its jars would be noticed only when a load generator times out. */
    static final class Lib implements CommandLine.ITypeConverter<Path> {
        @Override
        public Path convert(String directory) throws IOException {
            if (Files.isDirectory(Path.of(directory))) {
                try (var jars = Files.newDirectoryStream(Path.of(directory), "flotilla-server-*.jar")) {
                    if (jars.iterator().hasNext()) {
                        return Path.of(directory).toAbsolutePath();
                    }
                }
            }
            throw new CommandLine.TypeConversionException(directory
                    + " has no flotilla-server jar; name a package's lib, or a checkout's cli/target/flotilla/lib");
        }
    }

    /** Given a wrong directory, the launcher would silently use the java on the path. */
    static final class JavaHome implements CommandLine.ITypeConverter<Path> {
        @Override
        public Path convert(String directory) {
            if (!Files.isExecutable(Path.of(directory, "bin", "java"))) {
                throw new CommandLine.TypeConversionException(directory + " has no bin/java; name the home of a JDK");
            }
            return Path.of(directory);
        }
    }
}
