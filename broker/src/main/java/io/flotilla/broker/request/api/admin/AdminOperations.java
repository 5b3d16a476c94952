package io.flotilla.broker.request.api.admin;

import com.google.protobuf.ByteString;
import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.controller.ControllerForwarder;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.broker.replication.verification.ReplicaVerifier;
import io.flotilla.broker.request.api.RevisionWaiter;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.InternalTopic;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.ClusterViews;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.internal.v1.ShareRequest;
import io.flotilla.proto.internal.v1.ShareResponse;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.AdoptRemoteStorageResponse;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.AlterConfigsResponse;
import io.flotilla.proto.v1.AlterPartitionReassignmentsRequest;
import io.flotilla.proto.v1.AlterPartitionReassignmentsResponse;
import io.flotilla.proto.v1.AlterReplicaLogDirsRequest;
import io.flotilla.proto.v1.AlterReplicaLogDirsResponse;
import io.flotilla.proto.v1.ConfigEntry;
import io.flotilla.proto.v1.CreatePartitionsRequest;
import io.flotilla.proto.v1.CreatePartitionsResponse;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteRecordsRequest;
import io.flotilla.proto.v1.DeleteRecordsResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeConfigsRequest;
import io.flotilla.proto.v1.DescribeConfigsResponse;
import io.flotilla.proto.v1.DescribeFeaturesRequest;
import io.flotilla.proto.v1.DescribeFeaturesResponse;
import io.flotilla.proto.v1.DescribeLogDirsRequest;
import io.flotilla.proto.v1.DescribeLogDirsResponse;
import io.flotilla.proto.v1.DescribeRemoteStorageResponse;
import io.flotilla.proto.v1.ElectLeadersRequest;
import io.flotilla.proto.v1.ElectLeadersResponse;
import io.flotilla.proto.v1.ExplainPartitionRequest;
import io.flotilla.proto.v1.ExplainPartitionResponse;
import io.flotilla.proto.v1.ListPartitionReassignmentsRequest;
import io.flotilla.proto.v1.ListPartitionReassignmentsResponse;
import io.flotilla.proto.v1.NewTopic;
import io.flotilla.proto.v1.RebalanceRequest;
import io.flotilla.proto.v1.RebalanceResponse;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.ResumeExpiryResponse;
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
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs authorized administrative requests. Metadata changes go to the active controller, replica operations to the
 * brokers that host the replicas. The response to a metadata change waits up to 2 s for this broker to apply the
 * change, so that clients read their own writes. Thread-safe; never blocks.
 */
final class AdminOperations {
    private final ControllerForwarder controller;
    private final RevisionWaiter revisions;
    private final Supplier<MetadataImage> image;
    private final StaticBrokerConfig configs;
    private final LoggerConfigs loggers;
    private final ReplicaVerifier verifier;
    private final DeleteRecordsHandler deletion;
    private final DescribeLogDirsHandler logDirs;
    private final AlterReplicaLogDirsHandler logDirMoves;
    private final DescribeTrafficHandler traffic;

    AdminOperations(
            ControllerForwarder controller,
            RevisionWaiter revisions,
            GrpcPeerClient peers,
            InFlightCalls calls,
            Supplier<MetadataImage> image,
            StaticBrokerConfig configs,
            LogLevels logLevels,
            ControlLoop loop,
            Function<ShareRequest.Builder, CompletableFuture<ShareResponse>> shareCoordinator) {
        this.controller = controller;
        this.revisions = revisions;
        this.image = image;
        this.loggers = new LoggerConfigs(configs.brokerId(), logLevels);
        this.configs = configs;
        this.verifier = new ReplicaVerifier(peers, image, shareCoordinator);
        this.deletion = new DeleteRecordsHandler(peers, calls, loop);
        this.logDirs = new DescribeLogDirsHandler(peers, image);
        this.logDirMoves = new AlterReplicaLogDirsHandler(peers, image);
        this.traffic = new DescribeTrafficHandler(peers, image);
    }

    CompletionStage<CreateTopicsResponse> createTopics(CreateTopicsRequest request, CallContext caller) {
        for (NewTopic topic : request.getTopicsList()) {
            if (image.get().isInternalTopic(topic.getName())) {
                return CompletableFuture.failedFuture(FlotillaError.notApplied(
                                ErrorCode.POLICY_VIOLATION,
                                InternalTopic.named(topic.getName())
                                        .orElseThrow()
                                        .creationRefusal())
                        .exception());
            }
        }
        Optional<FlotillaError> invalid = ConfigLengths.check(request).or(() -> ConfigConflicts.in(request));
        if (invalid.isPresent()) {
            return CompletableFuture.failedFuture(invalid.get().exception());
        }
        var forwarded = ConfigNormalizer.normalize(request).toBuilder()
                .setRequestId(orRandomId(request.getRequestId()))
                .build();
        return controller
                .createTopics(forwarded, caller)
                .thenCompose(response -> awaitApplied(response.getRevision(), caller, response));
    }

