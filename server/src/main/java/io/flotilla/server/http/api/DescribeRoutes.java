package io.flotilla.server.http.api;

import com.fasterxml.jackson.core.JsonGenerator;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.v1.BrokerLogDirs;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.DescribeAclsRequest;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResult;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.DescribeMirrorsRequest;
import io.flotilla.proto.v1.DescribeQuorumRequest;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.DescribeUsersRequest;
import io.flotilla.proto.v1.ExplainPartitionRequest;
import io.flotilla.proto.v1.LogDir;
import io.flotilla.proto.v1.MetadataServiceDescribeRequest;
import io.flotilla.proto.v1.MetadataServiceDescribeResponse;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.Topic;
import io.flotilla.server.http.HttpException;
import io.flotilla.server.http.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Describes topics and the cluster, with its users and ACLs. */
final class DescribeRoutes {
    static final long PEER_TIMEOUT_MS = 2_000;

    /** A name that no topic can have; a request without names would describe all topics. */
    static final List<String> NO_TOPICS = List.of(".");

    private static final List<Resource.Type> LISTED_TYPES = List.of(
            Resource.Type.TOPIC,
            Resource.Type.GROUP,
            Resource.Type.TRANSACTIONAL_ID,
            Resource.Type.KEY,
            Resource.Type.CLUSTER);

    private DescribeRoutes() {}

    static void topics(ApiCall call) {
        describe(
                call,
                List.of(),
                cluster -> call.respond(json -> {
                    json.writeArrayFieldStart("topics");
                    for (Topic topic : cluster.topics()) {
                        json.writeStartObject();
                        json.writeStringField("name", topic.getName());
                        ProtoJson.writeField(json, "id", topic.getId());
                        json.writeNumberField("partition_count", topic.getPartitionsCount());
                        writeKind(json, topic);
                        writeHealth(json, topic);
                        json.writeEndObject();
                    }
                    json.writeEndArray();
                }));
    }

    private static void writeKind(JsonGenerator json, Topic topic) throws IOException {
        Map<String, String> configs = topic.getConfigsMap();
        json.writeBooleanField("queue", Queues.retainingGroups(configs).contains(topic.getName()));
        json.writeBooleanField(
                "compacted", TopicConfigKey.CLEANUP_POLICY.valueIn(configs).contains("compact"));
        json.writeBooleanField("internal", InternalTopic.named(topic.getName()).isPresent());
    }

    private static void writeHealth(JsonGenerator json, Topic topic) throws IOException {
        json.writeNumberField("replication_factor", topic.getPartitions(0).getReplicasCount());
        json.writeNumberField("offline_partitions", count(topic, partition -> partition.getLeader() < 0));
        json.writeNumberField(
                "under_replicated_partitions",
                count(
                        topic,
                        partition ->
                                partition.getIsrCount() < partition.getReplicasCount() - partition.getAddingCount()));
    }

    private static long count(Topic topic, Predicate<Partition> condition) {
        return topic.getPartitionsList().stream().filter(condition).count();
    }

    static void configs(ApiCall call, ConfigResourceType type) {
        DescribeConfigsRequest.Builder request =
                DescribeConfigsRequest.newBuilder().setMinRevision(1);
        request.addResourcesBuilder().setType(type).setName(call.resource());
        call.execute(() ->
                call.then(call.backend().admin().describeConfigs(request.build(), call.lookup()), response -> {
                    DescribeConfigsResult result = response.getResults(0);
                    HttpException.throwIfSet(result.getError());
                    call.respond(json -> ProtoJson.writeArray(json, "configs", result.getEntriesList()));
                }));
    }

    static void explanation(ApiCall call) {
        var request = ExplainPartitionRequest.newBuilder()
                .setTopic(call.resource())
                .setPartition(
                        (int) call.number("partition", 0, Integer.MAX_VALUE).orElse(0))
                .build();
        call.then(
                call.backend().admin().explainPartition(request, call.lookup()),
                response -> call.respond(json -> ProtoJson.writeFields(json, response)));
    }

    static void logDirs(ApiCall call) {
        var request =
                DescribeLogDirsRequest.newBuilder().addAllTopics(NO_TOPICS).build();
        call.then(
                call.backend().admin().describeLogDirs(request, call.callerWithin(PEER_TIMEOUT_MS)),
                response -> call.respond(json -> {
                    json.writeArrayFieldStart("brokers");
                    for (BrokerLogDirs broker : response.getBrokersList()) {
                        writeLogDirs(json, broker);
                    }
                    json.writeEndArray();
                }));
    }

