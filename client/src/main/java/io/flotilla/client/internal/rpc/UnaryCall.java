package io.flotilla.client.internal.rpc;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.CallTimeout;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A unary call whose response or failure is delivered on the loop. */
final class UnaryCall<A> extends ClientCall.Listener<A> {
    private final Target target;
    private final Receiver<A> receiver;
    private @Nullable A response;

    /** Receives the result on the loop. Exactly one method is called. */
    interface Receiver<A> {
        void received(A response);

        void failed(FlotillaError error);
    }

    /** The broker to call, the executor for the result, and the timeout. */
    record Target(BrokerChannels channels, Endpoint broker, Executor loop, long timeoutMs) {}

    private UnaryCall(Target target, Receiver<A> receiver) {
        this.target = target;
        this.receiver = receiver;
    }

    static <Q, A> void start(Target target, MethodDescriptor<Q, A> method, Q query, Receiver<A> receiver) {
        CallOptions options = CallTimeout.set(CallOptions.DEFAULT, target.timeoutMs());
        ClientCall<Q, A> call = target.channels().to(target.broker()).newCall(method, options);
        call.start(new UnaryCall<>(target, receiver), new Metadata());
        call.request(2);
        call.sendMessage(query);
        call.halfClose();
    }

    @Override
    public void onMessage(A message) {
        response = message;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        A received = response;
        if (status.isOk() && received != null) {
            target.loop().execute(() -> receiver.received(received));
            return;
        }
        target.channels().discardUnlessReady(target.broker());
        Status failure =
                status.isOk() ? Status.INTERNAL.withDescription("the call completed without a response") : status;
        FlotillaError error = StatusErrors.ofFailure(failure.asRuntimeException(trailers));
        target.loop().execute(() -> receiver.failed(error));
    }
}
