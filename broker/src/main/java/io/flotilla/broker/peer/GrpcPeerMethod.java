package io.flotilla.broker.peer;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Calls a unary method on brokers over gRPC, and passes calls for this broker straight to its handler. Does not own the
 * channels.
 *
 * @param timers times out local calls
 */
public record GrpcPeerMethod<Q, R>(
        MethodDescriptor<Q, R> method,
        int self,
        Function<Q, CompletableFuture<R>> local,
        ControlLoop timers,
        GrpcChannels channels,
        Supplier<MetadataImage> image) {
    /** Fails with a FlotillaException. Cancel the result to cancel the call. */
    public CompletableFuture<R> call(int brokerId, Q message, long timeoutMs) {

        if (brokerId == self) {
            return callLocal(message, timeoutMs);
        }
        return image.get()
                .brokers()
                .internalEndpoint(brokerId)
                .map(endpoint -> callRemote(endpoint, message, timeoutMs))
                .orElseGet(() -> CompletableFuture.failedFuture(FlotillaError.notApplied(
                                ErrorCode.LEADER_NOT_AVAILABLE, "the partition has no leader at the moment")
                        .exception()));
    }

    private CompletableFuture<R> callLocal(Q request, long timeoutMs) {
        CompletableFuture<R> response = local.apply(request);
        ControlLoop.Timer timer = timers.after(
                TimeUnit.MILLISECONDS.toNanos(timeoutMs),
                () -> response.completeExceptionally(
                        FlotillaError.unknown(ErrorCode.REQUEST_TIMED_OUT, "no response within " + timeoutMs + " ms")
                                .exception()));
        var unused = response.whenComplete((done, failure) -> timer.cancel());
        return response;
    }

    private CompletableFuture<R> callRemote(Endpoint endpoint, Q request, long timeoutMs) {
        var response = new CompletableFuture<R>();
        ManagedChannel channel = channels.to(endpoint);
        // In the root context, so that the end of the client call that this thread is serving does not cancel it.
        io.grpc.Context.ROOT.run(() -> {
            var call = channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS));
            ClientCalls.asyncUnaryCall(call, request, new StreamObserver<>() {
                @Override
                public void onNext(R value) {
                    response.complete(value);
                }

                @Override
                public void onError(Throwable failure) {
                    channels.failed(endpoint, channel, failure);
                    response.completeExceptionally(
                            StatusErrors.ofFailure(failure).exception());
                }

                @Override
                public void onCompleted() {}
            });
            var unused = response.whenComplete((done, failure) -> {
                if (response.isCancelled()) {
                    call.cancel("the caller has stopped waiting", null);
                }
            });
        });
        return response;
    }
}
