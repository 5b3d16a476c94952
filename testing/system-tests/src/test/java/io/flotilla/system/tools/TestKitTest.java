package io.flotilla.system.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.Admin;
import io.flotilla.client.Consumer;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.Shell;
import io.flotilla.testkit.FlotillaCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClassPathNode;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test kit's child JVMs, and its documentation page as a separate Maven project. */
@Tag("process")
class TestKitTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @TempDir
    Path folder;

    @Test
    void groupConsumesAfterKillLeaderAndRestartRestoresTheIsr() {
        List<ProcessHandle> others = ProcessHandle.current().children().toList();
        List<ProcessHandle> nodes;
        try (FlotillaCluster cluster = FlotillaCluster.threeNodes().start();
                Admin admin = new Admin(Map.of("bootstrap.servers", cluster.bootstrapServers()));
                Producer producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            cluster.createTopic("orders", 1);
            producer.send(ProducerRecord.of("orders", "k", "v")).join();
            assertThatThrownBy(() -> cluster.killLeader("order", 0)).hasMessageContaining("no topic 'order'");
            assertThatThrownBy(() -> cluster.killLeader("orders", 1)).hasMessageContaining("0 to 0");
            int leader = partition(admin).leader();

            assertThat(cluster.killLeader("orders", 0)).isEqualTo(leader);

            assertThat(childrenExcept(others)).hasSize(2);
            assertThatThrownBy(() -> cluster.killLeader("orders", 0)).hasMessageContaining("call restart");
            try (Consumer consumer = new Consumer(Map.of(
                    "bootstrap.servers",
                    cluster.bootstrapServers(),
                    "group.id",
                    "g",
                    "auto.offset.reset",
                    "earliest"))) {
                consumer.subscribe(List.of("orders"));
                Await.until(
                        "the record is consumed",
                        TIMEOUT,
                        () -> !consumer.poll(Duration.ofSeconds(1)).isEmpty());
            }
            cluster.restart(leader);
            Await.until("the ISR is full", TIMEOUT, () -> partition(admin).isr().size() == 3);
            nodes = childrenExcept(others);
        }
        assertThat(nodes).hasSize(3).noneMatch(ProcessHandle::isAlive);
    }

    private static PartitionDescription partition(Admin admin) {
        return admin.describeTopics().get("orders").partitions().get(0);
    }

    private static List<ProcessHandle> childrenExcept(List<ProcessHandle> others) {
        return ProcessHandle.current()
                .children()
                .filter(child -> !others.contains(child))
                .toList();
    }

    @Test
    void nodeLogsAndExitsWhenTheTestJvmIsKilled() throws Exception {
        Path home = folder.resolve("with space");
        Process parent = new ProcessBuilder(
                        ProcessHandle.current().info().command().orElseThrow(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Parent.class.getName(),
                        home.toString())
                .start();
        List<ProcessHandle> nodes = new ArrayList<>();
        try (ClassPathNode log = new ClassPathNode(home, Map.of())) {
            Await.until("the node logs", TIMEOUT, () -> log.output().contains("INFO  Node - CLIENT listener on"));
            parent.children().forEach(nodes::add);
            assertThat(nodes).hasSize(1);
            parent.destroyForcibly();
            // Check the command, because isAlive stays true for a zombie that init has not yet reaped.
            Await.until(
                    "the node exits",
                    TIMEOUT,
                    () -> nodes.get(0).info().command().isEmpty());
        } finally {
            parent.destroyForcibly();
            nodes.forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Stands in for a test's JVM. */
    static final class Parent {
        public static void main(String[] args) {
            Path home = Path.of(args[0]);
            ClassPathNode node =
                    new ClassPathNode(home, ClusterLayout.combined(1).properties(1, home, false));
            node.start();
            node.awaitExit(TIMEOUT.multipliedBy(2));
        }
    }

    @Test
    void projectOnTheDocumentationPagePasses() throws Exception {
        String page = Files.readString(Repository.ROOT.resolve("docs/develop/test-kit.md"));
        Path project = folder.resolve("orders");
        Path sources = Files.createDirectories(project.resolve("src/test/java"));
        Files.writeString(project.resolve("pom.xml"), firstMatch("(?s)```xml\n(.*?)```", page));
        Files.writeString(sources.resolve("OrdersTest.java"), firstMatch("(?s)```java\n(.*?)```", page));
        Path repository = folder.resolve("repository");
        installThisBuild(repository);
        Path cache =
                Path.of(System.getProperty("maven.repo.local", System.getProperty("user.home") + "/.m2/repository"));
        List<Path> links = new ArrayList<>(linkMissing(cache, repository));
        links.addAll(linkMissing(cache.resolve("io"), repository.resolve("io")));

        Shell.Run maven = Shell.run(
                Map.of(
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "PROJECT",
                        project.toString(),
                        "REPOSITORY",
                        repository.toString()),
                "cd \"$PROJECT\"; MAVEN_OPTS=\"${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1\""
                        + " mvn -B -ntp -nsu -Dmaven.repo.local=\"$REPOSITORY\" test");

        for (Path link : links) {
            Files.delete(link); // @TempDir would warn about each
        }
        assertThat(maven.code()).as(maven.output()).isZero();
        assertThat(maven.output())
                .contains("Tests run: 2, Failures: 0, Errors: 0, Skipped: 0")
                .as("the kit brings no logging backend")
                .contains("No SLF4J providers were found");
    }

    /** Lays out the poms and jars as mvn install does, without rebuilding them under the running tests. */
    private static void installThisBuild(Path repository) throws IOException {
        String version = firstMatch("<version>(.*?)<", Files.readString(Repository.ROOT.resolve("pom.xml")));
        for (String module : List.of(
                "parent",
                "proto",
                "model",
                "metadata-quorum",
                "broker",
                "client",
                "gateway",
                "kafka-protocol",
                "mirror",
                "server",
                "test-kit")) {
            String name = "flotilla-" + module + "-" + version;
            Path target = Files.createDirectories(repository.resolve("io/flotilla/flotilla-" + module + "/" + version));
            boolean parent = module.equals("parent");
            Files.copy(
                    Repository.ROOT.resolve(parent ? "pom.xml" : module + "/pom.xml"), target.resolve(name + ".pom"));
            if (!parent) {
                Path jars = module.equals("test-kit")
                        ? Repository.ROOT.resolve("test-kit/target")
                        : NodeProcess.distribution();
                Files.copy(jars.resolve(name + ".jar"), target.resolve(name + ".jar"));
            }
        }
    }

    /** Symlinks the entries that {@code to} lacks, to reuse cached third-party artifacts but not io/flotilla. */
    private static List<Path> linkMissing(Path from, Path to) throws IOException {
        List<Path> links = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(from.toAbsolutePath())) {
            for (Path entry : entries) {
                Path link = to.resolve(entry.getFileName());
                if (!Files.exists(link)) {
                    links.add(Files.createSymbolicLink(link, entry));
                }
            }
        }
        return links;
    }

    private static String firstMatch(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }
}
