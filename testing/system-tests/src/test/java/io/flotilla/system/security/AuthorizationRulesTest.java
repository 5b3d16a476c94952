package io.flotilla.system.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.broker.coordinator.share.core.Receipt;
import io.flotilla.client.TopicPartition;
import io.flotilla.kafka.protocol.SupportedApi;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.security.Acl;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.SystemClock;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.CreateQueueRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.QueuesServiceGrpc;
import io.flotilla.proto.v1.SchemaServiceGrpc;
import io.flotilla.proto.v1.ShareGroupsServiceGrpc;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.flotilla.server.config.HttpApiConfig;
import io.flotilla.server.http.api.HttpApi;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.Scrape;
import io.flotilla.testkit.internal.Await;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Calls every gRPC method, Kafka API and HTTP route without credentials, without ACLs, and with exactly the ACLs of its
 * rule. The test fails if a call has no rule.
 */
@Tag("process")
@Tag("ci")
class AuthorizationRulesTest {
    @RegisterExtension
    static final SecureCluster CLUSTER = new SecureCluster();

    /** The name of the topic, the group, the transactional id and the key. */
    private static final String NAME = "subject";

    private static final String SASL_USER = "sasl";
    private static final Pattern KAFKA_DENIAL = Pattern.compile("[eE]rrorCode=(29|30|31|53)\\b");

