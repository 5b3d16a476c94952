package io.flotilla.gateway.rpc;

import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.publish.PublishSession;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.grpc.ServerCall;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;

/**
 * Adapts a Publish or PublishStream call to a {@link PublishSession}. Sends responses in request order, and stops
 * reading at the limits on requests in flight. Thread-safe.
 */
final class PublishCall extends ServerCall.Listener<PublishRequest> {
    static final int REQUESTS_MAX = 4_096;
    static final int BYTES_MAX = 16 << 20;

    private final ServerCall<PublishRequest, PublishResponse> call;
    private final CallSink<PublishResponse> sink;
    private final PublishSession session;
    private final boolean unary;
    private final Queue<InFlight> inFlight = new ArrayDeque<>();
    private long inFlightBytes;

    /** gRPC has been asked for a message and has not delivered it yet. */
    private boolean reading = true;

    private boolean halfClosed;

    private static final class InFlight {
        final CompletableFuture<PublishResponse> response;
        final long bytes;
        long chargedBytes;
        boolean responded;

        InFlight(CompletableFuture<PublishResponse> response, long bytes, long chargedBytes) {
            this.response = response;
            this.bytes = bytes;
            this.chargedBytes = chargedBytes;
        }
    }

    /** @param overheadBytesMax for a request's length, the most that {@link PublishSession#overheadBytes} can be */
    PublishCall(
            ServerCall<PublishRequest, PublishResponse> call,
            PublishSession session,
            LongUnaryOperator overheadBytesMax) {
        this.call = call;
        this.sink = new CallSink<>(call);
        this.session = session;
        this.unary = call.getMethodDescriptor().getType().clientSendsOneMessage();
        // Reserves the overhead before a request is read: charging it after the append could evict the connection.
        sink.memory().reserveOverhead(overheadBytesMax);
        call.request(1);
    }

    @Override
    public void onMessage(PublishRequest request) {
        long overheadBytes = session.overheadBytes(request);
        long unreservedBytes = sink.memory().shrinkOverhead(overheadBytes);
        InFlight added =
                new InFlight(session.publish(request), request.getSerializedSize() + overheadBytes, unreservedBytes);
        Runnable releaseRequest = sink.memory().retainRequest();
        sink.memory().charge(unreservedBytes);
        synchronized (this) {
            inFlight.add(added);
            inFlightBytes += added.bytes;
            reading = false;
        }
        var unused = added.response.thenRun(() -> {
            releaseRequest.run();
            onCompleted(added, overheadBytes - unreservedBytes);
        });
        drain();
    }

    /** If the response cannot be sent yet, turns its reservation into a charge, so that slow clients hold none. */
    private synchronized void onCompleted(InFlight request, long reservedBytes) {
        drain();
        if (!request.responded) {
            request.chargedBytes += reservedBytes;
            sink.memory().charge(reservedBytes);
        }
    }

    private synchronized void drain() {
        while (!inFlight.isEmpty() && inFlight.element().response.isDone() && (unary || sink.isReady())) {
            InFlight done = inFlight.remove();
            inFlightBytes -= done.bytes;
            done.responded = true;
            sink.memory().release(done.chargedBytes);
            respond(done.response.join());
        }
        if (halfClosed && inFlight.isEmpty()) {
            sink.complete();
        } else if (!unary && !reading && inFlight.size() < REQUESTS_MAX && inFlightBytes < BYTES_MAX) {
            reading = true;
            call.request(1);
        }
    }

    private void respond(PublishResponse response) {
        if (unary) {
            PublishApi.callError(response).ifPresentOrElse(sink::fail, () -> sink.send(response));
            sink.complete();
        } else {
            sink.send(response);
        }
    }

    @Override
    public synchronized void onHalfClose() {
        if (unary && reading) {
            sink.fail(StreamService.NO_REQUEST);
        }
        halfClosed = true;
        drain();
    }

    @Override
    public void onReady() {
        drain();
    }

    @Override
    public void onCancel() {
        session.cancel();
    }
}
