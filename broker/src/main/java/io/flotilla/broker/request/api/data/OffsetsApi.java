package io.flotilla.broker.request.api.data;

import static io.flotilla.model.security.AclOperation.DESCRIBE;

import io.flotilla.broker.loop.CallFailures;
import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.KnownOffset;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSearchResult;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.Steps;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.EpochQuery;
import io.flotilla.proto.v1.EpochResult;
import io.flotilla.proto.v1.ListOffsetsQuery;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListOffsetsResult;
import io.flotilla.proto.v1.OffsetsForLeaderEpochRequest;
import io.flotilla.proto.v1.OffsetsForLeaderEpochResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Handles ListOffsets and OffsetsForLeaderEpoch. Each query fails independently. Thread-safe; never blocks. */
public final class OffsetsApi {
    public static final int QUERIES_MAX = 10_000;
    /** Longest wait for a leader to confirm its end offset. */
    private static final long WAIT_NANOS = 5_000_000_000L;

    private static final int QUERIES_PER_STEP = 500;

    /** How long the next step waits for a slow partition or a distant follower. */
    private static final long STEP_WAIT_NANOS = 50_000_000L;

    private final DataPath path;

    public OffsetsApi(DataPath path) {
        this.path = path;
    }

    public CompletableFuture<ListOffsetsResponse> listOffsets(ListOffsetsRequest request, CallContext caller) {
        return listOffsets(request, caller, false);
    }

    /** @param anyReplica whether a follower responds too, with what it knows to be committed */
    public CompletableFuture<ListOffsetsResponse> listOffsets(
            ListOffsetsRequest request, CallContext caller, boolean anyReplica) {
        long deadlineNanos = deadlineNanos(caller);
        PartitionLookup lookup = path.newLookup();
        CompletableFuture<List<ListOffsetsResult>> results = runInSteps(
                request.getQueriesList(),
                (query, result) -> find(lookup, query, anyReplica, caller.until(deadlineNanos), result));
        return results.thenApply(
                all -> ListOffsetsResponse.newBuilder().addAllResults(all).build());
    }

    public CompletableFuture<OffsetsForLeaderEpochResponse> offsetsForLeaderEpoch(
            OffsetsForLeaderEpochRequest request, CallContext caller) {
        return offsetsForLeaderEpoch(request, caller, false);
    }

    /** @param withLogStart whether an epoch older than the whole log ends at the log start instead of at -1 */
    public CompletableFuture<OffsetsForLeaderEpochResponse> offsetsForLeaderEpoch(
            OffsetsForLeaderEpochRequest request, CallContext caller, boolean withLogStart) {
        long deadlineNanos = deadlineNanos(caller);
        PartitionLookup lookup = path.newLookup();
        CompletableFuture<List<EpochResult>> results = runInSteps(
                request.getQueriesList(),
                (query, result) -> findEpochEnd(lookup, query, withLogStart, caller.until(deadlineNanos), result));
        return results.thenApply(all ->
                OffsetsForLeaderEpochResponse.newBuilder().addAllResults(all).build());
    }

    /** As {@link #runAll}. Many queries at once would occupy the calling thread, and fill the partitions' queues. */
    private <Q, R> CompletableFuture<List<R>> runInSteps(List<Q> queries, BiConsumer<Q, Consumer<R>> handler) {
        if (queries.size() > QUERIES_MAX) {
            return runAll(queries, handler);
        }
        return new Steps(path.lookups().loop(), QUERIES_PER_STEP, STEP_WAIT_NANOS)
                .run(queries, step -> runAll(step, handler));
    }

