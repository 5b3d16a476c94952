package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.peer.PeerClient;
import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.InternalTopics;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinateResponse;
import io.flotilla.proto.v1.CommittedOffsetOrBuilder;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DeleteGroupsResponse;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.GroupResult;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.PartitionLag;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/** Routes group admin requests to their coordinators and merges the responses. Thread-safe. */
public final class GroupRequestRouter {
    private static final int GROUPS_MAX = 1_000;
    private static final long TIMEOUT_MS_MAX = 30_000;
    private static final long RETRY_AFTER_MS = 100;

    private final PeerClient peers;
    private final PartitionLagClient lags;
    private final Supplier<MetadataImage> image;
    private final CoordinatorLocator places;
    private final BrokerEndpoints endpoints;

    /** @param image the applied metadata */
    public GroupRequestRouter(
            PeerClient peers, Supplier<MetadataImage> image, CoordinatorLocator places, BrokerEndpoints endpoints) {
        this.peers = peers;
        this.lags = new PartitionLagClient(peers, image);
        this.image = image;
        this.places = places;
        this.endpoints = endpoints;
    }

    CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request, CallContext caller) {
        ListGroupsResponse.Builder all = ListGroupsResponse.newBuilder();
        TreeSet<Integer> leaders = new TreeSet<>();
        places.topic().ifPresent(topic -> {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionState state = topic.partitions().get(number);
                if (state.hasLeader()) {
                    leaders.add(state.leader());
                } else {
                    all.addErrors(Errors.toMessage(noLeader(number)));
                }
            }
        });
        CoordinateRequest.Builder params = CoordinateRequest.newBuilder().setList(request);
        List<CompletableFuture<ListGroupsResponse>> parts = leaders.stream()
                .map(broker -> send(broker, params, caller)
                        .thenApply(CoordinateResponse::getList)
                        .exceptionally(failure -> ListGroupsResponse.newBuilder()
                                .addErrors(Errors.toMessage(StatusErrors.ofFailure(failure)))
                                .build()))
                .toList();
        return CompletableFutures.allAsList(parts).thenApply(responses -> {
            responses.forEach(
                    response -> all.addAllGroups(response.getGroupsList()).addAllErrors(response.getErrorsList()));
            return all.build();
        });
    }

    CompletableFuture<DescribeGroupsResponse> describe(DescribeGroupsRequest request, CallContext caller) {
        return byCoordinator(
                        request.getGroupsList(),
                        caller,
                        groups -> CoordinateRequest.newBuilder()
                                .setDescribe(DescribeGroupsRequest.newBuilder().addAllGroups(groups)),
                        (broker, response) -> response.getDescribe().getGroupsList().stream()
                                .map(found -> found.toBuilder()
                                        .setCoordinatorId(broker)
                                        .setCoordinatorEndpoint(
                                                endpoints.clientEndpoint(broker, caller.clientListener()))
                                        .build())
                                .toList(),
                        LocalGroupHandler::failed,
                        GroupDescription::getGroup)
                .thenCompose(all -> request.getWithLag() ? withLag(all) : CompletableFuture.completedFuture(all))
                .thenApply(all ->
                        DescribeGroupsResponse.newBuilder().addAllGroups(all).build());
    }

    private CompletableFuture<List<GroupDescription>> withLag(List<GroupDescription> groups) {
        List<PartitionLagClient.PartitionOffset> places = groups.stream()
                .flatMap(group -> group.getOffsetsList().stream())
                .map(GroupRequestRouter::place)
                .toList();
        return lags.of(places)
                .thenApply(found -> groups.stream()
                        .map(group -> {
                            GroupDescription.Builder described = group.toBuilder();
                            described.getOffsetsBuilderList().forEach(offset -> {
                                PartitionLag lag = found.get(place(offset));
                                if (lag != null) {
                                    offset.setLag(lag);
                                }
                            });
                            return described.build();
                        })
                        .toList());
    }

    private static PartitionLagClient.PartitionOffset place(CommittedOffsetOrBuilder offset) {
        return new PartitionLagClient.PartitionOffset(
                new PartitionId(Ids.topic(offset.getTopic().getId()), offset.getPartition()), offset.getOffset());
    }

    CompletableFuture<DeleteGroupsResponse> delete(DeleteGroupsRequest request, CallContext caller) {
        return byCoordinator(
                        request.getGroupsList(),
                        caller,
                        groups -> CoordinateRequest.newBuilder()
                                .setDelete(DeleteGroupsRequest.newBuilder().addAllGroups(groups)),
                        (broker, response) -> response.getDelete().getResultsList(),
                        LocalGroupHandler::result,
                        GroupResult::getGroup)
                .thenApply(all ->
                        DeleteGroupsResponse.newBuilder().addAllResults(all).build());
    }

    CompletableFuture<ResetOffsetsResponse> reset(ResetOffsetsRequest request, CallContext caller) {
        CoordinatorLocator.Location place = places.locate(request.getGroup()).orElse(null);
        if (place == null || !place.state().hasLeader()) {
            return CompletableFuture.failedFuture(
                    places.notCoordinator(request.getGroup()).exception());
        }
        return send(place.state().leader(), CoordinateRequest.newBuilder().setReset(request), caller)
                .thenApply(CoordinateResponse::getReset);
    }

    /** Sends one request per coordinator; results are in request order. */
    private <R> CompletableFuture<List<R>> byCoordinator(
            List<String> groups,
            CallContext caller,
            Function<List<String>, CoordinateRequest.Builder> request,
            BiFunction<Integer, CoordinateResponse, List<R>> parse,
            BiFunction<String, FlotillaError, R> failed,
            Function<R, String> name) {
        checkCount(groups.size());
        Map<Integer, List<String>> requested = new TreeMap<>();
        Map<String, R> results = new LinkedHashMap<>();
        for (String group : new TreeSet<>(groups)) {
            CoordinatorLocator.Location place = places.locate(group).orElse(null);
            if (place == null) {
                results.put(group, failed.apply(group, notFound(group)));
            } else if (!place.state().hasLeader()) {
                results.put(group, failed.apply(group, places.notCoordinator(group)));
            } else {
                requested
                        .computeIfAbsent(place.state().leader(), any -> new ArrayList<>())
                        .add(group);
            }
        }
        List<CompletableFuture<List<R>>> parts = new ArrayList<>();
        requested.forEach((broker, names) -> parts.add(send(broker, request.apply(names), caller)
                .thenApply(response -> parse.apply(broker, response))
                .exceptionally(failure -> {
                    FlotillaError error = StatusErrors.ofFailure(failure);
                    return names.stream()
                            .map(group -> failed.apply(group, error))
                            .toList();
                })));
        return CompletableFutures.allAsList(parts).thenApply(responses -> {
            responses.forEach(response -> response.forEach(result -> results.put(name.apply(result), result)));
            return groups.stream()
                    .map(group -> results.computeIfAbsent(group, missing -> failed.apply(missing, missingResult())))
                    .toList();
        });
    }

    private CompletableFuture<CoordinateResponse> send(
            int broker, CoordinateRequest.Builder params, CallContext caller) {
        MetadataImage now = image.get();
        CoordinateRequest request = params.setClusterId(now.clusterId()).build();
        long timeoutMs = Math.min(TIMEOUT_MS_MAX, peers.remainingMs(caller));
        return peers.coordinate(new PeerClient.Target(broker, now, timeoutMs), request);
    }

    static void checkCount(int groups) {
        if (groups < 1 || groups > GROUPS_MAX) {
            throw GroupMessages.invalid(groups + " groups in one call; send 1 to " + GROUPS_MAX);
        }
    }

    private static FlotillaError noLeader(int partition) {
        return FlotillaError.notApplied(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        "partition " + partition + " of topic " + InternalTopics.CONSUMER_OFFSETS
                                + " has no leader at the moment; its groups are missing")
                .withRetryAfterMs(RETRY_AFTER_MS);
    }

    private static FlotillaError notFound(String group) {
        return FlotillaError.notApplied(ErrorCode.GROUP_ID_NOT_FOUND, "there is no group '" + group + "'");
    }

    private static FlotillaError missingResult() {
        return FlotillaError.unknown(
                ErrorCode.UNKNOWN_SERVER_ERROR, "the group is missing from the coordinator's response");
    }
}