    private static void writeLogDirs(JsonGenerator json, BrokerLogDirs broker) throws IOException {
        json.writeStartObject();
        json.writeNumberField("broker_id", broker.getBrokerId());
        if (broker.hasError()) {
            ProtoJson.writeField(json, "error", broker.getError());
        }
        json.writeArrayFieldStart("dirs");
        for (LogDir dir : broker.getDirsList()) {
            json.writeStartObject();
            json.writeStringField("path", dir.getPath());
            json.writeStringField("failure", dir.getFailure());
            json.writeNumberField("log_bytes", dir.getLogBytes());
            json.writeNumberField("free_bytes", dir.getFreeBytes());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    static void traffic(ApiCall call) {
        call.then(
                call.backend().admin().describeTraffic(call.callerWithin(PEER_TIMEOUT_MS)),
                totals -> call.respond(json -> {
                    json.writeArrayFieldStart("brokers");
                    for (Map.Entry<Integer, GetTrafficResponse> broker : totals.entrySet()) {
                        json.writeStartObject();
                        json.writeNumberField("broker_id", broker.getKey());
                        ProtoJson.writeFields(json, broker.getValue());
                        json.writeEndObject();
                    }
                    json.writeEndArray();
                }));
    }

    static void topic(ApiCall call) {
        withTopic(call, topic -> call.respond(json -> ProtoJson.writeFields(json, topic)));
    }

    static void withTopic(ApiCall call, Consumer<Topic> next) {
        String name = call.resource();
        call.then(
                call.backend().topics().resolve(name, 0, AclOperation.DESCRIBE, call.lookup()),
                known -> describe(call, List.of(name), cluster -> {
                    if (cluster.images().isEmpty()) {
                        throw new HttpException(
                                404, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "topic '" + name + "' does not exist");
                    }
                    next.accept(cluster.topics().get(0));
                }));
    }

    private static CompletionStage<DescribeQuorumResponse> quorum(ApiCall call) {
        if (!call.allows(AclOperation.DESCRIBE, Resource.CLUSTER)) {
            return CompletableFuture.failedFuture(new HttpException(
                    403, ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "the quorum needs DESCRIBE on the cluster"));
        }
        return call.backend()
                .metadata()
                .describeQuorum(DescribeQuorumRequest.getDefaultInstance(), call.callerWithin(PEER_TIMEOUT_MS));
    }

    static void cluster(ApiCall call) {
        CompletionStage<Json.Content> quorum = quorum(call)
                .handle((state, failure) -> failure == null
                        ? json -> ProtoJson.writeField(json, "quorum", state)
                        : json -> Json.writeError(
                                json, "quorum_error", HttpException.of(failure).error()));
        call.then(
                quorum,
                quorumField -> describe(
                        call,
                        NO_TOPICS,
                        described -> call.respond(json -> {
                            MetadataServiceDescribeResponse cluster = described.cluster();
                            json.writeStringField("cluster_id", cluster.getClusterId());
                            json.writeNumberField("revision", cluster.getRevision());
                            json.writeNumberField("controller_id", cluster.getControllerId());
                            ProtoJson.writeArray(json, "brokers", cluster.getBrokersList());
                            quorumField.writeTo(json);
                        })));
    }

    static void health(ApiCall call) {
        call.respondWith(() -> call.backend().health().describe(call.lookup()));
    }

    static void principal(ApiCall call) {
        call.execute(() -> call.respond(json -> {
            json.writeStringField(
                    "principal", Authorizer.principal(call.caller().principal()));
            json.writeArrayFieldStart("restricted");
            for (Resource.Type type : LISTED_TYPES) {
                if (!seesAll(call, type)) {
                    json.writeString(type.name());
                }
            }
            json.writeEndArray();
        }));
    }

    /** Depends only on the ACLs, so it does not reveal whether a hidden resource exists. */
    private static boolean seesAll(ApiCall call, Resource.Type type) {
        AclOperation operation = type == Resource.Type.KEY ? AclOperation.READ : AclOperation.DESCRIBE;
        return type == Resource.Type.CLUSTER
                ? call.allows(operation, Resource.CLUSTER)
                : call.exchange().security().authorizer().allowsAll(call.caller(), operation, type);
    }

    static void users(ApiCall call) {
        var request = DescribeUsersRequest.newBuilder().setMinRevision(1).build();
        call.respondWith(() -> call.backend().admin().security().describeUsers(request, call.lookup()));
    }

    static void mirrors(ApiCall call) {
        var request = DescribeMirrorsRequest.getDefaultInstance();
        call.respondWith(() -> call.backend().mirrors().describe(request, call.lookup()));
    }

    static void acls(ApiCall call) {
        var request = DescribeAclsRequest.newBuilder()
                .setMinRevision(1)
                .setIncludeTransactionalIds(true)
                .setIncludeKeys(true)
                .build();
        call.respondWith(() -> call.backend().admin().security().describeAcls(request, call.lookup()));
    }

    /** Continues once a starting broker has its first metadata. */
    static void afterMetadata(ApiCall call, Runnable next) {
        describe(call, NO_TOPICS, loaded -> next.run());
    }

    /** Waits for a starting broker's first metadata, without which the cluster would look empty. */
    static void describe(ApiCall call, List<String> topics, Consumer<MetadataApi.Description> next) {
        var request = MetadataServiceDescribeRequest.newBuilder().setMinRevision(1);
        topics.forEach(name -> request.addTopicsBuilder().setName(name));
        call.execute(() -> call.then(call.backend().metadata().describe(request.build(), call.lookup()), next));
    }
}
