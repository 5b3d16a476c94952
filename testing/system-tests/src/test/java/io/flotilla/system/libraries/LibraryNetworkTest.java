package io.flotilla.system.libraries;

import static io.flotilla.system.libraries.NetworkPrograms.awaitLines;
import static io.flotilla.system.libraries.NetworkPrograms.awaitProgress;
import static io.flotilla.system.libraries.NetworkPrograms.lines;
import static io.flotilla.system.libraries.NetworkPrograms.longestPauseMs;
import static io.flotilla.system.libraries.Proxy.Kind.HAPROXY;
import static io.flotilla.system.libraries.Proxy.Kind.NGINX;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The libraries behind proxies, and on slow or broken links, with one node. */
@Tag("process")
class LibraryNetworkTest {
    private static final long NANOS_PER_BYTE_AT_1_MBIT = 8_000;
    private static final TcpProxy.Filter ONE_MBIT =
            (toTarget, bytes, length) -> LockSupport.parkNanos(length * NANOS_PER_BYTE_AT_1_MBIT);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(1);

    private final List<AutoCloseable> resources = new ArrayList<>();
    private NetworkPrograms programs;

    @TempDir
    private Path folder;

    /** A connection to the node that a test can disturb. */
    private record Link(int port, TcpProxy proxy) {
        String address() {
            return "127.0.0.1:" + port;
        }
    }

    @BeforeAll
    static void requireToolsAndCreateOffsetsTopic() {
        Interpreter.requireAll();
        Proxy.requirePackages();
        CLUSTER.createOffsetsTopic();
    }

    @BeforeEach
    void createPrograms() {
        programs = closedLater(new NetworkPrograms(CLUSTER, folder));
    }

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void recordThatAProxyRefusesFailsAloneAndNamesTheStatus() throws Exception {
        Proxy haproxy = closedLater(new Proxy(HAPROXY, """
                listen flotilla
                    mode http
                    timeout connect 1m
                    timeout client 1m
                    timeout server 1m
                    bind ADDRESS proto h2
                    option http-buffer-request
                    # The value "poison".
                    http-request return status 431 if { req.body,hex -m sub 706F69736F6E }
                    server broker %s proto h2
                """.formatted(CLUSTER.client(1)), folder));
        String config = example(NGINX).replace(CLUSTER.client(1), haproxy.address());
        Proxy nginx = closedLater(new Proxy(NGINX, config.replace("client_max_body_size 0;", ""), folder));

        for (ClientProcess program : programs.startAll("refused", nginx.address())) {
            assertThat(String.join("\n", program.finish())).matches("""
                    stored 0
                    REQUEST_REFUSED: .* HTTP 431: its headers are too large.* retriable=false maybe_applied=false
                    stored 1
                    MESSAGE_TOO_LARGE: .* HTTP 413: .*client_max_body_size retriable=false maybe_applied=false
                    stored 2""");
        }
    }

    @Test
    void otherCallsGoOnWhenNginxCutsAWaitingLock() throws Exception {
        // Above the 10 s between keepalives.
        Proxy nginx = closedLater(new Proxy(NGINX, example(NGINX).replace("_timeout 1h", "_timeout 18s"), folder));
        List<ClientProcess> started = programs.startAll("cut", nginx.address());
        Pattern cut = Pattern.compile("upstream timed out.*KvService/Lock");
        Await.until(
                "nginx has cut each wait",
                ClientProcess.TIMEOUT,
                () -> cut.matcher(nginx.log()).results().count() >= started.size());

        for (ClientProcess program : started) {
            Await.until(
                    "it retries", ClientProcess.TIMEOUT, () -> program.errors().contains("Retrying"));
            program.send("");
        }

        for (ClientProcess program : started) {
            List.of("locked", "read last", "consumed last").forEach(line -> awaitLines(program, line, 1));
            assertThat(lines(program, "consumed")).containsExactly("consumed first", "consumed held", "consumed last");
            assertThat(lines(program, "read")).containsExactly("read first", "read held", "read last");
        }
        assertThat(nginx.log()).doesNotContainPattern("timed out.*StreamService/Consume");
    }

