package io.flotilla.gateway.queue.admin;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.collect.Streams;
import io.flotilla.broker.coordinator.share.core.ShareGroups;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.group.PartitionLagClient;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.Retrier;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.LagResult;
import io.flotilla.proto.internal.v1.LoadShareState;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.internal.v1.StoredShareGroup;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.ConfigResourceType;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.DescribeShareGroupRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * One administrative request for a queue, and the steps that such requests share. Only the steps that go through
 * {@link AdminApi} check ACLs. Futures fail with a FlotillaException. Thread-safe.
 *
 * @param caller has a deadline
 */
record QueueCall(GatewayContext context, AdminApi admin, ShareAdminApi shares, String name, CallContext caller) {
    private static final int CONCURRENT_REQUESTS_MAX = 100;

    static CompletableFuture<Void> done() {
        return CompletableFuture.allOf();
    }

    String deadLetters() {
        return Queues.deadLetters(name);
    }

    MetadataImage image() {
        return context.image().get();
    }

    void require(AclOperation operation, Resource... resources) {
        for (Resource resource : resources) {
            shares.authorizer().require(caller, operation, resource);
        }
    }

    boolean allows(AclOperation operation, Resource resource) {
        return shares.authorizer().allows(caller, operation, resource);
    }

    /** Includes the changes that were made through other brokers before this call. */
    CompletableFuture<MetadataImage> latestImage() {
        return context.topics().latestImage(caller).thenApply(QueueCall::checkLevel);
    }

    /** For the start of a request that deletes or replaces something, which a deposed controller must not mislead. */
    CompletableFuture<MetadataImage> confirmedImage() {
        return context.topics().confirmedImage(caller).thenApply(QueueCall::checkLevel);
    }

    private static MetadataImage checkLevel(MetadataImage image) {
        if (image.featureLevel() < FeatureRange.QUEUES) {
            throw error(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "queues need feature level " + FeatureRange.QUEUES + ", the cluster is at " + image.featureLevel()
                            + "; upgrade all nodes, then run 'flotilla features --upgrade'");
        }
        return image;
    }

    /** The queue's topic. A known queue is found without the controller too. */
    CompletableFuture<TopicImage> topic() {
        return latestImage()
                .handle((latest, failure) -> image().topics()
                        .named(name)
                        .filter(Queues::isQueue)
                        .orElseThrow(() -> failure != null
                                ? StatusErrors.ofFailure(failure).exception()
                                : error(
                                        ErrorCode.RESOURCE_NOT_FOUND,
                                        "there is no queue '" + name + "'; see flotilla queues --list")));
    }

    /** The name of the topic that the queue is bound to; empty if there is none. */
    String source() {
        return Queues.source(image(), name);
    }

    /** Empty if the queue is not bound, or that topic was deleted. */
    Optional<TopicImage> sourceTopic() {
        return image().topics().named(source());
    }

    /** The group that reads one of the queue's topics. */
    String groupOf(TopicImage topic) {
        return topic.name().equals(deadLetters()) ? deadLetters() : name;
    }

    Optional<TopicImage> deadLetterTopic() {
        return image().topics().named(deadLetters()).filter(Queues::isDeadLetterTopic);
    }

    /** A topic that has the name of the dead-letter topic, but does not belong to a queue. */
    Optional<TopicImage> plainDeadLetterTopic() {
        return image().topics().named(deadLetters()).filter(topic -> !Queues.isDeadLetterTopic(topic));
    }

    TopicImage requireDeadLetterTopic() {
        return deadLetterTopic()
                .orElseThrow(() -> error(
                        ErrorCode.RESOURCE_NOT_FOUND,
                        plainDeadLetterTopic().isPresent()
                                ? Queues.adoptionAdvice(name)
                                : "queue '" + name
                                        + "' has no dead-letter topic; repeat flotilla queues --create to add it"));
    }

    ControlLoop loop() {
        return context.loop(name.hashCode());
    }

    /** Calls the supplier, and completes, on the {@link #loop}. */
    <T> CompletableFuture<T> retry(String awaited, Supplier<CompletableFuture<T>> request) {
        return new Retrier(context, loop(), caller.deadlineNanos(), code -> false).call(awaited, request);
    }

    CompletableFuture<ShareResponse> toCoordinator(String group, ShareRequest.Builder request) {
        return retry(
                "the coordinator of group '" + group + "'",
                () -> shares.router()
                        .toCoordinator(group, request.setGroup(group).build()));
    }

