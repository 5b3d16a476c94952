package io.flotilla.broker.peer;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.CompareReplicaRequest;
import io.flotilla.proto.internal.v1.CompareReplicaResponse;
import io.flotilla.proto.internal.v1.CoordinateRequest;
import io.flotilla.proto.internal.v1.CoordinateResponse;
import io.flotilla.proto.internal.v1.CoordinationServiceGrpc;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.internal.v1.GetTrafficRequest;
import io.flotilla.proto.internal.v1.GetTrafficResponse;
import io.flotilla.proto.internal.v1.ListLogDirsRequest;
import io.flotilla.proto.internal.v1.ListLogDirsResponse;
import io.flotilla.proto.internal.v1.MeasureLagRequest;
import io.flotilla.proto.internal.v1.MeasureLagResponse;
import io.flotilla.proto.internal.v1.MoveLogsRequest;
import io.flotilla.proto.internal.v1.MoveLogsResponse;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.proto.internal.v1.TrimReplicaRequest;
import io.flotilla.proto.internal.v1.TrimReplicaResponse;
import io.flotilla.proto.internal.v1.WhoAreYouRequest;
import io.flotilla.proto.internal.v1.WhoAreYouResponse;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.stub.AbstractStub;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Calls other brokers over gRPC. Thread-safe; does not own the channels. */
public final class GrpcPeerClient implements PeerClient {
    private static final long MS = 1_000_000L;
    /** Used if the caller has no deadline; digests read whole logs. */
    private static final long DEFAULT_TIMEOUT_MS = 300_000;

    private final GrpcChannels channels;
    private final Clock clock;

    public GrpcPeerClient(GrpcChannels channels, Clock clock) {
        this.channels = channels;
        this.clock = clock;
    }

    @Override
    public CompletableFuture<DigestReplicaResponse> digestReplica(Target target, DigestReplicaRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.digestReplica(request));
    }

    @Override
    public CompletableFuture<CompareReplicaResponse> compareReplica(Target target, CompareReplicaRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.compareReplica(request));
    }

    @Override
    public CompletableFuture<TrimReplicaResponse> trimReplica(Target target, TrimReplicaRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.trimReplica(request));
    }

    @Override
    public CompletableFuture<ListLogDirsResponse> listLogDirs(Target target, ListLogDirsRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.listLogDirs(request));
    }

    @Override
    public CompletableFuture<GetTrafficResponse> getTraffic(Target target, GetTrafficRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.getTraffic(request));
    }

    @Override
    public CompletableFuture<MoveLogsResponse> moveLogs(Target target, MoveLogsRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.moveLogs(request));
    }

    @Override
    public CompletableFuture<MeasureLagResponse> measureLag(Target target, MeasureLagRequest request) {
        return send(target, ReplicationServiceGrpc::newFutureStub, stub -> stub.measureLag(request));
    }

    @Override
    public CompletableFuture<CoordinateResponse> coordinate(Target target, CoordinateRequest request) {
        return send(target, CoordinationServiceGrpc::newFutureStub, stub -> stub.coordinate(request));
    }

    @Override
    public CompletableFuture<WhoAreYouResponse> whoAreYou(Target target) {
        return send(
                target, ProbeServiceGrpc::newFutureStub, stub -> stub.whoAreYou(WhoAreYouRequest.getDefaultInstance()));
    }

    private <S extends AbstractStub<S>, R> CompletableFuture<R> send(
            Target target, Function<Channel, S> newStub, Function<S, ListenableFuture<R>> call) {
        int broker = target.brokerId();
        Endpoint endpoint = target.image().brokers().internalEndpoint(broker).orElse(null);
        if (endpoint == null) {
            return CompletableFuture.failedFuture(
                    FlotillaError.notApplied(ErrorCode.LEADER_NOT_AVAILABLE, "broker " + broker + " is not registered")
                            .exception());
        }
        ManagedChannel channel = channels.to(endpoint);
        CompletableFuture<R> response = new CompletableFuture<>();
        Futures.addCallback(
                call.apply(newStub.apply(channel).withDeadlineAfter(target.timeoutMs(), TimeUnit.MILLISECONDS)),
                new FutureCallback<R>() {
                    @Override
                    public void onSuccess(@Nullable R result) {
                        response.complete(Objects.requireNonNull(result, "gRPC returned a null response"));
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        channels.failed(endpoint, channel, failure);
                        response.completeExceptionally(
                                StatusErrors.ofFailure(failure).exception());
                    }
                },
                MoreExecutors.directExecutor());
        return response;
    }

    @Override
    public long remainingMs(CallContext caller) {
        return caller.deadlineNanos() == Long.MAX_VALUE
                ? DEFAULT_TIMEOUT_MS
                : Math.max(1, (caller.deadlineNanos() - clock.nanos()) / MS);
    }
}
