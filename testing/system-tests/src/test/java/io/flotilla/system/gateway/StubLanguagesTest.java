package io.flotilla.system.gateway;

import static io.flotilla.system.support.ClientProcess.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.Iterators;
import com.google.common.util.concurrent.RateLimiter;
import com.google.protobuf.ByteString;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.TopicDescription.PartitionDescription;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.IsolationLevel;
import io.flotilla.proto.v1.Position;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.system.support.ClientProcess;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.system.support.Repository;
import io.flotilla.system.support.StubClient;
import io.flotilla.system.support.TcpProxy;
import io.flotilla.system.support.TestCluster;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the commands of examples/README.md, and Python and Node clients under faults. Needs
 * scripts/dev/check-examples.sh.
 */
@Tag("process")
class StubLanguagesTest {
    private static final String PUBLISHER = "/usr/bin/python3 testing/system-tests/src/test/clients/publisher.py ";
    private static final String PYTHON_MEMBER = "/usr/bin/python3 testing/system-tests/src/test/clients/member.py ";
    private static final String NODE_MEMBER = "node testing/system-tests/src/test/clients/member.cjs ";
    private static final Map<String, String> TOOL_PROBES = Map.of(
            "python",
            "/usr/bin/python3 -c 'import flotilla.v1.stream_pb2_grpc'",
            "node",
            "node -e 'require.resolve(\"@grpc/grpc-js\")'",
            "java",
            "java -version",
            "go",
            "test -x target/go/consumer",
            "grpcurl",
            "grpcurl -version",
            "curl",
            "curl --version");
    private static final int PARTITIONS = 6;
    private static final int RECORDS = 60_000;
    private static final int QUARTER = RECORDS / 4;
    private static final int BACKLOG = 4_000;
    private static final int KILLED = 128 + 9;

    /** For costly conditions that stay false until a session or a transaction times out. */
    private static final RateLimiter POLLS = RateLimiter.create(4);

    @RegisterExtension
    static final TestCluster CLUSTER = TestCluster.ofNodes(
            3,
            Map.of(
                    "http.api.enable",
                    "true",
                    "group.consumer.heartbeat.interval.ms",
                    "500",
                    "transaction.state.log.num.partitions",
                    "3"));

    private final List<ClientProcess> clients = new ArrayList<>();

    @BeforeEach
    void restartKilledNodes() {
        CLUSTER.nodes().stream().filter(node -> !node.isRunning()).forEach(NodeProcess::start);
        // Right after a kill, the other nodes still describe the dead one as in sync.
        IntStream.rangeClosed(1, CLUSTER.nodes().size()).forEach(CLUSTER::awaitNodeReady);
        CLUSTER.awaitFullIsr();
        CLUSTER.awaitVotersInSync();
    }

    @AfterEach
    void killClients() {
        clients.forEach(ClientProcess::close);
    }

    @ParameterizedTest
    @CsvSource({"python, order-1, billing", "node, order-2, shipping", "java, order-3, audit", "go, order-4, packing"})
    void examplesProduceConsumeAndCommit(String language, String key, String group) throws IOException {
        require(language);
        List<String> commands = readmeCommands(language).stream()
                .filter(command -> !command.matches(".*(transform|worker|election|service).*"))
                .toList();
        assertThat(commands).hasSize(2);
        for (String command : commands) {
            assertFails(command, "does not exist");
        }
        CLUSTER.createTopic(language, 3, 3);
        assertThat(run(commands.get(0))).matches("partition (\\d) offset 0\npartition \\1 offset 1");
        ClientProcess consumer = start(commands.get(1));
        awaitCommitted(group, 2, consumer);
        assertThat(consumer.output()).containsExactly(key + " paid", key + " shipped");
    }

    @ParameterizedTest
    @CsvSource({"grpcurl, NotFound, cGFpZA==", "curl, 404, paid"})
    void exampleScriptsPublishAndRead(String tool, String notFound, String value) throws IOException {
        require(tool);
        List<String> commands = readmeCommands(tool).stream()
                .filter(command -> !command.contains("worker"))
                .toList();
        assertThat(commands).hasSize(1);
        assertFails(commands.get(0), notFound);
        CLUSTER.createTopic(tool, 3, 3);
        assertThat(run(commands.get(0))).containsIgnoringWhitespaces("\"value\":\"" + value + "\"");
    }

