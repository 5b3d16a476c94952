package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.proto.v1.InitTransactionsRequest;
import io.flotilla.proto.v1.TransactionServiceGrpc;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.StubClient;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A broker's responses to Kafka clients after it has lost first the controller and then its peer. */
class KafkaIsolationTest {
    private static final int CONTROLLER = 1;
    private static final List<Integer> BROKERS = List.of(2, 3);
    private static final Duration SESSION = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int METADATA_VERSION = 12;

    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.of(
            new ClusterLayout(List.of(CONTROLLER), List.of(CONTROLLER), BROKERS, false),
            Map.of("controlled.shutdown.enable", "false"));

    @Test
    void aBrokerRedirectsClientsOnlyFromPartitionsThatItCannotServe() throws IOException {
        CLUSTER.createOffsetsTopic();
        CLUSTER.createTopic(new NewTopic("replicated", 2, 2));
        CLUSTER.createTopic(new NewTopic("unreplicated", 2, 1));
        CLUSTER.awaitFullIsr();
        int broker = CLUSTER.leader(InternalTopics.CONSUMER_OFFSETS, 0);
        int peer = BROKERS.get(1 - BROKERS.indexOf(broker));
        int partition = CLUSTER.leader("replicated", 0) == broker ? 0 : 1;
        String localId = transactionalIdOn(broker);
        String remoteId = transactionalIdOn(peer);

        CLUSTER.node(CONTROLLER).shutDown();
        long endNanos =
                System.nanoTime() + SESSION.multipliedBy(2).plusMillis(500).toNanos();
        Await.until("the controller has been silent for two sessions", TIMEOUT, () -> {
            assertThat(leaders(metadata(broker, "replicated"))).containsExactlyInAnyOrder(broker, peer);
            assertThat(brokers(metadata(broker, "replicated"))).isEqualTo(BROKERS);
            return System.nanoTime() - endNanos > 0;
        });
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            assertThat(produce(socket, partition)).isEqualTo(Errors.NONE);
        }
        assertThat(findCoordinator(broker).nodeId()).isEqualTo(broker);
        assertThatTheFollowerSendsAConsumerToTheLeader(peer, broker, partition);

