package io.flotilla.sim.rpc;

import io.flotilla.sim.world.OsProcess;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Delays single calls of one method between brokers, or their responses, so that later calls overtake them. A delayed
 * request runs even if its sender has given up. One instance per run.
 */
public final class LateCalls {
    private final Map<String, Supplier<Delay>> delays = new TreeMap<>();

    /** The extra latency of one call. */
    public record Delay(long requestNanos, long responseNanos) {
        public static final Delay NONE = new Delay(0, 0);
    }

    /** Draws a delay for each call of the method that starts from now on. */
    public void delay(MethodDescriptor<?, ?> method, Supplier<Delay> delay) {
        delays.put(method.getFullMethodName(), delay);
    }

    public ServerServiceDefinition intercept(OsProcess process, ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                Delay delay = delays.getOrDefault(call.getMethodDescriptor().getFullMethodName(), () -> Delay.NONE)
                        .get();
                if (delay.equals(Delay.NONE)) {
                    return next.startCall(call, headers);
                }
                var late = new LateCall<>(call, task -> process.at(delay.responseNanos(), task));
                return new LateListener<>(
                        next.startCall(late, headers), task -> process.at(delay.requestNanos(), task));
            }
        });
    }

    private static final class LateCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private final Executor later;

        LateCall(ServerCall<Q, R> call, Executor later) {
            super(call);
            this.later = later;
        }

        @Override
        public void sendMessage(R message) {
            later.execute(() -> super.sendMessage(message));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            later.execute(() -> super.close(status, trailers));
        }
    }

    private static final class LateListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final Executor later;

        LateListener(ServerCall.Listener<Q> listener, Executor later) {
            super(listener);
            this.later = later;
        }

        @Override
        public void onHalfClose() { // starts the handler of a call with one request
            later.execute(super::onHalfClose);
        }

        @Override
        public void onCancel() {
            later.execute(super::onCancel);
        }
    }
}
