package io.flotilla.broker.membership.registration;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.broker.peer.GrpcChannels;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.AllocateProducerIdsRequest;
import io.flotilla.proto.internal.v1.AlterPartitionResponse;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc;
import io.flotilla.proto.internal.v1.ControllerServiceGrpc.ControllerServiceFutureStub;
import io.flotilla.proto.internal.v1.PartitionProposalResult;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the active controller over gRPC, and updates {@link ActiveController} after failures. Thread-safe; does not own
 * the channels.
 */
public final class GrpcControllerClient implements ControllerClient {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcControllerClient.class);

    private final GrpcChannels channels;
    private final ActiveController active;
    private final int brokerId;
    private final long timeoutMs;

    /** The unary calls in flight, each with its node. Guarded by itself. */
    private final Map<CompletableFuture<?>, Endpoint> inFlight = new LinkedHashMap<>();

    /** @param timeoutMs the timeout of each attempt of the broker's own calls */
    public GrpcControllerClient(GrpcChannels channels, ActiveController active, int brokerId, long timeoutMs) {
        this.channels = channels;
        this.active = active;
        this.brokerId = brokerId;
        this.timeoutMs = timeoutMs;
    }

    @Override
    public CompletionStage<Registered> register(Registration registration) {
        return attempt(
                timeoutMs,
                stub -> stub.registerBroker(GrpcControllerMessages.registration(registration)),
                response -> response.hasError() ? Optional.of(response.getError()) : Optional.empty(),
                response -> new Registered(response.getBrokerEpoch(), response.getRevision()));
    }

    @Override
    public CompletionStage<List<Optional<FlotillaError>>> propose(long brokerEpoch, List<Proposal> proposals) {
        return attempt(
                timeoutMs,
                stub -> stub.alterPartition(GrpcControllerMessages.proposals(brokerId, brokerEpoch, proposals)),
                response -> response.hasError() ? Optional.of(response.getError()) : Optional.empty(),
                GrpcControllerClient::results);
    }

    private static List<Optional<FlotillaError>> results(AlterPartitionResponse response) {
        List<Optional<FlotillaError>> results = new ArrayList<>();
        for (PartitionProposalResult result : response.getResultsList()) {
            results.add(result.hasError() ? Optional.of(Errors.ofMessage(result.getError())) : Optional.empty());
        }
        return results;
    }

    /** An AlterPartition request without proposals, which controllers of every version commit. */
    @Override
    public CompletionStage<Long> barrier(long brokerEpoch) {
        return attempt(
                timeoutMs,
                stub -> stub.alterPartition(GrpcControllerMessages.proposals(brokerId, brokerEpoch, List.of())),
                response -> response.hasError() ? Optional.of(response.getError()) : Optional.empty(),
                AlterPartitionResponse::getRevision);
    }

    @Override
    public CompletionStage<ProducerIdBlock> allocateProducerIds(long brokerEpoch) {
        return attempt(
                timeoutMs,
                stub -> stub.allocateProducerIds(AllocateProducerIdsRequest.newBuilder()
                        .setBrokerId(brokerId)
                        .setBrokerEpoch(brokerEpoch)
                        .build()),
                response -> response.hasError() ? Optional.of(response.getError()) : Optional.empty(),
                response -> new ProducerIdBlock(response.getFirstProducerId(), response.getCount()));
    }

    /**
     * Makes one attempt of a call to the controller.
     *
     * @param rejection extracts a response's top-level error
     * @param result converts a successful response
     */
    public <P, R> CompletionStage<R> attempt(
            long timeoutMs,
            Function<ControllerServiceFutureStub, ListenableFuture<P>> call,
            Function<P, Optional<io.flotilla.proto.v1.Error>> rejection,
            Function<P, R> result) {
        return attemptOn(
                channel -> call.apply(CallTimeout.set(ControllerServiceGrpc.newFutureStub(channel), timeoutMs)),
                rejection,
                result);
    }

    /** As {@link #attempt}, for any service of the controllers. */
    public <P, R> CompletionStage<R> attemptOn(
            Function<Channel, ListenableFuture<P>> call,
            Function<P, Optional<io.flotilla.proto.v1.Error>> rejection,
            Function<P, R> result) {
        Endpoint node = active.endpoint();
        CompletableFuture<R> future = track(node);
        runOrFail(future, node, () -> {
            ManagedChannel channel = channels.to(node);
            Futures.addCallback(
                    call.apply(channel),
                    new FutureCallback<>() {
                        @Override
                        public void onSuccess(@Nullable P message) {
                            runOrFail(future, node, () -> {
                                P response =
                                        Objects.requireNonNull(message, "the request completed without a response");
                                Optional<FlotillaError> error = rejection
                                        .apply(response)
                                        .map(Errors::ofMessage)
                                        .map(cause -> retriableIfReused(node, cause));
                                if (error.isPresent()) {
                                    updateActiveController(node, error.get());
                                    future.completeExceptionally(error.get().exception());
                                } else {
                                    future.complete(result.apply(response));
                                }
                            });
                        }

                        @Override
                        public void onFailure(Throwable failure) {
                            runOrFail(
                                    future,
                                    node,
                                    () -> future.completeExceptionally(
                                            failed(node, channel, failure).exception()));
                        }
                    },
                    MoreExecutors.directExecutor());
        });
        return future;
    }

    private <R> CompletableFuture<R> track(Endpoint node) {
        var call = new CompletableFuture<R>();
        synchronized (inFlight) {
            inFlight.put(call, node);
        }
        var unused = call.whenComplete((response, failure) -> {
            synchronized (inFlight) {
                inFlight.remove(call);
            }
        });
        return call;
    }

    /** Fails the unary calls to all other nodes as a timeout would, and sends their retries to this one. */
    public void failOverTo(Endpoint controller) {
        active.isAt(controller);
        Map<CompletableFuture<?>, Endpoint> calls;
        synchronized (inFlight) {
            calls = new LinkedHashMap<>(inFlight);
        }
        calls.values().removeIf(controller::equals);
        calls.forEach((call, node) -> call.completeExceptionally(FlotillaError.unknown(
                        ErrorCode.REQUEST_TIMED_OUT, "the controller at " + node + " was replaced before it responded")
                .exception()));
    }

    /**
     * Runs a step of a call, and fails the call with outcome UNKNOWN if it throws. gRPC would only log the exception,
     * and the caller would never retry.
     */
    private void runOrFail(CompletableFuture<?> call, Endpoint node, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            LOG.error("Request to the controller at {} failed; retrying on another node", node, e);
            active.isNotAt(node);
            call.completeExceptionally(FlotillaError.unknown(
                            ErrorCode.UNKNOWN_SERVER_ERROR,
                            "the request to the controller at " + node + " failed: " + e)
                    .exception());
        }
    }

    @Override
    public HeartbeatStream openHeartbeats(HeartbeatSink sink) {
        Endpoint node = active.endpoint();
        ManagedChannel channel = channels.to(node);
        GrpcHeartbeatStream stream =
                new GrpcHeartbeatStream(node, brokerId, sink, new GrpcHeartbeatStream.FailureHandler() {
                    @Override
                    public FlotillaError onFailure(Throwable failure) {
                        return failed(node, channel, failure);
                    }

                    @Override
                    public void onRejection(FlotillaError error) {
                        updateActiveController(node, error);
                    }

                    @Override
                    public void onTimeout() {
                        active.isNotAt(node);
                    }
                });
        stream.startOn(ControllerServiceGrpc.newStub(channel));
        return stream;
    }

    @Override
    public void activeControllerIs(Endpoint controller) {
        active.isAt(controller);
    }

    private FlotillaError failed(Endpoint node, ManagedChannel channel, Throwable failure) {
        channels.failed(node, channel, failure);
        FlotillaError error = retriableIfReused(node, StatusErrors.ofFailure(failure));
        updateActiveController(node, error);
        return error;
    }

    /** Another cluster at a former voter's address is only one more node that is not the controller. */
    private FlotillaError retriableIfReused(Endpoint node, FlotillaError error) {
        return error.code() == ErrorCode.INCONSISTENT_CLUSTER_ID && !active.mustBeOfThisCluster(node)
                ? FlotillaError.notApplied(
                        ErrorCode.NOT_CONTROLLER, node + " belongs to another cluster: " + error.message())
                : error;
    }

    private void updateActiveController(Endpoint node, FlotillaError error) {
        if (error.code() == ErrorCode.NOT_CONTROLLER) {
            hint(node, error).ifPresentOrElse(active::isAt, () -> active.isNotAt(node));
        } else if (error.code() == ErrorCode.REQUEST_TIMED_OUT) {
            active.isNotAt(node);
        }
    }

    /** The other node that the error names, if it can be read. */
    private static Optional<Endpoint> hint(Endpoint node, FlotillaError error) {
        try {
            return error.leader()
                    .filter(hint -> !hint.endpoint().isEmpty())
                    .map(hint -> Endpoint.parse(hint.endpoint()))
                    .filter(named -> !named.equals(node));
        } catch (IllegalArgumentException e) {
            LOG.warn("{} returned an active controller address that is not HOST:PORT: {}", node, error);
            return Optional.empty();
        }
    }
}
