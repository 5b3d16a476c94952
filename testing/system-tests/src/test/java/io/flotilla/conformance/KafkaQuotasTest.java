package io.flotilla.conformance;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.IP;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;
import static org.apache.kafka.common.quota.ClientQuotaFilterComponent.ofDefaultEntity;
import static org.apache.kafka.common.quota.ClientQuotaFilterComponent.ofEntity;
import static org.apache.kafka.common.quota.ClientQuotaFilterComponent.ofEntityType;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.client.NewTopic;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AlterClientQuotasRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DescribeClientQuotasRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceGrpc;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testsupport.Await;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Quotas are validated, described and enforced as in Kafka, over every protocol. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KafkaQuotasTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    private static final String REQUESTS = "request_percentage";
    private static final String MUTATIONS = "controller_mutation_rate";
    private static final String CONNECTIONS = "connection_creation_rate";
    private static final ClientQuotaEntity CALLER = entity(USER, "ANONYMOUS");

    private final Admin admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)));
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void deleteQuotas() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        try (admin) {
            for (var entry : describe().entrySet()) {
                for (String key : entry.getValue().keySet()) {
                    set(entry.getKey(), key, null);
                }
            }
            assertThat(describe()).isEmpty();
        }
        assertThat(NODE.log()).noneMatch(line -> line.startsWith("[ERROR]"));
    }

    @Test
    void quotasReadBackAsTheyWereSet() throws Exception {
        set(entity(CLIENT_ID, "busy"), REQUESTS, 250.0);
        set(entity(USER, "alice"), REQUESTS, 12.34);
        set(entity(USER, "alice"), MUTATIONS, 0.5);
        set(entity(USER, "alice"), "producer_byte_rate", (double) Long.MAX_VALUE);
        set(entity(IP, "2001:db8::1"), CONNECTIONS, 100.0);
        set(entity(IP, null), CONNECTIONS, 200.0);

        assertThat(describe(ofEntityType(USER)).values())
                .containsExactly(Map.of(REQUESTS, 12.34, MUTATIONS, 0.5, "producer_byte_rate", 0x1p63));
        assertThat(describe(ofEntity(IP, "2001:db8::1")).values()).containsExactly(Map.of(CONNECTIONS, 100.0));
        assertThat(describe(ofDefaultEntity(IP))).containsOnlyKeys(entity(IP, null));
        assertThat(describe(ofEntityType(IP))).hasSize(2);
    }

    @Test
    void olderGrpcClientsGetOnlyTheQuotasThatTheyCanParse() throws Exception {
        set(entity(USER, "alice"), REQUESTS, 12.34);
        set(entity(USER, "<default>"), "consumer_byte_rate", 1.0);
        set(entity(USER, "alice"), "producer_byte_rate", 1.0);

        assertThat(SecurityServiceGrpc.newBlockingStub(channel())
                        .describeClientQuotas(DescribeClientQuotasRequest.getDefaultInstance())
                        .getQuotasList())
                .extracting(quota -> quota.getKey())
                .containsExactly("producer_byte_rate");
    }

    @ParameterizedTest
    @CsvSource({
        "user, alice, producer_byte_rate, 10000.5",
        "user, alice, consumer_byte_rate, 1e19",
        "user, alice, consumer_byte_rate, Infinity",
        "user, alice, request_percentage, NaN",
        "user, alice, controller_mutation_rate, 0",
        "user, alice, connection_creation_rate, 1",
        "user, '', request_percentage, 1",
        "group, a, request_percentage, 1",
        "ip, 192.0.2.1, request_percentage, 1",
        "ip, 192.0.2.1, connection_creation_rate, 1.5",
        "ip, 192.0.2.1, connection_creation_rate, 3e9",
        "ip, no address, connection_creation_rate, 1"
    })
    void anInvalidQuotaIsRefused(String type, String name, String key, double value) {
        assertThatThrownBy(() -> set(entity(type, name), key, value)).hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void anAddressCannotBeCombinedWithAUser() {
        assertThatThrownBy(() -> set(new ClientQuotaEntity(Map.of(USER, "a", IP, "192.0.2.1")), REQUESTS, null))
                .hasCauseInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> describe(ofEntityType(IP), ofEntityType(USER)))
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aFilterNeedsKnownAndDistinctEntityTypes() {
        assertThatThrownBy(() -> describe(ofEntityType("group"))).hasCauseInstanceOf(UnsupportedVersionException.class);
        assertThatThrownBy(() -> describe(ofEntityType(USER), ofDefaultEntity(USER)))
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void theNameDefaultIsNotTheDefault() throws Exception {
        set(entity(USER, "<default>"), "consumer_byte_rate", 1.0);
        set(entity(CLIENT_ID, "<default>"), "consumer_byte_rate", 2.0);

        assertThat(describe()).containsOnlyKeys(entity(USER, "<default>"), entity(CLIENT_ID, "<default>"));
        assertThat(describe(ofDefaultEntity(USER))).isEmpty();
        assertThat(describe(ofEntity(USER, "<default>"))).hasSize(1);
    }

    @Test
    void theCommandSetsEveryKindOfQuota() throws Exception {
        configs("--alter --entity-type ips --entity-name 192.0.2.1 --add-config connection_creation_rate=5");
        configs("--alter --entity-type users --entity-name <default> --add-config controller_mutation_rate=1e9");
        configs("--alter --entity-type users --entity-name <default> --literal-name --add-config " + REQUESTS + "=.5");

        assertThat(describe())
                .isEqualTo(Map.of(
                        entity(IP, "192.0.2.1"), Map.of(CONNECTIONS, 5.0),
                        entity(USER, null), Map.of(MUTATIONS, 1e9),
                        entity(USER, "<default>"), Map.of(REQUESTS, 0.5)));
        assertThat(configs("--describe --entity-type ips")).containsPattern("192.0.2.1 +connection_creation_rate +5");
        assertThat(configs("--describe --entity-type users"))
                .containsPattern("'<default>' +- +request_percentage +0.5")
                .doesNotContain(CONNECTIONS);
    }

    @Test
    void theCommandSaysWhenThereWasNoQuotaToDelete() {
        configs("--alter --ip ::ffff:192.0.2.9 --add-config " + CONNECTIONS + "=5");

        assertThat(configs("--alter --ip 192.0.2.9 --delete-config " + CONNECTIONS))
                .contains("had no " + CONNECTIONS);
        assertThat(configs("--alter --ip ::ffff:192.0.2.9 --delete-config " + CONNECTIONS))
                .doesNotContain("had no");
    }

    @Test
    void topicsBeyondTheMutationRateAreRefusedOneByOne() throws Exception {
        NODE.createTopic(new NewTopic("existing", 1, 1));
        set(CALLER, MUTATIONS, 0.001);

        var created = call(creation(2, "first", "second", "existing"), 7, CreateTopicsResponseData.class);
        var extension = new CreatePartitionsRequestData();
        extension
                .topics()
                .add(new CreatePartitionsTopic().setName("first").setCount(3).setAssignments(null));
        var extended = call(extension, 3, CreatePartitionsResponseData.class);
        var deleted =
                call(new DeleteTopicsRequestData().setTopicNames(List.of("first")), 5, DeleteTopicsResponseData.class);

        assertThat(created.topics().stream().map(topic -> Errors.forCode(topic.errorCode())))
                .containsExactly(Errors.NONE, Errors.THROTTLING_QUOTA_EXCEEDED, Errors.TOPIC_ALREADY_EXISTS);
        assertThat(Errors.forCode(extended.results().get(0).errorCode())).isEqualTo(Errors.THROTTLING_QUOTA_EXCEEDED);
        assertThat(Errors.forCode(deleted.responses().find("first").errorCode()))
                .isEqualTo(Errors.THROTTLING_QUOTA_EXCEEDED);
        assertThat(List.of(created.throttleTimeMs(), extended.throttleTimeMs(), deleted.throttleTimeMs()))
                .allSatisfy(ms -> assertThat(ms).isBetween(1_800_000, 1_989_000));
    }

    @Test
    void anOldRequestBeyondTheMutationRateSucceedsAndIsThrottled() throws Exception {
        set(CALLER, MUTATIONS, 0.002);

        var created = call(creation(1, "old-1", "old-2"), 5, CreateTopicsResponseData.class);

        assertThat(created.topics()).hasSize(2).allMatch(topic -> topic.errorCode() == 0);
        assertThat(created.throttleTimeMs()).isBetween(800_000, 989_000);
    }

    @Test
    void validationsAndFailuresDoNotCountAsMutations() throws Exception {
        set(CALLER, MUTATIONS, 0.003);
        call(creation(5, "validated").setValidateOnly(true), 7, CreateTopicsResponseData.class);
        call(creation(5, "invalid name"), 7, CreateTopicsResponseData.class);

        var created = call(creation(1, "counted"), 7, CreateTopicsResponseData.class);

        assertThat(created.topics().find("counted").errorCode()).isZero();
        assertThat(created.throttleTimeMs()).isZero();
    }

    @Test
    void theMutationRateAppliesToGrpcAndHttp() throws Exception {
        set(CALLER, MUTATIONS, 0.004);
        var stub = AdminServiceGrpc.newBlockingStub(channel());
        var request = CreateTopicsRequest.newBuilder();
        request.addTopicsBuilder().setName("grpc-1");
        request.addTopicsBuilder().setName("grpc-2");
        assertThat(stub.createTopics(request.build()).getResultsList()).noneMatch(result -> result.hasError());
        request.addTopicsBuilder().setName("grpc-3");

        assertThatThrownBy(() -> stub.createTopics(request.build()))
                .hasMessageContainingAll("RESOURCE_EXHAUSTED", "controller_mutation_rate=0.004");
        var response = http(HttpClient.newHttpClient(), "DELETE", "/v1/topics/grpc-1");
        assertThat(response.statusCode()).isEqualTo(429);
        assertThat(response.headers().firstValue("Retry-After")).isPresent();
    }

    @Test
    void requestTimeThrottlesKafkaClientsForAtMostASecond() throws Exception {
        set(CALLER, REQUESTS, 1e-6);
        try (KafkaSocket kafka = NODE.connect(1)) {
            long startNanos = System.nanoTime();
            var first = kafka.call(new MetadataRequestData(), 12, MetadataResponseData.class);
            kafka.call(new MetadataRequestData(), 0, MetadataResponseData.class);

            assertThat(first.throttleTimeMs()).isEqualTo(1_000);
            assertThat(System.nanoTime() - startNanos).isGreaterThan(TimeUnit.SECONDS.toNanos(1));
        }
    }

    @Test
    void requestTimeDelaysGrpcCalls() throws Exception {
        set(CALLER, REQUESTS, 2e-6);
        var stub = MetadataServiceGrpc.newBlockingStub(channel());
        var unused = stub.describe(MetadataServiceDescribeRequest.getDefaultInstance());
        long startNanos = System.nanoTime();

        unused = stub.describe(MetadataServiceDescribeRequest.getDefaultInstance());

        assertThat(System.nanoTime() - startNanos).isGreaterThan(TimeUnit.SECONDS.toNanos(1));
    }

    @Test
    void requestTimeRefusesHttpRequestsButNotHealthChecks() throws Exception {
        set(CALLER, REQUESTS, 3e-6);
        HttpClient client = HttpClient.newHttpClient();
        assertThat(http(client, "GET", "/v1/topics").statusCode()).isEqualTo(200);

        var response = http(client, "GET", "/v1/topics");

        assertThat(response.statusCode()).isEqualTo(429);
        assertThat(response.body()).contains(REQUESTS);
        assertThat(http(client, "GET", "/metrics").statusCode()).isEqualTo(200);
    }

    @Test
    void connectionsBeyondTheRateAreRefused() throws Exception {
        set(entity(IP, null), CONNECTIONS, 1.0);

        Await.until("a gRPC call names the quota", Await.LONG, () -> {
            connectOften();
            var stub = MetadataServiceGrpc.newBlockingStub(channel());
            return String.valueOf(catchThrowable(() -> {
                        var unused = stub.describe(MetadataServiceDescribeRequest.getDefaultInstance());
                    }))
                    .contains("connection_creation_rate=1");
        });
        Await.until("a Kafka connection is closed", Await.LONG, () -> {
            connectOften();
            return catchThrowable(() -> call(new ApiVersionsRequestData(), 0, ApiMessage.class)) != null;
        });
        Await.until("an HTTP request names the quota", Await.LONG, () -> {
            connectOften();
            return http(HttpClient.newHttpClient(), "GET", "/v1/topics").body().contains("connection_creation_rate=1");
        });
    }

    @Test
    void aConnectionRateCanBeRemovedFromTheBrokersOwnHost() throws Exception {
        set(entity(IP, null), CONNECTIONS, 1.0);
        var removal = AlterClientQuotasRequest.newBuilder();
        removal.addQuotasBuilder().setIp("<default>").setKey(CONNECTIONS);
        Await.until("connections are refused", Await.LONG, () -> {
            connectOften();
            return catchThrowable(() -> call(new ApiVersionsRequestData(), 0, ApiMessage.class)) != null;
        });
        connectOften();

        var unused = SecurityServiceGrpc.newBlockingStub(channel()).alterClientQuotas(removal.build());

        assertThat(describe()).isEmpty();
    }

    private static void connectOften() {
        for (int i = 0; i < 15; i++) {
            assertThat(catchThrowable(() -> NODE.connect(1).close())).isNull();
        }
    }

    private ManagedChannel channel() {
        channels.add(
                ManagedChannelBuilder.forTarget(NODE.address(1)).usePlaintext().build());
        return channels.get(channels.size() - 1);
    }

    private static HttpResponse<String> http(HttpClient client, String method, String path) {
        var request = HttpRequest.newBuilder(
                        URI.create("http://" + NODE.layout().http(1) + path))
                .method(method, HttpRequest.BodyPublishers.noBody());
        return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    private static String configs(String arguments) {
        Command command = Command.run(("configs --bootstrap-server " + NODE.address(1) + " " + arguments).split(" "));
        assertThat(command.code()).as(command.output()).isZero();
        return command.output();
    }

    private static <R extends ApiMessage> R call(ApiMessage request, int version, Class<R> type) throws IOException {
        try (KafkaSocket kafka = NODE.connect(1)) {
            return kafka.call(request, version, type);
        }
    }

    private static CreateTopicsRequestData creation(int partitions, String... names) {
        var request = new CreateTopicsRequestData();
        Stream.of(names)
                .map(name -> new CreatableTopic().setName(name).setNumPartitions(partitions))
                .forEach(topic -> request.topics().add(topic.setReplicationFactor((short) 1)));
        return request;
    }

    private static ClientQuotaEntity entity(String type, @Nullable String name) {
        return new ClientQuotaEntity(Collections.singletonMap(type, name));
    }

    private void set(ClientQuotaEntity entity, String key, @Nullable Double value) throws Exception {
        var change = new ClientQuotaAlteration(entity, List.of(new ClientQuotaAlteration.Op(key, value)));
        admin.alterClientQuotas(List.of(change)).all().get();
    }

    private Map<ClientQuotaEntity, Map<String, Double>> describe(ClientQuotaFilterComponent... components)
            throws Exception {
        return admin.describeClientQuotas(ClientQuotaFilter.contains(List.of(components)))
                .entities()
                .get();
    }
}
