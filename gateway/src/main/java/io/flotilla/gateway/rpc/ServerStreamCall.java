package io.flotilla.gateway.rpc;

import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.gateway.stream.StreamSession;
import io.grpc.ServerCall;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Runs a session for the one request of a server-streaming call. */
final class ServerStreamCall<Q, R> extends ServerCall.Listener<Q> {
    private final CallSink<R> sink;
    private final BiFunction<Q, ResponseSink<R>, StreamSession> open;
    private @Nullable StreamSession session;

    ServerStreamCall(ServerCall<Q, R> call, CallSink<R> sink, BiFunction<Q, ResponseSink<R>, StreamSession> open) {
        this.sink = sink;
        this.open = open;
        call.request(1);
    }

    @Override
    public void onMessage(Q request) {
        session = open.apply(request, sink);
    }

    @Override
    public void onHalfClose() {
        if (session == null) {
            sink.fail(StreamService.NO_REQUEST);
        }
    }

    @Override
    public void onReady() {
        if (session != null) {
            session.onReady();
        }
    }

    @Override
    public void onCancel() {
        if (session != null) {
            session.cancel();
        }
    }
}
