package io.flotilla.broker.request.rpc;

import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ProbeServiceGrpc;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/**
 * Rejects the calls that other brokers forward until this broker has caught up with the metadata, as
 * {@link ClientSecurity#admit} does for clients. Thread-safe.
 */
public record CatchUpInterceptor(BooleanSupplier caughtUp) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (caughtUp.getAsBoolean() || isExempt(call.getMethodDescriptor())) {
            return next.startCall(call, headers);
        }
        StatusRuntimeException error = StatusErrors.toStatus(ClientSecurity.NOT_CAUGHT_UP.exception());
        call.close(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
        return new ServerCall.Listener<>() {};
    }

    /** Probes read no metadata, and a replica stream checks the broker epochs itself. */
    private static boolean isExempt(MethodDescriptor<?, ?> method) {
        return ProbeServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                || method.getFullMethodName()
                        .equals(ReplicationServiceGrpc.getFetchReplicaMethod().getFullMethodName());
    }
}
