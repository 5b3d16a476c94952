package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.rpc.CallContexts;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;

/** Adds the caller's identity to forwarded calls, and reports a broker that is too old to accept them. */
record ForwardingInterceptor(CallContext caller, Endpoint target) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(ClientCall.Listener<R> listener, Metadata headers) {
                headers.merge(CallContexts.forwardingHeaders(caller));
                super.start(translating(listener), headers);
            }
        };
    }

    private <R> ClientCall.Listener<R> translating(ClientCall.Listener<R> listener) {
        return new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
                if (status.getCode() != Status.Code.UNIMPLEMENTED) {
                    super.onClose(status, trailers);
                    return;
                }
                StatusRuntimeException error = StatusErrors.toStatus(FlotillaError.notApplied(
                        ErrorCode.UNSUPPORTED_VERSION,
                        "the broker at " + target + " does not support StreamService; upgrade all brokers first"));
                super.onClose(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
            }
        };
    }
}