    CompletionStage<DeleteTopicsResponse> deleteTopics(DeleteTopicsRequest request, CallContext caller) {
        if (configs.value(BrokerConfigKey.DELETE_TOPIC_ENABLE, image.get()).equals("false")) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.TOPIC_DELETION_DISABLED,
                            "topic deletion is disabled by delete.topic.enable=false")
                    .exception());
        }
        var forwarded = request.toBuilder()
                .setRequestId(orRandomId(request.getRequestId()))
                .build();
        return controller
                .deleteTopics(forwarded, caller)
                .thenCompose(response -> awaitApplied(response.getRevision(), caller, response));
    }

    CompletionStage<AlterConfigsResponse> alterConfigs(AlterConfigsRequest request, CallContext caller) {
        return checked(request, caller).thenCompose(valid -> {
            var stored = request.toBuilder().clearAlterations();
            request.getAlterationsList().stream()
                    .filter(alteration -> !LoggerConfigs.handles(alteration))
                    .forEach(stored::addAlterations);
            if (stored.getAlterationsCount() == request.getAlterationsCount()) {
                return storeConfigs(request, caller);
            }
            CompletionStage<AlterConfigsResponse> others = stored.getAlterationsCount() == 0
                    ? CompletableFuture.completedFuture(AlterConfigsResponse.getDefaultInstance())
                    : storeConfigs(stored.build(), caller);
            return others.thenApply(response -> loggers.alter(request, response));
        });
    }

    private CompletionStage<AlterConfigsResponse> storeConfigs(AlterConfigsRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setAlterConfigs(ConfigNormalizer.normalize(request));
        return administer(operation, request.getRequestId(), caller, AdministrativeResult::getAlterConfigs);
    }

    CompletionStage<CreatePartitionsResponse> createPartitions(CreatePartitionsRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setCreatePartitions(request);
        return administer(operation, request.getRequestId(), caller, AdministrativeResult::getCreatePartitions);
    }

    CompletionStage<ElectLeadersResponse> electLeaders(ElectLeadersRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setElectLeaders(request);
        return administer(operation, request.getRequestId(), caller, AdministrativeResult::getElectLeaders);
    }

    CompletionStage<AlterPartitionReassignmentsResponse> alterPartitionReassignments(
            AlterPartitionReassignmentsRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setAlterPartitionReassignments(request);
        return administer(
                operation, request.getRequestId(), caller, AdministrativeResult::getAlterPartitionReassignments);
    }

    CompletionStage<UpdateFeaturesResponse> updateFeatures(UpdateFeaturesRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setUpdateFeatures(request);
        return administer(operation, request.getRequestId(), caller, AdministrativeResult::getUpdateFeatures);
    }

    CompletionStage<RebalanceResponse> rebalance(RebalanceRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setRebalance(request);
        return administer(operation, request.getRequestId(), caller, AdministrativeResult::getRebalance);
    }

    CompletionStage<AdoptRemoteStorageResponse> adoptRemoteStorage(CallContext caller) {
        var operation = AdministrativeOperation.newBuilder();
        operation.getRemoteStorageBuilder().setAdopt(true);
        return administer(
                operation,
                ByteString.EMPTY,
                caller,
                result -> AdoptRemoteStorageResponse.newBuilder()
                        .addAllGenerations(result.getRemoteStorage().getAdoptedList())
                        .build());
    }

    CompletionStage<ResumeExpiryResponse> resumeExpiry(CallContext caller) {
        var operation = AdministrativeOperation.newBuilder();
        operation.getRemoteStorageBuilder().setResumeExpiry(true);
        return revisions
                .await(1, caller)
                .thenCompose(image -> ExpiryHold.isIn(image) // otherwise a voter may not know the operation
                        ? administer(
                                operation,
                                ByteString.EMPTY,
                                caller,
                                result -> ResumeExpiryResponse.getDefaultInstance())
                        : CompletableFuture.completedFuture(ResumeExpiryResponse.getDefaultInstance()));
    }

    CompletableFuture<DescribeRemoteStorageResponse> describeRemoteStorage(
            CallContext caller, Predicate<String> visible) {
        return revisions.read(1, caller, image -> {
            var response = DescribeRemoteStorageResponse.newBuilder()
                    .setGeneration(image.remote().current())
                    .addAllInheritedGenerations(image.remote().inherited());
            ExpiryHold.of(image)
                    .ifPresent(hold -> response.setExpiryHeld(true)
                            .putAllSavedDefaults(hold.savedDefaults())
                            .setHiddenTopics((int) image.topics().byName().keySet().stream()
                                    .filter(topic -> InternalTopic.named(topic).isEmpty() && !visible.test(topic))
                                    .count()));
            return response.build();
        });
    }

    CompletionStage<UnregisterBrokerResponse> unregisterBroker(UnregisterBrokerRequest request, CallContext caller) {
        var operation = AdministrativeOperation.newBuilder().setUnregisterBroker(request);
        return administer(operation, request.getRequestId(), caller, AdministrativeResult::getUnregisterBroker);
    }

    CompletableFuture<DescribeConfigsResponse> describeConfigs(DescribeConfigsRequest request, CallContext caller) {
        return revisions.read(
                request.getMinRevision(),
                caller,
                image -> new DescribeConfigsHandler(configs, loggers, image).describe(request, caller));
    }

    List<ConfigEntry> describeNewTopic(Map<String, String> overrides, MetadataImage image) {
        return new DescribeConfigsHandler(configs, loggers, image)
                .topic(overrides)
                .getEntriesList();
    }

    /** What topics inherit where no dynamic value is set. */
    List<StaticBrokerConfig.Setting> staticTopicDefaults(MetadataImage image) {
        return configs.at(image).topicDefaults();
    }

    CompletableFuture<ListPartitionReassignmentsResponse> listPartitionReassignments(
            ListPartitionReassignmentsRequest request, CallContext caller) {
        return revisions.read(request.getMinRevision(), caller, image -> ListReassignmentsHandler.list(request, image));
    }

    CompletableFuture<DescribeFeaturesResponse> describeFeatures(DescribeFeaturesRequest request, CallContext caller) {
        return revisions.read(request.getMinRevision(), caller, ClusterViews::features);
    }

    CompletionStage<VerifyReplicasResponse> verifyReplicas(VerifyReplicasRequest request, CallContext caller) {
        return verifier.compare(request, caller);
    }

    CompletionStage<DeleteRecordsResponse> deleteRecords(DeleteRecordsRequest request, CallContext caller) {
        return deletion.delete(request, caller);
    }

    CompletionStage<DescribeLogDirsResponse> describeLogDirs(DescribeLogDirsRequest request, CallContext caller) {
        return logDirs.describe(request, caller);
    }

    CompletionStage<SortedMap<Integer, GetTrafficResponse>> describeTraffic(CallContext caller) {
        return traffic.describe(caller);
    }

    CompletionStage<AlterReplicaLogDirsResponse> alterReplicaLogDirs(
            AlterReplicaLogDirsRequest request, CallContext caller) {
        return logDirMoves.alter(request, caller);
    }

    CompletionStage<ExplainPartitionResponse> explainPartition(ExplainPartitionRequest request, CallContext caller) {
        return controller.explainPartition(request, caller);
    }

    CompletionStage<AddControllerResponse> addController(AddControllerRequest request, CallContext caller) {
        return controller.addController(request, caller);
    }

    CompletionStage<RemoveControllerResponse> removeController(RemoveControllerRequest request, CallContext caller) {
        return controller.removeController(request, caller);
    }

    CompletionStage<TransferLeadershipResponse> transferLeadership(
            TransferLeadershipRequest request, CallContext caller) {
        return controller.transferLeadership(request, caller);
    }

    /** Fails if a config is too long, or the request would leave a resource with contradictory configs. */
    private CompletionStage<AlterConfigsRequest> checked(AlterConfigsRequest request, CallContext caller) {
        Optional<FlotillaError> tooLong = ConfigLengths.check(request);
        if (tooLong.isPresent()) {
            return CompletableFuture.failedFuture(tooLong.get().exception());
        }
        if (!ConfigConflicts.isPossible(request)) {
            return CompletableFuture.completedFuture(request);
        }
        return revisions.await(1, caller).thenApply(image -> {
            Optional<FlotillaError> conflict = ConfigConflicts.in(ConfigNormalizer.normalize(request), image);
            if (conflict.isPresent()) {
                throw conflict.get().exception();
            }
            return request;
        });
    }

    <R> CompletionStage<R> administer(
            AdministrativeOperation.Builder operation,
            ByteString requestId,
            CallContext caller,
            Function<AdministrativeResult, R> response) {
        return controller
                .administer(operation.setRequestId(orRandomId(requestId)).build(), caller)
                .thenCompose(result -> awaitApplied(result.getRevision(), caller, response.apply(result)));
    }

    /** Delays a response until this broker has applied its revision, for at most 2 s. */
    private <R> CompletionStage<R> awaitApplied(long revision, CallContext caller, R response) {
        return revisions.awaitBestEffort(revision, caller).thenApply(image -> response);
    }

    /** Forwarded requests are retried, so each needs an id for deduplication, even if the client sent none. */
    private static ByteString orRandomId(ByteString requestId) {
        return requestId.isEmpty() ? Ids.bytes(new TopicId(UUID.randomUUID())) : requestId;
    }
}
