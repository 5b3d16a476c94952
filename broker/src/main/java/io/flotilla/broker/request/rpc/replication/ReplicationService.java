package io.flotilla.broker.request.rpc.replication;

import io.flotilla.broker.peer.CompletableFutures;
import io.flotilla.broker.replication.partition.Partition;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.DigestParams;
import io.flotilla.broker.replication.partition.request.DigestRange;
import io.flotilla.broker.replication.replica.LogDirState;
import io.flotilla.broker.replication.verification.ReplicaDigester;
import io.flotilla.broker.replication.verification.ScrubVerifier;
import io.flotilla.broker.request.api.CallbackFuture;
import io.flotilla.broker.request.api.data.DataPath;
import io.flotilla.broker.request.api.data.LagMeter;
import io.flotilla.broker.request.rpc.BatchesResponse;
import io.flotilla.broker.request.rpc.BatchesResponseMarshaller;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.broker.request.rpc.ServiceBuilder;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.AwaitRevisionRequest;
import io.flotilla.proto.internal.v1.AwaitRevisionResponse;
import io.flotilla.proto.internal.v1.CompareReplicaRequest;
import io.flotilla.proto.internal.v1.CompareReplicaResponse;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.FetchReplicaRequest;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.internal.v1.ListLogDirsRequest;
import io.flotilla.proto.internal.v1.ListLogDirsResponse;
import io.flotilla.proto.internal.v1.LogMoveResult;
import io.flotilla.proto.internal.v1.MoveLogsRequest;
import io.flotilla.proto.internal.v1.MoveLogsResponse;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.internal.v1.TrimReplicaRequest;
import io.flotilla.proto.internal.v1.TrimReplicaResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Serves other brokers' requests for local replicas. Internal listener only. Thread-safe; never blocks. */
public final class ReplicationService {
    private static final MethodDescriptor<FetchReplicaRequest, BatchesResponse> FETCH_REPLICA =
            ReplicationServiceGrpc.getFetchReplicaMethod().toBuilder(
                            ReplicationServiceGrpc.getFetchReplicaMethod().getRequestMarshaller(),
                            new BatchesResponseMarshaller())
                    .build();

    private final DataPath path;
    private final ReplicaAdmission admission;
    private final ReplicaStreams streams;
    private final LogDirAccess logDirs;
    private final LagMeter lags;
    private final ScrubVerifier copies;
    private final Supplier<GetTrafficResponse> traffic;
    private final BiFunction<Long, CallContext, CompletableFuture<MetadataImage>> awaitRevision;

    /**
     * Access to the log directories.
     *
     * @param directories their current state; blocks
     * @param disk runs blocking work; not owned
     */
    public record LogDirAccess(
            Supplier<List<LogDirState>> directories, LogMover mover, Supplier<MetadataImage> image, Executor disk) {}

    /** Moves a log to another directory; completes with an error, or once the move has started. */
    @FunctionalInterface
    public interface LogMover {
        CompletionStage<Optional<FlotillaError>> move(PartitionId partition, String path);
    }

    /**
     * @param copies handles CompareReplica
     * @param awaitRevision completes with the applied image, once it has that revision or after a short time
     */
    public ReplicationService(
            DataPath path,
            ReplicaAdmission admission,
            ReplicaStreams streams,
            LogDirAccess logDirs,
            ScrubVerifier copies,
            Supplier<GetTrafficResponse> traffic,
            BiFunction<Long, CallContext, CompletableFuture<MetadataImage>> awaitRevision) {
        this.path = path;
        this.admission = admission;
        this.streams = streams;
        this.logDirs = logDirs;
        this.lags = new LagMeter(path);
        this.copies = copies;
        this.traffic = traffic;
        this.awaitRevision = awaitRevision;
    }

    public ServerServiceDefinition definition() {
        return new ServiceBuilder(ReplicationServiceGrpc.getServiceDescriptor(), path.listener(), path.clock())
                .stream(FETCH_REPLICA, (call, caller) -> fetchReplica(call))
                        .unary(
                                ReplicationServiceGrpc.getDigestReplicaMethod(),
                                (request, caller) -> checked(request.getClusterId(), () -> digestReplica(request)))
                        .unary(
                                ReplicationServiceGrpc.getCompareReplicaMethod(),
                                (request, caller) -> checked(request.getClusterId(), () -> compareReplica(request)))
                        .unary(
                                ReplicationServiceGrpc.getTrimReplicaMethod(),
                                (request, caller) -> checked(request.getClusterId(), () -> trimReplica(request)))
                        .unary(
                                ReplicationServiceGrpc.getListLogDirsMethod(),
                                (request, caller) -> checked(request.getClusterId(), () -> listLogDirs(request)))
                        .unary(
                                ReplicationServiceGrpc.getMeasureLagMethod(),
                                (request, caller) ->
                                        checked(request.getClusterId(), () -> lags.measure(request, caller)))
                        .unary(
                                ReplicationServiceGrpc.getMoveLogsMethod(),
                                (request, caller) -> checked(request.getClusterId(), () -> moveLogs(request)))
                        .unary(
                                ReplicationServiceGrpc.getGetTrafficMethod(),
                                (request, caller) -> checked(
                                        request.getClusterId(), () -> CompletableFuture.completedFuture(traffic.get())))
                        .unary(
                                ReplicationServiceGrpc.getAwaitRevisionMethod(),
                                (request, caller) ->
                                        checked(request.getClusterId(), () -> awaitRevision(request, caller)))
                        .build();
    }