    /**
     * Each line lists the required ACLs, a colon, and the calls. With {@code shows=TEXT}, a call succeeds without the
     * ACLs but its response omits TEXT. A word after a call selects a variant of its request.
     */
    private static final Map<String, Rule> GRPC = table("""
            public: Health/Check, Health/Watch, ServerReflection/ServerReflectionInfo
            authenticated: AdminService/DescribeFeatures
            topic.DESCRIBE shows=subject: MetadataService/Describe all, MetadataService/Watch all
            group.DESCRIBE shows=subject: GroupsService/ListGroups
            topic.DESCRIBE: MetadataService/Describe, MetadataService/Watch, AdminService/ExplainPartition
            topic.DESCRIBE: LogService/ListOffsets, LogService/OffsetsForLeaderEpoch
            topic.WRITE: LogService/Produce, LogService/InitProducer, StreamService/CreateProducerToken
            topic.WRITE: StreamService/Publish, StreamService/PublishStream
            topic.READ: LogService/Fetch, StreamService/Read, AdminService/VerifyReplicas
            topic.CREATE: AdminService/CreateTopics
            topic.DELETE: AdminService/DeleteTopics, AdminService/DeleteRecords
            topic.ALTER: AdminService/CreatePartitions
            topic.DESCRIBE_CONFIGS: AdminService/DescribeConfigs
            topic.ALTER_CONFIGS: AdminService/AlterConfigs
            group.DESCRIBE_CONFIGS: AdminService/DescribeConfigs group
            group.ALTER_CONFIGS: AdminService/AlterConfigs group
            group.READ topic.READ: StreamService/Consume, GroupsService/CommitOffsets, GroupsService/ResetOffsets
            group.READ group.DELETE topic.READ: GroupsService/ResetOffsets delete
            group.READ topic.READ: StreamService/Receive, StreamService/ReceiveStream
            group.READ: StreamService/Acknowledge
            group.READ topic.DESCRIBE: GroupsService/Join
            group.DESCRIBE: GroupsService/FindCoordinators, GroupsService/DescribeGroups
            group.DESCRIBE topic.DESCRIBE: GroupsService/FetchOffsets
            group.DELETE: GroupsService/DeleteGroups, ShareGroupsService/DeleteShareGroup
            cluster.DESCRIBE shows=subject: ShareGroupsService/ListShareGroups
            group.DESCRIBE: ShareGroupsService/DescribeShareGroup
            group.READ topic.READ: ShareGroupsService/ResetShareGroupOffsets, ShareGroupsService/Redrive
            group.DELETE topic.READ: ShareGroupsService/DeleteShareGroupOffsets
            jobs.CREATE dlq.CREATE jobs.READ dlq.WRITE workers.READ redrivers.READ workers.ALTER_CONFIGS: \
            QueuesService/CreateQueue
            jobs.DELETE dlq.DELETE workers.DELETE redrivers.DELETE workers.ALTER_CONFIGS: QueuesService/DeleteQueue
            listed.DESCRIBE shows=listed: QueuesService/ListQueues
            jobs.DESCRIBE workers.DESCRIBE: QueuesService/DescribeQueue
            jobs.ALTER: QueuesService/AlterQueue
            jobs.READ workers.READ: QueuesService/PurgeQueue, QueuesService/CancelJob
            dlq.READ redrivers.READ: QueuesService/CancelJob letter
            jobs.WRITE dlq.READ redrivers.READ: QueuesService/RedriveQueue, QueuesService/RedriveDeadLetter
            id.WRITE: TransactionService/InitTransactions, TransactionService/EndTransaction
            id.WRITE topic.WRITE: StreamService/Transact, LogService/Produce transactional
            id.WRITE group.READ topic.READ: GroupsService/CommitOffsets transactional
            key.READ: KvService/Get, KvService/List, KvService/WatchKeys, KvService/DescribeStore
            key.WRITE: KvService/Put, KvService/Delete, KvService/GrantLease, KvService/Lock, KvService/Unlock
            key.READ key.WRITE: KvService/Txn, KvService/TxnBatch
            authenticated: KvService/KeepAlive, KvService/RevokeLease
            id.WRITE key.WRITE: TransactionService/InitTransactions locked
            topic.WRITE: SchemaService/RegisterSchema
            topic.ALTER_CONFIGS cluster.ALTER: SchemaService/RegisterSchema forced
            topic.ALTER_CONFIGS: SchemaService/DeleteSchemas, SchemaService/ConfigureSubject
            cluster.ALTER_CONFIGS: SchemaService/ConfigureSubject defaults
            topic.DESCRIBE: SchemaService/GetSchema, SchemaService/GetSchemaVersion, SchemaService/LookUpSchema
            topic.DESCRIBE: SchemaService/DescribeSubject, SchemaService/CheckCompatibility
            topic.DESCRIBE shows=subject-value: SchemaService/ListSubjects
            authenticated: SchemaService/DescribeSubject defaults
            id.DESCRIBE: TransactionService/DescribeTransaction
            id.DESCRIBE shows=subject: TransactionService/ListTransactions
            cluster.DESCRIBE: MetadataService/DescribeQuorum, AdminService/ListPartitionReassignments
            cluster.DESCRIBE: AdminService/DescribeLogDirs, SecurityService/DescribeAcls, SecurityService/DescribeUsers
            cluster.ALTER: AdminService/ElectLeaders, AdminService/AlterPartitionReassignments
            cluster.ALTER: AdminService/AlterReplicaLogDirs, AdminService/UpdateFeatures
            cluster.ALTER: AdminService/Rebalance, AdminService/UnregisterBroker, AdminService/AdoptRemoteStorage
            cluster.ALTER: AdminService/DescribeRemoteStorage, AdminService/ResumeExpiry
            cluster.ALTER: QuorumAdminService/AddController, QuorumAdminService/RemoveController
            cluster.ALTER: QuorumAdminService/TransferLeadership
            cluster.DESCRIBE: MirrorService/DescribeMirrors, ClusterHealthService/DescribeHealth
            cluster.DESCRIBE cluster.DESCRIBE_CONFIGS: ClusterHealthService/DescribeNode
            cluster.ALTER: MirrorService/CheckMirror, MirrorService/CreateMirror, MirrorService/AlterMirror
            cluster.ALTER: MirrorService/PromoteMirror, MirrorService/DeleteMirror
            cluster.ALTER topic.CREATE: RestoreService/BeginTopicRestore
            cluster.ALTER: RestoreService/RestoreBatches, RestoreService/RestoreGroup
            cluster.ALTER: RestoreService/CompleteTopicRestore
            cluster.DESCRIBE: TrashService/ListTrash
            cluster.ALTER topic.READ: TrashService/ReadTrash
            cluster.ALTER: TrashService/PurgeTrash, TrashService/ReleaseTrash
            cluster.ALTER: SecurityService/CreateAcls, SecurityService/DeleteAcls, SecurityService/AlterUsers
            cluster.DESCRIBE_CONFIGS: SecurityService/DescribeClientQuotas, AdminService/DescribeConfigs broker
            cluster.ALTER_CONFIGS: SecurityService/AlterClientQuotas, AdminService/AlterConfigs broker
            """);