    /** Empty if the group does not exist. */
    CompletableFuture<StoredShareGroup> stored(String group) {
        var describe = ShareRequest.newBuilder().setDescribe(DescribeShareGroupRequest.getDefaultInstance());
        return recover(
                toCoordinator(group, describe).thenApply(ShareResponse::getDescribed),
                ErrorCode.GROUP_ID_NOT_FOUND,
                StoredShareGroup.getDefaultInstance());
    }

    /** @param source may be read by the queue's group; can be empty */
    boolean readsOtherTopics(String group, StoredShareGroup stored, String source) {
        return stored.getPartitionsList().stream()
                .flatMap(partition ->
                        image()
                                .topics()
                                .withId(ShareGroups.partitionId(partition.getNext())
                                        .topic())
                                .stream())
                .anyMatch(topic -> !topic.name().equals(group)
                        && !(group.equals(name) && topic.name().equals(source)));
    }

    /** The first unfinished offset of each share partition that the group has. */
    CompletableFuture<Map<PartitionId, Long>> startOffsets(String group) {
        return stored(group).thenApply(stored -> {
            Map<PartitionId, Long> starts = new TreeMap<>();
            stored.getPartitionsList()
                    .forEach(partition -> starts.put(
                            ShareGroups.partitionId(partition.getNext()),
                            partition.getScanned().getStartOffset()));
            return starts;
        });
    }

    /**
     * Where a purge or redrive ends, by partition: at the offsets of an earlier response, or else at the current end.
     *
     * @param givenId the topic id of that response; may be empty
     */
    CompletableFuture<List<Long>> endOffsets(TopicImage topic, List<Long> given, String givenId) {
        checkId(topic, givenId);
        if (given.size() > topic.partitions().size() || given.stream().anyMatch(offset -> offset < 0)) {
            throw error(
                    ErrorCode.INVALID_REQUEST,
                    "end_offsets do not match topic '" + topic.name() + "'; pass those of the last response, or none");
        }
        return logEnds(topic)
                .thenApply(logs -> Lists.transform(logs, LagResult::getLogEndOffset))
                .thenApply(ends -> given.isEmpty()
                        ? List.copyOf(ends)
                        : Streams.zip(given.stream(), ends.stream(), Long::min).toList());
    }

    /** Returns the topic. Throws if the request means an earlier one of its name, which had other records. */
    static TopicImage checkId(TopicImage topic, String givenId) {
        if (!givenId.isEmpty() && !givenId.equals(topic.id().toString())) {
            throw error(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "topic_id is not that of '" + topic.name()
                            + "', so the queue may have been created again; start over");
        }
        return topic;
    }

    /** By partition. */
    CompletableFuture<List<LagResult>> logEnds(TopicImage topic) {
        List<PartitionLagClient.PartitionOffset> queries = partitions(topic).stream()
                .map(id -> new PartitionLagClient.PartitionOffset(id, Long.MAX_VALUE))
                .toList();
        return retry(
                "the leaders of topic '" + topic.name() + "'",
                () -> shares.lags()
                        .measure(queries)
                        .thenApply(lags -> queries.stream()
                                .map(query -> Optional.ofNullable(lags.get(query))
                                        .orElseThrow(() -> error(
                                                ErrorCode.LEADER_NOT_AVAILABLE,
                                                "partition " + query.partition().partition()
                                                        + " has no leader that responds")))
                                .toList()));
    }

    /**
     * Creates the missing share partitions of one of the queue's topics. Unlike a reset, a load with leader epoch -1
     * cannot disturb a worker that came first: the coordinator rejects it, and the retry finds the partition.
     */
    CompletableFuture<?> createSharePartitions(TopicImage topic) {
        return createSharePartitions(topic, Map.of());
    }

    /** @param starts the first offset of each partition, if it is not 0 */
    CompletableFuture<?> createSharePartitions(TopicImage topic, Map<PartitionId, Long> starts) {
        if (topic.isMirrored()) { // its mirror creates them
            return done();
        }
        String group = groupOf(topic);
        Function<PartitionId, CompletableFuture<ShareResponse>> create = id -> shares.router()
                .toCoordinator(
                        group,
                        ShareRequest.newBuilder()
                                .setGroup(group)
                                .setLoad(LoadShareState.newBuilder()
                                        .setPartition(ShareGroups.message(id))
                                        .setLeaderEpoch(-1)
                                        .setInitialOffset(starts.getOrDefault(id, 0L)))
                                .build());
        return retry(
                "the coordinator of group '" + group + "'",
                () -> startOffsets(group)
                        .thenCompose(existing -> forEach(
                                partitions(topic).stream()
                                        .filter(id -> !existing.containsKey(id))
                                        .toList(),
                                create)));
    }

