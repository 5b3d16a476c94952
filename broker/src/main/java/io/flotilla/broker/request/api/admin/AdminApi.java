package io.flotilla.broker.request.api.admin;

import static io.flotilla.model.security.AclOperation.ALTER;
import static io.flotilla.model.security.AclOperation.ALTER_CONFIGS;
import static io.flotilla.model.security.AclOperation.CREATE;
import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.DESCRIBE_CONFIGS;
import static io.flotilla.model.security.AclOperation.READ;

import com.google.protobuf.Message;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.request.api.AuthorizedItems;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.broker.request.security.MutationQuota;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.AdoptRemoteStorageRequest;
import io.flotilla.proto.v1.AdoptRemoteStorageResponse;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterConfigsResult;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsResponse;
import io.flotilla.proto.v1.AlterReplicaLogDirsRequest;
import io.flotilla.proto.v1.AlterReplicaLogDirsResponse;
import io.flotilla.proto.v1.ConfigAlteration;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.ConfigResource;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreatePartitionsResponse;
import io.flotilla.proto.v1.CreatePartitionsResult;
import io.flotilla.proto.v1.CreateTopicResult;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteRecordsRequest;
import io.flotilla.proto.v1.DeleteRecordsResponse;
import io.flotilla.proto.v1.DeleteRecordsResult;
import io.flotilla.proto.v1.DeleteTopicResult;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResponse;
import io.flotilla.proto.v1.DescribeConfigsResult;
import io.flotilla.proto.v1.DescribeFeaturesRequest;
import io.flotilla.proto.v1.DescribeFeaturesResponse;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.DescribeLogDirsResponse;
import io.flotilla.proto.v1.DescribeRemoteStorageRequest;
import io.flotilla.proto.v1.DescribeRemoteStorageResponse;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectLeadersResponse;
import io.flotilla.proto.v1.ExplainPartitionRequest;
import io.flotilla.proto.v1.ExplainPartitionResponse;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ListPartitionReassignmentsResponse;
import io.flotilla.proto.v1.RebalanceRequest;
import io.flotilla.proto.v1.RebalanceResponse;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.ResumeExpiryRequest;
import io.flotilla.proto.v1.ResumeExpiryResponse;
import io.flotilla.proto.v1.TopicToDelete;
import io.flotilla.proto.v1.TransferLeadershipRequest;
import io.flotilla.proto.v1.TransferLeadershipResponse;
import io.flotilla.proto.v1.UnregisterBrokerRequest;
import io.flotilla.proto.v1.UnregisterBrokerResponse;
import io.flotilla.proto.v1.UpdateFeaturesRequest;
import io.flotilla.proto.v1.UpdateFeaturesResponse;
import io.flotilla.proto.v1.VerifyReplicasRequest;
import io.flotilla.proto.v1.VerifyReplicasResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Authorizes and audits administrative requests, which {@link AdminOperations} runs. Thread-safe; never blocks. */
public final class AdminApi {
    private final AdminOperations operations;
    private final Authorizer authorizer;
    private final ClientQuotas quotas;
    private final Supplier<MetadataImage> image;
    private final SecurityApi security;
    private final DeadLetterConfigs deadLetters;
    private final DeadLetterTopics deadLetterTopics;
    private final RetainingGroupChecks retainingGroups;
    private final TieringChecks tiering;
    private final SecurityKeyChecks securityKeys;
    private final GenerationChecks generations;
    private final FilterChecks filters;
    private final GroupConfigBarrier barrier;