    private static final Map<String, Rule> KAFKA = table("""
            public: API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE
            authenticated: DESCRIBE_CLUSTER, CREATE_DELEGATION_TOKEN
            authenticated: RENEW_DELEGATION_TOKEN, EXPIRE_DELEGATION_TOKEN, DESCRIBE_DELEGATION_TOKEN
            authenticated: STREAMS_GROUP_HEARTBEAT, STREAMS_GROUP_DESCRIBE
            topic.DESCRIBE shows=subject: METADATA all, DESCRIBE_TOPIC_PARTITIONS all
            group.DESCRIBE shows=subject: LIST_GROUPS
            topic.DESCRIBE: METADATA, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH, DESCRIBE_TOPIC_PARTITIONS
            topic.WRITE: PRODUCE, INIT_PRODUCER_ID
            topic.READ: FETCH, DESCRIBE_PRODUCERS
            topic.CREATE: CREATE_TOPICS
            topic.DELETE: DELETE_TOPICS, DELETE_RECORDS
            topic.ALTER: CREATE_PARTITIONS
            topic.DESCRIBE_CONFIGS: DESCRIBE_CONFIGS
            topic.ALTER_CONFIGS: ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS
            group.DESCRIBE_CONFIGS: DESCRIBE_CONFIGS group
            group.ALTER_CONFIGS: ALTER_CONFIGS group, INCREMENTAL_ALTER_CONFIGS group
            group.READ: SYNC_GROUP, HEARTBEAT, LEAVE_GROUP
            group.READ topic.DESCRIBE: JOIN_GROUP, CONSUMER_GROUP_HEARTBEAT, SHARE_GROUP_HEARTBEAT
            group.READ topic.READ: OFFSET_COMMIT, SHARE_FETCH
            group.READ: SHARE_ACKNOWLEDGE
            group.DESCRIBE: FIND_COORDINATOR, DESCRIBE_GROUPS, CONSUMER_GROUP_DESCRIBE, SHARE_GROUP_DESCRIBE
            group.DESCRIBE topic.DESCRIBE: OFFSET_FETCH
            group.DELETE: DELETE_GROUPS
            group.DELETE topic.READ: OFFSET_DELETE, DELETE_SHARE_GROUP_OFFSETS
            group.DESCRIBE topic.DESCRIBE: DESCRIBE_SHARE_GROUP_OFFSETS
            group.READ topic.READ: ALTER_SHARE_GROUP_OFFSETS
            id.WRITE: END_TXN
            id.WRITE topic.WRITE: ADD_PARTITIONS_TO_TXN
            id.WRITE group.READ: ADD_OFFSETS_TO_TXN
            id.WRITE group.READ topic.READ: TXN_OFFSET_COMMIT
            id.DESCRIBE: DESCRIBE_TRANSACTIONS
            id.DESCRIBE shows=subject: LIST_TRANSACTIONS
            cluster.DESCRIBE: DESCRIBE_QUORUM, LIST_PARTITION_REASSIGNMENTS, DESCRIBE_LOG_DIRS, DESCRIBE_ACLS
            cluster.DESCRIBE: DESCRIBE_USER_SCRAM_CREDENTIALS
            cluster.ALTER: ELECT_LEADERS, ALTER_PARTITION_REASSIGNMENTS, ALTER_REPLICA_LOG_DIRS, UNREGISTER_BROKER
            cluster.ALTER: WRITE_TXN_MARKERS, UPDATE_FEATURES, ADD_RAFT_VOTER, REMOVE_RAFT_VOTER, UNREGISTER_CONTROLLER
            cluster.ALTER: CREATE_ACLS, DELETE_ACLS, ALTER_USER_SCRAM_CREDENTIALS
            cluster.DESCRIBE_CONFIGS: DESCRIBE_CLIENT_QUOTAS, DESCRIBE_CONFIGS broker, LIST_CONFIG_RESOURCES
            cluster.ALTER_CONFIGS: ALTER_CLIENT_QUOTAS, ALTER_CONFIGS broker, INCREMENTAL_ALTER_CONFIGS broker
            """);

