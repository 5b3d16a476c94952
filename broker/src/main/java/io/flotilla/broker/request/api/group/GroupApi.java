package io.flotilla.broker.request.api.group;

import static io.flotilla.model.security.AclOperation.DELETE;
import static io.flotilla.model.security.AclOperation.DESCRIBE;
import static io.flotilla.model.security.AclOperation.READ;

import com.google.protobuf.Message;
import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.GroupListing;
import io.flotilla.broker.coordinator.group.core.GroupRequestValidation;
import io.flotilla.broker.coordinator.group.core.request.FetchedOffset;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.ListedGroup;
import io.flotilla.broker.coordinator.group.core.request.NamedPartitions;
import io.flotilla.broker.coordinator.group.core.request.OffsetCommit;
import io.flotilla.broker.coordinator.group.core.request.OffsetResult;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.coordinator.transaction.core.TransactionErrors;
import io.flotilla.broker.coordinator.transaction.core.TransactionSerde;
import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.AuthorizedItems;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.InternalTopicCreator;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.transaction.Enlistment;
import io.flotilla.model.transaction.Participants;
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
import io.flotilla.proto.v1.GroupResult;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import io.flotilla.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Consumer group requests of every protocol, each authorized and audited in one place. Membership, offset commits and
 * fetches, and Kafka's admin requests need this broker to be the coordinator; native admin requests are forwarded. An
 * invalid request may throw a FlotillaException, and futures fail with one. Thread-safe; never blocks.
 */
public final class GroupApi {

    private final AtomicLong connectionIds = new AtomicLong();
    private final GroupCoordinatorService coordinator;
    private final GroupAdminClient admin;
    private final InternalTopicCreator topic;
    private final CoordinatorLocator offsetsPartitions;
    private final BrokerEndpoints endpoints;
    private final PartitionWaiter partitions;
    private final GroupAuthorizer authorizer;

