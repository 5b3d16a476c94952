package io.flotilla.conformance;

import io.flotilla.system.support.KafkaSocket;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;

/** The newest versions of the admin APIs, large requests, and requests with one invalid entry. */
final class AdminScript extends KafkaScript {
    private static final String FIRST = "admin-a";
    private static final String SECOND = "admin-b";

    /** More entries than fit in one controller command. */
    private static final int MANY = 1_001;

    AdminScript() {
        super("admin");
    }

    @Override
    void run() throws Exception {
        admin.createTopics(List.of(new NewTopic(FIRST, 3, (short) 1), new NewTopic(SECOND, 1, (short) 1)))
                .all()
                .get();
        Await.until(
                "the topics are visible",
                TIMEOUT,
                () -> admin.listTopics()
                        .names()
                        .toCompletionStage()
                        .toCompletableFuture()
                        .join()
                        .containsAll(List.of(FIRST, SECOND)));
        int broker = admin.describeCluster().nodes().get().iterator().next().id();
        try (var socket = new KafkaSocket(bootstrap)) {
            versions(socket);
            pages(socket);
        }
        cluster(broker);
        reassignments(broker);
        quotas();
        users();
    }

    private void versions(KafkaSocket socket) throws IOException {
        var advertised = socket.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class)
                .apiKeys();
        for (int key :
                List.of(3, 18, 19, 20, 22, 24, 25, 26, 28, 32, 35, 38, 39, 40, 41, 45, 55, 60, 61, 65, 66, 74, 75)) {
            var api = advertised.find((short) key);
            transcript.add(ApiKeys.forId(key).name + ": " + (api == null ? "missing" : api.maxVersion()));
        }
        for (String feature : List.of("metadata.version", "group.version")) {
            record(
                    feature,
                    admin.describeFeatures()
                            .featureMetadata()
                            .thenApply(features -> features.finalizedFeatures().get(feature)));
        }
    }

    private void pages(KafkaSocket socket) throws IOException {
        page(socket, 2, null);
        page(socket, 1, new Cursor().setTopicName(FIRST).setPartitionIndex(2));
        page(socket, 9, new Cursor().setTopicName(SECOND));
        page(socket, 9, new Cursor().setTopicName("unrequested"));
        record(
                "partitions, one per page",
                admin.describeTopics(
                                List.of(FIRST, SECOND), new DescribeTopicsOptions().partitionSizeLimitPerResponse(1))
                        .topicNameValues()
                        .get(FIRST)
                        .thenApply(topic -> topic.partitions().stream()
                                .map(partition -> partition.partition() + " ELR " + partition.elr())
                                .toList()));
    }

    private void page(KafkaSocket socket, int limit, @Nullable Cursor cursor) throws IOException {
        var request = new DescribeTopicPartitionsRequestData()
                .setResponsePartitionLimit(limit)
                .setCursor(cursor);
        List.of(SECOND, "admin-missing", FIRST).forEach(name -> request.topics().add(new TopicRequest().setName(name)));
        var response = socket.call(request, 0, DescribeTopicPartitionsResponseData.class);
        transcript.add(limit + " partitions from " + cursor + ": "
                + response.topics().stream()
                        .map(topic -> topic.name() + " " + Errors.forCode(topic.errorCode()) + " "
                                + topic.partitions().stream()
                                        .map(each -> each.partitionIndex())
                                        .toList())
                        .toList()
                + ", next " + response.nextCursor());
    }

    private void cluster(int broker) {
        record(
                "fenced brokers",
                admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                        .nodes()
                        .thenApply(nodes -> nodes.stream().map(Node::isFenced).toList()));
        record(
                "listeners of the quorum's leader",
                admin.describeMetadataQuorum()
                        .quorumInfo()
                        .thenApply(quorum -> quorum.nodes()
                                .get(quorum.leaderId())
                                .endpoints()
                                .size()));
        record(
                "cordoned log dirs",
                admin.describeLogDirs(List.of(broker))
                        .descriptions()
                        .get(broker)
                        .thenApply(dirs -> dirs.values().stream().anyMatch(dir -> dir.isCordoned())));
        record(
                "topics are config resources",
                admin.listConfigResources(Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions())
                        .all()
                        .thenApply(all -> all.contains(new ConfigResource(ConfigResource.Type.TOPIC, FIRST))));
        record("transactions", admin.listTransactions().all().thenApply(all -> all.size()));
    }

    private void reassignments(int broker) {
        Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
        IntStream.range(0, MANY)
                .forEach(index -> moves.put(
                        new TopicPartition(FIRST, index), Optional.of(new NewPartitionReassignment(List.of(broker)))));
        moves.put(new TopicPartition(FIRST, 1), Optional.of(new NewPartitionReassignment(List.of(broker, broker + 1))));
        moves.put(new TopicPartition(SECOND, 0), Optional.empty());
        var results = admin.alterPartitionReassignments(
                        moves, new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false))
                .values();
        record("reassign to the same broker", results.get(new TopicPartition(FIRST, 0)));
        record("reassign to two brokers", results.get(new TopicPartition(FIRST, 1)));
        record("reassign a missing partition", results.get(new TopicPartition(FIRST, MANY - 1)));
        record("cancel no reassignment", results.get(new TopicPartition(SECOND, 0)));
    }

    private void quotas() {
        var many = IntStream.range(0, MANY)
                .mapToObj(i -> quota("admin-" + i, "producer_byte_rate", 1e9))
                .toList();
        record("many quotas", admin.alterClientQuotas(many).all());
        var mixed = List.of(
                quota("admin-valid", "consumer_byte_rate", 1e9),
                quota("admin-negative", "consumer_byte_rate", -1.0),
                quota("admin-deleted", "request_percentage", null));
        var results = admin.alterClientQuotas(mixed).values();
        mixed.forEach(each -> record("quota of " + each.entity().entries(), results.get(each.entity())));
    }

    private static ClientQuotaAlteration quota(String clientId, String key, @Nullable Double value) {
        return new ClientQuotaAlteration(
                new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, clientId)),
                List.of(new ClientQuotaAlteration.Op(key, value)));
    }

    private void users() {
        var results = admin.alterUserScramCredentials(
                        List.of(user("admin-valid", 4_096), user("admin-weak", 1), user("team:admin", 4_096)))
                .values();
        List.of("admin-valid", "admin-weak", "team:admin").forEach(user -> record("user " + user, results.get(user)));
    }

    private static UserScramCredentialUpsertion user(String name, int iterations) {
        return new UserScramCredentialUpsertion(
                name, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, iterations), "password");
    }
}