    /** nginx lets a connection have 128 calls at once. */
    @ParameterizedTest
    @EnumSource
    void consumerIsNotDisturbedBy600ReadsNorByTheirEnd(Proxy.Kind kind) throws Exception {
        Proxy proxy = closedLater(new Proxy(kind, example(kind), folder));

        for (Interpreter interpreter : Interpreter.values()) {
            assertThat(programs.start(interpreter, "", "many_reads", proxy.address())
                            .finish())
                    .containsExactly("reading 600", "consumed first", "consumed last");
        }
    }

    @ParameterizedTest
    @EnumSource
    void connectionThatIsDroppedWithEnhanceYourCalmIsRetried(Interpreter interpreter) throws Exception {
        Link link = link();
        List<ClientProcess> started = List.of(programs.start(interpreter, "", "steady", link.address()));
        awaitProgress(started);
        var sent = new AtomicBoolean();

        link.proxy().filter((toTarget, bytes, length) -> {
            if (!toTarget && length >= 17 && !sent.getAndSet(true)) {
                // A GOAWAY frame with error 11 replaces the broker's frames.
                ByteBuffer frame = ByteBuffer.wrap(bytes).putInt(((length - 9) << 8) | 7);
                frame.put((byte) 0).putInt(0).putInt(Integer.MAX_VALUE).putInt(11);
            } else if (sent.get()) {
                link.proxy().filter(TcpProxy.Filter.NONE);
                link.proxy().reset();
            }
        });

        Await.until("the frame is sent", ClientProcess.TIMEOUT, sent::get);
        awaitProgress(started);
    }

    @Test
    void neitherASlowLinkNorAHandlerThatBlocksFor6SecondsIsTakenForADeadBroker() throws Exception {
        List<ClientProcess> onSlowLinks = new ArrayList<>();
        for (Interpreter interpreter : Interpreter.values()) {
            Link link = link();
            link.proxy().filter(ONE_MBIT);
            onSlowLinks.add(programs.start(interpreter, "", "slow_link", link.address()));
        }
        List<ClientProcess> blocking = programs.startAll("blocking", link().address() + "," + link().address());

        for (ClientProcess program : onSlowLinks) {
            assertThat(program.finish()).containsExactly("published held", "read 1500");
        }
        for (ClientProcess program : blocking) {
            assertThat(program.finish()).containsExactly("0", "1", "2", "3", "4");
            assertThat(program.errors()).doesNotContain("Retrying");
        }
    }

    /** A busy machine adds to the pause, so one of several trials must meet the limit. */
    @ParameterizedTest
    @EnumSource
    void frozenAddressIsLeftWithin3Seconds(Interpreter interpreter) throws Exception {
        List<Long> pausesMs = new ArrayList<>();
        while (pausesMs.size() < 8 && pausesMs.stream().allMatch(pauseMs -> pauseMs >= 3_000)) {
            Link first = link();
            Link second = link();
            second.proxy().refuse();
            try (var program = programs.start(interpreter, "", "steady", first.address() + "," + second.address())) {
                awaitProgress(List.of(program));
                second.proxy().accept();
                freeze(first);
                awaitLines(program, "published", lines(program, "published").size() + 3);
                pausesMs.add(longestPauseMs(program));
            }
        }
        System.out.printf("recovery: %s left a frozen address after %s ms%n", interpreter, pausesMs);
        assertThat(pausesMs).anyMatch(pauseMs -> pauseMs < 3_000);
    }

    @Test
    void frozenBrokerDoesNotEndALoopAsIdle() throws Exception {
        assertLoopsGetTheirLastRecord(() -> {
            var thawed = new CompletableFuture<Boolean>().completeOnTimeout(true, 6, TimeUnit.SECONDS);
            return (toTarget, bytes, length) -> thawed.join();
        });
    }

    @Test
    void deliveryOnASlowLinkDoesNotEndALoopAsIdle() throws Exception {
        assertLoopsGetTheirLastRecord(() -> ONE_MBIT);
    }

    /** Each interpreter has its own link, which gets the fault while the loop is at its first record. */
    private void assertLoopsGetTheirLastRecord(Supplier<TcpProxy.Filter> fault) throws IOException {
        List<ClientProcess> started = new ArrayList<>();
        for (Interpreter interpreter : Interpreter.values()) {
            Link link = link();
            ClientProcess program = programs.start(interpreter, "", "drains", link.address());
            started.add(program);
            awaitLines(program, "consumed first", 1);

            link.proxy().filter(fault.get());
            program.send(CLUSTER.client(1));
        }

        for (ClientProcess program : started) {
            assertThat(program.finish()).as(program::toString).contains("consumed last");
        }
    }

