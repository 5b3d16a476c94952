package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.routing.Router;
import io.flotilla.broker.coordinator.runtime.CoordinatorLocator;
import io.flotilla.broker.peer.GrpcPeerClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinateResponse;
import io.flotilla.proto.v1.DeleteGroupsRequest;
import io.flotilla.proto.v1.DeleteGroupsResponse;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.DescribeGroupsResponse;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.GroupResult;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ResetOffsetsRequest;
import io.flotilla.proto.v1.ResetOffsetsResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Sends group admin requests to their coordinators and merges the responses. Thread-safe. */
public final class GroupAdminClient {
    private static final int GROUPS_MAX = 1_000;
    private static final long TIMEOUT_MS_MAX = 30_000;

    private final GrpcPeerClient peers;
    private final PartitionLagClient lags;
    private final Router<CoordinateRequest, CoordinateResponse> router;

    public GroupAdminClient(Router<CoordinateRequest, CoordinateResponse> router, GrpcPeerClient peers) {
        this.router = router;
        this.peers = peers;
        this.lags = new PartitionLagClient(peers, router.calls());
    }

    CompletableFuture<ListGroupsResponse> list(ListGroupsRequest request, CallContext caller) {
        return router.toAllCoordinators(
                        CoordinateRequest.newBuilder().setList(request).build(),
                        timeoutMs(caller),
                        (broker, response) -> response.getList(),
                        error -> ListGroupsResponse.newBuilder()
                                .addErrors(Errors.toMessage(error))
                                .build())
                .thenApply(parts -> {
                    ListGroupsResponse.Builder all = ListGroupsResponse.newBuilder();
                    parts.forEach(all::mergeFrom);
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
                                        .setCoordinatorEndpoint(router.locator().clientEndpoint(broker, caller))
                                        .build())
                                .toList(),
                        LocalGroupHandler::failed,
                        GroupDescription::getGroup)
                .thenCompose(all ->
                        request.getWithLag() ? DescribedLag.add(all, lags) : CompletableFuture.completedFuture(all))
                .thenApply(all ->
                        DescribeGroupsResponse.newBuilder().addAllGroups(all).build());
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
        CoordinateRequest reset = CoordinateRequest.newBuilder()
                .setReset(request)
                .setPrincipal(caller.principal())
                .build();
        return router.ensureTopicExists()
                .thenCompose(created -> router.toExisting(request.getGroup(), reset, timeoutMs(caller)))
                .thenApply(CoordinateResponse::getReset);
    }

    /** Sends one request per coordinator; results are in request order. */
    private <R> CompletableFuture<List<R>> byCoordinator(
            List<String> groups,
            CallContext caller,
            Function<Set<String>, CoordinateRequest.Builder> request,
            BiFunction<Integer, CoordinateResponse, List<R>> parse,
            BiFunction<String, FlotillaError, R> failed,
            Function<R, String> name) {
        checkCount(groups.size());
        CoordinatorLocator locator = router.locator();
        CompletableFuture<List<List<R>>> parts = router.fanOut(
                new TreeSet<>(groups),
                locator::locate,
                group -> List.of(failed.apply(
                        group, locator.topic().isEmpty() ? notFound(group) : locator.notCoordinator(group))),
                (target, names) -> router.toShards(target, request.apply(names).build(), timeoutMs(caller))
                        .thenApply(response -> parse.apply(target.broker(), response))
                        .exceptionally(failure -> names.stream()
                                .map(group -> failed.apply(group, StatusErrors.ofFailure(failure)))
                                .toList()));
        return parts.thenApply(responses -> {
            Map<String, R> results = new LinkedHashMap<>();
            responses.forEach(response -> response.forEach(result -> results.put(name.apply(result), result)));
            return groups.stream()
                    .map(group -> results.computeIfAbsent(group, missing -> failed.apply(missing, missingResult())))
                    .toList();
        });
    }

    private long timeoutMs(CallContext caller) {
        return Math.min(TIMEOUT_MS_MAX, peers.remainingMs(caller));
    }

    static void checkCount(int groups) {
        if (groups < 1 || groups > GROUPS_MAX) {
            throw GroupMessages.invalid(groups + " groups in one call; send 1 to " + GROUPS_MAX);
        }
    }

    private static FlotillaError notFound(String group) {
        return FlotillaError.notApplied(ErrorCode.GROUP_ID_NOT_FOUND, "there is no group '" + group + "'");
    }

    private static FlotillaError missingResult() {
        return FlotillaError.unknown(
                ErrorCode.UNKNOWN_SERVER_ERROR, "the group is missing from the coordinator's response");
    }
}
