package io.flotilla.kafka.api.metadata;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.network.LargeResponses;
import io.flotilla.kafka.api.handler.AuthorizedOperations;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.api.handler.LiveBroker;
import io.flotilla.kafka.api.handler.ResponseEncoder;
import io.flotilla.kafka.protocol.InvalidFrameException;
import io.flotilla.kafka.protocol.KafkaErrors;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.kafka.protocol.TopicIds;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.TopicName;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ClusterSettings;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Handles Metadata and DescribeCluster from this broker's copy of the metadata. */
public record MetadataHandler(KafkaContext context) {
    /** How long to wait for topic creation, or for the first metadata; without that, the connection is closed. */
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final short LISTENER_NOT_FOUND_VERSION = 6;
    private static final short TOPIC_ID_VERSION = 12;

    /** The most topics that one request creates; the client's retries create the rest. */
    private static final int AUTO_CREATED_MAX = 100;

    /** Higher, so that the names that a mirror reserves do not keep the others from being created. */
    private static final int AUTO_CREATION_CANDIDATES_MAX = 1_000;

    public CompletableFuture<ApiMessage> metadata(
            KafkaRequest request, CallContext caller, ResponseEncoder encoder, StaleMetadataFilter filter) {
        MetadataRequestData body = request.body(MetadataRequestData.class);
        if (body.topics() == null || (request.version() == 0 && body.topics().isEmpty())) {
            return CompletableFutures.compose(
                    image(caller),
                    image -> allTopics(image.topics().partitionCount(), request, caller, encoder, filter));
        }
        List<MetadataRequestTopic> topics = body.topics().stream().distinct().toList();
        if (request.version() < TOPIC_ID_VERSION && topics.stream().anyMatch(MetadataHandler::isById)) {
            throw new InvalidFrameException("Metadata version " + request.version() + " must name its topics");
        }
        CompletableFuture<Map<String, Errors>> created = image(caller)
                .thenCompose(image ->
                        topics.stream().allMatch(topic -> find(topic, image).isPresent())
                                ? CompletableFuture.completedFuture(image)
                                : context.currentImage(caller))
                .thenCompose(image -> autoCreate(topics, image, body, caller));
        return CompletableFutures.compose(
                created,
                errors -> encoder.submit(partitionCount(topics), () -> {
                    MetadataImage now = context.image();
                    MetadataResponseData response = cluster(now, body, caller);
                    Set<Integer> live = brokerIds(response);
                    topics.forEach(wanted -> response.topics()
                            .add(denied(wanted, caller)
                                    .or(() -> find(wanted, now).map(topic -> topic(topic, now, live, request, caller)))
                                    .orElseGet(() -> unknown(wanted, errors))));
                    return filter.apply(response);
                }));
    }

    private int partitionCount(List<MetadataRequestTopic> topics) {
        MetadataImage image = context.image();
        return topics.stream()
                .mapToInt(wanted -> find(wanted, image)
                        .map(topic -> topic.partitions().size())
                        .orElse(1))
                .sum();
    }

    /** After a failover, many clients ask at once. Those that would get the same response share it. */
    private CompletableFuture<ApiMessage> allTopics(
            int partitions,
            KafkaRequest request,
            CallContext caller,
            ResponseEncoder encoder,
            StaleMetadataFilter filter) {
        return encoder.submit(partitions, () -> {
            MetadataImage image = context.image();
            if (!LargeResponses.isLarge(partitions) || filter.mayRedirect()) {
                return filter.apply(allTopics(image, request, caller));
            }
            List<String> identity = context.authorizer().isUnrestricted(caller.principal())
                    ? List.of()
                    : List.of(caller.principal(), caller.host());
            return encoder.share(
                    List.of(image.revision(), context.listener(), request.body(MetadataRequestData.class), identity),
                    () -> allTopics(image, request, caller));
        });
    }

    private MetadataResponseData allTopics(MetadataImage image, KafkaRequest request, CallContext caller) {
        MetadataResponseData response = cluster(image, request.body(MetadataRequestData.class), caller);
        Set<Integer> live = brokerIds(response);
        image.topics().byName().values().stream()
                .filter(topic -> context.authorizer().mayDescribeTopic(caller, topic.name()))
                .forEach(topic -> response.topics().add(topic(topic, image, live, request, caller)));
        return response;
    }

    private static Set<Integer> brokerIds(MetadataResponseData response) {
        return response.brokers().stream().map(MetadataResponseBroker::nodeId).collect(Collectors.toSet());
    }

