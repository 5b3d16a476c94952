package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.NetworkPrograms.awaitProgress;
import static io.flotilla.system.libraries.NetworkPrograms.longestPauseMs;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Programs that know only the address of HAProxy or nginx, and have all reached the broker that then fails. */
@Tag("process")
class LibraryBalancerTest {
    private static final String ESTABLISHED = "01";

    @RegisterExtension
    final TestCluster cluster = TestCluster.ofNodesBehindProxies(3).with(Map.of("offsets.topic.num.partitions", "3"));

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<ClientProcess> started = new ArrayList<>();
    private int failing;

    @TempDir
    private Path folder;

    @BeforeAll
    static void requireTools() {
        Interpreter.requireAll();
        Proxy.requirePackages();
    }

    @BeforeEach
    void connectProgramsToOneBroker() throws IOException {
        cluster.createOffsetsTopic();
        failing = cluster.admin().describeQuorum().leaderId() % 3 + 1;
        List<Proxy.Broker> brokers = new ArrayList<>();
        List<TcpProxy> links = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            int port = FreePorts.take(1).get(0);
            var link = new TcpProxy(port, Integer.parseInt(cluster.client(id).replaceFirst(".*:", "")));
            if (id != failing) {
                link.refuse();
            }
            links.add(link);
            brokers.add(new Proxy.Broker("127.0.0.1:" + port, cluster.http(id)));
        }
        var programs = new NetworkPrograms(cluster, folder);
        resources.add(programs);
        resources.addAll(links);
        for (Proxy.Kind kind : Proxy.Kind.values()) {
            var proxy = new Proxy(kind, kind.example(brokers, Optional.empty()), folder);
            resources.add(proxy);
            started.addAll(programs.startAll("paced", proxy.address()));
        }
        awaitProgress(started);
        links.forEach(TcpProxy::accept);
    }

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void programsLeaveABrokerThatHasLostItsPeers() {
        long pid = cluster.node(failing).pid();
        Map<Integer, Boolean> owned = new ConcurrentHashMap<>(ownership(pid));
        IntPredicate fromFailing =
                port -> owned.computeIfAbsent(port, opened -> ownership(pid).getOrDefault(port, true));

        for (int id = 1; id <= 3; id++) {
            cluster.proxy(id).drop(id == failing ? port -> true : fromFailing);
        }

        awaitProgress(started);
        report("a broker without peers");
    }

    /** Without the cluster's word that a broker is fenced, they would wait for 10 s. */
    @Test
    void programsLeaveAFrozenBrokerOnceItIsFenced() {
        cluster.node(failing).freeze();
        try {
            awaitProgress(started);
        } finally {
            cluster.node(failing).thaw();
        }

        report("a frozen broker");
        assertThat(started).noneMatch(program -> program.errors().matches("(?s).*no response for \\d\\d.*"));
    }

    private void report(String fault) {
        System.out.printf(
                "recovery: writes paused for %s ms on %s%n",
                started.stream().map(program -> longestPauseMs(program)).toList(), fault);
    }

    /** For the local port of each open TCP socket, whether this process has it. */
    private static Map<Integer, Boolean> ownership(long pid) {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            List<String> own = descriptors.map(LibraryBalancerTest::target).toList();
            return (Files.readString(Path.of("/proc/net/tcp")) + Files.readString(Path.of("/proc/net/tcp6")))
                    .lines()
                    .map(line -> line.strip().split(" +", -1))
                    .filter(fields -> fields[3].equals(ESTABLISHED))
                    .collect(Collectors.toMap(
                            fields -> Integer.parseInt(fields[1].substring(fields[1].indexOf(':') + 1), 16),
                            fields -> own.contains("socket:[" + fields[9] + "]"),
                            Boolean::logicalOr));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException closed) {
            return "";
        }
    }
}
