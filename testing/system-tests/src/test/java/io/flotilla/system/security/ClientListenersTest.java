package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.error.LeaderHint;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.Broker;
import io.flotilla.proto.v1.DescribeStoreRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.FetchResponse;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.GroupCoordinator;
import io.flotilla.proto.v1.GroupsServiceGrpc;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.KvServiceGrpc;
import io.flotilla.proto.v1.ListOffsetsQuery;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.OffsetSpec;
import io.flotilla.proto.v1.TopicRef;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.proto.v1.WatchRequest;
import io.flotilla.server.EmbeddedServer;
import io.flotilla.server.config.NodeConfig;
import io.flotilla.server.config.ServerProperties;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two brokers in this JVM, with several client listeners each. Only broker 1 has EXTRA. */
class ClientListenersTest {
    private static final List<String> NAMES =
            List.of("CLIENT", "OUTSIDE", "SCRAM", "TLS", "INTERNAL", "EXTRA", "HTTP", "RAFT");
    private static final List<Integer> PORTS = FreePorts.take(2 * NAMES.size());
    private static final List<EmbeddedServer> NODES = new ArrayList<>();
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String LOGIN =
            "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" password=\"%s\";";

    /** The one partition of this topic is on broker 2. */
    private static final TopicRef TOPIC = TopicRef.newBuilder().setName("on-2").build();

    @TempDir
    static Path folder;

