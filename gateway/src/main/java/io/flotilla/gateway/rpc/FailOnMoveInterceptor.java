package io.flotilla.gateway.rpc;

import io.flotilla.broker.coordinator.routing.InFlightCalls;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Ends a call with UNAVAILABLE as soon as the metadata moves its target.
 *
 * @param loop makes the calls, which are not thread-safe
 */
record FailOnMoveInterceptor(InFlightCalls calls, InFlightCalls.Target target, Executor loop)
        implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            /** Set when the call is cancelled, which its owner learns only later. */
            private volatile @Nullable Status moved;

            @Override
            public void start(ClientCall.Listener<R> listener, Metadata headers) {
                var closed = new CompletableFuture<Status>();
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                closed.complete(status);
                                Status instead = moved;
                                super.onClose(instead == null ? status : instead, trailers);
                            }
                        },
                        headers);
                var unused = calls.failOnMove(target, closed).whenComplete((status, failure) -> {
                    if (failure != null) {
                        loop.execute(() -> {
                            moved = Status.UNAVAILABLE.withDescription(failure.getMessage());
                            cancel(failure.getMessage(), null);
                        });
                    }
                });
            }

            @Override
            public void sendMessage(Q message) {
                if (moved == null) {
                    super.sendMessage(message);
                }
            }

            @Override
            public void halfClose() {
                if (moved == null) {
                    super.halfClose();
                }
            }
        };
    }
}
