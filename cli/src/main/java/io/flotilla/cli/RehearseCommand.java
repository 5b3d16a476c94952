package io.flotilla.cli;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * A training run for the class archive: starts a small cluster in this process and runs common commands against it.
 * With -XX:AOTCacheOutput the JVM archives the loaded classes, which speeds up later starts. Run by
 * scripts/archive-classes.sh. The nodes stop when the process exits.
 */
@Command(
        name = "rehearse",
        hidden = true,
        description = "Start a small cluster on loopback in an empty directory, exercise it and exit.",
        mixinStandardHelpOptions = true)
final class RehearseCommand implements Callable<Integer> {
    private static final int NODES = 3;
    private static final int PORTS_PER_NODE = 4;
    private static final String TOPIC = "rehearsal";

    @Parameters(paramLabel = "DIR", description = "empty directory for the nodes; not deleted")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path folder;

    @Override
    public Integer call() throws IOException {
        List<Integer> ports = freePorts();
        for (int node = 0; node < NODES; node++) {
            Path file = properties(node, ports);
            Thread server = new Thread(() -> Main.run("server", file.toString()), "rehearsed-node-" + (node + 1));
            server.setDaemon(true);
            server.start();
        }
        System.setIn(new ByteArrayInputStream("a line\n".repeat(100).getBytes(StandardCharsets.UTF_8)));
        String cluster = each(node -> "127.0.0.1:" + port(ports, node, 0));
        List<List<String>> commands = List.of(
                List.of("cluster", "ready", "--brokers", "" + NODES, "--first-write"),
                List.of("cluster", "describe"),
                List.of("topics", "--create", "--topic", TOPIC, "--partitions", "6"),
                List.of("console-producer", "--topic", TOPIC),
                List.of("console-consumer", "--topic", TOPIC, "--from-beginning", "--max-messages", "100"),
                List.of("console-consumer", "--topic", TOPIC, "--group=g", "--from-beginning", "--max-messages=100"),
                List.of("topics", "--describe", "--output", "json"),
                List.of("topics", "--verify-replicas", "--topic", TOPIC),
                List.of("metadata-quorum", "describe", "--status"));
        for (List<String> command : commands) {
            List<String> arguments = new ArrayList<>(command);
            arguments.addAll(List.of("--bootstrap-server", cluster));
            int code = Main.run(arguments.toArray(String[]::new));
            if (code != 0) {
                return code;
            }
        }
        visit("/health/ready", ports);
        visit("/metrics", ports);
        return 0;
    }

    /** Requests an HTTP page, as monitoring does. */
    private static void visit(String page, List<Integer> ports) throws IOException {
        try (InputStream content = URI.create("http://127.0.0.1:" + port(ports, 0, 3) + page)
                .toURL()
                .openStream()) {
            content.readAllBytes();
        }
    }

    private static List<Integer> freePorts() throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int i = 0; i < NODES * PORTS_PER_NODE; i++) {
                held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return held.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }

    private static int port(List<Integer> ports, int node, int which) {
        return ports.get(node * PORTS_PER_NODE + which);
    }

    private static String each(IntFunction<String> text) {
        return IntStream.range(0, NODES).mapToObj(text).collect(Collectors.joining(","));
    }

    private Path properties(int node, List<Integer> ports) throws IOException {
        Path home = Files.createDirectories(folder.resolve("node-" + (node + 1)));
        return Files.writeString(home.resolve("server.properties"), """
                process.roles=broker,controller
                node.id=%s
                cluster.id=rehearsal
                listeners=CLIENT://127.0.0.1:%s,INTERNAL://127.0.0.1:%s
                http.listener=127.0.0.1:%s
                controller.quorum.voters=%s
                controller.quorum.bootstrap.servers=%s
                log.dirs=%s
                offsets.topic.num.partitions=1
                """.formatted(
                        node + 1,
                        port(ports, node, 0),
                        port(ports, node, 1),
                        port(ports, node, 3),
                        each(voter -> voter + 1 + "@127.0.0.1:" + port(ports, voter, 2)),
                        each(other -> "127.0.0.1:" + port(ports, other, 1)),
                        home.resolve("data")));
    }
}
