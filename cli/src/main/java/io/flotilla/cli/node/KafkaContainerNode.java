package io.flotilla.cli.node;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.server.ServerProcess;
import io.flotilla.server.config.KafkaVariables;
import io.flotilla.server.config.NodeConfig;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs the node of a container that has Kafka's variables. Only docker/entrypoint.sh starts it. */
public final class KafkaContainerNode {
    public static final List<String> ARGUMENTS = List.of("server", "--kafka-variables");

    /** The host and port of the INTERNAL listener, for the image's health check. Any user can write there. */
    private static final Path READY_FILE = Path.of("/tmp/flotilla-ready");

    private KafkaContainerNode() {}

    /** Returns the exit code when the node has stopped. */
    public static int run(PrintStream out) {
        try (DatagramChannel claim = DatagramChannel.open()) {
            return ServerProcess.run(
                    () -> KafkaVariables.load(
                            System.getenv(),
                            FormatOptions.parse(System.getenv().getOrDefault(KafkaVariables.FORMAT_ARGS, "")),
                            Path.of("/"),
                            port -> claim(claim, port)),
                    config -> announce(config, out));
        } catch (IOException e) {
            out.println("cannot start: " + e.getMessage());
            return 1;
        }
    }

    /**
     * Nodes that share the host's network may start together, and all find a TCP port free. Only the one that holds the
     * UDP port of that number takes it.
     */
    private static boolean claim(DatagramChannel claim, int port) {
        try {
            claim.bind(new InetSocketAddress(port));
            new ServerSocket(port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static void announce(NodeConfig config, PrintStream out) {
        Endpoint internal = config.listeners().bound(BrokerRegistration.INTERNAL_LISTENER);
        try {
            Files.writeString(
                    READY_FILE, (internal.isWildcard() ? "127.0.0.1" : internal.host()) + "/" + internal.port());
        } catch (IOException e) {
            out.println("warning: the image's health check will fail; make " + READY_FILE + " writable");
        }
        // Testcontainers and scripts wait for these words of Kafka's log, so no log level may hide them.
        out.println("node " + config.nodeId() + " is ready (in Kafka's words: Transitioning from RECOVERY to RUNNING;"
                + " Kafka Server started)");
        out.flush();
    }
}
