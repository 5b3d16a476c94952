package io.flotilla.sim.rpc;

import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.proto.v1.StreamServiceGrpc;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tracks the memory that StreamService calls hold, in place of {@code broker.request.network}, which is not simulated.
 */
public final class StreamMemory implements ServerInterceptor {
    private final Consumer<String> onViolation;
    private int retainedRequests;

    public StreamMemory(Consumer<String> onViolation) {
        this.onViolation = onViolation;
    }

    public List<ServerServiceDefinition> intercept(List<ServerServiceDefinition> services) {
        return services.stream()
                .map(service -> ServerInterceptors.intercept(service, this))
                .toList();
    }

    public int retainedRequests() {
        return retainedRequests;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!StreamServiceGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        Attributes attributes = call.getAttributes().toBuilder()
                .set(CallMemory.ATTRIBUTE, new Account())
                .build();
        return next.startCall(
                new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                    @Override
                    public Attributes getAttributes() {
                        return attributes;
                    }
                },
                headers);
    }

    /** Detects only excess releases: a call's charges are released when it ends, so they cannot leak. */
    private final class Account implements CallMemory {
        private long chargedBytes;

        @Override
        public Runnable retainRequest() {
            retainedRequests++;
            return () -> retainedRequests--;
        }

        @Override
        public void charge(long bytes) {
            chargedBytes += bytes;
        }

        @Override
        public void release(long bytes) {
            chargedBytes -= bytes;
            if (chargedBytes < 0) {
                onViolation.accept("a call released " + -chargedBytes + " bytes more than it charged");
            }
        }
    }
}