    private static final Map<String, Rule> HTTP = table("""
            public: GET /health/caught-up
            public: GET /health/live, GET /health/ready, GET /health/safe-to-stop, GET /, GET /console/{file}
            authenticated: GET /v1/openapi.yaml, GET /v1/cluster, GET /v1/principal
            topic.ALTER: POST /v1/topics/{topic}/partitions
            topic.ALTER_CONFIGS: POST /v1/topics/{topic}/configs
            topic.ALTER_CONFIGS: POST /v1/topics/{topic}/cost
            topic.DESCRIBE_CONFIGS: GET /v1/topics/{topic}/deletion
            cluster.DESCRIBE: GET /v1/trash
            jobs.ALTER_CONFIGS: POST /v1/queues/{queue}/cost
            topic.READ: GET /v1/topics/{topic}/newest, GET /v1/topics/{topic}/oldest
            topic.DESCRIBE: GET /v1/topics/{topic}/consumers
            topic.DESCRIBE cluster.DESCRIBE: GET /v1/topics/{topic}/size
            cluster.DESCRIBE: GET /v1/cluster/topic-sizes, GET /v1/cluster/reassignments, GET /v1/users, GET /v1/acls
            cluster.DESCRIBE: GET /v1/mirrors, GET /v1/cluster/health
            group.DELETE: DELETE /v1/groups/{group}
            group.ALTER_CONFIGS: POST /v1/groups/{group}/configs
            group.DESCRIBE_CONFIGS: GET /v1/groups/{group}/configs
            group.DESCRIBE: GET /v1/share-groups/{group}
            group.READ topic.READ: POST /v1/share-groups/{group}/redrive
            cluster.DESCRIBE shows=subject-share: GET /v1/share-groups
            jobs.CREATE dlq.CREATE jobs.READ dlq.WRITE workers.READ redrivers.READ workers.ALTER_CONFIGS: \
            POST /v1/queues
            jobs.DELETE dlq.DELETE workers.DELETE redrivers.DELETE workers.ALTER_CONFIGS: DELETE /v1/queues/{queue}
            listed.DESCRIBE shows=listed: GET /v1/queues
            jobs.DESCRIBE workers.DESCRIBE: GET /v1/queues/{queue}
            jobs.ALTER: POST /v1/queues/{queue}/alter
            jobs.DESCRIBE workers.ALTER_CONFIGS: POST /v1/queues/{queue}/pause, POST /v1/queues/{queue}/resume
            jobs.READ workers.READ: POST /v1/queues/{queue}/purge, POST /v1/queues/{queue}/cancel
            jobs.WRITE dlq.READ redrivers.READ: POST /v1/queues/{queue}/redrive
            jobs.WRITE dlq.READ redrivers.READ: POST /v1/queues/{queue}/redrive-dead-letter
            id.DESCRIBE shows=subject: GET /v1/transactional-ids
            id.DESCRIBE: GET /v1/transactional-ids/{id}
            id.WRITE: POST /v1/transactional-ids/{id}/abort
            key.READ: GET /v1/kv/store
            topic.CREATE: POST /v1/topics
            topic.DELETE: DELETE /v1/topics/{topic}
            topic.DESCRIBE_CONFIGS: GET /v1/topics/{topic}/configs
            group.READ topic.READ: POST /v1/groups/{group}/offsets, POST /v1/groups/{group}/receive
            group.READ: POST /v1/groups/{group}/acknowledge
            listed.READ listers.READ: POST /v1/receive, POST /v1/acknowledge
            cluster.DESCRIBE shows=voters: GET /v1/cluster quorum
            topic.DESCRIBE shows=subject: GET /v1/topics
            group.DESCRIBE shows=subject: GET /v1/groups
            topic.DESCRIBE: GET /v1/topics/{topic}, GET /v1/topics/{topic}/explanation
            topic.WRITE: POST /v1/topics/{topic}/records, POST /v1/topics/{topic}/producer-tokens
            topic.READ: GET /v1/topics/{topic}/records, GET /v1/topics/{topic}/offsets
            group.DESCRIBE: GET /v1/groups/{group}
            id.WRITE topic.WRITE: POST /v1/transactions
            authenticated: GET /schemas/types, GET /contexts, GET /config, GET /mode
            authenticated: GET /v1/metadata/id, GET /v1/metadata/version
            cluster.ALTER_CONFIGS: PUT /config, DELETE /config, PUT /mode
            topic.DESCRIBE shows=subject-value: GET /subjects, GET /schemas
            topic.DESCRIBE: POST /subjects/{subject}, GET /subjects/{subject}/versions
            topic.DESCRIBE: GET /subjects/{subject}/versions/{version}, GET /config/{subject}, GET /mode/{subject}
            topic.DESCRIBE: GET /subjects/{subject}/versions/{version}/schema
            topic.DESCRIBE: GET /subjects/{subject}/versions/{version}/referencedby
            topic.DESCRIBE: GET /schemas/ids/{id}, GET /schemas/ids/{id}/schema, GET /schemas/guids/{guid}
            topic.DESCRIBE: GET /schemas/ids/{id}/subjects, GET /schemas/ids/{id}/versions
            topic.DESCRIBE: POST /compatibility/subjects/{subject}/versions
            topic.DESCRIBE: POST /compatibility/subjects/{subject}/versions/{version}
            topic.WRITE: POST /subjects/{subject}/versions
            topic.ALTER_CONFIGS: DELETE /subjects/{subject}, DELETE /subjects/{subject}/versions/{version}
            topic.ALTER_CONFIGS: PUT /config/{subject}, DELETE /config/{subject}
            topic.ALTER_CONFIGS: PUT /mode/{subject}, DELETE /mode/{subject}
            key.READ: GET /v1/kv/entry, GET /v1/kv/entries
            key.WRITE: PUT /v1/kv/entry, DELETE /v1/kv/entry
            cluster.DESCRIBE: GET /metrics, GET /v1/cluster/log-dirs, GET /v1/cluster/traffic
            """);