    private final List<ManagedChannel> channels = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        Path certificate = new CertificateAuthority(folder).issueNode(1, "127.0.0.1", 1);
        for (int id = 1; id <= 2; id++) {
            NODES.add(EmbeddedServer.start(config(id, certificate)));
        }
        try (var admin = new Admin(Map.of("bootstrap.servers", address(1, "CLIENT")))) {
            Await.until(
                    "both brokers are live",
                    TIMEOUT,
                    () -> admin.describeCluster().brokers().stream()
                                    .filter(broker -> !broker.fenced())
                                    .count()
                            == 2);
            admin.createTopics(List.of(new NewTopic(TOPIC.getName(), 0, 0, Map.of(), Map.of(0, List.of(2)))));
            admin.security().setPassword("alice", "secret", 4096);
        }
    }

    private static NodeConfig config(int id, Path certificate) throws Exception {
        Map<String, String> entries = new HashMap<>(
                Splitter.on('\n').omitEmptyStrings().withKeyValueSeparator('=').split("""
                cluster.id=test
                offsets.topic.num.partitions=2
                transaction.state.log.num.partitions=1
                log.cleaner.dedupe.buffer.size=8388608
                log.free.bytes.min=0
                metadata.log.free.bytes.min=0
                controlled.shutdown.enable=false
                listener.name.tls.ssl.keystore.type=PEM
                """));
        entries.put("node.id", Integer.toString(id));
        entries.put("process.roles", id == 1 ? "broker,controller" : "broker");
        entries.put("log.dirs", folder.resolve("data-" + id).toString());
        entries.put(
                "listeners",
                NAMES.subList(0, id == 1 ? 6 : 5).stream()
                        .map(name -> name + "://" + address(id, name))
                        .collect(Collectors.joining(",")));
        entries.put(
                "listener.security.protocol.map",
                "OUTSIDE:PLAINTEXT,SCRAM:SASL_PLAINTEXT,TLS:SSL,HTTP:SASL_PLAINTEXT"
                        + (id == 1 ? ",EXTRA:PLAINTEXT" : ""));
        entries.put("listener.name.tls.ssl.keystore.location", certificate.toString());
        entries.put("http.listener", address(id, "HTTP"));
        entries.put("controller.quorum.voters", "1@" + address(1, "RAFT"));
        entries.put("controller.quorum.bootstrap.servers", address(1, "INTERNAL"));
        return NodeConfig.of("test", ServerProperties.of("test", entries, Map.of()));
    }

    @AfterAll
    static void stop() {
        for (int index = NODES.size() - 1; index >= 0; index--) {
            NODES.get(index).close();
        }
    }

    @AfterEach
    void closeChannels() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLIENT", "OUTSIDE"})
    void responsesNameOnlyTheEndpointsOfTheCallersListener(String listener) {
        ManagedChannel channel = channel(1, listener);
        List<String> own = List.of(address(1, listener), address(2, listener));
        var metadata = MetadataServiceGrpc.newBlockingStub(channel);

        assertThat(metadata.describe(MetadataServiceDescribeRequest.getDefaultInstance())
                        .getBrokersList())
                .extracting(Broker::getEndpoint)
                .isEqualTo(own);
        assertThat(metadata.watch(WatchRequest.getDefaultInstance()).next().getBrokersList())
                .extracting(Broker::getEndpoint)
                .isEqualTo(own);
        assertThat(coordinators(channel))
                .extracting(GroupCoordinator::getEndpoint)
                .hasSameElementsAs(own);
        var store = KvServiceGrpc.newBlockingStub(channel).describeStore(DescribeStoreRequest.getDefaultInstance());
        assertThat(store.getBrokerEndpointsList()).isEqualTo(own);
        assertThat(store.getLeaderEndpoint()).isIn(own);
        assertThat(transactionCoordinator(channel)).isIn(own);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLIENT", "OUTSIDE"})
    void leaderHintsNameTheCallersListener(String listener) throws Exception {
        ManagedChannel channel = channel(1, listener);
        var query = ListOffsetsQuery.newBuilder().setTopic(TOPIC).setSpec(OffsetSpec.OFFSET_SPEC_LATEST);
        var offsets = LogServiceGrpc.newBlockingStub(channel)
                .listOffsets(ListOffsetsRequest.newBuilder().addQueries(query).build());
        var fetch = LogServiceGrpc.newBlockingV2Stub(channel).fetch();
        fetch.write(FetchRequest.newBuilder().setTopic(TOPIC).setMaxBytes(1_000).build());
        FetchResponse fetched = fetch.read();
        String elsewhere = coordinators(channel).stream()
                .filter(found -> found.getBrokerId() == 2)
                .findFirst()
                .orElseThrow()
                .getGroup();

        assertThat(offsets.getResults(0).getError().getLeader().getEndpoint()).isEqualTo(address(2, listener));
        assertThat(fetched.getError().getLeader().getEndpoint()).isEqualTo(address(2, listener));
        assertThatThrownBy(() -> GroupsServiceGrpc.newBlockingStub(channel)
                        .fetchOffsets(FetchOffsetsRequest.newBuilder()
                                .setGroup(elsewhere)
                                .build()))
                .satisfies(failure -> assertThat(
                                StatusErrors.ofFailure(failure).leader().map(LeaderHint::endpoint))
                        .contains(address(2, listener)));
    }

    @Test
    void aBrokerThatLacksTheListenerHasNoAddressOnIt() throws Exception {
        try (var socket = new KafkaSocket(address(1, "EXTRA"))) {
            var response = socket.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class);

            assertThat(response.brokers())
                    .extracting(broker -> broker.host() + ":" + broker.port())
                    .containsExactly(address(1, "EXTRA"));
            assertThat(response.topics()
                            .find(TOPIC.getName())
                            .partitions()
                            .get(0)
                            .errorCode())
                    .isEqualTo(Errors.LISTENER_NOT_FOUND.code());
        }
        assertThat(coordinators(channel(1, "EXTRA")))
                .anyMatch(found -> found.getError().getMessage().contains("broker 2, has no listener EXTRA"));
    }

    @Test
    void kafkasClientLogsInWithScramWithoutTls() throws Exception {
        assertThat(kafkaBrokers("SCRAM-SHA-512", "secret"))
                .containsExactlyInAnyOrder(address(1, "SCRAM"), address(2, "SCRAM"));
        assertThatThrownBy(() -> kafkaBrokers("SCRAM-SHA-256", "wrong")).hasMessageContaining("password is wrong");
        assertThatThrownBy(() -> kafkaBrokers("PLAIN", "secret")).hasMessageContaining("not enabled");
    }

    @Test
    void aScramListenerServesNobodyWithoutScram() throws Exception {
        try (var socket = new KafkaSocket(address(1, "SCRAM"))) {
            socket.send(new MetadataRequestData(), 12);
            assertThat(socket.awaitClosed()).isZero();
        }
        assertThatThrownBy(() -> coordinators(channel(1, "SCRAM"))).hasMessageContaining("UNAUTHENTICATED");
        try (var admin = new Admin(Map.of(
                "bootstrap.servers",
                address(1, "SCRAM"),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                LOGIN.formatted("secret")))) {
            assertThatThrownBy(admin::describeCluster).hasMessageContaining("add PLAIN to its sasl.enabled.mechanisms");
        }
    }

    @Test
    void httpAsksForNoPasswordThatItWouldRefuse() throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://" + address(1, "HTTP") + "/metrics"))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding());

        assertThat(response.statusCode()).isEqualTo(401);
        assertThat(response.headers().firstValue("WWW-Authenticate")).isEmpty();
    }

    @Test
    void aListenerPresentsItsOwnCertificate() throws Exception {
        try (var producer = new Producer(Map.of(
                "bootstrap.servers",
                address(1, "TLS"),
                "security.protocol",
                "SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                new CertificateAuthority(folder).ca().toString()))) {
            assertThat(producer.send(ProducerRecord.of(TOPIC.getName(), null, "v"))
                            .get()
                            .offset())
                    .isZero();
        }
    }

    private static List<String> kafkaBrokers(String mechanism, String password) throws Exception {
        String login = mechanism.equals("PLAIN") ? LOGIN.replace("scram.Scram", "plain.Plain") : LOGIN;
        try (var admin = org.apache.kafka.clients.admin.Admin.create(Map.<String, Object>of(
                "bootstrap.servers",
                address(1, "SCRAM"),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                login.formatted(password)))) {
            return admin.describeCluster().nodes().get().stream()
                    .map(node -> node.host() + ":" + node.port())
                    .toList();
        }
    }

    /** Retries while the coordinator loads its partition. */
    private static String transactionCoordinator(ManagedChannel channel) {
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId("t")
                .setTimeoutMs(60_000)
                .build();
        var endpoint = new AtomicReference<>("");
        Await.untilNoneMissing(TIMEOUT, () -> {
            try {
                endpoint.set(TransactionServiceGrpc.newBlockingStub(channel)
                        .initTransactions(request)
                        .getCoordinatorEndpoint());
                return "";
            } catch (StatusRuntimeException e) {
                return e.toString();
            }
        });
        return endpoint.get();
    }

    /** Of two groups, which are in different partitions. */
    private static List<GroupCoordinator> coordinators(ManagedChannel channel) {
        return GroupsServiceGrpc.newBlockingStub(channel)
                .findCoordinators(FindCoordinatorsRequest.newBuilder()
                        .addGroups("a")
                        .addGroups("b")
                        .build())
                .getCoordinatorsList();
    }

    private ManagedChannel channel(int id, String listener) {
        ManagedChannel channel = ManagedChannelBuilder.forTarget(address(id, listener))
                .usePlaintext()
                .build();
        channels.add(channel);
        return channel;
    }

    private static String address(int id, String listener) {
        return "127.0.0.1:" + PORTS.get((id - 1) * NAMES.size() + NAMES.indexOf(listener));
    }
}
