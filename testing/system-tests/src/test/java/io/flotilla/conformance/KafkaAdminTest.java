package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.security.AclFilter;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.SecurityServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Admin requests that need ACLs or several brokers, or whose results are specific to Flotilla. */
class KafkaAdminTest {
    @RegisterExtension
    static final InProcessCluster NODES = InProcessCluster.ofNodes(
            3,
            Map.of(
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users", "User:ANONYMOUS"));

    private static Admin admin;

    @BeforeAll
    static void connectAndStopBrokerThree() {
        NODES.node(3).shutDown();
        Await.until("broker 3 is fenced", KafkaScript.TIMEOUT, () -> {
            try (var probe = Admin.create(Map.of("bootstrap.servers", NODES.address(1)))) {
                return probe.describeCluster()
                                .nodes()
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .size()
                        == 2;
            }
        });
        admin = Admin.create(Map.of("bootstrap.servers", NODES.address(1)));
    }

    @AfterAll
    static void disconnect() {
        admin.close();
    }

    @Test
    void aStoppedBrokerIsListedOnlyIfFencedBrokersAreRequested() throws Exception {
        var nodes = admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                .nodes()
                .get();

        assertThat(nodes).filteredOn(Node::isFenced).extracting(Node::id).containsExactly(3);
        assertThat(nodes).hasSize(3);
    }

    @Test
    void cordonedLogDirsAreReportedAndLowerTheDefaultReplicationFactor() throws Exception {
        assertThat(defaultReplicationFactor()).isEqualTo("3");
        var cordon = new AlterConfigOp(new ConfigEntry("cordoned.log.dirs", "*"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, "2"), List.of(cordon)))
                .all()
                .get();

        var dirs = admin.describeLogDirs(List.of(1, 2)).allDescriptions().get();

        assertThat(dirs.get(1).values())
                .extracting(LogDirDescription::isCordoned)
                .containsOnly(false);
        assertThat(dirs.get(2).values())
                .extracting(LogDirDescription::isCordoned)
                .containsOnly(true);
        assertThat(defaultReplicationFactor()).isEqualTo("2");
    }

    @Test
    void reassignmentThatChangesTheReplicationFactorIsRejectedIfDisallowed() throws Exception {
        admin.createTopics(List.of(new NewTopic("single", Map.of(0, List.of(1)))))
                .all()
                .get();
        var move = Map.of(new TopicPartition("single", 0), Optional.of(new NewPartitionReassignment(List.of(1, 3))));
        var options = new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false);

        assertThatThrownBy(() ->
                        admin.alterPartitionReassignments(move, options).all().get())
                .hasCauseInstanceOf(InvalidReplicationFactorException.class)
                .hasMessageContaining("from 1 to 2");
    }

    @Test
    void theFeatureLevelIsAFinalizedFeature() throws Exception {
        var features = admin.describeFeatures().featureMetadata().get().finalizedFeatures();

        assertThat((int) features.get("flotilla.version").maxVersionLevel()).isEqualTo(FeatureRange.CURRENT.max());
    }

    @Test
    void kafkaClientsManageOverAThousandAclsIncludingTransactionalIdAcls() throws Exception {
        List<AclBinding> acls = IntStream.range(0, 1_001)
                .mapToObj(i -> new AclBinding(
                        new ResourcePattern(
                                i == 0 ? ResourceType.TOPIC : ResourceType.TRANSACTIONAL_ID,
                                "name",
                                PatternType.LITERAL),
                        new AccessControlEntry("User:" + i, "*", AclOperation.WRITE, AclPermissionType.ALLOW)))
                .toList();

        admin.createAcls(acls).all().get();

        assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactlyInAnyOrderElementsOf(acls);
        assertThat(NODES.admin().security().describeAcls(AclFilter.ANY)).hasSameSizeAs(acls);
        assertThat(aclsOfAReleasedGrpcClient())
                .as("released gRPC clients fail on an unknown resource type")
                .hasSize(1);
        assertThat(admin.deleteAcls(acls.stream().map(AclBinding::toFilter).toList())
                        .all()
                        .get())
                .hasSameSizeAs(acls);
    }

    @Test
    void kafkaClientsManageAclsOfDelegationTokensUsersAndTwoPhaseCommit() throws Exception {
        List<AclBinding> acls = List.of(
                allow(ResourceType.DELEGATION_TOKEN, "token", AclOperation.DESCRIBE),
                allow(ResourceType.USER, "User:owner", AclOperation.CREATE_TOKENS),
                allow(ResourceType.USER, "User:owner", AclOperation.DESCRIBE_TOKENS),
                allow(ResourceType.TRANSACTIONAL_ID, "tx", AclOperation.TWO_PHASE_COMMIT),
                allow(ResourceType.CLUSTER, "kafka-cluster", AclOperation.CREATE_TOKENS));

        admin.createAcls(acls).all().get();

        assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactlyInAnyOrderElementsOf(acls);
        assertThat(aclsOfAReleasedGrpcClient()).isEmpty();
        assertThat(admin.deleteAcls(acls.stream().map(AclBinding::toFilter).toList())
                        .all()
                        .get())
                .containsExactlyInAnyOrderElementsOf(acls);
    }

    /** Describes all ACLs without include_transactional_ids. */
    private static List<?> aclsOfAReleasedGrpcClient() {
        ManagedChannel channel = Grpc.newChannelBuilder(NODES.address(1), InsecureChannelCredentials.create())
                .build();
        try {
            return SecurityServiceGrpc.newBlockingStub(channel)
                    .describeAcls(DescribeAclsRequest.getDefaultInstance())
                    .getAclsList();
        } finally {
            channel.shutdownNow();
        }
    }

    private static AclBinding allow(ResourceType type, String name, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:a", "*", operation, AclPermissionType.ALLOW));
    }

    private static String defaultReplicationFactor() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        return admin.describeConfigs(List.of(broker))
                .all()
                .get()
                .get(broker)
                .get("default.replication.factor")
                .value();
    }
}
