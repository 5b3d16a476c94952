package io.flotilla.broker.api.group;

import io.flotilla.broker.api.CallbackFuture;
import io.flotilla.broker.coordinator.GroupCoordinatorService;
import io.flotilla.broker.coordinator.OffsetsPartitions;
import io.flotilla.broker.group.FetchedOffset;
import io.flotilla.broker.group.JoinParams;
import io.flotilla.broker.group.OffsetResult;
import io.flotilla.broker.partition.context.BrokerEndpoints;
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
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Consumer group requests. Membership, offset commits and offset fetches need this broker to be the coordinator; other
 * requests are forwarded. An invalid request may throw a FlotillaException. Thread-safe; never blocks.
 */
public final class GroupApi {
    private static final int GROUP_BYTES_MAX = 249;

    private final AtomicLong connectionIds = new AtomicLong();
    private final GroupCoordinatorService shards;
    private final GroupRequestRouter queries;
    private final OffsetsTopicCreator topic;
    private final OffsetsPartitions places;
    private final BrokerEndpoints endpoints;

    public GroupApi(
            GroupCoordinatorService shards,
            GroupRequestRouter queries,
            OffsetsTopicCreator topic,
            OffsetsPartitions places,
            BrokerEndpoints endpoints) {
        this.shards = shards;
        this.queries = queries;
        this.topic = topic;
        this.places = places;
        this.endpoints = endpoints;
    }

    /** The requests of Kafka's group protocols. */
    public KafkaGroupApi kafka() {
        return new KafkaGroupApi(shards, connectionIds::incrementAndGet, places::featureLevel);
    }

    public MemberConnection connect(CallContext caller) {
        return new MemberConnection(
                shards, new JoinParams.Peer(connectionIds.incrementAndGet(), caller.clientId(), caller.host()));
    }

    public CompletionStage<FindCoordinatorsResponse> findCoordinators(
            FindCoordinatorsRequest request, CallContext caller) {
        GroupRequestRouter.checkCount(request.getGroupsCount());
        return topic.ensureExists().thenApply(image -> coordinators(request));
    }

    public CompletionStage<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallContext caller) {
        CallbackFuture<List<OffsetResult>> results = new CallbackFuture<>();
        shards.commit(GroupMessages.commit(request), results);
        return results.future()
                .thenApply(all -> CommitOffsetsResponse.newBuilder()
                        .addAllResults(all.stream().map(GroupMessages::result).toList())
                        .build());
    }

    public CompletionStage<FetchOffsetsResponse> fetchOffsets(FetchOffsetsRequest request, CallContext caller) {
        CallbackFuture<List<FetchedOffset>> offsets = new CallbackFuture<>();
        shards.fetchOffsets(
                request.getGroup(), GroupMessages.partitions(request.getPartitionsList()), request.getRenew(), offsets);
        return offsets.future()
                .thenApply(all -> FetchOffsetsResponse.newBuilder()
                        .addAllOffsets(
                                all.stream().map(GroupMessages::committed).toList())
                        .build());
    }

    public CompletionStage<ListGroupsResponse> listGroups(ListGroupsRequest request, CallContext caller) {
        return queries.list(request, caller);
    }

    public CompletionStage<DescribeGroupsResponse> describeGroups(DescribeGroupsRequest request, CallContext caller) {
        return queries.describe(request, caller);
    }

    public CompletionStage<DeleteGroupsResponse> deleteGroups(DeleteGroupsRequest request, CallContext caller) {
        return queries.delete(request, caller);
    }

    /** Creates the group if it does not exist. */
    public CompletionStage<ResetOffsetsResponse> resetOffsets(ResetOffsetsRequest request, CallContext caller) {
        return topic.ensureExists().thenCompose(image -> queries.reset(request, caller));
    }

    private FindCoordinatorsResponse coordinators(FindCoordinatorsRequest request) {
        FindCoordinatorsResponse.Builder response = FindCoordinatorsResponse.newBuilder();
        for (String group : request.getGroupsList()) {
            response.addCoordinators(coordinator(group));
        }
        return response.build();
    }

    private GroupCoordinator coordinator(String group) {
        GroupCoordinator.Builder found =
                GroupCoordinator.newBuilder().setGroup(group).setBrokerId(-1);
        int bytes = group.getBytes(StandardCharsets.UTF_8).length;
        if (bytes < 1 || bytes > GROUP_BYTES_MAX) {
            return found.setError(Errors.toMessage(FlotillaError.notApplied(
                            ErrorCode.INVALID_GROUP_ID,
                            "a group id must have 1 to " + GROUP_BYTES_MAX + " bytes, not " + bytes)))
                    .build();
        }
        return places.locate(group)
                .filter(place -> place.state().hasLeader())
                .map(place -> found.setBrokerId(place.state().leader())
                        .setEndpoint(endpoints.clientEndpoint(place.state().leader())))
                .orElseGet(() -> found.setError(Errors.toMessage(places.notCoordinator(group))))
                .build();
    }
}
