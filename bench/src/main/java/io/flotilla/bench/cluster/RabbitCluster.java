package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Three RabbitMQ nodes and their port mapper, all bound to the loopback interface. Closing it kills them. Used by one
 * thread.
 */
public final class RabbitCluster implements AutoCloseable {
    private static final int SIZE = 3;
    private static final int AMQP = 0;
    private static final int DISTRIBUTION = 1;
    private static final int PORT_MAPPER = 2;
    private static final Duration POLL = Duration.ofMillis(200);
    private static final int STARTUP_POLLS = 1_500;

    private final Home home;
    private final Path installation;
    private final Ports ports;
    private final Path folder;
    private final List<Process> processes = new ArrayList<>();
    private boolean failed = true;

    /** @param installation has a conda environment in "server", and PerfTest's jars in "lib" */
    public RabbitCluster(Home home, Path installation, Ports ports) {
        this.home = home;
        this.installation = installation.toAbsolutePath();
        this.ports = ports;
        this.folder = home.work().resolve("rabbitmq").toAbsolutePath();
    }

    /** Returns once every node has started, because a queue gets replicas only on the nodes that have joined. */
    public void start() throws IOException {
        Cluster.delete(folder);
        Path cookie = Files.createDirectories(folder).resolve(".erlang.cookie");
        Files.createFile(cookie, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(cookie, UUID.randomUUID().toString());
        processes.add(builder(folder, "bin/epmd").start());
        for (int node = 1; node <= SIZE; node++) {
            start(node);
        }
        for (int node = 1; node <= SIZE; node++) {
            Path log = folder(node).resolve("server.log");
            for (int poll = 0; !Files.readString(log).contains("Server startup complete"); poll++) {
                if (poll == STARTUP_POLLS || !processes.stream().allMatch(Process::isAlive)) {
                    throw new IOException("RabbitMQ did not start; see the logs in " + folder);
                }
                Cluster.pause(POLL);
            }
        }
    }

    private void start(int node) throws IOException {
        Path of = Files.createDirectories(folder(node));
        List<String> config = new ArrayList<>(List.of(
                "listeners.tcp.1 = " + ports.endpoint(node, AMQP),
                "cluster_formation.peer_discovery_backend = classic_config"));
        for (int peer = 1; peer <= SIZE; peer++) {
            config.add("cluster_formation.classic_config.nodes." + peer + " = " + name(peer));
        }
        String port = Integer.toString(ports.of(node, DISTRIBUTION));
        ProcessBuilder builder = builder(of, "lib/rabbitmq/sbin/rabbitmq-server");
        builder.command().addAll(List.of("-noinput", "+Bd")); // exits on SIGINT
        // A node that starts without a name probes its distribution port on every interface.
        builder.command().addAll(List.of("-sname", name(node)));
        builder.command().addAll(List.of("-kernel", "inet_dist_listen_min", port, "inet_dist_listen_max", port));
        // The syslog client opens a UDP port even though it is unused.
        builder.command().addAll(List.of("-syslog", "protocol", "{rfc3164,udp,[{ip,{127,0,0,1}}]}"));
        Map<String, String> environment = builder.environment();
        environment.put("RABBITMQ_NODENAME", name(node));
        environment.put(
                "RABBITMQ_CONFIG_FILE",
                Files.write(of.resolve("rabbitmq.conf"), config).toString());
        environment.put(
                "RABBITMQ_ENABLED_PLUGINS_FILE", of.resolve("enabled_plugins").toString());
        environment.put("RABBITMQ_MNESIA_BASE", of.resolve("data").toString());
        environment.put("RABBITMQ_LOG_BASE", of.toString());
        environment.put("RABBITMQ_LOGS", "-");
        environment.put("RABBITMQ_ALLOW_INPUT", "1"); // makes the script exec the node, which then has our process ID
        environment.put("RABBITMQ_SCHEDULER_BIND_TYPE", "u"); // by default, all nodes would pin to the same cores
        processes.add(builder.start());
    }

    private ProcessBuilder builder(Path directory, String program) {
        Path server = installation.resolve("server");
        ProcessBuilder builder = new ProcessBuilder(server.resolve(program).toString())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("server.log").toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("RABBITMQ_") || name.startsWith("ERL_"));
        environment.merge("PATH", server.resolve("bin").toString(), (rest, first) -> first + ":" + rest);
        environment.put("HOME", folder.toString());
        environment.put("ERL_EPMD_ADDRESS", "127.0.0.1");
        environment.put("ERL_EPMD_PORT", Integer.toString(ports.of(1, PORT_MAPPER)));
        // Also applies to the temporary Erlang nodes of peer discovery.
        environment.put("ERL_AFLAGS", "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}");
        return builder;
    }

    private Path folder(int node) {
        return folder.resolve("node-" + node);
    }

    private static String name(int node) {
        return "rabbit" + node + "@localhost";
    }

    /** The process IDs of the nodes. */
    public List<Long> pids() {
        return processes.stream().skip(1).map(Process::pid).toList();
    }

    /** Starts a load generator against this cluster. */
    public Driver drive(String command, String... more) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(command));
        for (int node = 1; node <= SIZE; node++) {
            arguments.add("--uri=amqp://" + ports.endpoint(node, AMQP));
        }
        arguments.addAll(List.of(more));
        String classPath = Stream.of(installation.resolve("lib"), home.benchLib(), home.flotillaLib())
                .map(Home::jars)
                .collect(Collectors.joining(":"));
        return Driver.start(home, List.of("-cp", classPath), arguments, folder.resolve("driver.log"));
    }

    /** Marks the run as successful, so that close deletes the nodes' data and logs. */
    public void measured() {
        failed = false;
    }

    @Override
    public void close() throws IOException {
        processes.forEach(Process::destroyForcibly);
        for (Process process : processes) {
            process.onExit().join();
        }
        if (!failed) {
            Cluster.delete(folder);
        }
    }
}
