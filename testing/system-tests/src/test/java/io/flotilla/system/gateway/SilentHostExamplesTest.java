package io.flotilla.system.gateway;

import static io.flotilla.system.support.ClientProcess.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the commands of examples/README.md with two addresses, of which the first goes silent without closing its
 * connections. Needs scripts/dev/check-examples.sh.
 */
@Tag("process")
class SilentHostExamplesTest {
    private static final RateLimiter POLLS = RateLimiter.create(4);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            1,
            Map.of(
                    "http.api.enable", "true",
                    "offsets.topic.num.partitions", "1",
                    "transaction.state.log.num.partitions", "1"));

    private final List<ClientProcess> programs = new ArrayList<>();
    private final Host first = new Host();
    private final Host second = new Host();

    /** An address for gRPC and one for HTTP, which both lead to the node. */
    private static final class Host {
        final List<Integer> ports = FreePorts.take(2);
        final TcpProxy grpc = new TcpProxy(ports.get(0), port(CLUSTER.client(1)));
        final TcpProxy http = new TcpProxy(ports.get(1), port(CLUSTER.http(1)));

        private static int port(String address) {
            return URI.create("//" + address).getPort();
        }

        Stream<TcpProxy> proxies() {
            return Stream.of(grpc, http);
        }

        void goSilent() {
            proxies().forEach(proxy -> proxy.drop(port -> true));
        }
    }

    @BeforeEach
    void requireTools() {
        assumeTrue(
                Files.exists(Repository.ROOT.resolve("target/go/consumer")) || System.getenv("CI") != null,
                "run scripts/dev/check-examples.sh first");
    }

    @AfterEach
    void close() {
        programs.forEach(ClientProcess::close);
        Stream.of(first, second).flatMap(Host::proxies).forEach(TcpProxy::close);
    }

    @Test
    void readersContinueThroughTheSecondAddress() throws IOException {
        List<String> consumers = List.of("python/consumer", "node/consumer", "java/Consumer", "go/consumer");
        List<String> workers = List.of("python/worker", "curl/worker");
        List<String> services = List.of("python/service", "node/service");
        Stream.concat(consumers.stream(), services.stream()).forEach(SilentHostExamplesTest::topic);
        workers.forEach(example -> CLUSTER.admin().queues().createQueue(name(example)));
        services.forEach(example -> CLUSTER.admin().queues().createQueue(name(example) + "-jobs"));
        String source = topic("python/transform");
        String copies = topic("copies");
        String terms = topic("python/election");

        second.proxies().forEach(TcpProxy::refuse); // The libraries start at a random address.
        Map<String, ClientProcess> readers = new LinkedHashMap<>();
        for (String example : consumers) {
            readers.put(name(example), start(example, name -> name + " " + name));
        }
        for (String example : workers) {
            readers.put(name(example), start(example, name -> name));
        }
        for (String example : services) {
            readers.put(name(example), start(example, name -> name + " " + name + "-jobs"));
        }
        ClientProcess transform = start("python/transform", name -> name + " " + copies + " " + name);
        ClientProcess election = start("python/election", name -> name + " alice");

        for (String value : List.of("BEFORE", "AFTER")) {
            int written = values(terms).size();
            Stream.concat(readers.keySet().stream(), Stream.of(source)).forEach(topic -> publish(topic, value));
            readers.values()
                    .forEach(reader ->
                            await(reader, () -> reader.output().toString().contains(value)));
            await(transform, () -> values(copies).contains(value));
            await(election, () -> values(terms).size() > written + 1);

            first.goSilent();
            second.proxies().forEach(TcpProxy::accept);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"python/producer", "node/producer", "java/Producer", "go/producer"})
    void producerResendsWhatTheSilentHostHasStored(String example) throws IOException {
        String topic = topic(example);
        second.grpc.refuse();
        var sent = new AtomicBoolean();
        first.grpc.filter((toTarget, bytes, length) -> {
            if (toTarget && new String(bytes, 0, length, StandardCharsets.ISO_8859_1).contains("PAID")) {
                sent.set(true);
            } else if (!toTarget && sent.get()) {
                first.goSilent();
                second.grpc.accept();
            }
        });

        List<String> output = start(example, name -> name + " key PAID").finish();

        assertThat(sent).isTrue();
        assertThat(output).containsExactly("partition 0 offset 0");
        assertThat(values(topic)).containsExactly("PAID");
    }

    @ParameterizedTest
    @ValueSource(strings = {"grpcurl/publish-and-read", "curl/publish-and-read"})
    void scriptSkipsTheSilentHost(String example) throws IOException {
        String topic = topic(example);
        first.goSilent();

        start(example, name -> name).finish();

        assertThat(values(topic)).containsExactly("paid");
    }

    /**
     * Starts the README's command with both hosts, and the arguments that the function gives for the example's name.
     */
    private ClientProcess start(String example, Function<String, String> arguments) throws IOException {
        String line = Files.readAllLines(Repository.ROOT.resolve("examples/README.md")).stream()
                .filter(text -> text.contains("/" + example) && text.contains(" 127.0.0.1:"))
                .findFirst()
                .orElseThrow();
        int listener = example.startsWith("curl/") ? 1 : 0;
        String command = "%s 127.0.0.1:%d,127.0.0.1:%d %s"
                .formatted(
                        line.substring(0, line.indexOf(" 127.0.0.1:")),
                        first.ports.get(listener),
                        second.ports.get(listener),
                        arguments.apply(name(example)));
        Path output = Files.createTempFile(CLUSTER.folder(), "example", ".out");
        programs.add(new ClientProcess(command, output));
        return programs.getLast();
    }

    private static void await(ClientProcess program, BooleanSupplier hasProgressed) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            POLLS.acquire();
            program.assertRunning();
            return hasProgressed.getAsBoolean() ? "" : "no progress of " + program;
        });
    }

    private static String name(String example) {
        return example.replace('/', '-');
    }

    private static String topic(String example) {
        return CLUSTER.createTopic(name(example), 1, 1).name();
    }

    private static void publish(String topic, String value) {
        try (var stubs = new StubClient(CLUSTER.client(1))) {
            var request = PublishRequest.newBuilder().setTopic(topic).addRecords(QueueClient.record(value));
            assertThat(stubs.streams().publish(request.build()).hasError()).isFalse();
        }
    }

    private static List<String> values(String topic) {
        List<String> values = new ArrayList<>();
        try (var stubs = new StubClient(CLUSTER.client(1))) {
            stubs.streams()
                    .read(ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> values.add(record.getValue().toStringUtf8())));
        }
        return values;
    }
}
