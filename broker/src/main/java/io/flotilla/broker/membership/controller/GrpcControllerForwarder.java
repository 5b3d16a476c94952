package io.flotilla.broker.membership.controller;

import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.broker.loop.CallLoop;
import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.broker.membership.registration.GrpcControllerClient;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorKind;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.retry.Backoff;
import io.flotilla.model.retry.RetryState;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AdministerRequest;
import io.flotilla.proto.internal.v1.AdministrativeOperation;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.CollectedConfig;
import io.flotilla.proto.internal.v1.ControllerServiceCreateTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsRequest;
import io.flotilla.proto.internal.v1.ControllerServiceDescribeQuorumRequest;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.ExplanationServiceExplainPartitionRequest;
import io.flotilla.proto.internal.v1.ExplanationServiceGrpc;
import io.flotilla.proto.internal.v1.QuorumServiceAddControllerRequest;
import io.flotilla.proto.internal.v1.QuorumServiceGrpc;
import io.flotilla.proto.internal.v1.QuorumServiceRemoveControllerRequest;
import io.flotilla.proto.internal.v1.QuorumServiceTransferLeadershipRequest;
import io.flotilla.proto.v1.AddControllerRequest;
import io.flotilla.proto.v1.AddControllerResponse;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeQuorumResponse;
import io.flotilla.proto.v1.ExplainPartitionRequest;
import io.flotilla.proto.v1.ExplainPartitionResponse;
import io.flotilla.proto.v1.RemoveControllerRequest;
import io.flotilla.proto.v1.RemoveControllerResponse;
import io.flotilla.proto.v1.TransferLeadershipRequest;
import io.flotilla.proto.v1.TransferLeadershipResponse;
import io.grpc.Channel;
import io.grpc.stub.AbstractStub;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** Forwards over gRPC, following controller failovers. Any thread may call; attempts run on the loop. */
public final class GrpcControllerForwarder implements ControllerForwarder {
    private static final long MS = 1_000_000L;
    /** Used if the caller has no deadline. */
    private static final long DEFAULT_TIMEOUT_NANOS = 30_000 * MS;
    /** A controller that is silent for this long may have stalled and been replaced. */
    private static final long ATTEMPT_MS_MAX = 3_000;

    private final ControlLoop loop;
    private final Clock clock;
    private final GrpcControllerClient controller;
    private final FeatureCheck features;

    /** Runs before a feature upgrade is forwarded. */
    public interface FeatureCheck {
        /**
         * Completes with the nodes' static configs if the upgrade needs them, or fails with the reason to refuse the
         * level. Level 0 asks for the highest.
         */
        CompletionStage<List<CollectedConfig>> run(int level, Supplier<CompletionStage<DescribeQuorumResponse>> quorum);
    }

    /** Forwards feature upgrades unchecked. */
    public GrpcControllerForwarder(ControlLoop loop, Clock clock, GrpcControllerClient controller) {
        this(loop, clock, controller, (level, quorum) -> CompletableFuture.completedFuture(List.of()));
    }

    public GrpcControllerForwarder(
            ControlLoop loop, Clock clock, GrpcControllerClient controller, FeatureCheck features) {
        this.features = features;
        this.loop = loop;
        this.clock = clock;
        this.controller = controller;
    }

    @Override
    public CompletionStage<CreateTopicsResponse> createTopics(CreateTopicsRequest request, CallContext caller) {
        var envelope = ControllerServiceCreateTopicsRequest.newBuilder()
                .setContext(message(caller))
                .setRequest(request)
                .build();
        return forward(caller, ControllerServiceGrpc::newFutureStub, stub -> stub.createTopics(envelope))
                .thenApply(response -> response.getResponse());
    }

    @Override
    public CompletionStage<DeleteTopicsResponse> deleteTopics(DeleteTopicsRequest request, CallContext caller) {
        var envelope = ControllerServiceDeleteTopicsRequest.newBuilder()
                .setContext(message(caller))
                .setRequest(request)
                .build();
        return forward(caller, ControllerServiceGrpc::newFutureStub, stub -> stub.deleteTopics(envelope))
                .thenApply(response -> response.getResponse());
    }

    @Override
    public CompletionStage<ExplainPartitionResponse> explainPartition(
            ExplainPartitionRequest request, CallContext caller) {
        var envelope = ExplanationServiceExplainPartitionRequest.newBuilder()
                .setContext(message(caller))
                .setRequest(request)
                .build();
        return forward(caller, ExplanationServiceGrpc::newFutureStub, stub -> stub.explainPartition(envelope))
                .thenApply(response -> response.getResponse());
    }

    @Override
    public CompletionStage<AddControllerResponse> addController(AddControllerRequest request, CallContext caller) {
        var envelope = QuorumServiceAddControllerRequest.newBuilder()
                .setContext(message(caller))
                .setRequest(request)
                .build();
        return forward(caller, QuorumServiceGrpc::newFutureStub, stub -> stub.addController(envelope))
                .thenApply(response -> response.getResponse());
    }

    @Override
    public CompletionStage<RemoveControllerResponse> removeController(
            RemoveControllerRequest request, CallContext caller) {
        var envelope = QuorumServiceRemoveControllerRequest.newBuilder()
                .setContext(message(caller))
                .setRequest(request)
                .build();
        return forward(caller, QuorumServiceGrpc::newFutureStub, stub -> stub.removeController(envelope))
                .thenApply(response -> response.getResponse());
    }