    @Test
    void waitForThePartitionsOfALostCallDoesNotEndALoopAsIdle() throws Exception {
        Link link = link();
        Set<Thread> lost = ConcurrentHashMap.newKeySet();
        link.proxy().filter((toTarget, bytes, length) -> lost.add(Thread.currentThread()));
        List<ClientProcess> started = programs.startAll("drains", link.address());
        started.forEach(program -> awaitLines(program, "consumed first", 1));
        var ended = new CompletableFuture<Boolean>();
        resources.add(() -> ended.complete(true));

        // The broker does not see these connections close, so their members stay in the group.
        link.proxy().filter((toTarget, bytes, length) -> {
            if (lost.contains(Thread.currentThread())) {
                ended.join();
            }
        });
        for (ClientProcess program : started) {
            program.send(CLUSTER.client(1));
        }

        for (ClientProcess program : started) {
            assertThat(program.finish()).contains("consumed last");
        }
    }

    @Test
    void readFailsIfItsTopicWasRecreatedWhileItWasDisconnected() throws Exception {
        Link link = link();
        List<ClientProcess> started = programs.startAll("follows", link.address());
        started.forEach(program -> awaitLines(program, "read", 1));

        link.proxy().refuse();
        link.proxy().reset();
        try (var stub = new StubClient(CLUSTER.client(1))) {
            for (ClientProcess program : started) {
                String topic = program.output().get(0).replace("read ", "");
                CLUSTER.admin().deleteTopics(List.of(topic)).get(0).orThrow();
                CLUSTER.createTopic(topic, 1, 1);
                stub.produce(StubClient.request(topic, StubClient.batch(List.of("skipped", "next"))));
            }
        }
        link.proxy().accept();

        for (ClientProcess program : started) {
            assertThat(program.finish()).hasSize(2).endsWith("UNKNOWN_TOPIC_OR_PARTITION");
        }
    }

    @Test
    void otherIpAddressOfANameTakesOver() throws Exception {
        Link first = link();
        String config = example(HAPROXY).replace("bind ADDRESS", "bind ADDRESS,127.0.0.2:" + first.port());
        closedLater(new Proxy(HAPROXY, config, folder));
        List<ClientProcess> started = programs.startAll("two_ips", "localhost:" + first.port());
        awaitProgress(started);

        freeze(first);

        for (ClientProcess program : started) {
            awaitLines(program, "published", lines(program, "published").size() + 3);
        }
    }

    @Test
    void errorNamesTheProxyOfTheEnvironmentWithoutItsPassword() throws Exception {
        Link proxy = link();
        proxy.proxy().refuse();
        String environment = "-u grpc_proxy -u https_proxy -u no_grpc_proxy http_proxy=http://me:s3cret@"
                + proxy.address() + " no_proxy=";
        List<ClientProcess> failing = new ArrayList<>();
        for (Interpreter interpreter : Interpreter.values()) {
            failing.add(programs.start(interpreter, environment + "example.com", "connects", CLUSTER.client(1)));
            assertThat(programs.start(interpreter, environment + "127.0.0.1", "connects", CLUSTER.client(1))
                            .finish())
                    .containsExactly("connected");
        }

        for (ClientProcess program : failing) {
            assertThat(program.awaitExit()).isEqualTo(1);
            assertThat(program.errors())
                    .contains("through the proxy " + proxy.address() + " of http_proxy", "add their hosts to no_proxy")
                    .doesNotContain("s3cret");
        }
    }

    /** It accepts connections, and forwards nothing until the test ends. */
    private void freeze(Link link) {
        var ended = new CompletableFuture<Boolean>();
        resources.add(() -> ended.complete(true));
        link.proxy().filter((toTarget, bytes, length) -> ended.join());
    }

    private Link link() {
        int port = FreePorts.take(1).get(0);
        int target = Integer.parseInt(CLUSTER.client(1).replaceFirst(".*:", ""));
        return new Link(port, closedLater(new TcpProxy(port, target)));
    }

    private static String example(Proxy.Kind kind) throws IOException {
        return kind.example(List.of(new Proxy.Broker(CLUSTER.client(1), CLUSTER.http(1))), Optional.empty());
    }

    private <T extends AutoCloseable> T closedLater(T resource) {
        resources.add(resource);
        return resource;
    }
}
