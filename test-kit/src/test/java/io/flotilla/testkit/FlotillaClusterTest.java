package io.flotilla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.InProcessNode;
import io.flotilla.testkit.internal.LocalCluster;
import io.flotilla.testkit.internal.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

@Tag("system")
class FlotillaClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<Object> JVM_SETTINGS = jvmSettings();

    /** Process-wide daemon pools of the JDK and the libraries, which do not grow with the number of clusters. */
    private static final Pattern SHARED_THREADS = Pattern.compile("(grpc-default-executor|ForkJoinPool|junit-).*");

    @Test
    void restartKeepsDataAndCloseLeavesNothingBehind() throws IOException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        Path folder;
        List<String> addresses;
        try (FlotillaCluster cluster = FlotillaCluster.inProcess()
                        .withConfig("num.partitions", "2")
                        .start();
                Producer producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrapServers()));
                Admin admin = new Admin(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            cluster.createTopic(new NewTopic("orders", 0, 0));
            assertThat(admin.describeTopics().get("orders").partitions()).hasSize(2);
            producer.send(ProducerRecord.of("orders", "k", "a")).join();
            cluster.restart(1);
            assertThat(producer.send(ProducerRecord.of("orders", "k", "b"))
                            .join()
                            .offset())
                    .isEqualTo(1);
            folder = Path.of(admin.describeLogDirs(List.of(1), List.of())
                            .get(0)
                            .dirs()
                            .get(0)
                            .path())
                    .getParent()
                    .getParent();
            assertThat(folder).exists();
            addresses = List.of(cluster.bootstrapServers(), cluster.httpAddress(1));
        }
        assertThat(folder).doesNotExist();
        for (String address : addresses) {
            new ServerSocket(URI.create("//" + address).getPort(), 1, InetAddress.getLoopbackAddress()).close();
        }
        assertThat(jvmSettings()).isEqualTo(JVM_SETTINGS);
        Await.untilNoneMissing(
                Duration.ofSeconds(15),
                () -> Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> !before.contains(thread))
                        .map(Thread::getName)
                        .filter(SHARED_THREADS.asMatchPredicate().negate())
                        .collect(Collectors.joining(", ")));
    }

    private static List<Object> jvmSettings() {
        Map<Object, Object> properties = new TreeMap<>(System.getProperties());
        properties.remove("user.timezone"); // the JDK sets it lazily
        properties.keySet().removeIf(key -> key.toString().startsWith("org.apache.ratis.thirdparty.")); // shaded Netty
        return List.of(
                properties,
                Optional.ofNullable(Thread.getDefaultUncaughtExceptionHandler()),
                List.of(Logger.getLogger("").getHandlers()));
    }

    @Test
    void invalidConfigIsRejectedBeforeAnyNodeStarts() {
        assertThatThrownBy(() -> FlotillaCluster.threeNodes()
                        .withConfig("num.partition", "2")
                        .start())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("did you mean num.partitions?");
        assertThatThrownBy(() -> FlotillaCluster.inProcess().withConfig("node.id", "7"))
                .hasMessageContaining("node.id is assigned by the test kit");
    }

    @Test
    void errorsForApiMisuseSayHowToFixIt() {
        try (FlotillaCluster cluster = FlotillaCluster.inProcess()) {
            assertThatThrownBy(cluster::bootstrapServers).hasMessageContaining("@RegisterExtension");
            cluster.start().createTopic("orders", 1);
            assertThatThrownBy(() -> cluster.createTopic("orders", 1))
                    .isInstanceOf(FlotillaException.class)
                    .hasMessageContaining("already exists");
            assertThatThrownBy(() -> cluster.killLeader("orders", 0)).hasMessageContaining("threeNodes()");
            assertThatThrownBy(() -> cluster.restart(0)).hasMessageContaining("1 to 1");
            assertThatThrownBy(() -> cluster.withConfig("num.partitions", "2"))
                    .hasMessageContaining("before it starts");
            cluster.stop(1);
            assertThatThrownBy(() -> cluster.createTopic("more", 1)).hasMessageContaining("call restart");
        }
    }

    @Test
    void fatalFaultStopsTheNodeButNotTheJvm(@TempDir Path folder) throws Exception {
        ClusterLayout layout = ClusterLayout.combined(1);
        Map<String, String> properties = layout.properties(1, folder, false);
        properties.put("metadata.log.dir", folder.resolve("metadata").toString());
        InProcessNode node =
                new InProcessNode(NodeConfig.of("test", ServerProperties.of("test", properties, Map.of())));
        try (LocalCluster<TestNode> cluster = new LocalCluster<>(layout, folder)) {
            cluster.put(1, node);
            node.start();
            cluster.awaitReady(1);
            Files.move(folder.resolve("data"), folder.resolve("moved"));
            Files.createFile(folder.resolve("data"));
            Await.until("the node stops", TIMEOUT, () -> {
                if (node.isRunning()) {
                    cluster.admin().createTopics(List.of(new NewTopic("orders", 1, 1)));
                }
                return !node.isRunning();
            });
            assertThat(node.tail()).contains("all log directories have failed");
        }
    }

    @Test
    @Timeout(60)
    void waitEndsWithTheCauseWhenANodeCrashes() throws IOException {
        try (FlotillaCluster cluster = FlotillaCluster.inProcess().start();
                Admin admin = new Admin(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            Path data = Path.of(admin.describeLogDirs(List.of(1), List.of())
                    .get(0)
                    .dirs()
                    .get(0)
                    .path());
            Files.move(data, data.resolveSibling("moved"));
            Files.createFile(data);

            assertThatThrownBy(() -> cluster.createTopic("orders", 1))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("node 1 stopped unexpectedly", "Caused by");
        }
    }

    @Test
    void staticExtensionSharesOneClusterWithNestedClassesAndRestartsStoppedNodes() {
        TestExecutionSummary summary = run(PerClass.class);
        assertThat(summary.getFailures())
                .extracting(TestExecutionSummary.Failure::getException)
                .isEmpty();
        assertThat(summary.getTestsSucceededCount()).isEqualTo(2);
        assertThatThrownBy(PerClass.CLUSTER::bootstrapServers).hasMessageContaining("not running");
    }

    @Test
    void instanceExtensionStartsAClusterPerTestAndKeepsItsFilesIfTheTestFails() throws IOException {
        PrintStream stderr = System.err;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setErr(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try {
            assertThat(run(PerTest.class).getFailures())
                    .extracting(failure -> failure.getException().getMessage())
                    .containsExactly("expected", "expected");
        } finally {
            System.setErr(stderr);
        }
        List<Path> kept = Pattern.compile("node files are kept in (.*)")
                .matcher(printed.toString(StandardCharsets.UTF_8))
                .results()
                .map(match -> Path.of(match.group(1)))
                .toList();
        assertThat(kept).hasSize(2).doesNotHaveDuplicates();
        for (Path folder : kept) {
            assertThat(folder.resolve("node-1/data")).isNotEmptyDirectory();
            MoreFiles.deleteRecursively(folder);
        }
    }

    private static TestExecutionSummary run(Class<?> fixture) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(fixture))
                                .configurationParameter(
                                        "junit.jupiter.conditions.deactivate", "org.junit.*DisabledCondition")
                                .build(),
                        listener);
        return listener.getSummary();
    }

    @Disabled("a fixture that the enclosing test launches")
    static class PerClass {
        @RegisterExtension
        static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess();

        @Test
        void stopsTheNode() {
            CLUSTER.createTopic("orders", 1);
            CLUSTER.stop(1);
        }

        @Nested
        class Later {
            @Test
            void findsTheTopic() {
                assertThatThrownBy(() -> CLUSTER.createTopic("orders", 1)).hasMessageContaining("already exists");
            }
        }
    }

    @Disabled("a fixture that the enclosing test launches")
    static class PerTest {
        @RegisterExtension
        final FlotillaCluster cluster = FlotillaCluster.inProcess();

        @RepeatedTest(2)
        void fails() {
            cluster.createTopic("orders", 1);
            throw new AssertionError("expected");
        }
    }
}