    private ServerCall.Listener<FetchReplicaRequest> fetchReplica(
            ServerCall<FetchReplicaRequest, BatchesResponse> call) {
        call.setOnReadyThreshold(ListenerOptions.BATCHES_READY_BYTES);
        call.sendHeaders(new Metadata());
        call.request(1);
        return new ReplicaStream(call, path, streams);
    }

    /** Runs a handler after checking the caller's cluster id, and translates its exceptions. */
    private <R> CompletionStage<R> checked(String clusterId, Supplier<CompletionStage<R>> handler) {
        admission.checkCluster(clusterId);
        try {
            return handler.get();
        } catch (IllegalArgumentException e) {
            throw FlotillaError.notApplied(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()))
                    .exception();
        } catch (RejectedExecutionException e) {
            throw shuttingDown().exception();
        }
    }

    private CompletionStage<AwaitRevisionResponse> awaitRevision(AwaitRevisionRequest request, CallContext caller) {
        return awaitRevision
                .apply(request.getRevision(), caller)
                .thenApply(image -> AwaitRevisionResponse.newBuilder()
                        .setAppliedRevision(image.revision())
                        .build());
    }

    private CompletionStage<DigestReplicaResponse> digestReplica(DigestReplicaRequest request) {
        PartitionId id = new PartitionId(Ids.topic(request.getTopicId()), request.getPartition());
        int leaderEpoch = request.hasLeaderEpoch() ? request.getLeaderEpoch() : Partition.ANY_EPOCH;
        CallbackFuture<DigestRange> reply = new CallbackFuture<>();
        path.partitions()
                .find(id)
                .digestRange(new DigestParams(request.getStartOffset(), request.getEndOffset(), leaderEpoch), reply);
        return reply.future()
                .thenCompose(range -> onDiskExecutor(() -> request.getFinishedCount() > 0
                        ? ReplicaDigester.ofUnfinished(range, request.getFinishedList())
                        : ReplicaDigester.of(range, request.getBytesMax())));
    }

    /** Responds at once, and compares on another thread. */
    private CompletionStage<CompareReplicaResponse> compareReplica(CompareReplicaRequest request) {
        PartitionId id = new PartitionId(Ids.topic(request.getTopicId()), request.getPartition());
        logDirs.disk().execute(() -> copies.compareAgain(id, request.getStartOffset(), request.getEndOffset()));
        return CompletableFuture.completedFuture(CompareReplicaResponse.getDefaultInstance());
    }

    private CompletionStage<TrimReplicaResponse> trimReplica(TrimReplicaRequest request) {
        PartitionId id = new PartitionId(Ids.topic(request.getTopicId()), request.getPartition());
        long deadlineNanos = path.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(request.getTimeoutMs());
        CallbackFuture<Long> reply = new CallbackFuture<>();
        path.partitions().find(id).deleteRecords(new DeleteRecordsParams(request.getOffset(), deadlineNanos), reply);
        return reply.future()
                .thenApply(offset ->
                        TrimReplicaResponse.newBuilder().setLowWatermark(offset).build());
    }

    private CompletionStage<ListLogDirsResponse> listLogDirs(ListLogDirsRequest request) {
        return onDiskExecutor(() -> {
            MetadataImage image = logDirs.image().get();
            return ListLogDirsResponse.newBuilder()
                    .addAllDirs(logDirs.directories().get().stream()
                            .map(state -> LogDirMessages.of(state, image, request.getTopicsList(), path.partitions()))
                            .toList())
                    .build();
        });
    }

    private CompletionStage<MoveLogsResponse> moveLogs(MoveLogsRequest request) {
        List<CompletableFuture<LogMoveResult>> results = request.getLogsList().stream()
                .map(log -> logDirs.mover()
                        .move(new PartitionId(Ids.topic(log.getTopicId()), log.getPartition()), log.getPath())
                        .thenApply(ReplicationService::result)
                        .toCompletableFuture())
                .toList();
        return CompletableFutures.allAsList(results)
                .thenApply(
                        all -> MoveLogsResponse.newBuilder().addAllResults(all).build());
    }

    /** Unlike {@code supplyAsync}, leaves unexpected exceptions to the executor's fault handler. */
    private <R> CompletionStage<R> onDiskExecutor(Supplier<R> task) {
        CompletableFuture<R> result = new CompletableFuture<>();
        try {
            logDirs.disk().execute(() -> {
                try {
                    result.complete(task.get());
                } catch (FlotillaException e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(shuttingDown().exception());
        }
        return result;
    }

    private static LogMoveResult result(Optional<FlotillaError> error) {
        LogMoveResult.Builder result = LogMoveResult.newBuilder();
        error.ifPresent(found -> result.setError(Errors.toMessage(found)));
        return result.build();
    }

    private static FlotillaError shuttingDown() {
        return FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "the broker is shutting down");
    }
}
