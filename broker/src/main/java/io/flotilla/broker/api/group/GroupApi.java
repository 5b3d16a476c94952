package io.flotilla.broker.api.group;

import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.READ;

import io.flotilla.broker.api.AuthorizedItems;
import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.api.InternalTopicCreator;
import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.group.GroupRequestValidation;
import io.flotilla.broker.group.request.FetchedOffset;
import io.flotilla.broker.group.request.JoinParams;
import io.flotilla.broker.group.request.NamedPartitions;
import io.flotilla.broker.partition.context.BrokerEndpoints;
import io.flotilla.broker.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CommitOffsetsResponse;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DeleteGroupsResponse;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsResponse;
import io.flotilla.proto.v1.FindCoordinatorsRequest;
import io.flotilla.proto.v1.FindCoordinatorsResponse;
import io.flotilla.proto.v1.GroupCoordinator;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Consumer group requests. Membership, offset commits and offset fetches need this broker to be the coordinator; other
 * requests are forwarded. An invalid request may throw a FlotillaException. Thread-safe; never blocks.
 */
public final class GroupApi {

    private final AtomicLong connectionIds = new AtomicLong();
    private final GroupCoordinatorService coordinator;
    private final GroupRequestRouter router;
    private final InternalTopicCreator topic;
    private final CoordinatorLocator offsetsPartitions;
    private final BrokerEndpoints endpoints;
    private final GroupAuthorizer authorizer;

    public GroupApi(
            GroupCoordinatorService coordinator,
            GroupRequestRouter router,
            InternalTopicCreator topic,
            CoordinatorLocator offsetsPartitions,
            BrokerEndpoints endpoints,
            Authorizer authorizer) {
        this.authorizer = new GroupAuthorizer(authorizer);
        this.coordinator = coordinator;
        this.router = router;
        this.topic = topic;
        this.offsetsPartitions = offsetsPartitions;
        this.endpoints = endpoints;
    }

    public KafkaGroupApi kafka() {
        return new KafkaGroupApi(
                coordinator, connectionIds::incrementAndGet, offsetsPartitions::featureLevel, authorizer);
    }

    public MemberConnection connect(CallContext caller) {
        return new MemberConnection(
                coordinator,
                new JoinParams.Peer(connectionIds.incrementAndGet(), caller.clientId(), caller.host()),
                authorizer.acls());
    }

    public CompletionStage<FindCoordinatorsResponse> findCoordinators(
            FindCoordinatorsRequest request, CallContext caller) {
        return findCoordinators(request, false, caller);
    }

    /** @param mayBeEmpty whether the empty group id is valid, as it is for Kafka's clients */
    public CompletionStage<FindCoordinatorsResponse> findCoordinators(
            FindCoordinatorsRequest request, boolean mayBeEmpty, CallContext caller) {
        GroupRequestRouter.checkCount(request.getGroupsCount());
        var groups = new AuthorizedItems<>(request.getGroupsList(), group -> authorizer.check(caller, DESCRIBE, group));
        return groups.run(
                        List.<GroupCoordinator>of(),
                        allowed -> topic.ensureExists()
                                .thenApply(image -> allowed.stream()
                                        .map(group -> coordinator(group, mayBeEmpty))
                                        .toList()))
                .thenApply(found -> FindCoordinatorsResponse.newBuilder()
                        .addAllCoordinators(groups.merge(
                                found,
                                (group, error) -> GroupCoordinator.newBuilder()
                                        .setGroup(group)
                                        .setBrokerId(-1)
                                        .setError(Errors.toMessage(error))
                                        .build()))
                        .build());
    }