    private final SoftAssertions softly = new SoftAssertions();

    private enum Verdict {
        UNAUTHENTICATED,
        DENIED,
        /** Any response but the two above, including another error. */
        ADMITTED,
        NO_RESPONSE
    }

    private record Reply(Verdict verdict, String text) {}

    private record Rule(boolean isPublic, List<String> needs, String shows) {
        static Rule parse(String text) {
            List<String> words = List.of(text.split(" ", -1));
            int shows = text.indexOf('=');
            return new Rule(
                    text.equals("public"),
                    words.stream().filter(word -> word.contains(".")).toList(),
                    shows < 0 ? "" : text.substring(shows + 1));
        }

        List<Acl> acls(String group) {
            return needs.stream().map(need -> acl(need, group)).toList();
        }

        private static Acl acl(String need, String group) {
            Resource resource = switch (need.substring(0, need.indexOf('.'))) {
                case "topic" -> Resource.topic(NAME);
                case "group" -> Resource.group(group);
                case "jobs" -> Resource.topic("chores");
                case "dlq" -> Resource.topic("chores.dlq");
                case "workers" -> Resource.group("chores");
                case "redrivers" -> Resource.group("chores.dlq");
                case "listed" -> Resource.topic("listed");
                case "listers" -> Resource.group("listed");
                case "key" -> Resource.key(NAME);
                case "id" -> Resource.transactionalId(NAME);
                default -> Resource.CLUSTER;
            };
            return SecureCluster.acl(
                    "CN=holder", AclOperation.valueOf(need.substring(need.indexOf('.') + 1)), resource);
        }
    }

    private interface Call {
        Reply send(TlsClient client, String group, String variant) throws Exception;
    }

    private static Map<String, Rule> table(String text) {
        Map<String, Rule> rules = new TreeMap<>();
        for (String line : text.lines().toList()) {
            String[] parts = line.split(": ", 2);
            for (String call : parts[1].split(", ", -1)) {
                assertThat(rules.put(call, Rule.parse(parts[0]))).as(call).isNull();
            }
        }
        return rules;
    }

    @BeforeAll
    static void createUsersTopicAndGroup() throws Exception {
        CLUSTER.secrets().issueClient("nobody", 1);
        CLUSTER.secrets().issueClient("holder", 1);
        CLUSTER.createUser(SASL_USER);
        restoreTopicAndGroup();
        ManagedChannel channel = CLUSTER.as("admin").channel(CLUSTER.client());
        try {
            // Creates a share group for the listing.
            var reset = ShareGroupsServiceGrpc.getResetShareGroupOffsetsMethod();
            GrpcSamples.first(
                    channel, reset, new GrpcSamples(NAME, NAME + "-share", CLUSTER.raft()).request(reset, ""));
            GrpcSamples.first(
                    channel,
                    QueuesServiceGrpc.getCreateQueueMethod(),
                    CreateQueueRequest.newBuilder().setName("listed").build());
            // Transact waits until the coordinator has loaded.
            var transact = StreamServiceGrpc.getTransactMethod();
            GrpcSamples.first(channel, transact, new GrpcSamples(NAME, NAME, CLUSTER.raft()).request(transact, ""));
            var register = SchemaServiceGrpc.getRegisterSchemaMethod();
            GrpcSamples.first(
                    channel, register, new GrpcSamples(NAME, NAME, CLUSTER.raft()).request(register, " forced"));
        } finally {
            channel.shutdownNow();
        }
    }