    /** Creates missing topics if the client and the broker allow it. Returns the error for each that stays missing. */
    private CompletionStage<Map<String, Errors>> autoCreate(
            List<MetadataRequestTopic> topics, MetadataImage image, MetadataRequestData body, CallContext caller) {
        if (!body.allowAutoTopicCreation()
                || !context.settings().autoCreateTopics().getAsBoolean()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        List<String> missing = topics.stream()
                .filter(topic -> !isById(topic) && find(topic, image).isEmpty())
                .map(MetadataRequestTopic::name)
                .filter(name -> TopicName.validate(name).isEmpty() && !image.isInternalTopic(name))
                .filter(name -> !name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME))
                .filter(name -> context.authorizer().mayDescribeTopic(caller, name))
                .limit(AUTO_CREATION_CANDIDATES_MAX)
                .toList();
        return missing.isEmpty()
                ? CompletableFuture.completedFuture(Map.of())
                : context.apis()
                        .unreservedTopics()
                        .apply(missing)
                        .exceptionally(failure -> List.of())
                        .thenCompose(names -> create(names, caller));
    }

    private CompletionStage<Map<String, Errors>> create(List<String> names, CallContext caller) {
        if (names.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        // Kafka 4 takes the count from the broker's file. Here the cluster's value wins, as for any key.
        int partitions = ClusterSettings.configured(context.image(), BrokerConfigKey.NUM_PARTITIONS)
                        .isPresent()
                ? 0
                : context.settings().autoCreatePartitions();
        CreateTopicsRequest.Builder request = CreateTopicsRequest.newBuilder();
        names.stream()
                .limit(AUTO_CREATED_MAX)
                .forEach(name -> request.addTopicsBuilder()
                        .setName(name)
                        .setPartitions(partitions)
                        .setAutoCreated(true));
        return context.admin()
                .createTopics(request.build(), caller.until(context.nowNanos() + WAIT_NANOS))
                .handle((created, failure) -> failure != null
                        ? Map.of()
                        : created.getResultsList().stream()
                                .collect(Collectors.toMap(CreateTopicResult::getName, this::autoCreateError)));
    }

    private Errors autoCreateError(CreateTopicResult result) {
        ApiError error = KafkaErrors.ofEntry(result.getError());
        if (error.isSuccess() || error.is(Errors.TOPIC_ALREADY_EXISTS)) {
            return Errors.LEADER_NOT_AVAILABLE;
        }
        context.warn("Failed to create topic " + result.getName() + " automatically: " + error.message());
        return error.error();
    }

    public CompletableFuture<DescribeClusterResponseData> describeCluster(KafkaRequest request, CallContext caller) {
        DescribeClusterRequestData body = request.body(DescribeClusterRequestData.class);
        var response = new DescribeClusterResponseData();
        if (body.endpointType() != EndpointType.BROKER.id()) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                    .setErrorMessage("this is a broker; use bootstrap.servers instead of bootstrap.controllers"));
        }
        return image(caller).thenApply(image -> {
            image.brokers().all().stream()
                    .filter(broker -> !broker.fenced() || body.includeFencedBrokers())
                    .flatMap(broker -> LiveBroker.evenIfFenced(broker, context.listener()).stream())
                    .forEach(broker -> response.brokers()
                            .add(new DescribeClusterBroker()
                                    .setIsFenced(!isLive(image, broker.id()))
                                    .setBrokerId(broker.id())
                                    .setHost(broker.host())
                                    .setPort(broker.port())
                                    .setRack(broker.rack())));
            if (body.includeClusterAuthorizedOperations()) {
                response.setClusterAuthorizedOperations(AuthorizedOperations.of(Resource.CLUSTER, context, caller));
            }
            return response.setClusterId(image.clusterId()).setControllerId(controllerId(image));
        });
    }

    CompletableFuture<MetadataImage> image(CallContext caller) {
        return context.revisions().await(1, caller.until(context.nowNanos() + WAIT_NANOS));
    }

    private MetadataResponseData cluster(MetadataImage image, MetadataRequestData body, CallContext caller) {
        var response =
                new MetadataResponseData().setClusterId(image.clusterId()).setControllerId(controllerId(image));
        LiveBroker.all(image, context.listener())
                .forEach(broker -> response.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(broker.id())
                                .setHost(broker.host())
                                .setPort(broker.port())
                                .setRack(broker.rack())));
        return body.includeClusterAuthorizedOperations()
                ? response.setClusterAuthorizedOperations(AuthorizedOperations.of(Resource.CLUSTER, context, caller))
                : response;
    }

    /** As in KRaft, this is a live broker and not the active controller, because clients send admin requests to it. */
    private int controllerId(MetadataImage image) {
        return LiveBroker.find(image, context.brokerId(), context.listener())
                .or(() -> LiveBroker.all(image, context.listener()).stream().findFirst())
                .map(LiveBroker::id)
                .orElse(-1);
    }

    private static boolean isById(MetadataRequestTopic topic) {
        return topic.name() == null || !topic.topicId().equals(Uuid.ZERO_UUID);
    }

    private static Optional<TopicImage> find(MetadataRequestTopic topic, MetadataImage image) {
        return isById(topic)
                ? image.topics().withId(TopicIds.of(topic.topicId()))
                : image.topics().named(topic.name());
    }

    /** As in Kafka, a denied name does not reveal whether the topic exists. */
    private Optional<MetadataResponseTopic> denied(MetadataRequestTopic topic, CallContext caller) {
        boolean byId = isById(topic);
        return context.authorizer()
                .checkTopic(
                        caller,
                        AclOperation.DESCRIBE,
                        byId ? "" : topic.name(),
                        byId ? Optional.of(TopicIds.of(topic.topicId())) : Optional.empty())
                .map(error -> unknown(topic, Map.of())
                        .setErrorCode(KafkaErrors.ofAdmin(error).code()));
    }

    private static MetadataResponseTopic unknown(MetadataRequestTopic topic, Map<String, Errors> creationErrors) {
        if (isById(topic)) {
            return new MetadataResponseTopic()
                    .setName(null)
                    .setTopicId(topic.topicId())
                    .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
        }
        Errors error = TopicName.validate(topic.name()).isPresent()
                ? Errors.INVALID_TOPIC_EXCEPTION
                : creationErrors.getOrDefault(topic.name(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        return new MetadataResponseTopic().setName(topic.name()).setErrorCode(error.code());
    }

    private MetadataResponseTopic topic(
            TopicImage topic, MetadataImage image, Set<Integer> live, KafkaRequest request, CallContext caller) {
        var described = new MetadataResponseTopic()
                .setName(topic.name())
                .setTopicId(TopicIds.toUuid(topic.id()))
                .setIsInternal(image.isInternalTopic(topic.name()));
        // A view: the objects of all partitions would take several times the memory of the serialized response.
        described.setPartitions(new AbstractList<>() {
            @Override
            public MetadataResponsePartition get(int index) {
                return partition(topic.partitions().get(index), image, live, request.version())
                        .setPartitionIndex(index);
            }

            @Override
            public int size() {
                return topic.partitions().size();
            }
        });
        return request.body(MetadataRequestData.class).includeTopicAuthorizedOperations()
                ? described.setTopicAuthorizedOperations(
                        AuthorizedOperations.of(Resource.topic(topic.name()), context, caller))
                : described;
    }

    private static MetadataResponsePartition partition(
            PartitionState state, MetadataImage image, Set<Integer> live, short version) {
        boolean led = live.contains(state.leader());
        var partition = new MetadataResponsePartition()
                .setErrorCode((led ? Errors.NONE : leaderError(image, state.leader(), version)).code())
                .setLeaderId(led ? state.leader() : PartitionState.NO_LEADER)
                .setLeaderEpoch(state.leaderEpoch())
                .setReplicaNodes(state.replicaIds())
                .setIsrNodes(state.isr());
        for (Integer replica : partition.replicaNodes()) {
            if (!live.contains(replica)) {
                partition.offlineReplicas().add(replica);
            }
        }
        if (version == 0 && !partition.offlineReplicas().isEmpty()) {
            // Its clients fail on a replica that is not in the broker list.
            partition
                    .setErrorCode(led ? Errors.REPLICA_NOT_AVAILABLE.code() : partition.errorCode())
                    .setReplicaNodes(
                            state.replicaIds().stream().filter(live::contains).toList())
                    .setIsrNodes(state.isr().stream().filter(live::contains).toList());
        }
        return partition;
    }

    /** The error of a partition whose leader is not live on this listener. */
    private static Errors leaderError(MetadataImage image, int leaderId, short version) {
        boolean lacksListener = image.brokers()
                .broker(leaderId)
                .filter(leader -> !leader.fenced())
                .isPresent();
        return lacksListener && version >= LISTENER_NOT_FOUND_VERSION
                ? Errors.LISTENER_NOT_FOUND
                : Errors.LEADER_NOT_AVAILABLE;
    }

    private boolean isLive(MetadataImage image, int brokerId) {
        return LiveBroker.find(image, brokerId, context.listener()).isPresent();
    }
}
