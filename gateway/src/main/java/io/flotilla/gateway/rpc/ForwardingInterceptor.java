package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.rpc.CallContexts;
import io.flotilla.model.call.CallContext;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/** Adds the caller's identity to forwarded calls. */
record ForwardingInterceptor(CallContext caller) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(ClientCall.Listener<R> listener, Metadata headers) {
                headers.merge(CallContexts.forwardingHeaders(caller));
                super.start(listener, headers);
            }
        };
    }
}
