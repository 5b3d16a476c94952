package io.flotilla.bench.cluster;

import io.flotilla.bench.load.ClientConfig;
import io.flotilla.bench.load.LoadClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The processes of one cluster, for one or more rounds; closing it kills them and deletes their data. Used by one
 * thread.
 */
public final class Cluster implements AutoCloseable {
    private static final double MILLIS = 1e3;
    private static final Duration DELETION_POLL = Duration.ofMillis(50);
    private static final int DELETION_POLLS = 200;
    private static final int DELETION_ATTEMPTS = 12;

    private final Nodes nodes;
    private final Path folder;
    private final Ports ports;
    private final int size;
    private final Home home;
    private final Optional<Security> security;
    private final Map<Integer, Process> processes = new TreeMap<>();
    private final Map<LoadClients, Driver> shells = new EnumMap<>(LoadClients.class);
    private LoadClients client;
    private Variant variant;
    private boolean reuseDrivers;
    private double killedCpuSeconds;
    private boolean failed = true;

    /** Configures and formats {@code size} nodes without starting them. */
    public Cluster(Nodes nodes, Home home, Ports ports, int size, Optional<Security> security) throws IOException {
        this.nodes = nodes;
        this.folder = home.work().resolve(nodes.variant().server());
        this.ports = ports;
        this.size = size;
        this.home = home;
        this.security = security;
        this.client = nodes.variant().system();
        this.variant = nodes.variant();
        delete(folder);
        if (security.isPresent()) {
            security.get().issueCertificates(secrets(), size);
        }
        for (int node = 1; node <= size; node++) {
            Path of = folder(node);
            Files.createDirectories(of.resolve("data"));
            List<String> properties = new ArrayList<>(nodes.properties(node, size, of, ports));
            properties.add("log.segment.delete.delay.ms=200"); // frees the disk between rounds
            if (security.isPresent()) {
                properties.addAll(Security.properties(client, secrets(), node, size));
            }
            Files.write(of.resolve("server.properties"), properties);
            nodes.format(of);
        }
    }

    private Path secrets() {
        return folder.resolve("secrets");
    }

    private Path folder(int node) {
        return folder.resolve("node-" + node);
    }

    /** Adds KEY=VALUE lines to every node's configuration, for its next start. A key's last value applies. */
    public void configure(List<String> properties) throws IOException {
        for (int node = 1; node <= size; node++) {
            Files.write(folder(node).resolve("server.properties"), properties, StandardOpenOption.APPEND);
        }
    }

    public void start() throws IOException {
        for (int node = 1; node <= size; node++) {
            start(node);
        }
        if (security.isPresent()) {
            String[] principal = {"--principal=User:CN=" + Security.CLIENT};
            try (Driver driver = drive(LoadClients.KAFKA, Security.ADMIN, "create-acls", Security.CLIENT, principal)) {
                driver.await("created");
            }
        }
    }