    private static void restoreTopicAndGroup() {
        CLUSTER.fill(NAME, "v");
        Await.untilNoneMissing(TlsClient.TIMEOUT, () -> {
            try (Socket socket = CLUSTER.as("admin").socket(CLUSTER.client())) {
                TlsClient.call(socket, KafkaRequests.findCoordinator(NAME, 4), (short) 4);
                String committed = TlsClient.call(socket, KafkaRequests.commit(NAME, NAME, 0), (short) 9)
                        .toString();
                return committed.contains("errorCode=0") ? "" : committed;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Test
    void everyGrpcMethodFollowsItsRule() throws Exception {
        Map<TlsClient, ManagedChannel> channels = new HashMap<>();
        try {
            for (TlsClient client : List.of(CLUSTER.anonymous(), CLUSTER.as("nobody"), CLUSTER.as("holder"))) {
                channels.put(client, client.channel(CLUSTER.client()));
            }
            Map<String, Call> calls = new TreeMap<>();
            for (var method : GrpcSamples.servedMethods(Objects.requireNonNull(channels.get(CLUSTER.anonymous())))) {
                calls.put(
                        method.getFullMethodName().replaceAll(".*\\.", ""),
                        (client, group, variant) -> grpc(
                                Objects.requireNonNull(channels.get(client)),
                                method,
                                new GrpcSamples(NAME, group, CLUSTER.raft()).request(method, variant)));
            }
            check(GRPC, calls);
        } finally {
            channels.values().forEach(ManagedChannel::shutdownNow);
        }
    }

    @Test
    void adoptionNeedsAlterConfigsAndFindsReadersThatTheCallerCannotSee() throws Exception {
        List<Acl> acls = new ArrayList<>();
        for (Resource part :
                List.of(Resource.group("early"), Resource.group("early.dlq"), Resource.topic("early.dlq"))) {
            acls.add(SecureCluster.acl("CN=holder", AclOperation.ALL, part));
        }
        acls.add(SecureCluster.acl("CN=holder", AclOperation.CREATE, Resource.topic("early")));
        acls.add(SecureCluster.acl("CN=holder", AclOperation.READ, Resource.topic("early")));
        ManagedChannel channel = CLUSTER.as("holder").channel(CLUSTER.client());
        try {
            CLUSTER.grant(acls);
            var topic = CreateTopicsRequest.newBuilder();
            topic.addTopicsBuilder().setName("early").setAutoCreated(true);
            GrpcSamples.first(channel, AdminServiceGrpc.getCreateTopicsMethod(), topic.build());
            CLUSTER.admin().groups().alterConsumerGroupOffsets("hidden", Map.of(new TopicPartition("early", 0), 0L));
            var create = QueuesServiceGrpc.getCreateQueueMethod();
            var request = CreateQueueRequest.newBuilder().setName("early");
            assertThat(grpc(channel, create, request.build()).verdict()).isEqualTo(Verdict.DENIED);
            assertThat(CLUSTER.admin().listTopics()).doesNotContain("early.dlq");

            acls.add(SecureCluster.acl("CN=holder", AclOperation.ALTER_CONFIGS, Resource.topic("early")));
            CLUSTER.grant(acls);
            assertThat(grpc(channel, create, request.build()).text()).contains("read by another group");
            assertThat(grpc(channel, create, request.setAdopt(true).build()).text())
                    .contains("adopted: true");
        } finally {
            channel.shutdownNow();
            CLUSTER.revoke(acls);
        }
    }

    private static Reply grpc(Channel channel, MethodDescriptor<?, ?> method, Message request)
            throws InterruptedException {
        try {
            String text = TextFormat.printer().printToString(GrpcSamples.first(channel, method, request));
            boolean denied = text.contains("_AUTHORIZATION_FAILED") || text.contains("unauthorized_topics");
            return new Reply(denied ? Verdict.DENIED : Verdict.ADMITTED, text);
        } catch (ExecutionException e) {
            Verdict verdict = switch (Status.fromThrowable(e).getCode()) {
                case UNAUTHENTICATED -> Verdict.UNAUTHENTICATED;
                case PERMISSION_DENIED -> Verdict.DENIED;
                case DEADLINE_EXCEEDED, UNAVAILABLE, UNIMPLEMENTED, INTERNAL, UNKNOWN -> Verdict.NO_RESPONSE;
                default -> Verdict.ADMITTED;
            };
            return new Reply(verdict, e.toString());
        }
    }

    @Test
    void everyKafkaApiFollowsItsRule() throws Exception {
        Map<String, Call> calls = new TreeMap<>();
        for (SupportedApi api : SupportedApi.values()) {
            calls.put(api.key().name(), (client, group, variant) -> kafka(client, api, group, variant));
        }
        check(KAFKA, calls);
    }

    private static Reply kafka(TlsClient client, SupportedApi api, String group, String variant) throws IOException {
        boolean byId =
                Set.of(ApiKeys.FETCH, ApiKeys.PRODUCE, ApiKeys.SHARE_FETCH).contains(api.key());
        var samples = new KafkaSamples(NAME, byId ? topicId(NAME) : Uuid.ZERO_UUID, group, SASL_USER);
        short version = api == SupportedApi.ADD_PARTITIONS_TO_TXN ? 3 : api.maxVersion(); // later ones are for brokers
        ApiMessage request = samples.request(api.key(), version, variant);
        try (Socket socket = client.socket(CLUSTER.client())) {
            try {
                if (api.key() == ApiKeys.SASL_AUTHENTICATE) {
                    TlsClient.call(socket, samples.request(ApiKeys.SASL_HANDSHAKE, (short) 1, ""), (short) 1);
                }
                String text = TlsClient.call(socket, request, version).toString();
                return new Reply(KAFKA_DENIAL.matcher(text).find() ? Verdict.DENIED : Verdict.ADMITTED, text);
            } catch (SocketTimeoutException e) {
                return new Reply(Verdict.NO_RESPONSE, e.toString());
            } catch (IOException e) {
                return new Reply(Verdict.UNAUTHENTICATED, "closed after " + request + ": " + e);
            }
        }
    }

    private static Uuid topicId(String name) throws IOException {
        try (Socket socket = CLUSTER.as("admin").socket(CLUSTER.client())) {
            var metadata = (MetadataResponseData) TlsClient.call(socket, KafkaRequests.metadata(name), (short) 12);
            return metadata.topics().find(name).topicId();
        }
    }

    private static String receipt(String queue) throws IOException {
        Uuid id = topicId(queue);
        var topic = new TopicId(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()));
        return new Receipt(new PartitionId(topic, 0), 0, 1, Receipt.hash(queue)).encode();
    }

    @Test
    void everyHttpRouteFollowsItsRule() throws Exception {
        List<String> routes = new ArrayList<>(List.of(
                "GET /metrics",
                "GET /health/live",
                "GET /health/ready",
                "GET /health/caught-up",
                "GET /health/safe-to-stop"));
        var api = new HttpApi(new HttpApiConfig(true, Set.of(), 2), true, Runnable::run, new SystemClock());
        Stream.of(api.routes(), api.registryRoutes(), api.consoleRoutes())
                .flatMap(List::stream)
                .forEach(route -> routes.add(route.method() + " " + route.path()));
        Map<String, Call> calls = new TreeMap<>();
        routes.forEach(route -> calls.put(route, (client, group, variant) -> http(client, route, group)));
        check(HTTP, calls);
    }

    private static Reply http(TlsClient client, String route, String group) throws IOException {
        String[] request = route.split(" ", 2);
        String path = request[1]
                .replace("{topic}", NAME)
                .replace("{queue}", "chores")
                .replace("/ids/{id}", "/ids/1")
                .replace("{guid}", GrpcSamples.SCHEMA_GUID)
                .replace("{subject}", NAME + "-value")
                .replace("{version}", "1")
                .replace("{id}", NAME)
                .replace("{group}", group)
                .replace("{file}", "main.js")
                .replaceFirst("/entry$", "/entry?key=" + NAME);
        if (!path.matches("/|/(v1|health|console|metrics).*")) {
            path += "?defaultToGlobal=true&permanent=true"; // a version that is not soft-deleted then stays
        }
        String json = body(route);
        Scrape.Response response = client.https(request[0], CLUSTER.http(), path, json.replace('\'', '"'));
        boolean admitted = response.status() == 200
                || Stream.of(
                                "not safe to stop",
                                "TOPIC_ALREADY_EXISTS",
                                "INVALID_PARTITIONS",
                                "GROUP_ID_NOT_FOUND",
                                "COORDINATOR_LOAD_IN_PROGRESS",
                                "there is no queue",
                                "there is no topic named 'chores'",
                                "the offset is missing",
                                "the receipt is malformed",
                                "INVALID_RECORD_STATE",
                                "was not deleted first",
                                "\"error_code\":404",
                                "key 'subject' does not exist")
                        .anyMatch(response.body()::contains);
        Verdict verdict = admitted ? Verdict.ADMITTED : Verdict.NO_RESPONSE;
        if (response.status() == 401) {
            verdict = Verdict.UNAUTHENTICATED;
        } else if (response.status() == 403
                && Stream.of("_AUTHORIZATION_FAILED", "\"error_code\":403").anyMatch(response.body()::contains)) {
            verdict = Verdict.DENIED;
        }
        return new Reply(verdict, response.toString());
    }

    private static String body(String route) throws IOException {
        return switch (route) {
            case "POST /v1/topics" -> "{'name':'subject'}";
            case "POST /v1/topics/{topic}/records" -> "{'records':[{'value':'v'}]}";
            case "POST /v1/transactions" ->
                "{'transactional_id':'subject','sequence':1,'topics':[{'topic':'subject','records':[{'value':'v'}]}]}";
            case "POST /v1/topics/{topic}/partitions" -> "{'count':1}";
            case "POST /v1/topics/{topic}/configs", "POST /v1/topics/{topic}/cost", "POST /v1/queues/{queue}/cost" ->
                "{'changes':[{'key':'retention.ms'}]}";
            case "POST /v1/groups/{group}/configs" -> "{'changes':[{'key':'share.filter'}]}";
            case "POST /v1/share-groups/{group}/redrive" -> "{'topic':'subject'}";
            case "POST /v1/queues" -> "{'name':'chores'}";
            case "POST /v1/queues/{queue}/alter" -> "{'partitions':1}";
            case "PUT /v1/kv/entry" -> "{'value':'v'}";
            case "POST /v1/groups/{group}/offsets" -> "{'topic':'subject','offsets':{'0':0}}";
            case "POST /v1/groups/{group}/receive" -> "{'topics':['subject']}";
            case "POST /v1/groups/{group}/acknowledge" -> "{'acknowledgements':[{}]}";
            case "POST /v1/receive" -> "{'queues':['listed']}";
            case "POST /v1/acknowledge" -> "{'acknowledgements':[{'receipt':'" + receipt("listed") + "'}]}";
            case "PUT /config", "PUT /config/{subject}" -> "{'compatibility':'BACKWARD'}";
            case "PUT /mode", "PUT /mode/{subject}" -> "{'mode':'READWRITE'}";
            default -> !route.startsWith("POST") ? "" : route.contains("{subject}") ? "{'schema':'\\'int\\''}" : "{}";
        };
    }

    private void check(Map<String, Rule> rules, Map<String, Call> served) throws Exception {
        softly.assertThat(rules.keySet()).as("a rule for each served call").containsAll(served.keySet());
        for (Map.Entry<String, Rule> entry : rules.entrySet()) {
            String name = entry.getKey().replaceAll(" [a-z]+$", "");
            Call call = served.get(name);
            if (call == null) {
                softly.fail("%s has a rule, but is not served", name);
            } else {
                check(entry.getKey(), entry.getValue(), call, entry.getKey().substring(name.length()));
            }
        }
        softly.assertAll();
    }

    private void check(String name, Rule rule, Call call, String variant) throws Exception {
        // A member left over from one call must not delay a later call.
        String group = rule.needs().contains("group.READ") ? "group-" + UUID.randomUUID() : NAME;
        boolean filtered = !rule.shows().isEmpty();

        Reply anonymous = call.send(CLUSTER.anonymous(), group, variant);
        expect(name + " without credentials", anonymous, rule.isPublic() ? Verdict.ADMITTED : Verdict.UNAUTHENTICATED);
        Reply without = call.send(CLUSTER.as("nobody"), group, variant);
        expect(name + " without ACLs", without, filtered || rule.needs().isEmpty() ? Verdict.ADMITTED : Verdict.DENIED);

        CLUSTER.grant(rule.acls(group));
        try {
            Reply with = call.send(CLUSTER.as("holder"), group, variant);
            expect(name + " with " + rule.needs(), with, Verdict.ADMITTED);
            if (filtered) {
                softly.assertThat(without.text()).as("%s without ACLs", name).doesNotContain(rule.shows());
                softly.assertThat(with.text()).as("%s with its ACLs", name).contains(rule.shows());
            }
        } finally {
            CLUSTER.revoke(rule.acls(group));
        }
        if (rule.needs().stream().anyMatch(need -> need.endsWith(".DELETE"))) {
            restoreTopicAndGroup();
        }
    }

    private void expect(String call, Reply reply, Verdict expected) {
        softly.assertThat(reply.verdict())
                .as("%s: %s", call, Ascii.truncate(reply.text(), 600, "..."))
                .isEqualTo(expected);
    }
}
