package io.flotilla.conformance;

import static io.flotilla.system.support.TransactionalRequests.errors;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.TransactionalRequests;
import io.flotilla.testkit.internal.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Each of Kafka's transaction requests needs every ACL that it needs in Kafka, and no other. */
class KafkaTransactionAclTest {
    @RegisterExtension
    static final InProcessCluster NODE = InProcessCluster.ofNodes(
            1,
            Map.of(
                    "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "allow.everyone.if.no.acl.found", "true",
                    "transaction.state.log.num.partitions", "1"));

    private static final String CALLER = "User:ANONYMOUS";
    private static final Need WRITE_ID = new Need(ResourceType.TRANSACTIONAL_ID, AclOperation.WRITE);
    private static final Need DESCRIBE_ID = new Need(ResourceType.TRANSACTIONAL_ID, AclOperation.DESCRIBE);
    private static final Need WRITE_TOPIC = new Need(ResourceType.TOPIC, AclOperation.WRITE);
    private static final Need READ_TOPIC = new Need(ResourceType.TOPIC, AclOperation.READ);
    private static final Need DESCRIBE_TOPIC = new Need(ResourceType.TOPIC, AclOperation.DESCRIBE);
    private static final Need READ_GROUP = new Need(ResourceType.GROUP, AclOperation.READ);

    /** The name of the transactional id, the topic and the group. */
    private final String name = "secret-" + UUID.randomUUID();

    private Admin admin;
    private KafkaSocket socket;
    private TransactionalRequests producer;

    private record Need(ResourceType type, AclOperation operation) {}

    @BeforeEach
    void initAProducerAndRevokeItsAccess() throws Exception {
        admin = Admin.create(Map.of("bootstrap.servers", NODE.address(1)));
        socket = NODE.connect(1);
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 1))).all().get();
        call(TransactionalRequests.of(name).findCoordinator(), 4);
        call(KafkaRequests.findCoordinator(name, 4), 4);
        var response =
                (InitProducerIdResponseData) call(TransactionalRequests.of(name).init(600_000), 5);
        producer = new TransactionalRequests(name, response.producerId(), response.producerEpoch());
        // Once a resource has an ACL, it is closed to everyone else.
        admin.createAcls(acls("User:other", List.of(WRITE_ID, WRITE_TOPIC, READ_GROUP)))
                .all()
                .get();
    }

    @AfterEach
    void close() throws Exception {
        socket.close();
        admin.close();
    }

    @Test
    void requestsOfAProducerBeforeKip890() throws Exception {
        assertNeeds(producer.findCoordinator(), 4, DESCRIBE_ID);
        assertNeeds(producer.addPartitions(name), 3, WRITE_ID, WRITE_TOPIC);
        assertNeeds(producer.produce(name, Uuid.ZERO_UUID, 0, "v"), 11, WRITE_ID, WRITE_TOPIC);
        assertNeeds(producer.addOffsets(name), 4, WRITE_ID, READ_GROUP);
        assertNeeds(producer.commitOffset(name, name, 1), 4, WRITE_ID, READ_GROUP, READ_TOPIC);
        assertNeeds(producer.end(true), 4, WRITE_ID);
        assertNeeds(producer.init(600_000), 5, WRITE_ID);
    }

    @Test
    void requestsOfAProducerWithKip890() throws Exception {
        assertNeeds(producer.produce(name, Uuid.ZERO_UUID, 0, "v"), 12, WRITE_ID, WRITE_TOPIC);
        assertNeeds(producer.commitOffset(name, name, 1), 5, WRITE_ID, READ_GROUP, READ_TOPIC);
        assertNeeds(producer.end(true), 5, WRITE_ID);
    }

    @Test
    void adminRequestsHideIdsAndTopicsThatTheCallerMayNotDescribe() throws Exception {
        grantOnly(List.of(WRITE_ID, WRITE_TOPIC));
        call(producer.addPartitions(name), 3);

        assertNeeds(TransactionalRequests.describeProducers(name, 0), 0, READ_TOPIC);
        assertThat(call(new ListTransactionsRequestData(), 2).toString()).doesNotContain(name);
        assertNeeds(producer.describe(), 0, DESCRIBE_ID);
        assertThat(call(new ListTransactionsRequestData(), 2).toString()).contains(name);
        assertThat(describe().topics()).isEmpty();
        grantOnly(List.of(DESCRIBE_ID, DESCRIBE_TOPIC));
        assertThat(describe().topics())
                .singleElement()
                .matches(topic -> topic.topic().equals(name));
    }

    /** The request fails and changes nothing if any ACL is missing or only allows DESCRIBE, and succeeds with all. */
    private void assertNeeds(ApiMessage request, int version, Need... needs) throws Exception {
        for (Need missing : needs) {
            String before = state();
            List<Need> granted = new ArrayList<>(List.of(needs));
            granted.add(new Need(missing.type(), AclOperation.DESCRIBE));
            granted.removeIf(missing::equals);
            grantOnly(granted);

            assertThat(errors(call(request, version)))
                    .as("%s without %s", request, missing)
                    .containsExactly(Errors.valueOf(missing.type() + "_AUTHORIZATION_FAILED"));
            assertThat(state()).isEqualTo(before);
        }
        grantOnly(List.of(needs));
        assertThat(errors(call(request, version))).as("%s", request).isEmpty();
    }

    /** The id's state once its markers are written. */
    private String state() throws Exception {
        grantOnly(List.of(DESCRIBE_ID, DESCRIBE_TOPIC));
        Await.until(
                "the markers are written",
                KafkaScript.TIMEOUT,
                () -> !describe().transactionState().startsWith("Prepare"));
        return describe().toString();
    }

    private DescribeTransactionsResponseData.TransactionState describe() {
        return ((DescribeTransactionsResponseData) call(producer.describe(), 0))
                .transactionStates()
                .get(0);
    }

    private void grantOnly(List<Need> needs) throws Exception {
        var own = new AccessControlEntryFilter(CALLER, null, AclOperation.ANY, AclPermissionType.ANY);
        admin.deleteAcls(List.of(new AclBindingFilter(ResourcePatternFilter.ANY, own)))
                .all()
                .get();
        admin.createAcls(acls(CALLER, needs)).all().get();
    }

    private List<AclBinding> acls(String principal, List<Need> needs) {
        return needs.stream()
                .map(need -> new AclBinding(
                        new ResourcePattern(need.type(), name, PatternType.LITERAL),
                        new AccessControlEntry(principal, "*", need.operation(), AclPermissionType.ALLOW)))
                .toList();
    }

    private ApiMessage call(ApiMessage request, int version) {
        return TransactionalRequests.call(socket, request, version, ApiMessage.class);
    }
}