    /**
     * @param shareTopics finds the topics that a share group has read
     * @param store empty without remote storage
     */
    public AdminApi(
            ControllerForwarder controller,
            RevisionWaiter revisions,
            GrpcPeerClient peers,
            InFlightCalls calls,
            Supplier<MetadataImage> image,
            StaticBrokerConfig configs,
            LogLevels logLevels,
            Clock clock,
            ControlLoop loop,
            Authorizer authorizer,
            ClientQuotas quotas,
            Function<String, CompletableFuture<Set<String>>> shareTopics,
            Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> shareCoordinator,
            FilterSchemaCheck filterSchemas,
            Optional<GenerationPorts> store) {
        this.deadLetters = new DeadLetterConfigs(authorizer, clock, image, shareTopics);
        this.deadLetterTopics = new DeadLetterTopics(configs, image);
        this.retainingGroups = new RetainingGroupChecks(authorizer, image);
        this.operations = new AdminOperations(
                controller, revisions, peers, calls, image, configs, logLevels, loop, shareCoordinator);
        this.tiering = new TieringChecks(operations, image);
        this.generations = new GenerationChecks(revisions, image, clock, store);
        this.filters = new FilterChecks(authorizer, image, filterSchemas);
        this.barrier = new GroupConfigBarrier(
                configs.brokerId(),
                peers.method(ReplicationServiceGrpc.getAwaitRevisionMethod()),
                revisions,
                image,
                loop);
        this.securityKeys = new SecurityKeyChecks(authorizer, image);
        this.authorizer = authorizer;
        this.quotas = quotas;
        this.image = image;
        this.security = new SecurityApi(operations, revisions, authorizer);
    }

    public SecurityApi security() {
        return security;
    }

    public CompletableFuture<CreateTopicsResponse> createTopics(CreateTopicsRequest request, CallContext caller) {
        return createTopics(request, caller, quotas.mutations(caller, MutationQuota.Mode.REFUSE_REQUEST));
    }