    public GroupApi(
            GroupCoordinatorService coordinator,
            GroupAdminClient admin,
            InternalTopicCreator topic,
            CoordinatorLocator offsetsPartitions,
            BrokerEndpoints endpoints,
            PartitionWaiter partitions,
            Authorizer authorizer) {
        this.partitions = partitions;
        this.authorizer = new GroupAuthorizer(authorizer);
        this.coordinator = coordinator;
        this.admin = admin;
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
        AuthorizedItems<String> groups = authorize(request.getGroupsList(), DESCRIBE, caller);
        return groups.run(
                        List.<GroupCoordinator>of(),
                        allowed -> topic.ensureExists()
                                .thenApply(image -> allowed.stream()
                                        .map(group -> locate(group, mayBeEmpty, caller.clientListener()))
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
        TransactionalProducer producer = request.getTransaction();
        Enlistment transaction = request.hasTransaction()
                ? new Enlistment(
                        producer.getTransactionalId(),
                        TransactionSerde.producer(producer),
                        Participants.ofGroup(request.getGroup()),
                        false)
                : null;
        return commit(GroupMessages.commit(request), transaction, caller)
                .thenApply(all -> CommitOffsetsResponse.newBuilder()
                        .addAllResults(all.stream().map(GroupMessages::result).toList())
                        .build());
    }

    /**
     * Needs READ on the group, and on each offset's topic.
     *
     * @param transaction null for a plain commit; otherwise needs WRITE on the transactional id
     */
    public CompletableFuture<List<OffsetResult>> commit(
            OffsetCommit commit, @Nullable Enlistment transaction, CallContext caller) {
        Optional<FlotillaError> invalid = transaction == null
                ? Optional.empty()
                : authorizer
                        .acls()
                        .check(caller, AclOperation.WRITE, Resource.transactionalId(transaction.transactionalId()))
                        .or(() -> TransactionErrors.checkFeatureLevel(offsetsPartitions.featureLevel()))
                        .or(() -> TransactionErrors.checkId(transaction.transactionalId()))
                        .or(() -> GroupRequestValidation.group(commit.group()));
        if (invalid.isPresent()) {
            return CompletableFuture.failedFuture(invalid.get().exception());
        }
        return authorizer.ifAllowed(caller, READ, commit.group(), () -> {
            var offsets =
                    new AuthorizedItems<>(commit.offsets(), offset -> authorizer.check(caller, READ, offset.topic()));
            return offsets.run(
                            List.<OffsetResult>of(),
                            allowed -> commitAuthorized(commit.withOffsets(allowed), transaction, caller.principal()))
                    .thenApply(results -> offsets.merge(
                            results,
                            (offset, error) ->
                                    new OffsetResult(offset.topic(), offset.partition(), Optional.of(error))));
        });
    }

    /** A transactional producer may commit before any consumer has created the offsets topic. */
    private CompletableFuture<List<OffsetResult>> commitAuthorized(
            OffsetCommit commit, @Nullable Enlistment transaction, String principal) {
        return transaction == null
                ? CallbackFuture.of(reply -> coordinator.commit(commit, principal, reply))
                : topic.ensureExists()
                        .thenCompose(image -> CallbackFuture.<List<OffsetResult>>of(
                                reply -> coordinator.commit(commit, principal, transaction, reply)))
                        .toCompletableFuture();
    }

    /**
     * Fails if the request names a topic that the caller may not describe. A request without partitions returns the
     * offsets of every topic that the caller may describe.
     */
    public CompletionStage<FetchOffsetsResponse> fetchOffsets(FetchOffsetsRequest request, CallContext caller) {
        String group = request.getGroup();
        List<NamedPartitions> wanted = GroupMessages.partitions(request.getPartitionsList());
        return fetch(
                        group,
                        request.getRenew() ? READ : DESCRIBE,
                        caller,
                        () -> wanted.stream()
                                .flatMap(each -> authorizer.check(caller, DESCRIBE, each.topic()).stream())
                                .filter(error -> error.code() != ErrorCode.UNKNOWN_TOPIC_ID)
                                .findFirst()
                                .map(denied -> CompletableFuture.<List<FetchedOffset>>failedFuture(denied.exception()))
                                .orElseGet(() -> whenKnown(
                                        wanted,
                                        caller,
                                        reply -> coordinator.fetchOffsets(group, wanted, request.getRenew(), reply))))
                .thenApply(all -> FetchOffsetsResponse.newBuilder()
                        .addAllOffsets(
                                all.stream().map(GroupMessages::committed).toList())
                        .build());
    }

    /**
     * Kafka's OffsetFetch. Unlike {@link #fetchOffsets}, it also returns committed offsets that are negative. Omits the
     * topics that the caller may not describe.
     *
     * @param wanted absent means all
     * @param requireStable see {@link io.flotilla.broker.coordinator.group.core.GroupCore#storedOffsets}
     */
    public CompletableFuture<List<FetchedOffset>> fetchStoredOffsets(
            String group,
            Optional<List<NamedPartitions>> wanted,
            String memberId,
            int memberEpoch,
            boolean requireStable,
            CallContext caller) {
        return fetch(
                group,
                DESCRIBE,
                caller,
                () -> whenKnown(
                        wanted.orElse(List.of()),
                        caller,
                        reply -> coordinator.submit(
                                group,
                                (core, now) -> core.storedOffsets(group, wanted, memberId, memberEpoch, requireStable),
                                reply)));
    }

    private CompletableFuture<List<FetchedOffset>> whenKnown(
            List<NamedPartitions> wanted, CallContext caller, Consumer<ResultCallback<List<FetchedOffset>>> read) {
        return partitions.await(wanted, caller).thenCompose(known -> CallbackFuture.of(read));
    }

    private CompletableFuture<List<FetchedOffset>> fetch(
            String group,
            AclOperation operation,
            CallContext caller,
            Supplier<CompletableFuture<List<FetchedOffset>>> read) {
        return authorizer
                .ifAllowed(caller, operation, group, read)
                .thenApply(offsets -> offsets.stream()
                        .filter(offset -> authorizer.acls().mayDescribeTopic(caller, offset.topic()))
                        .toList());
    }

    public CompletionStage<ListGroupsResponse> listGroups(ListGroupsRequest request, CallContext caller) {
        return admin.list(request, caller)
                .thenApply(all -> all.toBuilder()
                        .clearGroups()
                        .addAllGroups(authorizer.listable(all.getGroupsList(), group -> group.getGroup(), caller))
                        .build());
    }

    /** Kafka's ListGroups: only the groups that this broker coordinates. */
    public CompletableFuture<GroupListing> listLocalGroups(CallContext caller) {
        return CallbackFuture.<GroupListing>of(reply -> coordinator.list(Set.of(), reply))
                .thenApply(all ->
                        new GroupListing(authorizer.listable(all.groups(), ListedGroup::group, caller), all.errors()));
    }

    /** Omits the topics that the caller may not describe. */
    public CompletionStage<DescribeGroupsResponse> describeGroups(DescribeGroupsRequest request, CallContext caller) {
        return describe(
                        request.getGroupsList(),
                        caller,
                        allowed -> admin.describe(
                                        request.toBuilder()
                                                .clearGroups()
                                                .addAllGroups(allowed)
                                                .build(),
                                        caller)
                                .thenApply(found -> found.getGroupsList().stream()
                                        .map(group -> authorizer.visible(group, caller))
                                        .toList()),
                        LocalGroupHandler::failed)
                .thenApply(all ->
                        DescribeGroupsResponse.newBuilder().addAllGroups(all).build());
    }

    /** Kafka's describe requests. As in Kafka, describing a non-classic group also needs DESCRIBE on its topics. */
    public CompletableFuture<GroupDescription> describeLocalGroup(String group, CallContext caller) {
        return describe(
                        List.of(group),
                        caller,
                        allowed -> CallbackFuture.<GroupDescription>of(reply -> coordinator.describe(group, reply))
                                .thenApply(found -> List.of(authorizer.requireVisible(found, caller))),
                        (denied, error) -> {
                            throw error.exception();
                        })
                .thenApply(found -> found.get(0));
    }

    private <R> CompletableFuture<List<R>> describe(
            List<String> names,
            CallContext caller,
            Function<List<String>, CompletableFuture<List<R>>> lookup,
            BiFunction<String, FlotillaError, R> denied) {
        AuthorizedItems<String> groups = authorize(names, DESCRIBE, caller);
        return groups.run(List.<R>of(), lookup).thenApply(found -> groups.merge(found, denied));
    }

    public CompletionStage<DeleteGroupsResponse> deleteGroups(DeleteGroupsRequest request, CallContext caller) {
        return delete(request.getGroupsList(), caller, allowed -> admin.delete(allowed, caller))
                .thenApply(all ->
                        DeleteGroupsResponse.newBuilder().addAllResults(all).build());
    }

    /** Kafka's DeleteGroups. The error, if any, is in the result. */
    public CompletableFuture<GroupResult> deleteLocalGroup(String group, CallContext caller) {
        return delete(List.of(group), caller, new LocalGroupHandler(coordinator)::delete)
                .thenApply(all -> all.get(0));
    }

    private CompletableFuture<List<GroupResult>> delete(
            List<String> names,
            CallContext caller,
            Function<DeleteGroupsRequest, CompletableFuture<DeleteGroupsResponse>> handler) {
        AuthorizedItems<String> groups = authorize(names, DELETE, caller);
        return groups.run(DeleteGroupsResponse.getDefaultInstance(), allowed -> {
                    var request = DeleteGroupsRequest.newBuilder()
                            .addAllGroups(allowed)
                            .build();
                    return audited(caller, request, handler.apply(request));
                })
                .thenApply(deleted -> groups.merge(deleted.getResultsList(), LocalGroupHandler::result));
    }

    /** Kafka's OffsetDelete. Needs DELETE on the group, and READ on each topic. */
    public CompletableFuture<List<OffsetResult>> deleteOffsets(
            String group, List<NamedPartitions> partitions, CallContext caller) {
        return authorizer.ifAllowed(caller, DELETE, group, () -> {
            List<NamedPartitions> allowed = new ArrayList<>();
            List<OffsetResult> denied = new ArrayList<>();
            var request = ResetOffsetsRequest.newBuilder().setGroup(group);
            for (NamedPartitions each : partitions) {
                Optional<FlotillaError> error = authorizer.check(caller, READ, each.topic());
                if (error.isPresent()) {
                    each.partitions()
                            .forEach(partition -> denied.add(new OffsetResult(each.topic(), partition, error)));
                } else {
                    allowed.add(each);
                    each.partitions()
                            .forEach(partition -> request.addOffsetsBuilder()
                                    .setPartition(partition)
                                    .getTopicBuilder()
                                    .setName(each.topic().name()));
                }
            }
            CompletableFuture<List<OffsetResult>> deleted = CallbackFuture.of(
                    reply -> coordinator.submit(group, (core, now) -> core.deleteOffsets(group, allowed), reply));
            return audited(caller, request.build(), deleted)
                    .thenApply(results ->
                            Stream.concat(results.stream(), denied.stream()).toList());
        });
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
                : audited(caller, request, admin.reset(request, caller));
    }

    private AuthorizedItems<String> authorize(List<String> groups, AclOperation operation, CallContext caller) {
        GroupAdminClient.checkCount(groups.size());
        return new AuthorizedItems<>(groups, group -> authorizer.check(caller, operation, group));
    }

    /** @param request recorded in the audit log; for a Kafka request, pass the equivalent gRPC message */
    private <R> CompletableFuture<R> audited(CallContext caller, Message request, CompletionStage<R> result) {
        return authorizer.acls().audit().change(caller, request, result);
    }

    private GroupCoordinator.Builder withCoordinator(
            GroupCoordinator.Builder found, int brokerId, ClientListener listener) {
        String endpoint = endpoints.clientEndpoint(brokerId, listener);
        return endpoint.isEmpty()
                ? found.setError(Errors.toMessage(FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        "the coordinator, broker " + brokerId + ", has no listener " + listener.name()
                                + "; add it to that broker's listeners")))
                : found.setBrokerId(brokerId).setEndpoint(endpoint);
    }

    private GroupCoordinator locate(String group, boolean mayBeEmpty, ClientListener listener) {
        GroupCoordinator.Builder found =
                GroupCoordinator.newBuilder().setGroup(group).setBrokerId(-1);
        Optional<FlotillaError> invalid = GroupRequestValidation.group(group, mayBeEmpty);
        if (invalid.isPresent()) {
            return found.setError(Errors.toMessage(invalid.get())).build();
        }
        return offsetsPartitions
                .locate(group)
                .filter(location -> location.state().hasLeader())
                .map(location -> withCoordinator(found, location.state().leader(), listener))
                .orElseGet(() -> found.setError(Errors.toMessage(offsetsPartitions.notCoordinator(group))))
                .build();
    }
}
