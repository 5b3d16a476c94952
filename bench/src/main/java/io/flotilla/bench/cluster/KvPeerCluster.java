package io.flotilla.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three nodes of etcd or ZooKeeper with their default settings, on the loopback interface. Closing it kills them. */
public final class KvPeerCluster implements AutoCloseable {
    private static final int SIZE = 3;
    private static final int CLIENT = 0;
    private static final int PEER = 1;
    private static final int ELECTION = 2;

    private final Home home;
    private final Path installation;
    private final Ports ports;
    private final Path folder;
    private final List<Process> processes = new ArrayList<>();

    /** @param installation has the etcd program, and ZooKeeper's jars in "lib" */
    public KvPeerCluster(Home home, Path installation, Ports ports, String name) {
        this.home = home;
        this.installation = installation.toAbsolutePath();
        this.ports = ports;
        this.folder = home.work().resolve(name).toAbsolutePath();
    }

    public void startEtcd() throws IOException {
        Cluster.delete(folder);
        String peers = nodes().mapToObj(node -> "n" + node + "=http://" + ports.endpoint(node, PEER))
                .collect(Collectors.joining(","));
        for (int node = 1; node <= SIZE; node++) {
            String client = "http://" + ports.endpoint(node, CLIENT);
            String peer = "http://" + ports.endpoint(node, PEER);
            start(
                    node,
                    List.of(
                            installation.resolve("etcd").toString(),
                            "--name=n" + node,
                            "--listen-client-urls=" + client,
                            "--advertise-client-urls=" + client,
                            "--listen-peer-urls=" + peer,
                            "--initial-advertise-peer-urls=" + peer,
                            "--initial-cluster=" + peers));
        }
        for (int node = 1; node <= SIZE; node++) {
            Path log = folder(node).resolve("server.log");
            for (int poll = 0; !Files.readString(log).contains("ready to serve client requests"); poll++) {
                if (poll == 600) {
                    throw new IOException("etcd did not start; see " + log);
                }
                Cluster.pause(Duration.ofMillis(100));
            }
        }
    }

    /** Its clients wait for the quorum. */
    public void startZooKeeper() throws IOException {
        Cluster.delete(folder);
        for (int node = 1; node <= SIZE; node++) {
            Path data = folder(node);
            Files.writeString(data.resolve("myid"), Integer.toString(node));
            List<String> config = new ArrayList<>(List.of(
                    "tickTime=2000",
                    "initLimit=10",
                    "syncLimit=5",
                    "dataDir=" + data,
                    "admin.enableServer=false",
                    "clientPortAddress=127.0.0.1",
                    "clientPort=" + ports.of(node, CLIENT)));
            nodes().forEach(peer ->
                    config.add("server." + peer + "=" + ports.endpoint(peer, PEER) + ":" + ports.of(peer, ELECTION)));
            start(
                    node,
                    home.jvm(
                            "-cp",
                            Home.jars(installation.resolve("lib")),
                            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                            Files.write(data.resolve("zoo.cfg"), config).toString()));
        }
    }

    private static IntStream nodes() {
        return IntStream.rangeClosed(1, SIZE);
    }

    private Path folder(int node) throws IOException {
        return Files.createDirectories(folder.resolve("node-" + node));
    }

    private void start(int node, List<String> command) throws IOException {
        processes.add(new ProcessBuilder(command)
                .directory(folder(node).toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder(node).resolve("server.log").toFile())
                .start());
    }

    public List<Long> pids() {
        return processes.stream().map(Process::pid).toList();
    }

    public String endpoints() {
        return nodes().mapToObj(node -> ports.endpoint(node, CLIENT)).collect(Collectors.joining(","));
    }

    /** Starts a load generator that has ZooKeeper's client. */
    public Driver drive(String... arguments) throws IOException {
        String classPath = Stream.of(home.benchLib(), home.flotillaLib(), installation.resolve("lib"))
                .map(Home::jars)
                .collect(Collectors.joining(":"));
        return Driver.start(
                home,
                List.of("-cp", classPath),
                List.of(arguments),
                Files.createDirectories(home.work()).resolve("kv-driver.log"));
    }

    @Override
    public void close() throws IOException {
        processes.forEach(Process::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
        Cluster.delete(folder);
    }
}
