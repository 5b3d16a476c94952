package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.NewTopic;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.ShareRequests;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FenceProducersResult;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.internals.ProducerIdAndEpoch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Error codes and fields that Kafka's own request tests expect, and that its Java client seldom reaches. */
class KafkaRequestDetailsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String TOPIC = "orders";

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            new ClusterLayout(List.of(1), List.of(1), List.of(1, 2), false),
            Map.of("transaction.state.log.num.partitions", "1"));

    private static Admin admin;
    private static int coordinator;

    @BeforeAll
    static void connect() throws Exception {
        admin = Admin.create(Map.of("bootstrap.servers", CLUSTER.address(1)));
        CLUSTER.createOffsetsTopic();
        create(TOPIC, 1);
        CLUSTER.awaitFullIsr();
        coordinator = CLUSTER.leader(InternalTopics.CONSUMER_OFFSETS, 0);
        Await.until("the coordinator is loaded", TIMEOUT, () -> commit("loaded", "", -1, 9) == Errors.NONE);
    }

    @AfterAll
    static void disconnect() {
        admin.close();
    }

    @Test
    void aShareSessionReportsEachNewPartitionOnce() throws Exception {
        ShareRequests member = joinShareGroup("idle");
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            assertThat(socket.call(member.fetch(0, 10).setMaxWaitMs(0), 2, ShareFetchResponseData.class)
                            .responses())
                    .singleElement()
                    .satisfies(topic ->
                            assertThat(topic.partitions().get(0).errorCode()).isZero());
            assertThat(socket.call(member.fetch(1, 10).setMaxWaitMs(0), 2, ShareFetchResponseData.class)
                            .responses())
                    .isEmpty();
        }
    }

    @Test
    void batchSizeSplitsTheAcquiredRangesBetweenBatches() throws Exception {
        ShareRequests member = joinShareGroup("split");
        try (KafkaSocket socket = CLUSTER.connect(1)) {
            for (int i = 0; i < 7; i++) {
                produce(1, "split");
            }
            ShareFetchRequestData fetch = member.fetch(0, 5).setShareAcquireMode((byte) 0);

            assertThat(ranges(socket.call(fetch.setBatchSize(2), 2, ShareFetchResponseData.class)))
                    .containsExactly("0-1", "2-3", "4-4");
            assertThat(ranges(socket.call(member.fetch(1, 5).setBatchSize(1), 2, ShareFetchResponseData.class)))
                    .as("record_limit")
                    .containsExactly("5-6");
        }
    }

    @Test
    void anEmptyAssignmentListAddsNoPartitions() {
        assertThat(error(admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(2, List.of())))
                        .all()))
                .isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
        assertThat(error(admin.createPartitions(Map.of("absent", NewPartitions.increaseTo(2, List.of())))
                        .all()))
                .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void kafkaClientsCannotCreateTheMetadataTopicButCanUseAnExistingOne() {
        String name = Topic.CLUSTER_METADATA_TOPIC_NAME;
        assertThat(error(startCreating(name, 1))).isEqualTo(Errors.INVALID_REQUEST);

        CLUSTER.createTopic(new NewTopic(name, 1, 1));
        assertThat(produce(awaitServingLeader(name), name)).isEqualTo(Errors.NONE);
        assertThat(error(startCreating(name, 1))).isEqualTo(Errors.TOPIC_ALREADY_EXISTS);
    }

    @Test
    void anEmptyTopicNameIsUnknownOrInvalid() {
        var delete = new DeleteTopicsRequestData().setTopicNames(List.of("")).setTimeoutMs(30_000);
        List<Short> codes = List.of(
                produce(1, "").code(),
                fetch(1, KafkaRequests.fetch("", Uuid.ZERO_UUID, 0)).errorCode(),
                listOffsets(1, "", ListOffsetsRequest.CONSUMER_REPLICA_ID, -1).errorCode(),
                call(1, KafkaRequests.epochEnd(""), 4, OffsetForLeaderEpochResponseData.class)
                        .topics()
                        .find("")
                        .partitions()
                        .get(0)
                        .errorCode(),
                call(1, delete, 5, DeleteTopicsResponseData.class)
                        .responses()
                        .iterator()
                        .next()
                        .errorCode());
        assertThat(codes).map(Errors::forCode).containsOnly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        for (String name : List.of("", "(((")) {
            assertThat(error(admin.describeConfigs(List.of(new ConfigResource(ConfigResource.Type.TOPIC, name)))
                            .all()))
                    .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
        }
    }

    @Test
    void aMemberCannotCommitToAMissingGroup() {
        assertThat(commit("missing", "member", 1, 9)).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(commit("missing", "member", 1, 8)).isEqualTo(Errors.ILLEGAL_GENERATION);
    }

    @Test
    void aConsumerProtocolMemberCommitsFromVersion9On() {
        int epoch = heartbeat(joining("versions", List.of())).memberEpoch();
        assertThat(commit("versions", "member", epoch, 8)).isEqualTo(Errors.UNSUPPORTED_VERSION);
        assertThat(commit("versions", "member", epoch, 9)).isEqualTo(Errors.NONE);
    }

    @Test
    void offsetFetchChecksTheMemberThatItNames() {
        int epoch = heartbeat(joining("fetching", List.of())).memberEpoch();
        assertThat(List.of(
                        fetchOffsets("fetching", "member", epoch),
                        fetchOffsets("fetching", null, -1),
                        fetchOffsets("missing", "member", epoch),
                        fetchOffsets("fetching", "other", epoch),
                        fetchOffsets("fetching", "member", epoch + 1)))
                .containsExactly(
                        Errors.NONE, Errors.NONE, Errors.NONE, Errors.UNKNOWN_MEMBER_ID, Errors.STALE_MEMBER_EPOCH);
    }

    @Test
    void aHeartbeatRepeatsTheAssignmentUntilTheMemberOwnsIt() {
        var poll = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("owning")
                .setMemberId("member")
                .setMemberEpoch(heartbeat(joining("owning", List.of(TOPIC))).memberEpoch());
        Await.until("the topic is assigned", TIMEOUT, () -> {
            ConsumerGroupHeartbeatResponseData response = heartbeat(poll);
            poll.setMemberEpoch(response.memberEpoch());
            return response.assignment() != null
                    && !response.assignment().topicPartitions().isEmpty();
        });
        var owned = List.of(new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                .setTopicId(
                        heartbeat(poll).assignment().topicPartitions().get(0).topicId())
                .setPartitions(List.of(0)));

        assertThat(heartbeat(poll.duplicate().setTopicPartitions(owned)).assignment())
                .isNull();
        assertThat(heartbeat(poll).assignment()).isNull();
        var full = joining("owning", List.of(TOPIC)).setTopicPartitions(owned);
        assertThat(heartbeat(full.setMemberEpoch(poll.memberEpoch())).assignment())
                .isNotNull();
    }

    @Test
    void aHeartbeatNeedsAGroupId() {
        assertThat(heartbeat(joining("", List.of(TOPIC))).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
    }

    @Test
    void aFailedJoinHasTheMemberIdAndNoProtocol() {
        assertThat(join("joining", "stranger", 9))
                .isEqualTo(new JoinGroupResponseData()
                        .setErrorCode(Errors.UNKNOWN_MEMBER_ID.code())
                        .setMemberId("stranger")
                        .setProtocolName(null));
        assertThat(join("joining", "", 9).protocolName()).isNull();
        assertThat(join("joining", "", 6).protocolName()).isEmpty();
    }

    @Test
    void anUnreadableSubscriptionProtectsEveryOffset() {
        assertThat(join("unreadable", "", 3).errorCode()).isZero();
        var partition = new TopicPartition(TOPIC, 0);
        assertThat(error(admin.deleteConsumerGroupOffsets("unreadable", Set.of(partition))
                        .partitionResult(partition)))
                .isEqualTo(Errors.GROUP_SUBSCRIBED_TO_TOPIC);
    }

    @Test
    void aFetchBeyondItsLastEpochGetsThatEpochsEnd() throws Exception {
        create("moved", 1);
        produce(1, "moved");
        int first = CLUSTER.partition("moved", 0).leaderEpoch();
        admin.alterPartitionReassignments(
                        Map.of(new TopicPartition("moved", 0), Optional.of(new NewPartitionReassignment(List.of(2)))))
                .all()
                .get();
        Await.until("broker 2 leads", TIMEOUT, () -> produce(2, "moved") == Errors.NONE);
        produce(2, "moved");
        int second = CLUSTER.partition("moved", 0).leaderEpoch();

        for (long offset : List.of(2L, 9L)) {
            FetchResponseData.PartitionData diverged = fetchAfter(first, offset);
            assertThat(diverged.errorCode()).isZero();
            assertThat(diverged.highWatermark()).isEqualTo(3);
            assertThat(FetchResponse.recordsSize(diverged)).isZero();
            assertThat(diverged.divergingEpoch())
                    .isEqualTo(new FetchResponseData.EpochEndOffset()
                            .setEpoch(first)
                            .setEndOffset(1));
        }
        assertThat(fetchAfter(second, 9).divergingEpoch().endOffset()).isEqualTo(3);
        assertThat(FetchResponse.recordsSize(fetchAfter(first, 1))).isPositive();
        assertThat(FetchResponse.recordsSize(fetchAfter(second, 2))).isPositive();
    }

    @Test
    void theDebuggingReplicaListsTheOffsetsOfAFollower() throws Exception {
        create("followed", 1, 2);
        CLUSTER.awaitFullIsr();
        produce(1, "followed");
        int debugging = ListOffsetsRequest.DEBUGGING_REPLICA_ID;

        assertThat(listOffsets(2, "followed", ListOffsetsRequest.CONSUMER_REPLICA_ID, -2)
                        .errorCode())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        Await.until(
                "the follower has the record",
                TIMEOUT,
                () -> listOffsets(2, "followed", debugging, -1).offset() == 1);
        assertThat(listOffsets(2, "followed", debugging, -2).offset()).isZero();
        assertThat(listOffsets(2, "followed", debugging, 0).timestamp()).isEqualTo(1_000);
    }

    @Test
    void apiVersionsSendsAClientOfAnotherNodeOrClusterBackToItsBootstrapServers() throws Exception {
        String cluster = admin.describeCluster().clusterId().get();
        assertThat(List.of(apiVersions(null, -1), apiVersions(cluster, 1))).containsOnly(Errors.NONE);
        assertThat(List.of(apiVersions(cluster, 2), apiVersions("other", 1))).containsOnly(Errors.REBOOTSTRAP_REQUIRED);
        assertThat(List.of(apiVersions(cluster, -1), apiVersions(null, 1))).containsOnly(Errors.INVALID_REQUEST);
    }

    @Test
    void aTransactionCommitsOffsetsByTopicId() throws Exception {
        int epoch = heartbeat(joining("by-id", List.of())).memberEpoch();
        Uuid id = topicId(TOPIC);
        ProducerIdAndEpoch producer = fence("by-id");

        assertThat(commitInTransaction(producer, "by-id", epoch, id, 6)).isEqualTo(Errors.NONE);
        assertThat(commitInTransaction(producer, "by-id", epoch, Uuid.randomUuid(), 6))
                .isEqualTo(Errors.UNKNOWN_TOPIC_ID);
        assertThat(commitInTransaction(producer, "by-id", epoch + 1, id, 6)).isEqualTo(Errors.STALE_MEMBER_EPOCH);
        assertThat(commitInTransaction(producer, "by-id", epoch + 1, id, 5)).isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(commitInTransaction(producer, "missing", epoch, id, 6)).isEqualTo(Errors.GROUP_ID_NOT_FOUND);
        assertThat(commitInTransaction(producer, "missing", epoch, id, 5)).isEqualTo(Errors.ILLEGAL_GENERATION);
    }

    @Test
    void deleteGroupsSaysWhyItFailed() {
        var request = new DeleteGroupsRequestData().setGroupsNames(List.of("never"));
        assertThat(call(coordinator, request, 3, DeleteGroupsResponseData.class)
                        .results()
                        .find("never")
                        .errorMessage())
                .contains("there is no group never");
    }

    private static Uuid topicId(String name) {
        return call(1, KafkaRequests.metadata(name), 12, MetadataResponseData.class)
                .topics()
                .find(name)
                .topicId();
    }

    private static ProducerIdAndEpoch fence(String id) throws Exception {
        FenceProducersResult fenced = admin.fenceProducers(List.of(id));
        return new ProducerIdAndEpoch(
                fenced.producerId(id).get(), fenced.epochId(id).get());
    }

    private static Errors commitInTransaction(
            ProducerIdAndEpoch producer, String group, int epoch, Uuid id, int version) {
        var request = new TxnOffsetCommitRequestData()
                .setTransactionalId("by-id")
                .setProducerId(producer.producerId)
                .setProducerEpoch(producer.epoch)
                .setGroupId(group)
                .setMemberId("member")
                .setGenerationIdOrMemberEpoch(epoch)
                .setTopics(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setTopicId(id)
                        .setPartitions(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()))));
        var topic = call(coordinator, request, version, TxnOffsetCommitResponseData.class)
                .topics()
                .get(0);
        assertThat(topic.topicId()).isEqualTo(version >= 6 ? id : Uuid.ZERO_UUID);
        return Errors.forCode(topic.partitions().get(0).errorCode());
    }

    private static Errors apiVersions(String cluster, int node) {
        var request = new ApiVersionsRequestData().setClusterId(cluster).setNodeId(node);
        return Errors.forCode(call(1, request, 5, ApiVersionsResponseData.class).errorCode());
    }

    private static void create(String topic, Integer... replicas) throws Exception {
        startCreating(topic, replicas).get();
        awaitServingLeader(topic);
    }

    /** As in Kafka, the metadata names a leader before that broker has opened the log. */
    private static int awaitServingLeader(String topic) {
        int leader = CLUSTER.leader(topic, 0);
        Await.until(
                "the leader serves " + topic,
                TIMEOUT,
                () -> listOffsets(leader, topic, ListOffsetsRequest.CONSUMER_REPLICA_ID, -1)
                                .errorCode()
                        == 0);
        return leader;
    }

    private static KafkaFuture<Void> startCreating(String topic, Integer... replicas) {
        return admin.createTopics(
                        List.of(new org.apache.kafka.clients.admin.NewTopic(topic, Map.of(0, List.of(replicas)))))
                .all();
    }

    private static Errors error(KafkaFuture<?> result) {
        return result.toCompletionStage()
                .handle((value, failure) -> failure == null ? Errors.NONE : Errors.forException(failure))
                .toCompletableFuture()
                .join();
    }

    /** Creates a topic on broker 1, and a share group of the same name. */
    private static ShareRequests joinShareGroup(String name) throws Exception {
        var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), List.of(earliest)))
                .all()
                .get();
        create(name, 1);
        var member = new ShareRequests(name, "member", name, topicId(name));
        assertThat(call(coordinator, member.heartbeat(0), 1, ShareGroupHeartbeatResponseData.class)
                        .errorCode())
                .isZero();
        return member;
    }

    private static List<String> ranges(ShareFetchResponseData response) {
        return response.responses().iterator().next().partitions().get(0).acquiredRecords().stream()
                .map(range -> range.firstOffset() + "-" + range.lastOffset())
                .toList();
    }

    private static Errors produce(int broker, String topic) {
        var request = KafkaRequests.produce(topic, -1, KafkaRequests.records(CompressionType.NONE, 1));
        return Errors.forCode(call(broker, request, 12, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .errorCode());
    }

    private static FetchResponseData.PartitionData fetchAfter(int epoch, long offset) {
        FetchRequestData request = KafkaRequests.fetch("moved", Uuid.ZERO_UUID, offset);
        request.topics().get(0).partitions().get(0).setLastFetchedEpoch(epoch);
        return fetch(2, request.setMaxWaitMs(300_000));
    }

    private static FetchResponseData.PartitionData fetch(int broker, FetchRequestData request) {
        return call(broker, request, 12, FetchResponseData.class)
                .responses()
                .get(0)
                .partitions()
                .get(0);
    }

    private static ListOffsetsResponseData.ListOffsetsPartitionResponse listOffsets(
            int broker, String topic, int replicaId, long timestamp) {
        var request = KafkaRequests.listOffsets(topic, timestamp).setReplicaId(replicaId);
        return call(broker, request, 9, ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0);
    }

    private static Errors commit(String group, String member, int epoch, int version) {
        var request = KafkaRequests.commit(group, TOPIC, 0).setMemberId(member).setGenerationIdOrMemberEpoch(epoch);
        return Errors.forCode(call(coordinator, request, version, OffsetCommitResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .errorCode());
    }

    private static Errors fetchOffsets(String group, String member, int epoch) {
        OffsetFetchRequestData request = KafkaRequests.committed(group, TOPIC, 9);
        request.groups().get(0).setMemberId(member).setMemberEpoch(epoch);
        var response = call(coordinator, request, 9, OffsetFetchResponseData.class)
                .groups()
                .get(0);
        assertThat(response.topics()).hasSize(response.errorCode() == 0 ? 1 : 0);
        return Errors.forCode(response.errorCode());
    }

    private static ConsumerGroupHeartbeatRequestData joining(String group, List<String> topics) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("member")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(topics)
                .setTopicPartitions(List.of());
    }

    private static ConsumerGroupHeartbeatResponseData heartbeat(ConsumerGroupHeartbeatRequestData request) {
        return call(coordinator, request, 1, ConsumerGroupHeartbeatResponseData.class);
    }

    /** Joins with a subscription of no bytes. */
    private static JoinGroupResponseData join(String group, String member, int version) {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(120_000)
                .setRebalanceTimeoutMs(120_000);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
        return call(coordinator, request, version, JoinGroupResponseData.class);
    }

    private static <R extends ApiMessage> R call(int broker, ApiMessage request, int version, Class<R> type) {
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            return socket.call(request, version, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