    /** Omits the partitions whose leader does not respond. */
    CompletableFuture<Map<PartitionId, Long>> logStarts(TopicImage topic) {
        return shares.lags()
                .measure(Lists.transform(partitions(topic), id -> new PartitionLagClient.PartitionOffset(id, 0)))
                .thenApply(logs -> {
                    Map<PartitionId, Long> starts = new TreeMap<>();
                    logs.forEach((at, log) -> starts.put(at.partition(), log.getLogStartOffset()));
                    return starts;
                });
    }

    CompletableFuture<Void> addPartitions(int total) {
        CreatePartitionsRequest.Builder request = CreatePartitionsRequest.newBuilder();
        request.addTopicsBuilder().setTopic(name).setCount(total);
        return admin.createPartitions(request.build(), caller)
                .thenAccept(response -> throwIfSet(response.getResults(0).getError()));
    }

    /** Skips the alterations that have no changes. */
    CompletableFuture<Void> alterConfigs(List<ConfigAlteration> alterations, boolean validateOnly) {
        var request = AlterConfigsRequest.newBuilder().setValidateOnly(validateOnly);
        alterations.stream().filter(each -> each.getChangesCount() > 0).forEach(request::addAlterations);
        return request.getAlterationsCount() == 0
                ? done()
                : admin.alterConfigs(request.build(), caller)
                        .thenAccept(
                                response -> response.getResultsList().forEach(result -> throwIfSet(result.getError())));
    }

    /** The changes after which the group has exactly these configs. */
    ConfigAlteration replaceGroupConfigs(String group, Map<String, String> configs) {
        Map<String, String> current = groupConfigs(group);
        ConfigAlteration.Builder alteration = alteration(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP, group);
        if (!current.equals(configs)) {
            Sets.difference(current.keySet(), configs.keySet())
                    .forEach(key -> alteration.addChangesBuilder().setKey(key));
            configs.forEach(
                    (key, value) -> alteration.addChangesBuilder().setKey(key).setValue(value));
        }
        return alteration.build();
    }

    Map<String, String> groupConfigs(String group) {
        return Maps.filterKeys(
                image().groupOverrides(group), key -> GroupConfigKey.named(key).isPresent());
    }

    static ConfigAlteration.Builder alteration(ConfigResourceType type, String resource) {
        return ConfigAlteration.newBuilder()
                .setResource(ConfigResource.newBuilder().setType(type).setName(resource));
    }

    static List<PartitionId> partitions(TopicImage topic) {
        return IntStream.range(0, topic.partitions().size())
                .mapToObj(number -> new PartitionId(topic.id(), number))
                .toList();
    }

    /** Sends a request for each partition, a bounded number at a time. */
    static <T> CompletableFuture<List<T>> forEach(
            List<PartitionId> partitions, Function<PartitionId, CompletableFuture<T>> request) {
        List<T> results = new ArrayList<>();
        CompletableFuture<Void> sent = done();
        for (List<PartitionId> some : Lists.partition(partitions, CONCURRENT_REQUESTS_MAX)) {
            sent = sent.thenCompose(previous -> CompletableFutures.allAsList(
                            some.stream().map(request).toList()))
                    .thenAccept(results::addAll);
        }
        return sent.thenApply(all -> results);
    }

    static <T> CompletableFuture<T> recover(CompletableFuture<T> result, ErrorCode expected, T fallback) {
        return result.exceptionallyCompose(
                failure -> StatusErrors.ofFailure(failure).code() == expected
                        ? CompletableFuture.completedFuture(fallback)
                        : CompletableFuture.failedFuture(failure));
    }

    /** For the steps that follow a change: their failure must not claim that nothing was applied. */
    static <T> CompletableFuture<T> partlyApplied(CompletableFuture<T> steps) {
        return steps.exceptionally(failure -> {
            FlotillaError error = StatusErrors.ofFailure(failure);
            throw FlotillaError.unknown(error.code(), error.message()).exception();
        });
    }

    static void throwIfSet(io.flotilla.proto.v1.Error error) {
        if (error.getCode() != 0) {
            throw Errors.ofMessage(error).exception();
        }
    }

    static FlotillaException error(ErrorCode code, String message) {
        return FlotillaError.notApplied(code, message).exception();
    }
}
