package io.flotilla.sim.rpc;

import io.flotilla.model.wire.StatusErrors;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Optional;

/** Reports a server's calls to an observer, and leaves them unchanged. */
record ObservingInterceptor(CallObserver observer) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        var onClose =
                observer.onCall(String.valueOf(method.getServiceName()), String.valueOf(method.getBareMethodName()));
        var observed = new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
                onClose.accept(
                        status.isOk()
                                ? Optional.empty()
                                : Optional.of(StatusErrors.ofFailure(status.asRuntimeException(trailers))));
                super.close(status, trailers);
            }
        };
        return next.startCall(observed, headers);
    }
}
