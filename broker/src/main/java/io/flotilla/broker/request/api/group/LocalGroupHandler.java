package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.GroupListing;
import io.flotilla.broker.coordinator.group.core.Decision;
import io.flotilla.broker.coordinator.group.core.request.GroupDescription;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.CopyOffsets;
import io.flotilla.proto.internal.v1.RestoreGroupState;
import io.flotilla.proto.internal.v1.SavedGroupState;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DeleteGroupsResponse;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.GroupResult;
import io.flotilla.proto.v1.GroupState;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ListedGroup;
import io.flotilla.proto.v1.MemberDescription;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import io.flotilla.proto.v1.RestoreGroupResponse;
import io.flotilla.proto.v1.Subscription;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Handles admin requests for the groups that this broker coordinates. Errors are per group. Thread-safe. */
public final class LocalGroupHandler {
    private final GroupCoordinatorService shards;

    public LocalGroupHandler(GroupCoordinatorService shards) {
        this.shards = shards;
    }

    public CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request) {
        Set<io.flotilla.broker.coordinator.group.core.request.GroupState> states = new TreeSet<>();
        for (GroupState state : request.getStatesList()) {
            known(state, states);
        }
        if (states.isEmpty() && request.getStatesCount() > 0) { // only unknown states were requested
            return CompletableFuture.completedFuture(ListGroupsResponse.getDefaultInstance());
        }
        CallbackFuture<GroupListing> listing = new CallbackFuture<>();
        shards.list(states, listing);
        return listing.future()
                .thenApply(all -> ListGroupsResponse.newBuilder()
                        .addAllGroups(all.groups().stream()
                                .map(each -> ListedGroup.newBuilder()
                                        .setGroup(each.group())
                                        .setState(state(each.state()))
                                        .build())
                                .toList())
                        .addAllErrors(
                                all.errors().stream().map(Errors::toMessage).toList())
                        .build());
    }

    public CompletableFuture<DescribeGroupsResponse> describe(DescribeGroupsRequest request) {
        return each(
                        request.getGroupsList(),
                        (group, reply) -> shards.describe(group, reply),
                        LocalGroupHandler::description)
                .thenApply(all ->
                        DescribeGroupsResponse.newBuilder().addAllGroups(all).build());
    }

    public CompletableFuture<DeleteGroupsResponse> delete(DeleteGroupsRequest request) {
        return LocalGroupHandler.<io.flotilla.broker.coordinator.group.core.Decision.Nothing, GroupResult>each(
                        request.getGroupsList(), shards::delete, (group, response) -> result(group, response.error()))
                .thenApply(all ->
                        DeleteGroupsResponse.newBuilder().addAllResults(all).build());
    }

    public CompletableFuture<ResetOffsetsResponse> reset(ResetOffsetsRequest request, String principal) {
        CallbackFuture<List<io.flotilla.broker.coordinator.group.core.request.OffsetResult>> reply =
                new CallbackFuture<>();
        try {
            shards.reset(
                    request.getGroup(),
                    principal,
                    request.getOffsetsList().stream().map(GroupMessages::entry).toList(),
                    reply);
        } catch (FlotillaException e) {
            reply.onFailure(e.error());
        }
        return reply.future()
                .thenApply(results -> ResetOffsetsResponse.newBuilder()
                        .addAllResults(
                                results.stream().map(GroupMessages::result).toList())
                        .build());
    }

    public CompletableFuture<?> copy(CopyOffsets request) {
        String group = request.getGroup();
        List<CopiedOffset> offsets = request.getOffsetsList();
        return request.getShare()
                ? CallbackFuture.<Boolean>of(
                        reply -> shards.submitShare(group, (groups, now) -> groups.copy(group, offsets), reply))
                : CallbackFuture.<Decision.Nothing>of(
                        reply -> shards.submit(group, (core, now) -> core.copy(group, offsets, now), reply));
    }

    public CompletableFuture<RestoreGroupResponse> restore(RestoreGroupState request) {
        String group = request.getGroup();
        TopicId topic = Ids.topic(request.getTopicId());
        SavedGroupState state = request.getState();
        if (state.getOffsetsCount() == 0) {
            return CallbackFuture.<Boolean>of(reply ->
                            shards.submitShare(group, (groups, now) -> groups.restore(group, topic, state), reply))
                    .thenApply(done -> RestoreGroupResponse.getDefaultInstance());
        }
        return CallbackFuture.<List<Integer>>of(reply -> shards.submit(
                        group, (core, now) -> core.restore(group, topic, state.getOffsetsList(), now), reply))
                .thenApply(kept -> RestoreGroupResponse.newBuilder()
                        .addAllKeptPartitions(kept)
                        .build());
    }

    static GroupResult result(String group, @Nullable FlotillaError error) {
        GroupResult.Builder result = GroupResult.newBuilder().setGroup(group);
        if (error != null) {
            result.setError(Errors.toMessage(error));
        }
        return result.build();
    }

    static io.flotilla.proto.v1.GroupDescription failed(String group, FlotillaError error) {
        return io.flotilla.proto.v1.GroupDescription.newBuilder()
                .setGroup(group)
                .setState(
                        error.code() == ErrorCode.GROUP_ID_NOT_FOUND
                                ? GroupState.GROUP_STATE_DEAD
                                : GroupState.GROUP_STATE_UNSPECIFIED)
                .setError(Errors.toMessage(error))
                .build();
    }

    private record Result<A>(@Nullable A value, @Nullable FlotillaError error) {}

    private static <A, R> CompletableFuture<List<R>> each(
            List<String> groups,
            BiConsumer<String, ResultCallback<A>> params,
            BiFunction<String, Result<A>, R> result) {
        List<CompletableFuture<R>> results = groups.stream()
                .map(group -> {
                    CallbackFuture<A> reply = new CallbackFuture<>();
                    params.accept(group, reply);
                    return reply.future()
                            .handle((value, failure) -> result.apply(
                                    group,
                                    new Result<>(value, failure == null ? null : StatusErrors.ofFailure(failure))));
                })
                .toList();
        return CompletableFutures.allAsList(results);
    }

    private static io.flotilla.proto.v1.GroupDescription description(String group, Result<GroupDescription> response) {
        GroupDescription found = response.value();
        if (found == null) {
            return failed(group, response.error() == null ? missingResult() : response.error());
        }
        return io.flotilla.proto.v1.GroupDescription.newBuilder()
                .setGroup(group)
                .setState(state(found.state()))
                .setGroupEpoch(found.epoch())
                .setAssignmentEpoch(found.assignmentEpoch())
                .setAssignor(found.assignor())
                .addAllMembers(
                        found.members().stream().map(LocalGroupHandler::member).toList())
                .addAllOffsets(
                        found.offsets().stream().map(GroupMessages::committed).toList())
                .build();
    }

    private static FlotillaError missingResult() {
        return FlotillaError.unknown(ErrorCode.UNKNOWN_SERVER_ERROR, "the coordinator returned no response");
    }

    private static MemberDescription member(GroupDescription.Member member) {
        Subscription.Builder subscription =
                Subscription.newBuilder().addAllTopics(member.subscription().topics());
        member.subscription().regex().ifPresent(subscription::setRegex);
        MemberDescription.Builder message = MemberDescription.newBuilder()
                .setMemberId(member.memberId())
                .setClientId(member.clientId())
                .setHost(member.host())
                .setMemberEpoch(member.memberEpoch())
                .setSubscription(subscription)
                .addAllAssigned(member.assigned().stream()
                        .map(GroupMessages::partitions)
                        .toList())
                .addAllTarget(
                        member.target().stream().map(GroupMessages::partitions).toList())
                .setConnected(member.connected());
        member.instanceId().ifPresent(message::setInstanceId);
        member.rack().ifPresent(message::setRack);
        return message.build();
    }

    private static void known(
            GroupState message, Set<io.flotilla.broker.coordinator.group.core.request.GroupState> states) {
        for (io.flotilla.broker.coordinator.group.core.request.GroupState state :
                io.flotilla.broker.coordinator.group.core.request.GroupState.values()) {
            if (state(state) == message) {
                states.add(state);
            }
        }
    }

    private static GroupState state(io.flotilla.broker.coordinator.group.core.request.GroupState state) {
        return switch (state) {
            case EMPTY -> GroupState.GROUP_STATE_EMPTY;
            case ASSIGNING -> GroupState.GROUP_STATE_ASSIGNING;
            case RECONCILING -> GroupState.GROUP_STATE_RECONCILING;
            case STABLE -> GroupState.GROUP_STATE_STABLE;
        };
    }
}
