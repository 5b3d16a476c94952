package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two voters that see 128 cores. The first has {@code ulimit -n 1024}. */
@Tag("process")
class DescriptorLimitTest {
    private static final List<String> MANY_CORES = List.of("-XX:ActiveProcessorCount=128");

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(2);

    private static final NodeProcess LIMITED =
            CLUSTER.node(1).withJvmOptions(MANY_CORES).withDescriptorLimit(1024);
    private static final NodeProcess UNLIMITED = CLUSTER.node(2).withJvmOptions(MANY_CORES);

    @Test
    void idleNodeHoldsFewDescriptors() throws IOException {
        CLUSTER.createTopic("replicated", 4, 2);

        for (NodeProcess node : List.of(LIMITED, UNLIMITED)) {
            try (var descriptors = Files.list(Path.of("/proc/" + node.pid() + "/fd"))) {
                assertThat(descriptors.count()).isLessThan(400);
            }
        }
        assertThat(LIMITED.output()).contains("ulimit -n is 1024", "16 network threads", "8192");
    }

    @Test
    void listenerNamesTheLimitAndAcceptsAgainOnceItIsRaised() throws IOException {
        Endpoint endpoint = Endpoint.parse(CLUSTER.client(1));
        setSoftLimit(3);
        try (var _ = new Socket(endpoint.host(), endpoint.port())) {
            Await.until(
                    "the node names the limit",
                    Duration.ofSeconds(30),
                    () -> LIMITED.output()
                            .lines()
                            .anyMatch(line -> line.contains("Cannot accept") && line.contains("ulimit -n is 3")));
        } finally {
            setSoftLimit(1024);
        }

        assertThat(Command.run("topics", "--list", "--bootstrap-server", CLUSTER.client(1))
                        .code())
                .isZero();
    }

    @ParameterizedTest
    @CsvSource({"256, '', at least 512", "1024, 300, num.network.threads=300"})
    void limitThatIsTooLowStopsTheStart(int limit, String threads, String need, @TempDir Path folder) {
        Map<String, String> properties = LIMITED.properties();
        properties.put("log.dirs", folder.resolve("data").toString());
        properties.put("num.network.threads", threads);
        try (var node = new NodeProcess(folder, properties).withDescriptorLimit(limit)) {
            node.start();

            assertThat(node.awaitExit(Duration.ofMinutes(1))).isEqualTo(1);
            assertThat(node.output())
                    .contains("ulimit -n is " + limit, need, "LimitNOFILE")
                    .doesNotContain("bug");
        }
    }

    private static void setSoftLimit(int limit) throws IOException {
        var prlimit = new ProcessBuilder("prlimit", "--pid=" + LIMITED.pid(), "--nofile=" + limit + ":");
        assertThat(Command.end(prlimit.redirectErrorStream(true).start())).isEqualTo(new Command(0, ""));
    }
}