    public CompletionStage<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallContext caller) {
        return authorizer
                .commit(GroupMessages.commit(request), caller, coordinator)
                .thenApply(all -> CommitOffsetsResponse.newBuilder()
                        .addAllResults(all.stream().map(GroupMessages::result).toList())
                        .build());
    }

    /** Fails if the request names a topic that the caller may not describe; a request for all omits those. */
    public CompletionStage<FetchOffsetsResponse> fetchOffsets(FetchOffsetsRequest request, CallContext caller) {
        List<NamedPartitions> wanted = GroupMessages.partitions(request.getPartitionsList());
        Optional<FlotillaError> denied = authorizer
                .check(caller, request.getRenew() ? READ : DESCRIBE, request.getGroup())
                .or(() -> wanted.stream()
                        .flatMap(each -> authorizer.check(caller, DESCRIBE, each.topic()).stream())
                        .filter(error -> error.code() != ErrorCode.UNKNOWN_TOPIC_ID)
                        .findFirst());
        if (denied.isPresent()) {
            return CompletableFuture.failedFuture(denied.get().exception());
        }
        return CallbackFuture.<List<FetchedOffset>>of(
                        reply -> coordinator.fetchOffsets(request.getGroup(), wanted, request.getRenew(), reply))
                .thenApply(all -> FetchOffsetsResponse.newBuilder()
                        .addAllOffsets(all.stream()
                                .filter(offset -> authorizer.acls().mayDescribeTopic(caller, offset.topic()))
                                .map(GroupMessages::committed)
                                .toList())
                        .build());
    }

    public CompletionStage<ListGroupsResponse> listGroups(ListGroupsRequest request, CallContext caller) {
        return router.list(request, caller).thenApply(all -> {
            Predicate<String> listable = authorizer.listable(caller);
            return all.toBuilder()
                    .clearGroups()
                    .addAllGroups(all.getGroupsList().stream()
                            .filter(group -> listable.test(group.getGroup()))
                            .toList())
                    .build();
        });
    }

    public CompletionStage<DescribeGroupsResponse> describeGroups(DescribeGroupsRequest request, CallContext caller) {
        GroupRequestRouter.checkCount(request.getGroupsCount());
        var groups = new AuthorizedItems<>(request.getGroupsList(), group -> authorizer.check(caller, DESCRIBE, group));
        return groups.run(
                        DescribeGroupsResponse.getDefaultInstance(),
                        allowed -> router.describe(
                                request.toBuilder()
                                        .clearGroups()
                                        .addAllGroups(allowed)
                                        .build(),
                                caller))
                .thenApply(found -> DescribeGroupsResponse.newBuilder()
                        .addAllGroups(groups.merge(
                                found.getGroupsList().stream()
                                        .map(group -> authorizer.visible(group, caller))
                                        .toList(),
                                LocalGroupHandler::failed))
                        .build());
    }

    public CompletionStage<DeleteGroupsResponse> deleteGroups(DeleteGroupsRequest request, CallContext caller) {
        GroupRequestRouter.checkCount(request.getGroupsCount());
        var groups = new AuthorizedItems<>(request.getGroupsList(), group -> authorizer.check(caller, DELETE, group));
        return groups.run(DeleteGroupsResponse.getDefaultInstance(), allowed -> {
                    var reduced = DeleteGroupsRequest.newBuilder()
                            .addAllGroups(allowed)
                            .build();
                    return authorizer.acls().audit().change(caller, reduced, router.delete(reduced, caller));
                })
                .thenApply(deleted -> DeleteGroupsResponse.newBuilder()
                        .addAllResults(groups.merge(deleted.getResultsList(), LocalGroupHandler::result))
                        .build());
    }

    /** Creates the group if it does not exist. Needs READ on it and on every topic, and DELETE to delete offsets. */
    public CompletionStage<ResetOffsetsResponse> resetOffsets(ResetOffsetsRequest request, CallContext caller) {
        boolean deletes = request.getOffsetsList().stream().anyMatch(offset -> !offset.hasOffset());
        Optional<FlotillaError> denied = authorizer
                .check(caller, READ, request.getGroup())
                .or(() -> deletes ? authorizer.check(caller, DELETE, request.getGroup()) : Optional.empty())
                .or(() -> request.getOffsetsList().stream()
                        .filter(offset -> !authorizer.acls().isUnrestricted(caller.principal()))
                        .flatMap(offset -> authorizer
                                .check(caller, READ, GroupMessages.entry(offset).topic())
                                .stream())
                        .findFirst());
        return denied.isPresent()
                ? CompletableFuture.failedFuture(denied.get().exception())
                : authorizer
                        .acls()
                        .audit()
                        .change(
                                caller,
                                request,
                                topic.ensureExists().thenCompose(image -> router.reset(request, caller)));
    }

    private GroupCoordinator coordinator(String group, boolean mayBeEmpty) {
        GroupCoordinator.Builder found =
                GroupCoordinator.newBuilder().setGroup(group).setBrokerId(-1);
        Optional<FlotillaError> invalid = GroupRequestValidation.group(group, mayBeEmpty);
        if (invalid.isPresent()) {
            return found.setError(Errors.toMessage(invalid.get())).build();
        }
        return offsetsPartitions
                .locate(group)
                .filter(location -> location.state().hasLeader())
                .map(location -> found.setBrokerId(location.state().leader())
                        .setEndpoint(endpoints.clientEndpoint(location.state().leader())))
                .orElseGet(() -> found.setError(Errors.toMessage(offsetsPartitions.notCoordinator(group))))
                .build();
    }
}