    @Test
    void grpcurlFindsServicesAndHealthThroughReflection() throws IOException {
        require("grpcurl");
        String broker = "grpcurl -plaintext " + CLUSTER.client(1);
        assertThat(run(broker + " list"))
                .contains("flotilla.v1.StreamService", "flotilla.v1.LogService", "grpc.health.v1.Health")
                .doesNotContain("flotilla.internal");
        assertThat(run(broker + " describe")).contains("rpc Publish (", "rpc Consume ( stream", "rpc CreateTopics (");
        assertThat(run(broker + " describe flotilla.v1.PublishRecord")).contains("optional bytes key = 1;");
        for (int id = 1; id <= 3; id++) {
            assertThat(run(healthCheck(id, ""))).contains("\"SERVING\"");
            assertThat(run(healthCheck(id, "flotilla.v1.StreamService"))).contains("\"SERVING\"");
            assertFails(healthCheck(id, "flotilla.v1.Unknown"), "Code: NotFound");
        }
    }

    @ParameterizedTest
    @CsvSource({"Gzip", "Deflate"})
    void pythonCompressesItsCalls(String algorithm) throws IOException {
        require("python");
        CLUSTER.createTopic(algorithm, 1, 3);

        assertThat(run("/usr/bin/python3 testing/system-tests/src/test/clients/compressed.py %s %s %s"
                        .formatted(CLUSTER.client(1), algorithm, algorithm)))
                .startsWith("200\n900000\n1\n5000\n")
                .contains("INVALID_ARGUMENT", "decompresses to more than the limit");
    }

    @Test
    void oneBrokerBehindAProxyServesEveryPartition() throws IOException {
        require("python");
        CLUSTER.createTopic("proxied", PARTITIONS, 1);
        assertThat(leaders("proxied")).containsOnly(1, 2, 3);
        int port = FreePorts.take(1).get(0);
        String address = "127.0.0.1:" + port;
        try (var proxy = new TcpProxy(port, URI.create("//" + CLUSTER.client(1)).getPort())) {
            ClientProcess publisher = start(PUBLISHER + "proxied " + address);
            publisher.send(1000);
            List<String> results = publisher.finish();
            assertThat(results.stream().map(line -> line.split(" ", -1)[1]).distinct())
                    .hasSize(PARTITIONS);
            assertStoredOnce(address, "proxied", results, 1000);

            ClientProcess consumer =
                    start("/usr/bin/python3 examples/python/consumer.py " + address + " proxied proxied");
            awaitCommitted("proxied", 1000, consumer);
            assertThat(consumer.output()).hasSize(1000).doesNotHaveDuplicates();
            proxy.reset();
            Await.until(
                    "it has lost its only address",
                    TIMEOUT,
                    () -> consumer.errors().contains("Retrying after"));
        }
    }

    @Test
    void publisherWithATokenResendsThroughAnotherBrokerAndStoresNothingTwice() throws IOException {
        require("python");
        CLUSTER.createTopic("resent", PARTITIONS, 3);
        ClientProcess publisher = start(PUBLISHER + "resent " + CLUSTER.client(1) + " " + CLUSTER.client(2));
        publisher.send(QUARTER + " " + CLUSTER.node(1).handle().pid());
        List<String> results = publisher.finish();
        assertThat(CLUSTER.node(1).awaitExit(TIMEOUT)).isEqualTo(KILLED);

        long duplicates = results.stream().filter(line -> line.endsWith("True")).count();
        assertThat(duplicates).as("stored records that were resent").isPositive();
        assertStoredOnce(CLUSTER.client(3), "resent", results, QUARTER);
        System.out.printf("verdict: %d records stored once, %d of them deduplicated%n", QUARTER, duplicates);
    }

    /**
     * A group member sends each SIGKILL while it holds unacknowledged records, so the group is never idle at a kill.
     */
    @Test
    void groupSurvivesKillsOfAMemberItsBrokerAndALeader() throws IOException {
        require("python");
        require("node");
        CLUSTER.createTopic("killed", PARTITIONS, 3);
        Path events = CLUSTER.folder().resolve("members.log");
        String arguments = " killed " + CLUSTER.client(1) + " " + CLUSTER.client(2);
        ClientProcess python = start(PYTHON_MEMBER + "python" + arguments, events);
        ClientProcess node = start(NODE_MEMBER + "node" + arguments, events);
        ClientProcess victim = start(NODE_MEMBER + "victim" + arguments, events);
        ClientProcess publisher = start(PUBLISHER + "killed " + CLUSTER.client(2));

        awaitEvents(python, "python/0 assigned 2", "node/0 assigned 2", "victim/0 assigned 2");
        victim.send(victim.pid());
        publisher.send(QUARTER);
        assertThat(victim.awaitExit()).isEqualTo(KILLED);
        awaitCommitted("killed", QUARTER, python, node, publisher);

        python.send(CLUSTER.node(1).handle().pid());
        publisher.send(QUARTER);
        assertThat(CLUSTER.node(1).awaitExit(TIMEOUT)).isEqualTo(KILLED);
        restartKilledNodes();
        awaitCommitted("killed", 2 * QUARTER, python, node, publisher);

        awaitEvents(python, "python/1 assigned 3", "node/1 assigned 3");
        Await.until(
                "broker 3 leads a partition", TIMEOUT, () -> leaders("killed").contains(3));
        node.send(CLUSTER.node(3).handle().pid());
        publisher.send(2 * QUARTER);
        assertThat(CLUSTER.node(3).awaitExit(TIMEOUT)).isEqualTo(KILLED);
        awaitCommitted("killed", RECORDS, python, node, publisher);

        assertStoredOnce(CLUSTER.client(2), "killed", publisher.finish(), RECORDS);
        node.finish();
        MemberLog log = new MemberLog(python.finish());
        assertThat(IntStream.range(0, RECORDS).filter(n -> !log.values().contains(n)))
                .as("lost records")
                .isEmpty();
        assertThat(log.violations()).isEmpty();
        assertThat(log.repeats().keySet())
                .as("streams whose records were repeated")
                .contains("victim/0", "python/0")
                .isSubsetOf("victim/0", "python/0", "node/0");
        System.out.printf(
                "verdict: %d records read; repeated %s, of which %d had an unconfirmed acknowledgement%n",
                log.values().size(), log.repeats(), log.repeatsAfterAck());
    }

