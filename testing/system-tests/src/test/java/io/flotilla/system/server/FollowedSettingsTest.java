package io.flotilla.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.ConfigChange;
import io.flotilla.client.ConfigEntry;
import io.flotilla.client.ConfigResource;
import io.flotilla.client.Consumer;
import io.flotilla.client.Kv;
import io.flotilla.client.NewTopic;
import io.flotilla.client.OffsetAndMetadata;
import io.flotilla.client.OperationResult;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerRecord;
import io.flotilla.client.QuorumAdmin.Patience;
import io.flotilla.client.TopicPartition;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.KafkaRequests;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.InProcessNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** A broker uses the cluster's settings, whatever its own file says. Node 1 founds the cluster, and node 2 is added. */
@Tag("slow") // the shortest retention of offsets is a minute
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FollowedSettingsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final byte TOPIC = 2;
    private static final byte BROKER = 4;
    private static final byte GROUP = 32;

    /** The cluster of the first test, whose group expires while the other tests run. */
    private static @Nullable InProcessCluster expiring;

    private InProcessCluster cluster = InProcessCluster.ofBrokers(1, 2);

    @AfterEach
    void stopNodes() {
        if (!cluster.equals(expiring)) {
            cluster.close();
        }
    }

    @AfterAll
    static void theAddedNodeExpiresTheGroupAfterAMinute() {
        if (expiring == null) {
            return;
        }
        try (InProcessCluster kept = expiring) {
            Awaitility.await("the group expires after a minute")
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(
                            () -> assertThatThrownBy(() -> kept.admin().groups().listConsumerGroupOffsets("group"))
                                    .hasMessageContaining("GROUP_ID_NOT_FOUND"));
        }
    }

    @Test
    void aReplicaNeitherCompactsNorDeletesByItsOwnFile() {
        start(1, "log.segment.bytes=1048576");
        start(2, "log.cleanup.policy=compact,delete", "log.cleaner.min.cleanable.ratio=0", "log.retention.bytes=1");
        cluster.createTopic(new NewTopic("events", 1, 2));
        move("events", 1, 2);
        produce("events", 300, 10_000);
        move("events", 2);

        for (String policy : List.of("compact", "delete")) {
            cluster.createTopic(new NewTopic(policy, 1, 1)
                    .withConfigs(Map.of("cleanup.policy", policy, "retention.bytes", "1", "segment.bytes", "1048576")));
            move(policy, 2);
            produce(policy, 300, 10_000);
            Await.until("broker 2 has removed records of " + policy, TIMEOUT, () -> count(policy) < 300);
        }

        assertThat(count("events")).isEqualTo(300);
    }

    @Test
    @Order(1)
    void anAddedNodeWithABareFileAnswersAsTheOthersDo() throws IOException {
        cluster = InProcessCluster.of(new ClusterLayout(List.of(1, 2), List.of(1), List.of(1, 2), false), Map.of());
        start(
                1,
                "offsets.retention.minutes=1",
                "delete.topic.enable=false",
                "auto.create.topics.enable=false",
                "message.max.bytes=3000000",
                "log.retention.hours=1000",
                "offsets.topic.num.partitions=1");
        cluster.createTopic(new NewTopic("orders", 1, 1));
        commit("orders", "");
        cluster.put(2, node(2));
        cluster.node(2).start();
        cluster.admin().quorum().addController(2, cluster.layout().internal(2), Patience.of(TIMEOUT));
        cluster.awaitReady(2);
        move("orders", 2);
        move(InternalTopics.CONSUMER_OFFSETS, 2);
        cluster.admin().quorum().transferLeadership(2, Patience.of(TIMEOUT));
        Await.until(
                "node 2 is the controller",
                TIMEOUT,
                () -> cluster.admin().describeCluster().controllerId() == 2);

        assertThat(delete(2, "orders")).isEqualTo(Errors.TOPIC_DELETION_DISABLED);
        assertThat(lookUp(2, "missing")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        produce("orders", 1, 2_000_000);
        assertSameDescriptions();
        commit("orders", "");
        assertThat(cluster.admin().groups().listConsumerGroupOffsets("group")).isNotEmpty();
        expiring = cluster;
    }

    @Test
    void aRollingEditTakesEffectAtItsLastRestart() throws IOException {
        start(1);
        start(2);
        cluster.createTopic(new NewTopic("orders", 1, 2));
        cluster.createTopic(new NewTopic("old", 1, 2));
        String[] edited = {"delete.topic.enable=false", "log.retention.ms=-1", "group.share.delivery.count.limit=9"};

        start(2, edited);
        assertThat(delete(2, "old")).isEqualTo(Errors.NONE);
        assertSameDescriptions();

        start(1, edited);
        Await.until(
                "broker 2 has the change",
                TIMEOUT,
                () -> value(2, "delete.topic.enable").equals("false"));
        assertThat(delete(1, "orders")).isEqualTo(Errors.TOPIC_DELETION_DISABLED);
        assertThat(delete(2, "orders")).isEqualTo(Errors.TOPIC_DELETION_DISABLED);
        assertThat(cluster.admin().describeConfigs(ConfigResource.topic("orders")))
                .contains(new ConfigEntry("retention.ms", "-1", ConfigEntry.Source.STATIC_BROKER_CONFIG, false));
        assertSameDescriptions();
    }

    @Test
    void runningCoordinatorsFollowADynamicDefault() throws IOException {
        start(1);
        cluster.createTopic(new NewTopic("orders", 1, 1));
        alter("offsets.topic.num.partitions= +3", "transaction.state.log.num.partitions=2");
        commit("orders", "metadata");
        initTransactions();
        try (var kv = new Kv(cluster.config(Map.of()))) {
            kv.put("first", new byte[60_000]);

            alter("offset.metadata.max.bytes=4", "transaction.max.timeout.ms=1000", "kv.max.bytes=65536");
            assertThatThrownBy(() -> commit("orders", "metadata")).hasMessageContaining("metadata");
            assertThatThrownBy(this::initTransactions).hasMessageContaining("use 1 to 1000");
            assertThatThrownBy(() -> kv.put("second", new byte[60_000])).hasMessageContaining("kv.max.bytes=65536");

            alter("kv.max.bytes=200000");
            kv.put("second", new byte[60_000]);
        }
        var topics = cluster.admin()
                .describeTopics(List.of(InternalTopics.CONSUMER_OFFSETS, InternalTopics.TRANSACTION_STATE));
        assertThat(topics.values())
                .extracting(topic -> topic.partitions().size())
                .containsExactlyInAnyOrder(3, 2);

        alter("auto.create.topics.enable= False", "group.share.delivery.count.limit=7");
        assertThat(lookUp(1, "missing")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(cluster.admin().describeConfigs(ConfigResource.group("group")))
                .contains(new ConfigEntry(
                        "share.delivery.count.limit", "7", ConfigEntry.Source.DYNAMIC_DEFAULT_BROKER_CONFIG, false));
    }

    @Test
    void contradictorySettingsAreRefusedAndStopNoNode() {
        start(1, "group.consumer.max.session.timeout.ms=30000", "log.retention.ms=5000000");
        cluster.createTopic(new NewTopic("orders", 1, 1));
        assertThatThrownBy(() -> alter("group.consumer.session.timeout.ms=40000"))
                .hasMessageContaining("group.consumer.max.session.timeout.ms=30000");
        assertThatThrownBy(() -> alter("group.consumer.heartbeat.interval.ms=6000"))
                .hasMessageContaining("at most half");
        assertThatThrownBy(() -> alter("group.min.session.timeout.ms=2000000")).hasMessageContaining("at most");
        assertThatThrownBy(() -> alter("group.share.heartbeat.interval.ms=50000"))
                .hasMessageContaining("less than");
        assertThatThrownBy(() -> alter("log.local.retention.ms=6000000")).hasMessageContaining("5000000");
        alter("group.consumer.session.timeout.ms=30000");

        start(1, "group.consumer.max.session.timeout.ms=20000");

        commit("orders", "");
        assertThat(cluster.log()).anyMatch(line -> line.contains("group.consumer.session.timeout.ms=30000 must be"));
        alter("group.max.size=5");
    }

    /** A node whose file has only these cluster keys. */
    private InProcessNode node(int id, String... settings) {
        Map<String, String> file = cluster.layout().properties(id, cluster.home(id), id != 1);
        file.put("log.cleaner.backoff.ms", "50");
        file.put("log.retention.check.interval.ms", "50");
        file.put("offsets.retention.check.interval.ms", "1000");
        Stream.of(settings).map(line -> line.split("=", 2)).forEach(pair -> file.put(pair[0], pair[1]));
        return InProcessCluster.newNode(file);
    }

    /** Starts or restarts a node. */
    private void start(int id, String... settings) {
        cluster.stop(id);
        cluster.put(id, node(id, settings));
        cluster.start(List.of(id));
        cluster.awaitReady(cluster.node(2).isRunning() ? 2 : 1);
    }

    private void move(String topic, Integer... replicas) {
        cluster.admin()
                .alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), List.of(replicas)))
                .forEach(OperationResult::orThrow);
        Await.until(
                topic + " has moved",
                TIMEOUT,
                () -> cluster.partition(topic, 0).replicas().equals(List.of(replicas)));
    }

    private void alter(String... settings) {
        List<ConfigChange> changes = Stream.of(settings)
                .map(line -> line.split("=", 2))
                .map(pair -> ConfigChange.set(pair[0], pair[1]))
                .toList();
        cluster.admin()
                .alterConfigs(Map.of(ConfigResource.allBrokers(), changes))
                .forEach(OperationResult::orThrow);
    }

    /** The records have ten different keys. */
    private void produce(String topic, int records, int bytes) {
        try (var producer =
                new Producer(cluster.config(Map.of("compression.type", "none", "max.request.size", "3000000")))) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord(topic, new byte[] {(byte) (i % 10)}, new byte[bytes]))
                        .join();
            }
        }
    }

    private int count(String topic) {
        var partition = new TopicPartition(topic, 0);
        try (var consumer = new Consumer(cluster.config(Map.of("auto.offset.reset", "earliest")))) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            int count = 0;
            while (consumer.position(partition) < end) {
                count += consumer.poll(Duration.ofMillis(100)).size();
            }
            return count;
        }
    }

    private void commit(String topic, String metadata) {
        try (var consumer = new Consumer(cluster.config(Map.of("group.id", "group")))) {
            consumer.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0, metadata)));
        }
    }

    private void initTransactions() {
        try (var producer = new Producer(cluster.config(Map.of("transactional.id", "id")))) {
            producer.initTransactions();
        }
    }

    private Errors delete(int broker, String topic) throws IOException {
        var request =
                new DeleteTopicsRequestData().setTopicNames(List.of(topic)).setTimeoutMs(30_000);
        try (KafkaSocket socket = cluster.connect(broker)) {
            var response = socket.call(request, 5, DeleteTopicsResponseData.class);
            return Errors.forCode(response.responses().iterator().next().errorCode());
        }
    }

    /** Allows the broker to create the topic. */
    private Errors lookUp(int broker, String topic) throws IOException {
        var request = KafkaRequests.metadata(topic).setAllowAutoTopicCreation(true);
        try (KafkaSocket socket = cluster.connect(broker)) {
            var response = socket.call(request, 9, MetadataResponseData.class);
            return Errors.forCode(response.topics().iterator().next().errorCode());
        }
    }

    private String value(int broker, String key) {
        return cluster.admin().describeConfigs(ConfigResource.broker(broker)).stream()
                .filter(entry -> entry.key().equals(key))
                .findFirst()
                .orElseThrow()
                .value();
    }

    /** Compares values, sources, synonyms and read-only flags. */
    private void assertSameDescriptions() throws IOException {
        assertThat(describe(2, TOPIC, "orders")).isNotEmpty().isEqualTo(describe(1, TOPIC, "orders"));
        assertThat(describe(2, GROUP, "group")).isNotEmpty().isEqualTo(describe(1, GROUP, "group"));
        assertThat(describeClusterKeys(2)).isNotEmpty().isEqualTo(describeClusterKeys(1));
    }

    private List<DescribeConfigsResourceResult> describeClusterKeys(int broker) throws IOException {
        return describe(broker, BROKER, Integer.toString(broker)).stream()
                .filter(entry -> entry.name().endsWith(".hours")
                        || BrokerConfigKey.named(entry.name())
                                .filter(BrokerConfigKey::isClusterKey)
                                .isPresent())
                .toList();
    }

    private List<DescribeConfigsResourceResult> describe(int broker, byte type, String name) throws IOException {
        var resource = new DescribeConfigsResource()
                .setResourceType(type)
                .setResourceName(name)
                .setConfigurationKeys(null);
        var request = new DescribeConfigsRequestData().setIncludeSynonyms(true).setResources(List.of(resource));
        try (KafkaSocket socket = cluster.connect(broker)) {
            return socket.call(request, 4, DescribeConfigsResponseData.class)
                    .results()
                    .get(0)
                    .configs();
        }
    }
}