    /** Starts or restarts a node. */
    public void start(int node) throws IOException {
        processes.put(
                node,
                new ProcessBuilder(nodes.command(folder(node)))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                folder(node).resolve("server.log").toFile()))
                        .start());
    }

    /** Kills a node with SIGKILL. */
    public void kill(int node) {
        Process process = running(node);
        killedCpuSeconds += cpuSeconds(process);
        process.destroyForcibly();
        process.onExit().join();
    }

    /** Stops a node with SIGTERM and waits for it to exit. */
    public void stop(int node) {
        Process process = running(node);
        process.destroy();
        process.onExit().join();
    }

    /** Creates a directory that is deleted with the nodes' data. */
    public Path createDirectory(String name) throws IOException {
        return Files.createDirectory(folder.resolve(name));
    }

    /** Empties a stopped node's log directory, except for the entries with these names. */
    public void deleteData(int node, Set<String> kept) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(
                folder(node).resolve("data"),
                entry -> !kept.contains(entry.getFileName().toString()))) {
            for (Path entry : entries) {
                delete(entry);
            }
        }
    }

    /** Restores a stopped, empty Flotilla node from the latest checkpoint. */
    public void restore(int node) throws IOException {
        execute(home.jvm(
                        "-cp",
                        Home.jars(home.flotillaLib()),
                        "io.flotilla.cli.Main",
                        "backup",
                        "restore",
                        "--checkpoint=latest",
                        "--config=" + folder(node).resolve("server.properties"))
                .toArray(String[]::new));
    }

    /** Suspends a node with SIGSTOP. Its ports and connections stay open. */
    public void freeze(int node) throws IOException {
        signal(node, "STOP");
    }

    /** Resumes a node with SIGCONT. */
    public void thaw(int node) throws IOException {
        signal(node, "CONT");
    }

    private void signal(int node, String name) throws IOException {
        execute("kill", "-" + name, Long.toString(running(node).pid()));
    }

    /** Writes back every dirty page of the file system that holds the nodes' data. */
    public void syncFileSystem() throws IOException {
        syncFileSystem(folder);
    }

    /** Writes back every dirty page of the file system that holds the path. */
    public static void syncFileSystem(Path path) throws IOException {
        execute("sync", "-f", path.toString());
    }

    /** Drops the files of the topics with this prefix from the page cache. */
    public void evictFromPageCache(String topicPrefix) throws IOException {
        syncFileSystem();
        for (Path segment : segments(topicPrefix)) {
            execute("dd", "if=" + segment, "iflag=nocache", "count=0", "status=none");
        }
    }

    /** The segment files, on all nodes, of the partitions whose names have this prefix. */
    public List<Path> segments(String prefix) throws IOException {
        List<Path> all = new ArrayList<>();
        for (int node = 1; node <= size; node++) {
            try (DirectoryStream<Path> logs =
                    Files.newDirectoryStream(folder(node).resolve("data"), prefix + "*")) {
                for (Path log : logs) {
                    try (DirectoryStream<Path> segments = Files.newDirectoryStream(log, "*.log")) {
                        segments.forEach(all::add);
                    }
                }
            }
        }
        return all;
    }

    private static void execute(String... command) throws IOException {
        if (new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() != 0) {
            throw new IOException(String.join(" ", command) + " failed");
        }
    }

    /** Sleeps for the duration; returns at once if it is negative. */
    public static void pause(Duration duration) throws IOException {
        try {
            TimeUnit.NANOSECONDS.sleep(duration.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** Deletes a topic, and waits until its files are gone. */
    public void deleteTopic(String topic) throws IOException {
        useKafkaClient(false);
        for (int attempt = 0; attempt < DELETION_ATTEMPTS; attempt++) {
            try (Driver driver = drive("delete-topic", topic)) {
                driver.await("requested");
            }
            for (int poll = 0; poll < DELETION_POLLS; poll++) {
                if (!hasFiles(topic)) {
                    return;
                }
                pause(DELETION_POLL);
            }
        }
        throw new IOException("the files of deleted topic " + topic + " are still in " + folder);
    }

    private boolean hasFiles(String topic) throws IOException {
        for (int node = 1; node <= size; node++) {
            try (DirectoryStream<Path> logs =
                    Files.newDirectoryStream(folder(node).resolve("data"), topic + "-*")) {
                if (logs.iterator().hasNext()) {
                    return true;
                }
            }
        }
        return false;
    }

    private Process running(int node) {
        Process process = processes.get(node);
        if (process == null || !process.isAlive()) {
            throw new IllegalStateException("node " + node + " is not running; see " + folder);
        }
        return process;
    }

    /** Whether no started node has exited. */
    public boolean isRunning() {
        return processes.values().stream().allMatch(Process::isAlive);
    }

    /** The process IDs, in node order. */
    public List<Long> pids() {
        return processes.keySet().stream().map(node -> running(node).pid()).toList();
    }

    /** The process IDs of the nodes that are running, by node. */
    public Map<Integer, Long> livePids() {
        Map<Integer, Long> pids = new TreeMap<>();
        processes.forEach((node, process) -> {
            if (process.isAlive()) {
                pids.put(node, process.pid());
            }
        });
        return pids;
    }

    /** A node's client endpoint. */
    public String endpoint(int node) {
        return nodes.client(node, ports);
    }

    /** The endpoint of a Flotilla node's HTTP API. */
    public String httpEndpoint(int node) {
        return ports.endpoint(node, FlotillaNodes.HTTP);
    }

    /** The client endpoints of all nodes. */
    public String bootstrap() {
        return IntStream.rangeClosed(1, size).mapToObj(this::endpoint).collect(Collectors.joining(","));
    }

    public Variant variant() {
        return variant;
    }

    public int size() {
        return size;
    }

    /** Seconds of CPU that the nodes have used, the killed ones included. */
    public double cpuSeconds() {
        return killedCpuSeconds
                + processes.values().stream()
                        .filter(Process::isAlive)
                        .mapToDouble(Cluster::cpuSeconds)
                        .sum();
    }

    private static double cpuSeconds(Process process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / MILLIS;
    }

    /** The bytes that the nodes have written directly, or dirtied in the page cache: write_bytes of /proc/PID/io. */
    public long writtenBytes() throws IOException {
        long bytes = 0;
        for (long pid : pids()) {
            for (String line : Files.readAllLines(Path.of("/proc/" + pid + "/io"))) {
                if (line.startsWith("write_bytes: ")) {
                    bytes += Long.parseLong(line.substring(line.indexOf(' ') + 1));
                }
            }
        }
        return bytes;
    }

    public WireBytes wireBytes() throws IOException {
        return WireBytes.of(ports.base(), ports.last(size));
    }

    /** Whether later load generators use Kafka's client instead of the system's own. */
    public void useKafkaClient(boolean kafka) {
        client = kafka ? LoadClients.KAFKA : nodes.variant().system();
    }

    public boolean usesKafkaClient() {
        return client == LoadClients.KAFKA;
    }

    /** Gives later topics the durability of another variant of the same system. */
    public void useVariant(Variant other) {
        variant = other;
    }

    /** Makes later load generators share one JVM per client library, in which they run one at a time. */
    public void reuseDrivers() {
        reuseDrivers = true;
    }

    /** Starts a load generator against this cluster. */
    public Driver drive(String command, String topic, String... more) throws IOException {
        return drive(client, Security.CLIENT, command, topic, more);
    }

    /** Starts a program from Kafka's jars, which the caller stops. */
    public Process runKafkaClass(String mainClass, Path config) throws IOException {
        return new ProcessBuilder(KafkaNodes.command(home, mainClass, config))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("program.log").toFile())
                .start();
    }

    /** Starts a driver that takes none of the common options. */
    public Driver launch(String... arguments) throws IOException {
        return Driver.start(
                home, List.of("-cp", home.driverClassPath(client)), List.of(arguments), folder.resolve("driver.log"));
    }

    private Driver drive(LoadClients library, String user, String command, String topic, String[] more)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                command,
                "--system",
                library.name(),
                "--bootstrap-server",
                bootstrap(),
                "--synced=" + variant.fsyncs(),
                "--topic",
                topic));
        arguments.addAll(List.of(more));
        List<String> jvmOptions = new ArrayList<>(List.of("-cp", home.driverClassPath(library)));
        if (security.isPresent()) {
            jvmOptions.add("-D" + ClientConfig.FILE_PROPERTY + "=" + secrets().resolve(user + ".properties"));
        }
        Path log = folder.resolve("driver.log");
        if (!reuseDrivers) {
            return Driver.start(home, jvmOptions, arguments, log);
        }
        Driver shell = shells.get(library);
        if (shell == null) {
            shell = Driver.start(home, jvmOptions, List.of("shell"), log);
            shells.put(library, shell);
        }
        return shell.run(arguments);
    }

    /** Marks the run as successful, so that close deletes the nodes' data and logs. */
    public void measured() {
        failed = false;
    }

    @Override
    public void close() throws IOException {
        shells.values().forEach(Driver::close);
        processes.values().forEach(Process::destroyForcibly);
        for (Process process : processes.values()) {
            process.onExit().join();
        }
        if (!failed) {
            delete(folder);
        }
    }

    static void delete(Path tree) throws IOException {
        if (!Files.exists(tree)) {
            return;
        }
        try (Stream<Path> files = Files.walk(tree)) {
            files.sorted(Comparator.reverseOrder()).forEach(Cluster::deleteOne);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static void deleteOne(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
