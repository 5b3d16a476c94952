package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterators;
import io.flotilla.client.Admin;
import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.security.ResourcePattern;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.testkit.internal.Await;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers whose files differ give the same answer about permissions, and follow the cluster without a restart. */
class ClusterPermissionsTest {
    private static final String AUTHORIZER = "authorizer.class.name";
    private static final String SUPER_USERS = "super.users";
    private static final String ALLOW = "allow.everyone.if.no.acl.found";
    private static final String RULES = "ssl.principal.mapping.rules";
    private static final String SHORT_NAMES = "RULE:^CN=(.*)$/$1/";
    private static final Map<String, String> ACLS =
            Map.of(AUTHORIZER, BrokerConfigKey.AUTHORIZER, SUPER_USERS, "User:CN=admin");

    private static CertificateAuthority ca;
    private static TlsClient admin;
    private static TlsClient alice;

    private final MutualTlsNodes nodes;

    @BeforeAll
    static void issueCertificates(@TempDir Path secrets) throws Exception {
        ca = new CertificateAuthority(secrets.resolve("ca"));
        admin = new TlsClient(ca.ca(), ca.issueClient("admin", 1));
        alice = new TlsClient(ca.ca(), ca.issueClient("alice", 1));
        ca.issueNode(1, "127.0.0.1", 1);
    }

    ClusterPermissionsTest(@TempDir Path folder) {
        nodes = new MutualTlsNodes(folder, ca);
    }

    @AfterEach
    void stopNodes() {
        nodes.close();
    }

    @Test
    void brokersThatOmitOrContradictTheKeysEnforceThoseOfTheCluster() throws Exception {
        nodes.start(1, ACLS);
        createTopic();
        nodes.start(2, Map.of());
        nodes.start(
                3,
                Map.of(
                        AUTHORIZER,
                        BrokerConfigKey.AUTHORIZER,
                        SUPER_USERS,
                        "User:alice;User:CN=alice;User:CN=admin",
                        "allow.everyone.if.no.acl.found",
                        "true",
                        RULES,
                        SHORT_NAMES));

        for (int id : List.of(1, 2, 3)) {
            assertAllowed(admin, id);
            assertDenied(alice, id);
        }
    }

    @Test
    void aBrokerEnforcesTheAuthorizerOfItsFileThoughTheFirstNodeLacksIt() throws Exception {
        nodes.start(1, Map.of());
        createTopic();
        nodes.start(2, ACLS);

        assertDenied(alice, 2);
        assertAllowed(admin, 2);
        assertThat(health(2)).contains("less safe than the files", AUTHORIZER);
        assertThat(alter(admin, 2, Map.of(AUTHORIZER, "")))
                .hasValueSatisfying(error -> assertThat(error.message()).contains("the files of brokers [2]"));

        nodes.start(1, ACLS);
        assertDenied(alice, 1);
        assertAllowed(admin, 1);
    }

    @Test
    void aPermissionThatADeadBrokersFileStillGrantsEndsAndTheNewSuperUserCanRemoveThatBroker() throws Exception {
        var open = Map.of(AUTHORIZER, BrokerConfigKey.AUTHORIZER, SUPER_USERS, "User:CN=alice", ALLOW, "true");
        nodes.start(1, open);
        nodes.start(2, open);
        nodes.stop(2);
        nodes.start(1, ACLS);
        assertDenied(alice, 1);

        try (var client = new Admin(admin.config(nodes.layout.client(1)))) {
            client.unregisterBroker(2);
        }
        assertDenied(alice, 1);
        assertAllowed(admin, 1);
    }

    @Test
    void aSuperUserWhoIsRemovedFromEveryFileIsDeniedDespiteAnEarlierDynamicDefault() throws Exception {
        nodes.start(1, Map.of(AUTHORIZER, BrokerConfigKey.AUTHORIZER, SUPER_USERS, "User:CN=admin;User:CN=alice"));
        assertThat(alter(admin, 1, Map.of(SUPER_USERS, "User:CN=admin;User:CN=alice;User:CN=bob")))
                .isEmpty();
        assertThat(health(1)).contains("less safe than the files", "--delete-config super.users");

        nodes.start(1, ACLS);

        assertDenied(alice, 1);
        assertThat(health(1)).doesNotContain(SUPER_USERS);
    }