    @Override
    public CompletionStage<TransferLeadershipResponse> transferLeadership(
            TransferLeadershipRequest request, CallContext caller) {
        var envelope = QuorumServiceTransferLeadershipRequest.newBuilder()
                .setContext(message(caller))
                .setRequest(request)
                .build();
        return forward(caller, QuorumServiceGrpc::newFutureStub, stub -> stub.transferLeadership(envelope))
                .thenApply(response -> response.getResponse());
    }

    @Override
    public CompletionStage<AdministrativeResult> administer(AdministrativeOperation operation, CallContext caller) {
        if (!operation.hasUpdateFeatures()) {
            return submit(operation, caller);
        }
        return features.run(operation.getUpdateFeatures().getLevel(), () -> describeQuorum(caller))
                .thenCompose(configs -> submit(
                        operation.toBuilder().addAllCollectedConfigs(configs).build(), caller));
    }

    private CompletionStage<AdministrativeResult> submit(AdministrativeOperation operation, CallContext caller) {
        var envelope = AdministerRequest.newBuilder()
                .setContext(message(caller))
                .setOperation(operation)
                .build();
        return forward(caller, ControllerServiceGrpc::newFutureStub, stub -> stub.administer(envelope))
                .thenApply(response -> response.getResult());
    }

    @Override
    public CompletionStage<DescribeQuorumResponse> describeQuorum(CallContext caller) {
        return describeQuorum(caller, false);
    }

    @Override
    public CompletionStage<Long> confirmedRevision(CallContext caller) {
        return describeQuorum(caller, true).thenApply(DescribeQuorumResponse::getMetadataRevision);
    }

    private CompletionStage<DescribeQuorumResponse> describeQuorum(CallContext caller, boolean confirmLeadership) {
        var envelope = ControllerServiceDescribeQuorumRequest.newBuilder()
                .setContext(message(caller))
                .setConfirmLeadership(confirmLeadership)
                .build();
        return forward(caller, ControllerServiceGrpc::newFutureStub, stub -> stub.describeQuorum(envelope))
                .thenApply(response -> response.getResponse());
    }

    private static io.flotilla.proto.internal.v1.CallContext message(CallContext caller) {
        return io.flotilla.proto.internal.v1.CallContext.newBuilder()
                .setPrincipal(caller.principal())
                .setClientId(caller.clientId())
                .setListener(caller.listener())
                .setTraceId(caller.traceId())
                .build();
    }

    private <S extends AbstractStub<S>, P> CompletionStage<P> forward(
            CallContext caller, Function<Channel, S> newStub, Function<S, ListenableFuture<P>> call) {
        LongFunction<CompletionStage<P>> attempt = timeoutMs -> controller.attemptOn(
                channel -> call.apply(CallTimeout.set(newStub.apply(channel), timeoutMs)),
                response -> Optional.empty(),
                Errors::withClientErrors);
        long untilNanos = caller.deadlineNanos() == Long.MAX_VALUE
                ? clock.nanos() + DEFAULT_TIMEOUT_NANOS
                : caller.deadlineNanos();
        Forwarded<P> forwarded = new Forwarded<>(attempt, untilNanos);
        forwarded.steps.execute(forwarded::attempt);
        return forwarded.result;
    }

    /** An in-flight request. Owned by the loop, until a response completes it on the transport's thread. */
    private final class Forwarded<P> {
        private final CompletableFuture<P> result = new CompletableFuture<>();
        private final ControlLoop steps = new CallLoop(
                loop, "a request to the controller", error -> result.completeExceptionally(error.exception()));
        /** Makes one attempt with the given timeout in milliseconds. */
        private final LongFunction<CompletionStage<P>> call;

        private final RetryState retry;

        Forwarded(LongFunction<CompletionStage<P>> call, long untilNanos) {
            this.call = call;
            this.retry = new RetryState(new Backoff(Backoff.FAST), untilNanos);
        }

        void attempt() {
            long leftMs = retry.remainingNanos(clock.nanos()) / MS;
            if (leftMs <= 0) {
                result.completeExceptionally(
                        retry.timedOut("no active controller responded in time").exception());
                return;
            }
            call.apply(Math.min(leftMs, ATTEMPT_MS_MAX)).whenComplete((response, failure) -> {
                if (failure == null) {
                    result.complete(retry.onResponse(response));
                } else {
                    steps.execute(() -> failed(StatusErrors.ofFailure(failure)));
                }
            });
        }

        private void failed(FlotillaError error) {
            retry.onFailure(error);
            ErrorKind kind = error.code().kind();
            boolean mayPass = kind == ErrorKind.UNAVAILABLE || kind == ErrorKind.RESOURCE_EXHAUSTED;
            // The controller's disk is full. Retries would end in a timeout, which hides that from the caller.
            if (!mayPass || error.code() == ErrorCode.KAFKA_STORAGE_ERROR) {
                result.completeExceptionally(retry.finalError(error).exception());
                return;
            }
            steps.after(retry.waitNanos(clock.nanos()), this::attempt);
        }
    }
}
