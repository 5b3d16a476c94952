package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclFilter;
import io.flotilla.proto.v1.AclBinding;
import io.flotilla.proto.v1.DeleteAclsRequest;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.flotilla.system.support.Command;
import io.flotilla.system.support.InProcessCluster;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The host of an ACL can be a range of addresses (KIP-1276). */
class AclHostRangesTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found",
                    "true",
                    "http.api.enable",
                    "true"));

    private final Admin kafka = Admin.create(Map.of("bootstrap.servers", NODE.address(1)));

    @AfterEach
    void deleteAcls() throws Exception {
        try (kafka) {
            kafka.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
        }
    }

    @Test
    void rangesApplyToEveryProtocol() throws Exception {
        List.of("near", "far", "denied").forEach(topic -> NODE.createTopic(new NewTopic(topic, 1, 1)));
        add("near", "127.0.0.0/8", AclPermissionType.ALLOW);
        add("far", "192.0.2.0/24", AclPermissionType.ALLOW);
        add("far", "::/0", AclPermissionType.ALLOW);
        add("denied", "*", AclPermissionType.ALLOW);
        add("denied", "127.0.0.0/25", AclPermissionType.DENY);

        assertThat(kafka.listTopics().names().get()).containsExactly("near");
        assertThat(NODE.admin().listTopics()).containsExactly("near");
        assertThat(get("/v1/topics")).contains("near").doesNotContain("far", "denied");
        assertThat(get("/v1/acls")).contains("192.0.2.0/24");
        assertThat(kafka.describeAcls(AclBindingFilter.ANY).values().get()).hasSize(5);
        assertThatThrownBy(() -> add("far", "192.0.2.0/33", AclPermissionType.ALLOW))
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.256", "0:0:0:0:0:ffff:7f00:1"})
    void aHostThatNoClientHasIsRejectedByEveryProtocol(String host) throws Exception {
        var valid = binding("t", "0:0:0:0:0:0:0:1", AclPermissionType.DENY);
        var invalid = binding("t", host, AclPermissionType.DENY);
        var results = kafka.createAcls(List.of(valid, invalid)).values();
        String deny = " --topic t --deny-principal User:a --deny-host " + host;

        results.get(valid).get();
        assertThatThrownBy(results.get(invalid)::get).hasCauseInstanceOf(InvalidRequestException.class);
        assertThat(Command.run(("acls --add --bootstrap-server " + NODE.address(1) + deny).split(" "))
                        .output())
                .contains("INVALID_REQUEST", host);
        assertThat(acls("--list")).doesNotContain(host);
        assertThat(acls("--remove --force" + deny)).contains("removed 0 ACLs");
    }

    @Test
    void theCommandAddsListsAndRemovesARange() {
        String acl = " --topic t --allow-principal User:a --allow-host 2001:db8::/32 --operation Read";
        acls("--add" + acl);
        assertThat(acls("--list")).contains("2001:db8::/32");

        assertThat(acls("--remove --force" + acl)).contains("2001:db8::/32");
        assertThat(acls("--list")).doesNotContain("2001:db8::/32");
    }

    @Test
    void olderGrpcClientsDeleteRangesButGetNoneToParse() throws Exception {
        add("t", "192.0.2.0/24", AclPermissionType.ALLOW);
        assertThat(NODE.admin().security().describeAcls(AclFilter.ANY))
                .extracting(Acl::host)
                .containsExactly("192.0.2.0/24");
        ManagedChannel channel =
                ManagedChannelBuilder.forTarget(NODE.address(1)).usePlaintext().build();
        try {
            var stub = SecurityServiceGrpc.newBlockingStub(channel);
            var deletion = DeleteAclsRequest.newBuilder().addFilters(AclBinding.getDefaultInstance());

            assertThat(stub.describeAcls(DescribeAclsRequest.getDefaultInstance())
                            .getAclsList())
                    .isEmpty();
            assertThat(stub.deleteAcls(deletion.build()).getAclsList()).isEmpty();
            assertThat(NODE.admin().security().describeAcls(AclFilter.ANY)).isEmpty();
        } finally {
            channel.shutdownNow();
        }
    }

    private void add(String topic, String host, AclPermissionType permission) throws Exception {
        kafka.createAcls(List.of(binding(topic, host, permission))).all().get();
    }

    private static org.apache.kafka.common.acl.AclBinding binding(
            String topic, String host, AclPermissionType permission) {
        return new org.apache.kafka.common.acl.AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:*", host, AclOperation.ALL, permission));
    }

    private static String acls(String arguments) {
        Command command = Command.run(("acls --bootstrap-server " + NODE.address(1) + " " + arguments).split(" "));
        assertThat(command.code()).as(command.output()).isZero();
        return command.output();
    }

    private static String get(String path) throws Exception {
        var request =
                HttpRequest.newBuilder(URI.create("http://" + NODE.layout().http(1) + path));
        return HttpClient.newHttpClient()
                .send(request.build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