    @Test
    void onlyAnEmptyAuthorizerInTheFilesTurnsAclsOff() throws Exception {
        nodes.start(1, ACLS);
        nodes.start(1, Map.of());
        assertDenied(alice, 1);
        assertAllowed(admin, 1);

        nodes.start(1, Map.of(AUTHORIZER, ""));
        assertThat(httpStatus(alice, 1)).isEqualTo(200);
        assertThat(health(1)).doesNotContain("less safe");
    }

    private String health(int id) {
        return admin.https(nodes.layout.http(id), "/v1/cluster/health", "").body();
    }

    @Test
    void aListenerKeepsTheRulesOfItsNamesakes() throws Exception {
        String prefixed = "listener.name.client." + RULES;
        nodes.start(
                1, Map.of(AUTHORIZER, BrokerConfigKey.AUTHORIZER, SUPER_USERS, "User:admin", prefixed, SHORT_NAMES));
        createTopic();
        nodes.start(2, Map.of(prefixed, "RULE:.*/admin/"));
        nodes.start(3, Map.of());

        for (int id : List.of(2, 3)) {
            assertAllowed(admin, id);
            assertDenied(alice, id);
        }
        assertThat(admin.https(nodes.layout.http(2), "/metrics", "").body())
                .contains("flotilla_config_drift{keys=\"" + prefixed + "\"} 1");
    }