    public CompletableFuture<CreateTopicsResponse> createTopics(
            CreateTopicsRequest request, CallContext caller, MutationQuota quota) {
        var items = new PartitionMutations<>(
                request.getTopicsList(),
                topic -> checkCreation(topic.getName(), caller)
                        .or(() -> retainingGroups.check(topic, caller))
                        .or(() -> tiering.check(topic.getConfigsMap())),
                quota,
                topic -> request.getValidateOnly() ? 0 : PartitionMutations.created(topic, image.get()));
        CompletableFuture<CreateTopicsResponse> allowed =
                items.run(CreateTopicsResponse.getDefaultInstance(), entries -> {
                    var reduced = request.toBuilder()
                            .clearTopics()
                            .addAllTopics(entries)
                            .build();
                    var ready = generations.awaitIfTiered(entries.stream().map(topic -> topic.getConfigsMap()), caller);
                    return audited(
                            reduced, caller, ready.thenCompose(done -> operations.createTopics(reduced, caller)));
                });
        return CompletableFutures.transform(
                allowed,
                response -> response.toBuilder()
                        .clearResults()
                        .addAllResults(items.merge(
                                response.getResultsList(),
                                CreateTopicResult::hasError,
                                (topic, error) -> CreateTopicResult.newBuilder()
                                        .setName(topic.getName())
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    public CompletableFuture<DeleteTopicsResponse> deleteTopics(DeleteTopicsRequest request, CallContext caller) {
        return deleteTopics(request, caller, quotas.mutations(caller, MutationQuota.Mode.REFUSE_REQUEST));
    }

    public CompletableFuture<DeleteTopicsResponse> deleteTopics(
            DeleteTopicsRequest request, CallContext caller, MutationQuota quota) {
        var items = new PartitionMutations<>(
                request.getTopicsList(),
                topic -> checkDeletion(topic, caller),
                quota,
                topic -> PartitionMutations.deleted(topic, image.get()));
        CompletableFuture<DeleteTopicsResponse> allowed =
                items.run(DeleteTopicsResponse.getDefaultInstance(), entries -> {
                    var reduced = request.toBuilder()
                            .clearTopics()
                            .addAllTopics(entries)
                            .build();
                    return audited(reduced, caller, operations.deleteTopics(reduced, caller));
                });
        return CompletableFutures.transform(
                allowed,
                response -> response.toBuilder()
                        .clearResults()
                        .addAllResults(items.merge(
                                response.getResultsList(),
                                DeleteTopicResult::hasError,
                                (topic, error) -> DeleteTopicResult.newBuilder()
                                        .setName(topic.getName())
                                        .setId(topic.getId())
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    public CompletableFuture<CreatePartitionsResponse> createPartitions(
            CreatePartitionsRequest request, CallContext caller) {
        return createPartitions(request, caller, quotas.mutations(caller, MutationQuota.Mode.REFUSE_REQUEST));
    }

    public CompletableFuture<CreatePartitionsResponse> createPartitions(
            CreatePartitionsRequest request, CallContext caller, MutationQuota quota) {
        var items = new PartitionMutations<>(
                request.getTopicsList(),
                topic -> authorizer.check(caller, ALTER, Resource.topic(topic.getTopic())),
                quota,
                topic -> request.getValidateOnly() ? 0 : PartitionMutations.added(topic, image.get()));
        CompletableFuture<CreatePartitionsResponse> allowed =
                items.run(CreatePartitionsResponse.getDefaultInstance(), entries -> {
                    var reduced = request.toBuilder()
                            .clearTopics()
                            .addAllTopics(entries)
                            .build();
                    return audited(reduced, caller, operations.createPartitions(reduced, caller));
                });
        return CompletableFutures.transform(
                allowed,
                response -> response.toBuilder()
                        .clearResults()
                        .addAllResults(items.merge(
                                response.getResultsList(),
                                CreatePartitionsResult::hasError,
                                (topic, error) -> CreatePartitionsResult.newBuilder()
                                        .setTopic(topic.getTopic())
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    public CompletableFuture<DeleteRecordsResponse> deleteRecords(DeleteRecordsRequest request, CallContext caller) {
        var items = new AuthorizedItems<>(
                request.getPartitionsList(),
                entry -> authorizer.check(caller, DELETE, Resource.topic(entry.getTopic())));
        CompletableFuture<DeleteRecordsResponse> allowed =
                items.run(DeleteRecordsResponse.getDefaultInstance(), entries -> {
                    var reduced = request.toBuilder()
                            .clearPartitions()
                            .addAllPartitions(entries)
                            .build();
                    return audited(reduced, caller, operations.deleteRecords(reduced, caller));
                });
        return CompletableFutures.transform(
                allowed,
                response -> response.toBuilder()
                        .clearResults()
                        .addAllResults(items.merge(
                                response.getResultsList(),
                                (entry, error) -> DeleteRecordsResult.newBuilder()
                                        .setTopic(entry.getTopic())
                                        .setPartition(entry.getPartition())
                                        .setLowWatermark(-1)
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    public CompletableFuture<AlterConfigsResponse> alterConfigs(AlterConfigsRequest request, CallContext caller) {
        return deadLetters
                .sources(request, caller)
                .thenCompose(sources -> filters.errors(request, caller)
                        .thenCompose(filterErrors -> alterConfigs(request, sources, filterErrors, caller)))
                .thenCompose(response -> {
                    CreateTopicsRequest missing = deadLetterTopics.toCreate(request, response);
                    // The configs are set either way, and a group reports a dead-letter topic that does not exist.
                    return missing.getTopicsCount() == 0
                            ? CompletableFuture.completedFuture(response)
                            : createTopics(missing, caller).handle((created, failure) -> response);
                })
                .thenCompose(response -> barrier.await(request, response, caller));
    }

    /** The error with which this alteration would fail its whole request; empty if the caller may not make it. */
    public Optional<FlotillaError> requestError(ConfigAlteration alteration, MetadataImage image, CallContext caller) {
        var alone = AlterConfigsRequest.newBuilder().addAlterations(alteration).build();
        return authorizer.allows(caller, ALTER_CONFIGS, owner(alteration.getResource()))
                        && StaticOnlyKeys.check(alteration).isEmpty()
                ? ConfigLengths.check(alone).or(() -> ConfigConflicts.in(ConfigNormalizer.normalize(alone), image))
                : Optional.empty();
    }

    private CompletableFuture<AlterConfigsResponse> alterConfigs(
            AlterConfigsRequest request,
            Map<String, Optional<Set<String>>> sources,
            Map<ConfigResource, FlotillaError> filterErrors,
            CallContext caller) {
        var items = new AuthorizedItems<>(
                request.getAlterationsList(),
                entry -> authorizer
                        .check(caller, ALTER_CONFIGS, owner(entry.getResource()))
                        .or(() -> StaticOnlyKeys.check(entry))
                        .or(() -> securityKeys.check(entry, caller))
                        .or(() -> retainingGroups.check(entry, caller))
                        .or(() -> tiering.check(entry))
                        .or(() -> deadLetterTopics.checkPrefix(entry))
                        .or(() -> deadLetters.check(entry, sources, caller))
                        .or(() -> Optional.ofNullable(filterErrors.get(entry.getResource()))));
        CompletableFuture<AlterConfigsResponse> allowed =
                items.run(AlterConfigsResponse.getDefaultInstance(), entries -> {
                    var reduced = request.toBuilder()
                            .clearAlterations()
                            .addAllAlterations(entries.stream()
                                    .map(entry -> deadLetters.withPrincipal(entry, caller))
                                    .toList())
                            .build();
                    var ready = generations.awaitIfTiered(
                            entries.stream().map(entry -> ConfigConflicts.altered(Map.of(), entry)), caller);
                    return audited(
                            reduced, caller, ready.thenCompose(done -> operations.alterConfigs(reduced, caller)));
                });
        return CompletableFutures.transform(
                allowed,
                response -> response.toBuilder()
                        .clearResults()
                        .addAllResults(items.merge(
                                response.getResultsList(),
                                (entry, error) -> AlterConfigsResult.newBuilder()
                                        .setResource(entry.getResource())
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    public CompletableFuture<DescribeConfigsResponse> describeConfigs(
            DescribeConfigsRequest request, CallContext caller) {
        var items = new AuthorizedItems<>(
                request.getResourcesList(), resource -> authorizer.check(caller, DESCRIBE_CONFIGS, owner(resource)));
        CompletableFuture<DescribeConfigsResponse> allowed =
                items.run(DescribeConfigsResponse.getDefaultInstance(), entries -> {
                    var reduced = request.toBuilder()
                            .clearResources()
                            .addAllResources(entries)
                            .build();
                    return operations.describeConfigs(reduced, caller);
                });
        return CompletableFutures.transform(
                allowed,
                response -> response.toBuilder()
                        .clearResults()
                        .addAllResults(items.merge(
                                response.getResultsList(),
                                (resource, error) -> DescribeConfigsResult.newBuilder()
                                        .setResource(resource)
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    /** The configs that a new topic with these overrides would have; empty if the caller lacks DESCRIBE_CONFIGS. */
    public List<ConfigEntry> describeNewTopic(
            String topic, Map<String, String> overrides, MetadataImage image, CallContext caller) {
        return authorizer.allows(caller, DESCRIBE_CONFIGS, Resource.topic(topic))
                ? operations.describeNewTopic(overrides, image)
                : List.of();
    }

    public CompletableFuture<ElectLeadersResponse> electLeaders(ElectLeadersRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::electLeaders);
    }

    public CompletableFuture<AlterPartitionReassignmentsResponse> alterPartitionReassignments(
            AlterPartitionReassignmentsRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::alterPartitionReassignments);
    }

    public CompletableFuture<RebalanceResponse> rebalance(RebalanceRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::rebalance);
    }

    public CompletableFuture<UnregisterBrokerResponse> unregisterBroker(
            UnregisterBrokerRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::unregisterBroker);
    }

    public CompletableFuture<AdoptRemoteStorageResponse> adoptRemoteStorage(
            AdoptRemoteStorageRequest request, CallContext caller) {
        return alterCluster(
                request,
                caller,
                (empty, same) -> generations
                        .checkAdoption(caller)
                        .thenCompose(checked -> operations.adoptRemoteStorage(caller)));
    }

    public CompletableFuture<DescribeRemoteStorageResponse> describeRemoteStorage(
            DescribeRemoteStorageRequest request, CallContext caller) {
        return authorizer
                .ifAllowed(
                        caller,
                        ALTER,
                        Resource.CLUSTER,
                        () -> operations.describeRemoteStorage(
                                caller, topic -> authorizer.mayDescribeTopic(caller, topic)))
                .thenCompose(
                        request.getIncludePins() ? generations::withBlockingPins : CompletableFuture::completedFuture);
    }

    public CompletableFuture<ResumeExpiryResponse> resumeExpiry(ResumeExpiryRequest request, CallContext caller) {
        return alterCluster(request, caller, (empty, same) -> operations.resumeExpiry(caller));
    }

    public CompletableFuture<UpdateFeaturesResponse> updateFeatures(UpdateFeaturesRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::updateFeatures);
    }

    public CompletableFuture<AlterReplicaLogDirsResponse> alterReplicaLogDirs(
            AlterReplicaLogDirsRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::alterReplicaLogDirs);
    }

    public CompletableFuture<AddControllerResponse> addController(AddControllerRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::addController);
    }

    public CompletableFuture<RemoveControllerResponse> removeController(
            RemoveControllerRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::removeController);
    }

    public CompletableFuture<TransferLeadershipResponse> transferLeadership(
            TransferLeadershipRequest request, CallContext caller) {
        return alterCluster(request, caller, operations::transferLeadership);
    }

    public CompletableFuture<ListPartitionReassignmentsResponse> listPartitionReassignments(
            ListPartitionReassignmentsRequest request, CallContext caller) {
        return authorizer.ifAllowed(
                caller, DESCRIBE, Resource.CLUSTER, () -> operations.listPartitionReassignments(request, caller));
    }

    public CompletableFuture<DescribeLogDirsResponse> describeLogDirs(
            DescribeLogDirsRequest request, CallContext caller) {
        return authorizer.ifAllowed(
                caller, DESCRIBE, Resource.CLUSTER, () -> operations.describeLogDirs(request, caller));
    }

    /** The counters of each broker that responds, by broker id. */
    public CompletableFuture<SortedMap<Integer, GetTrafficResponse>> describeTraffic(CallContext caller) {
        return authorizer.ifAllowed(caller, DESCRIBE, Resource.CLUSTER, () -> operations.describeTraffic(caller));
    }

    public CompletableFuture<ExplainPartitionResponse> explainPartition(
            ExplainPartitionRequest request, CallContext caller) {
        return authorizer.ifAllowed(
                caller,
                DESCRIBE,
                Resource.topic(request.getTopic()),
                () -> operations.explainPartition(request, caller));
    }

    public CompletableFuture<VerifyReplicasResponse> verifyReplicas(VerifyReplicasRequest request, CallContext caller) {
        return authorizer.ifAllowed(
                caller, READ, Resource.topic(request.getTopic()), () -> operations.verifyReplicas(request, caller));
    }

    /** Needs no ACL. */
    public CompletableFuture<DescribeFeaturesResponse> describeFeatures(
            DescribeFeaturesRequest request, CallContext caller) {
        return operations.describeFeatures(request, caller);
    }

    private Optional<FlotillaError> checkCreation(String topic, CallContext caller) {
        return authorizer.allows(caller, CREATE, Resource.CLUSTER)
                ? Optional.empty()
                : authorizer.check(caller, CREATE, Resource.topic(topic));
    }

    private Optional<FlotillaError> checkDeletion(TopicToDelete topic, CallContext caller) {
        Optional<TopicId> id = Optional.of(topic.getId())
                .filter(bytes -> bytes.size() == 2 * Long.BYTES)
                .map(Ids::topic);
        return authorizer.checkTopic(caller, DELETE, topic.getName(), id);
    }

    private static Resource owner(ConfigResource resource) {
        return switch (resource.getType()) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> Resource.topic(resource.getName());
            case CONFIG_RESOURCE_TYPE_GROUP -> Resource.group(resource.getName());
            default -> Resource.CLUSTER;
        };
    }

    private <Q extends Message, R extends Message> CompletableFuture<R> alterCluster(
            Q request, CallContext caller, BiFunction<Q, CallContext, CompletionStage<R>> operation) {
        return authorizer.ifAllowed(
                caller, ALTER, Resource.CLUSTER, () -> audited(request, caller, operation.apply(request, caller)));
    }

    private <R extends Message> CompletableFuture<R> audited(
            Message request, CallContext caller, CompletionStage<R> result) {
        return authorizer.audit().change(caller, request, result);
    }
}