    /** The first SIGKILL comes at any point of a backlog, and the other two in the middle of a transaction. */
    @Test
    void transformExampleIsExactlyOnceThroughKillsOfItselfAndItsBroker() throws IOException {
        require("python");
        assertThat(Files.readAllLines(Repository.ROOT.resolve("examples/python/transform.py")))
                .hasSizeLessThanOrEqualTo(30);
        CLUSTER.createTopic("source", PARTITIONS, 3);
        CLUSTER.createTopic("target", PARTITIONS, 3);
        String command = readmeCommands("python").stream()
                .filter(line -> line.contains("transform"))
                .findFirst()
                .orElseThrow()
                .replaceFirst("127.*", CLUSTER.client(1) + " source target transform");
        int records = 5 * BACKLOG;

        try (var reader = new StubClient(CLUSTER.client(3))) {
            try (ClientProcess killed = start(command)) {
                feedAndAwaitProgress(reader, 0, killed);
            }
            ClientProcess second = start(command);
            killInTransaction(reader, 1, second, second::close);
            ClientProcess example = start(command);
            killInTransaction(reader, 3, example, () -> {
                CLUSTER.node(1).handle().destroyForcibly();
                assertThat(CLUSTER.node(1).awaitExit(TIMEOUT)).isEqualTo(KILLED);
            });
            restartKilledNodes();
            awaitCommitted("transform", records, example);
            assertThat(example.errors()).contains("Retrying after");

            Await.until("all output is readable", TIMEOUT, () -> {
                POLLS.acquire(4);
                List<ConsumedRecord> readable = target(reader, IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED);
                return readable.size() >= records;
            });
            List<ConsumedRecord> output = target(reader, IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED);
            assertThat(output.stream()
                            .map(record -> Integer.parseInt(record.getValue().toStringUtf8()))
                            .sorted()
                            .toList())
                    .isEqualTo(IntStream.range(0, records).boxed().toList());
            int aborted = target(reader, IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                            .size()
                    - records;
            assertThat(aborted).as("records of interrupted transactions").isPositive();
            System.out.printf("verdict: %d records copied once; %d more were written and aborted%n", records, aborted);
        }
    }

    /** Holds the group's offsets, so that the example's next transaction appends its records and then has to wait. */
    private static void killInTransaction(StubClient reader, int round, ClientProcess example, Runnable kill) {
        feedAndAwaitProgress(reader, round, example); // or the example would wait before its first delivery
        awaitCommitted("transform", (round + 1) * BACKLOG, example);
        try (var holder = new OpenTransaction(reader, "holder")) {
            holder.commitOffsets("transform", "source", PARTITIONS, 0);
            feedAndAwaitProgress(reader, round + 1, example);
            kill.run();
        }
    }

    /** Publishes the next numbers, and waits until the example has appended 100 of them. */
    private static void feedAndAwaitProgress(StubClient reader, int round, ClientProcess example) {
        ReadRequest latest = ReadRequest.newBuilder()
                .setTopic("target")
                .setPosition(Position.POSITION_LATEST)
                .setStopAtEnd(true)
                .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED)
                .build();
        LongSupplier appended =
                () -> Iterators.getLast(reader.streams().read(latest)).getNextOffsetsMap().values().stream()
                        .mapToLong(Long::longValue)
                        .sum();
        long before = appended.getAsLong();
        PublishRequest.Builder input = PublishRequest.newBuilder().setTopic("source");
        for (int n = round * BACKLOG; n < (round + 1) * BACKLOG; n++) {
            ByteString number = ByteString.copyFromUtf8(Integer.toString(n));
            input.addRecordsBuilder().setKey(number).setValue(number);
        }
        assertThat(reader.streams().publish(input.build()).hasError()).isFalse();
        Await.until("the example makes progress", TIMEOUT, () -> {
            example.assertRunning();
            return appended.getAsLong() >= before + 100;
        });
    }