    @Test
    void enablingAclsAppliesToOpenConnectionsAndStreams() throws Exception {
        nodes.start(1, Map.of());
        createTopic();
        ManagedChannel channel = alice.channel(nodes.layout.client(1));
        try (Socket kafka = alice.socket(nodes.layout.client(1));
                var producer = new Producer(admin.config(nodes.layout.client(1)))) {
            producer.send(ProducerRecord.of("orders", "key", "open")).get();
            var stream = StreamServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(60, TimeUnit.SECONDS)
                    .read(ReadRequest.newBuilder().setTopic("orders").build());
            var first = Iterators.find(stream, response -> response.getRecordsCount() > 0);
            assertThat(first.toString()).contains("open");
            assertThat(kafkaError(kafka)).isEqualTo(Errors.NONE);

            assertThat(alter(admin, 1, ACLS)).isEmpty();
            producer.send(ProducerRecord.of("orders", "key", "secret")).get();

            assertThatThrownBy(() -> stream.forEachRemaining(
                            response -> assertThat(response.toString()).doesNotContain("secret")))
                    .hasMessageStartingWith("PERMISSION_DENIED");
            assertThat(kafkaError(kafka)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
            assertDenied(alice, 1);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void newRulesEndTheSessionsWhosePrincipalTheyChange() throws Exception {
        nodes.start(1, Map.of(AUTHORIZER, BrokerConfigKey.AUTHORIZER, SUPER_USERS, "User:CN=admin;User:CN=alice"));
        try (Socket renamed = alice.socket(nodes.layout.client(1));
                Socket same = admin.socket(nodes.layout.client(1))) {
            assertThat(List.of(kafkaError(renamed), kafkaError(same))).containsOnly(Errors.NONE);

            assertThat(alter(admin, 1, Map.of(RULES, "RULE:^CN=alice$/guest/,DEFAULT")))
                    .isEmpty();

            assertThatThrownBy(() -> kafkaError(renamed)).isInstanceOf(IOException.class);
            assertThat(kafkaError(same)).isEqualTo(Errors.NONE);
            assertDenied(alice, 1);
        }
    }

    @Test
    void alterConfigsAloneChangesNoSecurityKey() throws Exception {
        nodes.start(1, ACLS);
        try (var client = new Admin(admin.config(nodes.layout.client(1)))) {
            var cluster = new ResourcePattern(Resource.Type.CLUSTER, false, Resource.CLUSTER.name());
            client.security()
                    .createAcls(List.of(new Acl(cluster, "User:CN=alice", "*", AclOperation.ALTER_CONFIGS, true)));
        }

        assertThat(alter(alice, 1, Map.of("num.partitions", "2"))).isEmpty();
        Map.of(SUPER_USERS, "User:CN=alice", AUTHORIZER, "", RULES, "RULE:.*/CN=admin/")
                .forEach((key, value) -> assertThat(alter(alice, 1, Map.of(key, value)))
                        .map(FlotillaError::code)
                        .contains(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
        assertDenied(alice, 1);
    }

    @Test
    void aChangeIsRefusedIfItIsInvalidOrLocksOutItsAuthor() throws Exception {
        nodes.start(1, Map.of());
        assertRefused(AUTHORIZER, BrokerConfigKey.AUTHORIZER, "would lock out User:CN=admin");
        assertThat(alter(admin, 1, ACLS)).isEmpty();

        assertRefused(SUPER_USERS, "User:CN=alice", "would lock out User:CN=admin");
        assertRefused(RULES, SHORT_NAMES, "would lock out User:CN=admin");
        assertRefused(RULES, "RULE:^CN=alice$/alice/", "would lock out User:CN=admin");
        assertRefused(RULES, "RULE:(/x/,DEFAULT", "Unclosed group");
        assertRefused("sasl.kerberos.principal.to.local.rules", "nonsense", "must be a list of RULE:");
        assertAllowed(admin, 1);

        assertThat(alter(admin, 1, Map.of(RULES, SHORT_NAMES, SUPER_USERS, "User:admin")))
                .isEmpty();
        assertAllowed(admin, 1);
    }

    @Test
    void kafkasNonIncrementalAlterConfigsDoesNotTurnAclsOff() throws Exception {
        nodes.start(1, Map.of());
        assertThat(alter(admin, 1, ACLS)).isEmpty();
        var request = new AlterConfigsRequestData();
        request.resources()
                .add(new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(org.apache.kafka.common.config.ConfigResource.Type.BROKER.id())
                        .setResourceName(""));

        try (Socket socket = admin.socket(nodes.layout.client(1))) {
            var response = (AlterConfigsResponseData) TlsClient.call(socket, request, (short) 1);
            assertThat(response.responses().get(0).errorCode()).isZero();
        }

        assertDenied(alice, 1);
    }

    @Test
    void anOverrideOfSuperUsersAppliesToItsNodeAndIsAudited() throws Exception {
        nodes.start(1, ACLS);
        createTopic();
        nodes.start(2, Map.of(), Map.of(SUPER_USERS, "User:CN=alice"));

        assertDenied(alice, 1);
        assertAllowed(alice, 2);
        assertAllowed(admin, 2);
        assertThat(alice.https(nodes.layout.http(2), "/metrics", "").body())
                .contains("flotilla_config_drift{keys=\"super.users\"} 1");

        assertThat(alice.https(nodes.layout.http(2), "/v1/cluster/health", "").body())
                .contains("node 2 runs with --override");

        assertThat(alter(alice, 2, Map.of(SUPER_USERS, "User:CN=alice"))).isEmpty();
        Await.until("broker 1 follows", TlsClient.TIMEOUT, () -> httpStatus(alice, 1) == 200);
        assertDenied(admin, 1);
        assertThat(nodes.log())
                .contains("event=override key=super.users value=\"User:CN=alice\"")
                .contains("event=change principal=\"User:CN=alice\"")
                .contains("event=setting key=super.users old=\"User:CN=admin\" new=\"User:CN=alice\"");
    }

    @Test
    void aWeakerListenerStaysClosedAndItsBrokerFenced() throws Exception {
        nodes.start(1, Map.of());
        createTopic();
        nodes.launch(2, Map.of("ssl.client.auth", "none"), Map.of());
        var anonymous = new TlsClient(ca.ca(), null);
        String reason = "listener CLIENT of broker 2 is closed: it lacks the authentication";

        Await.until(
                "the broker says why",
                TlsClient.TIMEOUT,
                () -> anonymous
                        .https(nodes.layout.http(2), "/health/ready", "")
                        .body()
                        .contains(reason));

        assertThat(httpStatus(anonymous, 2)).isEqualTo(503);
        assertThat(anonymous.https(nodes.layout.http(2), "/v1/topics", "").body())
                .contains("listener HTTP of broker 2 is closed");
        assertThatThrownBy(() -> kafkaError(anonymous, 2)).isInstanceOf(IOException.class);
        ManagedChannel channel = anonymous.channel(nodes.layout.client(2));
        assertThatThrownBy(() -> StreamServiceGrpc.newBlockingStub(channel)
                        .read(ReadRequest.newBuilder().setTopic("orders").build())
                        .next())
                .hasMessageContaining(reason);
        channel.shutdownNow();
        assertThat(nodes.log())
                .contains("listener CLIENT of broker 2 is closed, because it lacks the authentication")
                .doesNotContain("unfencing broker 2");

        nodes.start(2, Map.of("ssl.client.auth", "none", "security.migration.phase", "switch"));
        assertThat(httpStatus(anonymous, 2)).isEqualTo(200);
    }

    @Test
    void aWeakBrokerThatStartsFirstIsClosedAndFencedWhenTheNextOneJoins() throws Exception {
        var anonymous = new TlsClient(ca.ca(), null);
        nodes.start(1, Map.of("ssl.client.auth", "none"));
        assertThat(httpStatus(anonymous, 1)).isEqualTo(200);

        nodes.start(2, Map.of());

        Await.until("broker 1 closes", TlsClient.TIMEOUT, () -> httpStatus(anonymous, 1) == 503);
        try (var client = new Admin(admin.config(nodes.layout.client(2)))) {
            Await.until(
                    "broker 1 is fenced",
                    TlsClient.TIMEOUT,
                    () -> client.describeCluster().brokers().stream()
                            .anyMatch(broker -> broker.id() == 1 && broker.fenced()));
        }
    }

    private void createTopic() {
        try (var client = new Admin(admin.config(nodes.layout.client(1)))) {
            assertThat(client.createTopics(List.of(new NewTopic("orders", 1, 1)))
                            .get(0)
                            .error())
                    .isEmpty();
        }
    }

    private Optional<FlotillaError> alter(TlsClient author, int id, Map<String, String> values) {
        List<ConfigChange> changes = values.entrySet().stream()
                .map(value -> ConfigChange.set(value.getKey(), value.getValue()))
                .toList();
        try (var client = new Admin(author.config(nodes.layout.client(id)))) {
            return client.alterConfigs(Map.of(ConfigResource.allBrokers(), changes))
                    .get(0)
                    .error();
        }
    }

    private void assertRefused(String key, String value, String reason) {
        assertThat(alter(admin, 1, Map.of(key, value))).hasValueSatisfying(error -> {
            assertThat(error.code()).isEqualTo(ErrorCode.INVALID_CONFIG);
            assertThat(error.message()).contains(reason);
        });
    }

    private void assertAllowed(TlsClient client, int id) throws IOException {
        assertThat(httpStatus(client, id)).as("HTTP of broker %d", id).isEqualTo(200);
        assertThat(kafkaError(client, id)).isEqualTo(Errors.NONE);
        describeUsers(client, id);
    }

    private void assertDenied(TlsClient client, int id) throws IOException {
        assertThat(httpStatus(client, id)).as("HTTP of broker %d", id).isEqualTo(403);
        assertThat(kafkaError(client, id)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
        assertThatThrownBy(() -> describeUsers(client, id))
                .isInstanceOf(FlotillaException.class)
                .hasMessageContaining("is not allowed");
    }

    private int httpStatus(TlsClient client, int id) {
        return client.https(nodes.layout.http(id), "/metrics", "").status();
    }

    private void describeUsers(TlsClient client, int id) {
        try (var grpc = new Admin(client.config(nodes.layout.client(id)))) {
            assertThat(grpc.security().describeUsers()).isEmpty();
        }
    }

    private Errors kafkaError(TlsClient client, int id) throws IOException {
        try (Socket socket = client.socket(nodes.layout.client(id))) {
            return kafkaError(socket);
        }
    }

    private static Errors kafkaError(Socket socket) throws IOException {
        var response = TlsClient.call(socket, new DescribeUserScramCredentialsRequestData(), (short) 0);
        return Errors.forCode(((DescribeUserScramCredentialsResponseData) response).errorCode());
    }
}
