package io.flotilla.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.NewTopic;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.clients.admin.RemoveRaftVoterOptions;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.DuplicateVoterException;
import org.apache.kafka.common.errors.InconsistentClusterIdException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.VoterNotFoundException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The calls behind kafka-transactions, kafka-features and kafka-metadata-quorum, and those that Flotilla refuses. */
class KafkaOperationsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int JOINING = 2;

    private static InProcessCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() {
        var layout = new ClusterLayout(List.of(1, JOINING), List.of(1), List.of(1), false);
        cluster = InProcessCluster.of(layout, Map.of("transaction.state.log.num.partitions", "3"));
        cluster.start(List.of(1));
        admin = Admin.create(Map.of("bootstrap.servers", cluster.address(1)));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    void abortingOnePartitionAbortsTheWholeTransactionAndFencesItsProducer() throws Exception {
        cluster.createTopic(new NewTopic("stuck", 2, 1));
        var named = new TopicPartition("stuck", 0);
        try (var producer = begin("stuck")) {
            producer.send(new ProducerRecord<>("stuck", 0, "", "open")).get();
            producer.send(new ProducerRecord<>("stuck", 1, "", "open")).get();
            ProducerState open = producerOf(named);
            assertThatThrownBy(abort(named, open.producerId(), open.producerEpoch() + 1)::get)
                    .hasCauseInstanceOf(InvalidProducerEpochException.class);

            abort(named, open.producerId(), open.producerEpoch()).get();

            assertThat(producerOf(named).currentTransactionStartOffset()).isEmpty();
            assertThat(producerOf(new TopicPartition("stuck", 1)).currentTransactionStartOffset())
                    .isEmpty();
            assertThat(state("stuck")).isEqualTo(TransactionState.COMPLETE_ABORT);
            abort(named, open.producerId(), open.producerEpoch()).get();
            assertThatThrownBy(producer::commitTransaction)
                    .isInstanceOfAny(ProducerFencedException.class, InvalidTxnStateException.class);
        }
    }

    @Test
    void aCommittedTransactionCannotBeAborted() throws Exception {
        cluster.createTopic(new NewTopic("committed", 1, 1));
        var named = new TopicPartition("committed", 0);
        try (var producer = begin("committed")) {
            producer.send(new ProducerRecord<>("committed", "first")).get();
            ProducerState first = producerOf(named);
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("committed", "second")).get();

            assertThatThrownBy(abort(named, first.producerId(), first.producerEpoch())::get)
                    .hasCauseInstanceOf(InvalidProducerEpochException.class);

            assertThat(state("committed")).isEqualTo(TransactionState.ONGOING);
            producer.commitTransaction();
        }
    }

    @Test
    void onlyFlotillasFeatureLevelCanChangeAndOnlyUpwards() throws Exception {
        int level = FeatureRange.CURRENT.max();
        update("flotilla.version", level, UpgradeType.UPGRADE).get();
        update("transaction.version", 2, UpgradeType.UPGRADE).get();

        assertThatThrownBy(update("flotilla.version", level + 1, UpgradeType.UPGRADE)::get)
                .hasMessageContaining("broker 1 supports feature levels");
        assertThatThrownBy(update("flotilla.version", 0, UpgradeType.SAFE_DOWNGRADE)::get)
                .hasMessageContaining("cannot be lowered");
        for (String feature : List.of("metadata.version", "streams.version")) {
            assertThatThrownBy(update(feature, 99, UpgradeType.UPGRADE)::get)
                    .hasMessageContaining("flotilla features --upgrade");
        }
    }

    @Test
    void aVoterIsAddedDescribedAndRemoved() throws Exception {
        cluster.node(JOINING).start();
        Endpoint internal = Endpoint.parse(cluster.layout().internal(JOINING));
        var listeners = Set.of(new RaftVoterEndpoint("CONTROLLER", internal.host(), internal.port()));
        Uuid directory = Uuid.randomUuid();

        admin.addRaftVoter(JOINING, directory, listeners).all().get();

        assertThat(voters()).hasSize(2);
        Await.until(
                "the voters have caught up",
                TIMEOUT,
                () -> voters().stream()
                        .allMatch(voter -> voter.lastFetchTimestamp().isPresent()
                                && voter.lastCaughtUpTimestamp().isPresent()));
        assertThatThrownBy(admin.addRaftVoter(JOINING, directory, listeners).all()::get)
                .hasCauseInstanceOf(DuplicateVoterException.class);
        assertThatThrownBy(admin.unregisterController(JOINING).all()::get)
                .hasMessageContaining("flotilla metadata-quorum remove-controller");
        var elsewhere = new RemoveRaftVoterOptions().setClusterId(Optional.of("other"));
        assertThatThrownBy(admin.removeRaftVoter(JOINING, directory, elsewhere).all()::get)
                .hasCauseInstanceOf(InconsistentClusterIdException.class);

        admin.removeRaftVoter(JOINING, directory).all().get();

        assertThat(voters()).hasSize(1);
        admin.unregisterController(JOINING).all().get();
        assertThatThrownBy(admin.removeRaftVoter(JOINING, directory).all()::get)
                .hasCauseInstanceOf(VoterNotFoundException.class);
    }

    @Test
    void theStreamsGroupProtocolIsRefusedWithAFatalErrorThatNamesTheRemedy() throws Exception {
        try (KafkaSocket socket = cluster.connect(1)) {
            var join = new StreamsGroupHeartbeatRequestData().setGroupId("app").setMemberId("member");
            var response = socket.call(join, 1, StreamsGroupHeartbeatResponseData.class);
            assertThat(response.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
            assertThat(response.errorMessage()).contains("group.protocol=classic");
        }
        assertThatThrownBy(admin.describeStreamsGroups(List.of("app")).all()::get)
                .hasMessageContaining("group.protocol=classic");
    }

    @Test
    void clientMetricsAreNotAdvertisedAndAreRefusedByName() throws Exception {
        var subscription = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "all");
        var interval = new AlterConfigOp(new ConfigEntry("interval.ms", "1000"), AlterConfigOp.OpType.SET);
        assertThatThrownBy(admin.incrementalAlterConfigs(Map.of(subscription, List.of(interval)))
                        .all()::get)
                .hasMessageContaining("client metrics");
        assertThatThrownBy(admin.describeConfigs(List.of(subscription)).all()::get)
                .hasMessageContaining("client metrics");
        try (KafkaSocket socket = cluster.connect(1)) {
            assertThat(socket.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                            .apiKeys()
                            .find(ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS.id))
                    .isNull();
            socket.send(new GetTelemetrySubscriptionsRequestData(), 0);
            socket.awaitClosed();
        }
    }

    private static KafkaProducer<String, String> begin(String id) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers", cluster.address(1), "transactional.id", id, "transaction.timeout.ms", 600_000);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }

    private static ProducerState producerOf(TopicPartition partition) throws Exception {
        return admin.describeProducers(List.of(partition))
                .partitionResult(partition)
                .get()
                .activeProducers()
                .get(0);
    }

    private static TransactionState state(String id) throws Exception {
        return admin.describeTransactions(List.of(id)).description(id).get().state();
    }

    private static KafkaFuture<Void> abort(TopicPartition partition, long producerId, int epoch) {
        return admin.abortTransaction(new AbortTransactionSpec(partition, producerId, (short) epoch, 0))
                .all();
    }

    private static KafkaFuture<Void> update(String feature, int level, UpgradeType type) {
        return admin.updateFeatures(
                        Map.of(feature, new FeatureUpdate((short) level, type)), new UpdateFeaturesOptions())
                .all();
    }

    private static List<QuorumInfo.ReplicaState> voters() {
        return admin.describeMetadataQuorum()
                .quorumInfo()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .voters();
    }
}