    /** Starts all queries and collects their results in order. Fails with INVALID_REQUEST for none or too many. */
    static <Q, R> CompletableFuture<List<R>> runAll(List<Q> queries, BiConsumer<Q, Consumer<R>> handler) {
        if (queries.isEmpty() || queries.size() > QUERIES_MAX) {
            return CompletableFuture.failedFuture(FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            queries.size() + " queries in one call; send 1 to " + QUERIES_MAX)
                    .exception());
        }
        List<CompletableFuture<R>> results = new ArrayList<>();
        for (Q query : queries) {
            CompletableFuture<R> result = new CompletableFuture<>();
            results.add(result);
            handler.accept(query, result::complete);
        }
        return CompletableFutures.allAsList(results);
    }

    private void find(
            PartitionLookup lookup,
            ListOffsetsQuery query,
            boolean anyReplica,
            CallContext caller,
            Consumer<ListOffsetsResult> result) {
        long deadlineNanos = caller.deadlineNanos();
        Consumer<FlotillaError> onFailure = error -> result.accept(notFound(error));
        try {
            OffsetSearchParams params = new OffsetSearchParams(
                    query.hasLeaderEpoch() ? query.getLeaderEpoch() : Partition.ANY_EPOCH,
                    spec(query),
                    query.getTimestampMs(),
                    deadlineNanos,
                    FetchApi.isReadCommitted(query.getIsolationLevel()));
            TopicReference topic = TopicReference.of(query.getTopic());
            lookup.find(
                    topic,
                    query.getPartition(),
                    deadlineNanos,
                    path.authorize(
                            caller,
                            DESCRIBE,
                            topic,
                            ResultCallback.of(partition -> find(partition, params, anyReplica, result), onFailure)));
        } catch (FlotillaException e) {
            onFailure.accept(e.error());
        }
    }

    private void find(
            Partition partition, OffsetSearchParams params, boolean anyReplica, Consumer<ListOffsetsResult> result) {
        ResultCallback<OffsetSearch> reply = ResultCallback.of(
                search -> search(partition.log().view(), search, result), error -> result.accept(notFound(error)));
        if (anyReplica) {
            partition.findOffsetInAnyRole(params, reply);
        } else {
            partition.findOffset(params, reply);
        }
    }

    /** A timestamp search may read any part of the log. */
    private void search(LogView view, OffsetSearch search, Consumer<ListOffsetsResult> result) {
        if (search instanceof KnownOffset known) {
            result.accept(result(known.result()));
            return;
        }
        Runnable look = () -> {
            OffsetSearchResult found;
            try {
                found = search.run();
            } catch (LogTruncatedException | CorruptLogException | DiskException e) {
                result.accept(notFound(FlotillaError.notApplied(
                        ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be searched: " + e.getMessage())));
                return;
            }
            var unused = search.withRemote(found)
                    .whenComplete((all, failure) ->
                            result.accept(failure == null ? result(all) : notFound(StatusErrors.ofFailure(failure))));
        };
        try {
            path.readers()
                    .executor(view, view.logStart(), ReadClass.LOOKUP)
                    .execute(CallFailures.guard("an offset search", look, error -> result.accept(notFound(error))));
        } catch (RejectedExecutionException e) {
            result.accept(
                    notFound(FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "the broker is shutting down")));
        }
    }

    private static ListOffsetsResult result(OffsetSearchResult response) {
        return ListOffsetsResult.newBuilder()
                .setOffset(response.offset())
                .setTimestampMs(response.timestampMs())
                .setLeaderEpoch(response.leaderEpoch())
                .setRecordLeaderEpoch(response.recordEpoch())
                .build();
    }

    private static ListOffsetsResult notFound(FlotillaError error) {
        return ListOffsetsResult.newBuilder()
                .setOffset(-1)
                .setTimestampMs(-1)
                .setError(Errors.toMessage(error))
                .build();
    }

    private void findEpochEnd(
            PartitionLookup lookup,
            EpochQuery query,
            boolean withLogStart,
            CallContext caller,
            Consumer<EpochResult> result) {
        long deadlineNanos = caller.deadlineNanos();
        ResultCallback<EpochEndResult> reply = ResultCallback.of(
                response -> result.accept(epochResult(response.end(), withLogStart)),
                error -> result.accept(EpochResult.newBuilder()
                        .setEpoch(-1)
                        .setEndOffset(-1)
                        .setError(Errors.toMessage(error))
                        .build()));
        try {
            EpochEndParams params = new EpochEndParams(
                    query.hasLeaderEpoch() ? query.getLeaderEpoch() : Partition.ANY_EPOCH,
                    query.getAskedEpoch(),
                    deadlineNanos);
            TopicReference topic = TopicReference.of(query.getTopic());
            lookup.find(
                    topic,
                    query.getPartition(),
                    deadlineNanos,
                    path.authorize(
                            caller,
                            DESCRIBE,
                            topic,
                            ResultCallback.of(partition -> partition.findEpochEnd(params, reply), reply::onFailure)));
        } catch (FlotillaException e) {
            reply.onFailure(e.error());
        }
    }

    private static EpochResult epochResult(EpochEnd end, boolean withLogStart) {
        return EpochResult.newBuilder()
                .setEpoch(end.epoch())
                .setEndOffset(end.epoch() == EpochEnd.NO_EPOCH && !withLogStart ? -1 : end.endOffset())
                .build();
    }

    private static OffsetSpec spec(ListOffsetsQuery query) {
        return switch (query.getSpec()) {
            case OFFSET_SPEC_EARLIEST -> OffsetSpec.EARLIEST;
            case OFFSET_SPEC_LATEST -> OffsetSpec.LATEST;
            case OFFSET_SPEC_TIMESTAMP -> OffsetSpec.TIMESTAMP;
            case OFFSET_SPEC_MAX_TIMESTAMP -> OffsetSpec.MAX_TIMESTAMP;
            case OFFSET_SPEC_EARLIEST_LOCAL -> OffsetSpec.EARLIEST_LOCAL;
            case OFFSET_SPEC_LATEST_TIERED -> OffsetSpec.LATEST_TIERED;
            case OFFSET_SPEC_UNSPECIFIED, UNRECOGNIZED ->
                throw FlotillaError.notApplied(
                                ErrorCode.INVALID_REQUEST,
                                "spec " + query.getSpecValue() + " is unknown; use OFFSET_SPEC_EARLIEST, _LATEST,"
                                        + " _TIMESTAMP, _MAX_TIMESTAMP, _EARLIEST_LOCAL or _LATEST_TIERED")
                        .exception();
        };
    }

    /** Earlier than the caller's deadline, so that one slow partition does not fail the whole request. */
    private long deadlineNanos(CallContext caller) {
        long nowNanos = path.clock().nanos();
        long callNanos = caller.deadlineNanos();
        return callNanos == Long.MAX_VALUE
                ? nowNanos + WAIT_NANOS
                : Math.min(nowNanos + (callNanos - nowNanos) / 5 * 4, nowNanos + WAIT_NANOS);
    }
}