        CLUSTER.node(peer).shutDown();
        Await.until(
                "the partition has no leader",
                TIMEOUT,
                () -> leaders(metadata(broker, "replicated")).contains(-1));
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            MetadataResponseData redirect =
                    socket.call(KafkaRequests.metadata("replicated"), METADATA_VERSION, MetadataResponseData.class);
            assertThat(leaders(redirect)).containsExactlyInAnyOrder(-1, peer);
            assertThat(redirect.topics().find("replicated").partitions())
                    .as("kafkajs discards a response in which a partition has an error")
                    .allMatch(reported -> reported.errorCode() == Errors.NONE.code());
            assertThat(brokers(redirect)).containsExactly(peer);
            assertThat(redirect.controllerId()).isEqualTo(peer);
            assertThat(socket.awaitClosed()).isZero();
        }
        assertThatTheLookupIsRedirected(broker, KafkaRequests.findCoordinator("readers", 3));
        assertThatATransactionalCommitIsRedirected(broker, remoteId);

        assertThat(leaders(metadata(broker, "unreplicated"))).containsExactlyInAnyOrder(broker, peer);
        assertThat(brokers(metadata(broker, "unreplicated"))).isEqualTo(BROKERS);
        var ofAdminClient = new MetadataRequestData().setTopics(List.of());
        assertThat(brokers(call(broker, ofAdminClient, METADATA_VERSION, MetadataResponseData.class)))
                .isEqualTo(BROKERS);

        assertThatTheLastBrokerServesReadersAndRedirectsWriters(broker, peer, partition);
        assertThatTheLookupIsRedirected(broker, findTransactionCoordinator(localId));
        assertThatTheRequestIsNotForwarded(broker, remoteId);
        assertThatATransactionalCommitIsRedirected(broker, remoteId);
        assertThatATransactionalCommitIsRedirected(broker, localId);
        assertThatAProducerThatGetsNoIdIsDisconnected(broker);
    }

    /** After an error, kafkajs would stay with the follower. */
    private static void assertThatTheFollowerSendsAConsumerToTheLeader(int follower, int leader, int partition) {
        var fetch = KafkaRequests.fetch("replicated", Uuid.ZERO_UUID, 0).setRackId("zone");
        fetch.topics().get(0).partitions().get(0).setPartition(partition);
        var fetched = call(follower, fetch, 11, FetchResponseData.class)
                .responses()
                .get(0)
                .partitions()
                .get(0);
        assertThat(Errors.forCode(fetched.errorCode())).isEqualTo(Errors.NONE);
        assertThat(fetched.preferredReadReplica()).isEqualTo(leader);
    }

    private static void assertThatATransactionalCommitIsRedirected(int broker, String transactionalId)
            throws IOException {
        var commit = new TxnOffsetCommitRequestData()
                .setTransactionalId(transactionalId)
                .setGroupId("readers")
                .setProducerId(1)
                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                        .setName("replicated")
                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition()))));
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            for (int version : List.of(3, 5)) {
                var topic = socket.call(commit, version, TxnOffsetCommitResponseData.class)
                        .topics()
                        .get(0);
                assertThat(Errors.forCode(topic.partitions().get(0).errorCode()))
                        .isEqualTo(Errors.NOT_COORDINATOR);
            }
            var lookup = socket.call(KafkaRequests.findCoordinator("readers", 3), 3, FindCoordinatorResponseData.class);
            assertThat(Errors.forCode(lookup.errorCode())).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
            assertThat(socket.awaitClosed()).isZero();
        }
    }

    private static void assertThatAProducerThatGetsNoIdIsDisconnected(int broker) throws IOException {
        var request = new InitProducerIdRequestData().setTransactionalId(null);
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            Errors error;
            do { // until the broker's block of ids is used up
                error = Errors.forCode(socket.call(request, 4, InitProducerIdResponseData.class)
                        .errorCode());
            } while (error == Errors.NONE);
            assertThat(error).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
            assertThat(socket.awaitClosed()).isZero();
        }
    }

    /** Kafka's clients repeat a failed lookup on the connection that they already have. */
    private static void assertThatTheLookupIsRedirected(int broker, FindCoordinatorRequestData request)
            throws IOException {
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            assertThat(socket.call(request, 3, FindCoordinatorResponseData.class)
                            .errorCode())
                    .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
            assertThat(socket.awaitClosed()).isZero();
        }
    }

    /** Behind a network partition, a forwarded request would wait for its timeout. */
    private static void assertThatTheRequestIsNotForwarded(int broker, String transactionalId) {
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .setTimeoutMs(60_000)
                .build();
        try (StubClient client = new StubClient(CLUSTER.address(broker))) {
            assertThatThrownBy(() -> TransactionServiceGrpc.newBlockingStub(client.channel())
                            .initTransactions(request))
                    .hasMessageContaining("the coordinator of transaction '" + transactionalId + "' is broker");
        }
    }

    private static String transactionalIdOn(int broker) {
        AtomicInteger suffix = new AtomicInteger();
        Await.until("an id is coordinated by broker " + broker, TIMEOUT, () -> {
            var request = findTransactionCoordinator("writer-" + suffix.incrementAndGet());
            return call(broker, request, 3, FindCoordinatorResponseData.class).nodeId() == broker;
        });
        return "writer-" + suffix.get();
    }

    private static FindCoordinatorRequestData findTransactionCoordinator(String id) {
        return new FindCoordinatorRequestData().setKeyType((byte) 1).setKey(id);
    }

    private static void assertThatTheLastBrokerServesReadersAndRedirectsWriters(int broker, int peer, int partition)
            throws IOException {
        Await.until(
                "the failover window has ended",
                TIMEOUT,
                () -> leaders(metadata(broker, "replicated")).contains(broker));
        assertThat(findCoordinator(broker).nodeId()).isEqualTo(broker);
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            var metadata = KafkaRequests.metadata("replicated");
            assertThat(brokers(socket.call(metadata, METADATA_VERSION, MetadataResponseData.class)))
                    .isEqualTo(BROKERS);
            var fetch = KafkaRequests.fetch("replicated", Uuid.ZERO_UUID, 0);
            fetch.topics().get(0).partitions().get(0).setPartition(partition);
            var fetched =
                    socket.call(fetch, 11, FetchResponseData.class).responses().get(0);
            assertThat(FetchResponse.recordsSize(fetched.partitions().get(0))).isPositive();

            assertThat(produce(socket, partition)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
            assertThat(brokers(socket.call(metadata, METADATA_VERSION, MetadataResponseData.class)))
                    .containsExactly(peer);
        }
    }

    private static MetadataResponseData metadata(int broker, String topic) {
        return call(broker, KafkaRequests.metadata(topic), METADATA_VERSION, MetadataResponseData.class);
    }

    private static FindCoordinatorResponseData findCoordinator(int broker) {
        return call(broker, KafkaRequests.findCoordinator("readers", 3), 3, FindCoordinatorResponseData.class);
    }

    private static Errors produce(KafkaSocket socket, int partition) throws IOException {
        var request = KafkaRequests.produce("replicated", -1, KafkaRequests.records(CompressionType.NONE, 1));
        request.topicData().iterator().next().partitionData().get(0).setIndex(partition);
        return Errors.forCode(socket.call(request, 9, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .errorCode());
    }

    private static <R extends ApiMessage> R call(int broker, ApiMessage request, int version, Class<R> type) {
        try (KafkaSocket socket = CLUSTER.connect(broker)) {
            return socket.call(request, version, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Integer> brokers(MetadataResponseData response) {
        return response.brokers().stream().map(MetadataResponseBroker::nodeId).toList();
    }

    private static List<Integer> leaders(MetadataResponseData response) {
        return response.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(MetadataResponsePartition::leaderId)
                .toList();
    }
}
