package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two combined nodes known only by name: the Raft quorum, replication and the client all need to resolve them. */
@Tag("process")
class HostNamesTest {
    private final List<Integer> ports = FreePorts.take(8);

    @TempDir
    Path folder;

    @Test
    void namesWithUnderscoresResolveAndFollowAnAddressChange() throws IOException {
        Files.writeString(hosts(), "127.0.0.1 localhost node_1 node_2\n");
        try (NodeProcess first = node(1);
                NodeProcess second = node(2)) {
            first.start();
            second.start();
            assertReplicates("before", first, second);

            second.kill();
            Files.writeString(hosts(), "127.0.0.1 localhost node_1\n127.0.0.2 node_2\n");
            second.start();

            assertReplicates("after", first, second);
        }
    }

    private void assertReplicates(String topic, NodeProcess... nodes) throws IOException {
        for (NodeProcess node : nodes) {
            Await.untilNoneMissing(Duration.ofSeconds(90), () -> {
                assertThat(node.isRunning()).as(node::tail).isTrue();
                return Scrape.get(node.property("http.listener"), "/health/ready")
                                        .status()
                                == 200
                        ? ""
                        : node.tail();
            });
        }
        run("topics --create --topic " + topic + " --replica-assignment 1:2,2:1");
        run("cluster ready --full-isr");
    }

    private void run(String arguments) throws IOException {
        Command command = Command.runWithJvmOptions(
                jvmOptions(), (arguments + " --bootstrap-server " + endpoint(2, 0)).split(" "));
        assertThat(command.code()).as(command.output()).isZero();
    }

    /**
     * Disables the JVM's DNS cache. The last option affects only gRPC's own resolver: if a node used that resolver, it
     * would cache a stale address and fail the test.
     */
    private List<String> jvmOptions() {
        return List.of(
                "-Djdk.net.hosts.file=" + hosts(), "-Dsun.net.inetaddr.ttl=0", "-Dnetworkaddress.cache.ttl=3600");
    }

    private NodeProcess node(int id) {
        Path home = folder.resolve("node-" + id);
        Map<String, String> properties = Map.of(
                "node.id", Integer.toString(id),
                "cluster.id", "host-names",
                "log.dirs", home.resolve("data").toString(),
                "listeners", "CLIENT://" + endpoint(id, 0) + ",INTERNAL://" + endpoint(id, 1),
                "http.listener", "127.0.0.1:" + port(id, 3),
                "controller.quorum.voters", "1@" + endpoint(1, 2) + ",2@" + endpoint(2, 2),
                "controller.quorum.bootstrap.servers", endpoint(1, 1) + "," + endpoint(2, 1));
        return new NodeProcess(home, properties).withJvmOptions(jvmOptions());
    }

    private String endpoint(int id, int listener) {
        return "node_" + id + ":" + port(id, listener);
    }

    private int port(int id, int listener) {
        return ports.get((id - 1) * 4 + listener);
    }

    private Path hosts() {
        return folder.resolve("hosts");
    }
}
