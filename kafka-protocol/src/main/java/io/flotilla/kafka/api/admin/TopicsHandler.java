package io.flotilla.kafka.api.admin;

import static org.apache.kafka.common.internals.Topic.CLUSTER_METADATA_TOPIC_NAME;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.flotilla.broker.request.security.MutationQuota;
import io.flotilla.kafka.api.handler.ByTopic;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.ThrottleTimes;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.CompactionSettings;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreatePartitionsResponse;
import io.flotilla.proto.v1.CreatePartitionsResult;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DeleteRecordsRequest;
import io.flotilla.proto.v1.DeleteRecordsResult;
import io.flotilla.proto.v1.DeleteTopicResult;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.NewPartitions;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.Topic;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Creates and deletes topics, adds partitions and deletes records. Each entry succeeds or fails independently. */
public record TopicsHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    private static final int DEFAULT = -1;
    private static final short DELETION_DISABLED_VERSION = 3;
    private static final short TOPIC_ID_VERSION = 6;

    // The versions from which clients know THROTTLING_QUOTA_EXCEEDED.
    private static final short STRICT_CREATE_TOPICS = 6;
    private static final short STRICT_DELETE_TOPICS = 5;
    private static final short STRICT_CREATE_PARTITIONS = 3;

    public CompletionStage<? extends ApiMessage> handle() {
        return switch (request.api()) {
            case CREATE_TOPICS ->
                context.revisions()
                        .awaitBestEffort(1, caller)
                        .thenCompose(image -> create(request.body(CreateTopicsRequestData.class), image));
            case DELETE_TOPICS -> delete(request.body(DeleteTopicsRequestData.class));
            case CREATE_PARTITIONS -> extend(request.body(CreatePartitionsRequestData.class));
            case DELETE_RECORDS -> deleteRecords(request.body(DeleteRecordsRequestData.class));
            default -> throw request.noHandler();
        };
    }

    private CompletionStage<CreateTopicsResponseData> create(CreateTopicsRequestData body, MetadataImage image) {
        var response = new CreateTopicsResponseData();
        CreateTopicsRequest.Builder create = CreateTopicsRequest.newBuilder().setValidateOnly(body.validateOnly());
        for (CreatableTopic topic : body.topics()) {
            ApiError error = validate(topic);
            if (error.isFailure()) {
                response.topics().add(created(topic.name(), error));
            } else {
                create.addTopics(newTopic(topic, image));
            }
        }
        if (create.getTopicsCount() == 0) {
            return CompletableFuture.completedFuture(response);
        }
        MutationQuota quota = quota(STRICT_CREATE_TOPICS);
        return context.admin()
                .createTopics(create.build(), context.within(caller, body.timeoutMs()), quota)
                .thenApply(results -> {
                    for (int i = 0; i < results.getResultsCount(); i++) {
                        response.topics().add(created(results.getResults(i), create.getTopics(i), image));
                    }
                    return response.setThrottleTimeMs(ThrottleTimes.millis(quota.throttleNanos()));
                });
    }

    private MutationQuota quota(short strictVersion) {
        var mode = request.version() >= strictVersion ? MutationQuota.Mode.REFUSE_TOPICS : MutationQuota.Mode.THROTTLE;
        return context.security().quotas().mutations(caller, mode);
    }

    /** The request layer takes 0 for the default, where Kafka takes -1. */
    private ApiError validate(CreatableTopic topic) {
        if (topic.numPartitions() == 0 || topic.numPartitions() < DEFAULT) {
            return new ApiError(
                    Errors.INVALID_PARTITIONS,
                    "the partition count is " + topic.numPartitions() + "; use at least 1, or -1 for the default");
        }
        if (topic.replicationFactor() == 0 || topic.replicationFactor() < DEFAULT) {
            return new ApiError(
                    Errors.INVALID_REPLICATION_FACTOR,
                    "the replication factor is " + topic.replicationFactor()
                            + "; use at least 1, or -1 for the default");
        }
        if (topic.configs().stream().anyMatch(config -> config.value() == null)) {
            return new ApiError(Errors.INVALID_CONFIG, "a topic config has no value");
        }
        if (topic.name().equals(CLUSTER_METADATA_TOPIC_NAME)
                && context.image().topics().named(topic.name()).isEmpty()) {
            return new ApiError(
                    Errors.INVALID_REQUEST, "Kafka reserves the topic name " + topic.name() + "; choose another");
        }
        // The request layer would fail the whole request for these.
        if (context.image().isInternalTopic(topic.name())) {
            return new ApiError(
                    context.image().topics().named(topic.name()).isPresent()
                            ? Errors.TOPIC_ALREADY_EXISTS
                            : Errors.POLICY_VIOLATION,
                    InternalTopic.named(topic.name()).orElseThrow().creationRefusal());
        }
        return CompactionSettings.conflict(configs(topic))
                .map(conflict -> new ApiError(Errors.INVALID_CONFIG, conflict))
                .orElse(ApiError.NONE);
    }

    private static Map<String, String> configs(CreatableTopic topic) {
        Map<String, String> configs = new TreeMap<>();
        topic.configs().forEach(config -> configs.put(config.name(), config.value()));
        return configs;
    }

    private NewTopic newTopic(CreatableTopic topic, MetadataImage image) {
        NewTopic.Builder created = NewTopic.newBuilder()
                .setName(topic.name())
                .setPartitions(Math.max(0, topic.numPartitions()))
                .setReplicationFactor(Math.max(0, topic.replicationFactor()));
        topic.assignments()
                .forEach(replicas -> created.addAssignmentsBuilder()
                        .setPartition(replicas.partitionIndex())
                        .addAllBrokerIds(replicas.brokerIds()));
        IgnoredConfigs.filterTopic(topic.name(), configs(topic), image.featureLevel(), context::warn)
                .forEach((key, value) -> {
                    if (value != null) {
                        created.putConfigs(key, value);
                    }
                });
        return created.build();
    }

    private static CreatableTopicResult created(String name, ApiError error) {
        return new CreatableTopicResult()
                .setName(name)
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private CreatableTopicResult created(CreateTopicResult result, NewTopic requested, MetadataImage image) {
        CreatableTopicResult created = created(result.getName(), KafkaErrors.ofEntry(result.getError()));
        Topic topic = result.getTopic();
        if (topic.getPartitionsCount() == 0) {
            return created;
        }
        Map<String, String> overrides = Maps.filterKeys(
                topic.getConfigsMap(),
                key -> requested.containsConfigs(key)
                        || !image.topics().defaults().containsKey(key));
        for (ConfigEntry entry : context.admin().describeNewTopic(topic.getName(), overrides, image, caller)) {
            created.configs()
                    .add(new CreatableTopicConfigs()
                            .setName(entry.getKey())
                            .setValue(entry.getValue())
                            .setReadOnly(entry.getReadOnly())
                            .setConfigSource(ConfigsHandler.source(entry.getSource())));
        }
        return created.setTopicId(uuid(topic.getId()))
                .setNumPartitions(topic.getPartitionsCount())
                .setReplicationFactor((short) topic.getPartitions(0).getReplicasCount());
    }

    private static Uuid uuid(ByteString id) {
        return id.isEmpty() ? Uuid.ZERO_UUID : TopicIds.toUuid(Ids.topic(id));
    }

    private CompletionStage<DeleteTopicsResponseData> delete(DeleteTopicsRequestData body) {
        DeleteTopicsRequest.Builder delete = DeleteTopicsRequest.newBuilder();
        body.topicNames().forEach(name -> delete.addTopicsBuilder().setName(name));
        body.topics()
                .forEach(topic -> delete.addTopicsBuilder()
                        .setName(Objects.requireNonNullElse(topic.name(), ""))
                        .setId(
                                topic.topicId().equals(Uuid.ZERO_UUID)
                                        ? ByteString.EMPTY
                                        : Ids.bytes(TopicIds.of(topic.topicId()))));
        MutationQuota quota = quota(STRICT_DELETE_TOPICS);
        return context.admin()
                .deleteTopics(delete.build(), context.within(caller, body.timeoutMs()), quota)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(forOlderVersions(failure)))
                .thenApply(results -> {
                    var response = new DeleteTopicsResponseData()
                            .setThrottleTimeMs(ThrottleTimes.millis(quota.throttleNanos()));
                    for (DeleteTopicResult result : results.getResultsList()) {
                        ApiError error = deletionError(result);
                        boolean unnamed = result.getName().isEmpty() && request.version() >= TOPIC_ID_VERSION;
                        response.responses()
                                .add(new DeletableTopicResult()
                                        .setName(unnamed ? null : result.getName())
                                        .setTopicId(uuid(result.getId()))
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message()));
                    }
                    return response;
                });
    }

    private Throwable forOlderVersions(Throwable failure) {
        FlotillaError error = KafkaErrors.of(failure);
        return error.code() == ErrorCode.TOPIC_DELETION_DISABLED && request.version() < DELETION_DISABLED_VERSION
                ? FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, error.message())
                        .exception()
                : failure;
    }

    /** As in Kafka, a caller that may only describe a missing topic learns that it is missing. */
    private ApiError deletionError(DeleteTopicResult result) {
        ApiError error = KafkaErrors.ofEntry(result.getError());
        String name = result.getName();
        return error.is(Errors.TOPIC_AUTHORIZATION_FAILED)
                        && !name.isEmpty()
                        && context.image().topics().named(name).isEmpty()
                        && context.authorizer().mayDescribeTopic(caller, name)
                ? new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic '" + name + "'")
                : error;
    }

    private CompletionStage<CreatePartitionsResponseData> extend(CreatePartitionsRequestData body) {
        CreatePartitionsRequest.Builder extend = CreatePartitionsRequest.newBuilder();
        Set<String> unassigned = new HashSet<>();
        for (CreatePartitionsTopic topic : body.topics()) {
            NewPartitions.Builder added =
                    extend.addTopicsBuilder().setTopic(topic.name()).setCount(topic.count());
            if (topic.assignments() != null && topic.assignments().isEmpty()) {
                unassigned.add(topic.name());
                added.addAssignmentsBuilder(); // the controller rejects it, unless it finds another error first
            }
            List<CreatePartitionsAssignment> assignments = Objects.requireNonNullElse(topic.assignments(), List.of());
            for (int i = 0; i < assignments.size(); i++) {
                added.addAssignmentsBuilder()
                        .setPartition(topic.count() - assignments.size() + i)
                        .addAllBrokerIds(assignments.get(i).brokerIds());
            }
        }
        MutationQuota quota = quota(STRICT_CREATE_PARTITIONS);
        return Chunks.runChanges(
                        extend.getTopicsList(),
                        chunk -> context.admin()
                                .createPartitions(
                                        CreatePartitionsRequest.newBuilder()
                                                .setValidateOnly(body.validateOnly())
                                                .addAllTopics(chunk)
                                                .build(),
                                        context.within(caller, body.timeoutMs()),
                                        quota)
                                .thenApply(CreatePartitionsResponse::getResultsList))
                .thenApply(results -> new CreatePartitionsResponseData()
                        .setThrottleTimeMs(ThrottleTimes.millis(quota.throttleNanos()))
                        .setResults(results.stream()
                                .map(result -> extended(result, unassigned.contains(result.getTopic())))
                                .toList()));
    }

    private static CreatePartitionsTopicResult extended(CreatePartitionsResult result, boolean unassigned) {
        ApiError error = KafkaErrors.ofEntry(result.getError());
        return new CreatePartitionsTopicResult()
                .setName(result.getTopic())
                .setErrorCode(error.error().code())
                .setErrorMessage(
                        unassigned && error.is(Errors.INVALID_REPLICA_ASSIGNMENT)
                                ? "the list of assignments is empty; give one for each new partition, or no list"
                                : error.message());
    }

    private CompletionStage<DeleteRecordsResponseData> deleteRecords(DeleteRecordsRequestData body) {
        DeleteRecordsRequest.Builder delete =
                DeleteRecordsRequest.newBuilder().setTimeoutMs(Math.max(0, body.timeoutMs()));
        body.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition -> delete.addPartitionsBuilder()
                                .setTopic(topic.name())
                                .setPartition(partition.partitionIndex())
                                .setOffset(partition.offset())));
        return context.admin().deleteRecords(delete.build(), caller).thenApply(results -> {
            var response = new DeleteRecordsResponseData();
            ByTopic.of(results.getResultsList(), DeleteRecordsResult::getTopic).forEach((name, partitions) -> {
                var topic = new DeleteRecordsTopicResult().setName(name);
                response.topics().add(topic);
                partitions.forEach(result -> topic.partitions()
                        .add(new DeleteRecordsPartitionResult()
                                .setPartitionIndex(result.getPartition())
                                .setLowWatermark(result.getLowWatermark())
                                .setErrorCode(KafkaErrors.ofEntry(result.getError())
                                        .error()
                                        .code())));
            });
            return response;
        });
    }
}
