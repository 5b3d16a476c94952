package io.flotilla.broker.peer;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.record.BatchLayout;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Calls any method on the internal listener of any broker, including this one, and sets the request's
 * {@code cluster_id} if it has one. If the link has failed, all calls but probes take a {@link GrpcRelay}. Thread-safe;
 * does not own the channels.
 *
 * @param image the applied metadata
 */
public record GrpcPeerClient(GrpcChannels channels, Supplier<MetadataImage> image, Clock clock) {
    /** The largest response lists the logs of a broker, at about 60 bytes each. */
    static final int RESPONSE_BYTES_MAX = BatchLayout.MAX_ENTRY_BYTES + (1 << 20);

    /** Used if the caller has no deadline; digests read whole logs. */
    private static final long DEFAULT_TIMEOUT_MS = 300_000;

    /** A unary method. */
    public <Q, R> PeerMethod<Q, R> method(MethodDescriptor<Q, R> method) {
        return streaming(method, response -> true, response -> {});
    }

    /** A server-streaming method. Its result is the last response; {@code onEarlier} receives the others. */
    public <Q, R> PeerMethod<Q, R> streaming(
            MethodDescriptor<Q, R> method, Predicate<R> isLast, Consumer<R> onEarlier) {
        return (brokerId, request, timeoutMs) -> {
            Endpoint endpoint = image.get().brokers().internalEndpoint(brokerId).orElse(null);
            if (endpoint == null) {
                return CompletableFuture.failedFuture(unavailable(brokerId).exception());
            }
            var observer = new Observer<>(endpoint, channels, isLast, onEarlier);
            Channel channel = ProbeServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                    ? observer.channel
                    : channels.relayedTo(endpoint).orElse(observer.channel);
            // In the root context, so that the end of the client call that this thread is serving does not cancel it.
            Context.ROOT.run(() -> {
                var call = channel.newCall(
                        method,
                        CallTimeout.set(CallOptions.DEFAULT, timeoutMs).withMaxInboundMessageSize(RESPONSE_BYTES_MAX));
                if (method.getType().serverSendsOneMessage()) {
                    ClientCalls.asyncUnaryCall(call, withClusterId(request), observer);
                } else {
                    ClientCalls.asyncServerStreamingCall(call, withClusterId(request), observer);
                }
                var unused = observer.result.whenComplete((response, failure) -> {
                    if (failure != null && !observer.failed) {
                        call.cancel("the caller has stopped waiting", null);
                    }
                });
            });
            return observer.result;
        };
    }

    /** Tells any thread whether the client call that this thread is serving has been cancelled. */
    public static BooleanSupplier callerCancelled() {
        return Context.current()::isCancelled;
    }

    /** The time until the caller's deadline: at least 1 ms, and 5 minutes if it has none. */
    public long remainingMs(CallContext caller) {
        return caller.deadlineNanos() == Long.MAX_VALUE
                ? DEFAULT_TIMEOUT_MS
                : Math.max(1, TimeUnit.NANOSECONDS.toMillis(caller.deadlineNanos() - clock.nanos()));
    }

    @SuppressWarnings("unchecked") // a message's builder builds the same type
    private <Q> Q withClusterId(Q request) {
        if (request instanceof Message message) {
            FieldDescriptor field = message.getDescriptorForType().findFieldByName("cluster_id");
            if (field != null) {
                return (Q) message.toBuilder()
                        .setField(field, image.get().clusterId())
                        .build();
            }
        }
        return request;
    }

    private static FlotillaError unavailable(int brokerId) {
        return FlotillaError.notApplied(
                ErrorCode.LEADER_NOT_AVAILABLE,
                brokerId == PartitionState.NO_LEADER
                        ? "the partition has no leader at the moment"
                        : "broker " + brokerId + " is not registered");
    }

    private static final class Observer<R> implements StreamObserver<R> {
        final CompletableFuture<R> result = new CompletableFuture<>();
        final ManagedChannel channel;
        volatile boolean failed;
        private final Endpoint endpoint;
        private final GrpcChannels channels;
        private final Predicate<R> isLast;
        private final Consumer<R> onEarlier;

        Observer(Endpoint endpoint, GrpcChannels channels, Predicate<R> isLast, Consumer<R> onEarlier) {
            this.endpoint = endpoint;
            this.channels = channels;
            this.channel = channels.to(endpoint);
            this.isLast = isLast;
            this.onEarlier = onEarlier;
        }

        @Override
        public void onNext(R response) {
            if (isLast.test(response)) {
                result.complete(response);
            } else {
                onEarlier.accept(response);
            }
        }

        @Override
        public void onError(Throwable failure) {
            failed = true;
            channels.failed(endpoint, channel, failure);
            FlotillaError error = StatusErrors.ofFailure(failure);
            if (error.code() == ErrorCode.REQUEST_TIMED_OUT) { // also a failure to connect
                channels.suspectLink(endpoint);
            }
            result.completeExceptionally(StatusErrors.toException(error, failure));
        }

        @Override
        public void onCompleted() {
            if (!result.isDone()) {
                onError(FlotillaError.unknown(
                                ErrorCode.UNKNOWN_SERVER_ERROR, endpoint + " ended the call without a result")
                        .exception());
            }
        }
    }
}