    private static List<ConsumedRecord> target(StubClient reader, IsolationLevel isolation) {
        List<ConsumedRecord> records = new ArrayList<>();
        reader.streams()
                .read(ReadRequest.newBuilder()
                        .setTopic("target")
                        .setStopAtEnd(true)
                        .setIsolationLevel(isolation)
                        .build())
                .forEachRemaining(response -> records.addAll(response.getRecordsList()));
        return records;
    }

    /** Skips the test if the tool is missing, or fails it in CI. */
    private void require(String tool) throws IOException {
        ClientProcess probe = start(TOOL_PROBES.get(tool));
        String message = tool + " is not set up; run scripts/dev/check-examples.sh";
        assumeTrue(probe.awaitExit() == 0 || System.getenv("CI") != null, message);
        assertThat(probe.awaitExit()).as("%s: %s", message, probe).isZero();
    }

    /** The README's commands for a directory of examples, with this cluster's ports and a topic named after it. */
    private static List<String> readmeCommands(String directory) throws IOException {
        return Files.readAllLines(Repository.ROOT.resolve("examples/README.md")).stream()
                .filter(line -> line.matches(".*(examples|target)/" + directory + "/.* 127.0.0.1.*"))
                .map(line -> line.replaceFirst("127.0.0.1:9092\\S* orders", CLUSTER.client(1) + " " + directory)
                        .replaceFirst("127.0.0.1:9095\\S* orders", CLUSTER.http(1) + " " + directory))
                .toList();
    }

    private static String healthCheck(int broker, String service) {
        return "grpcurl -plaintext -d '{\"service\": \"%s\"}' %s grpc.health.v1.Health/Check"
                .formatted(service, CLUSTER.client(broker));
    }

    private ClientProcess start(String command) throws IOException {
        return start(command, Files.createTempFile(CLUSTER.folder(), "client", ".out"));
    }

    private ClientProcess start(String command, Path stdout) throws IOException {
        ClientProcess client = new ClientProcess(command, stdout);
        clients.add(client);
        return client;
    }

    private String run(String command) throws IOException {
        return String.join("\n", start(command).finish());
    }

    private void assertFails(String command, String error) throws IOException {
        ClientProcess client = start(command);
        assertThat(client.awaitExit()).as(command).isNotZero();
        assertThat(client.errors()).contains(error);
    }

    private static Set<Integer> leaders(String topic) {
        return CLUSTER.admin().describeTopics(List.of(topic)).get(topic).partitions().stream()
                .map(PartitionDescription::leader)
                .collect(Collectors.toSet());
    }

    private static void awaitEvents(ClientProcess member, String... events) {
        Await.until(String.join(", ", events), TIMEOUT, () -> {
            POLLS.acquire();
            member.assertRunning();
            return member.output().containsAll(List.of(events));
        });
    }

    private static void awaitCommitted(String group, int records, ClientProcess... running) {
        Await.untilNoneMissing(TIMEOUT, () -> {
            POLLS.acquire();
            List.of(running).forEach(ClientProcess::assertRunning);
            long committed = CLUSTER.admin().groups().listConsumerGroupOffsets(group).values().stream()
                    .mapToLong(CommittedOffset::offset)
                    .sum();
            return committed == records ? "" : group + " has committed " + committed + " of " + records + " records";
        });
    }

    /** Asserts that the topic holds exactly the records of publisher.py, at the offsets in its results. */
    private static void assertStoredOnce(String broker, String topic, List<String> results, int count) {
        List<String> stored = new ArrayList<>();
        ManagedChannel channel =
                ManagedChannelBuilder.forTarget(broker).usePlaintext().build();
        try {
            StreamServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .read(ReadRequest.newBuilder()
                            .setTopic(topic)
                            .setStopAtEnd(true)
                            .build())
                    .forEachRemaining(response -> {
                        for (var record : response.getRecordsList()) {
                            String value = record.getValue().toStringUtf8();
                            stored.add(value + " " + record.getPartition() + " " + record.getOffset());
                        }
                    });
        } finally {
            channel.shutdownNow();
        }
        assertThat(stored).hasSize(count);
        assertThat(results)
                .hasSize(count)
                .map(line -> line.substring(0, line.lastIndexOf(' ')))
                .allMatch(Set.copyOf(stored)::contains, "stored at the acknowledged offset");
    }
}
