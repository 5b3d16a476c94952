package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.network.CallControl;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.publish.PublishSession;
import io.flotilla.gateway.publish.RawPublishRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.wire.IncomingMarshaller;
import io.flotilla.model.wire.MessageBytes;
import io.flotilla.proto.v1.PublishResponse;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a Publish or PublishStream call to a {@link PublishSession}. Sends responses in request order, and stops
 * reading at the limits on requests in flight. Thread-safe.
 */
final class PublishCall extends ServerCall.Listener<RawPublishRequest> {
    static final int REQUESTS_MAX = 4_096;
    static final int BYTES_MAX = 16 << 20;

    static final IncomingMarshaller<RawPublishRequest> MARSHALLER = new IncomingMarshaller<>() {
        @Override
        public RawPublishRequest parse(InputStream message) {
            try {
                return RawPublishRequest.parse(MessageBytes.owned(message));
            } catch (IOException e) { // the status of gRPC's own marshaller
                throw Status.INTERNAL
                        .withDescription("Invalid protobuf byte sequence")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    };

    private final ServerCall<RawPublishRequest, PublishResponse> call;
    private final CallSink<PublishResponse> sink;
    private final PublishSession session;
    private final Executor eventLoop;
    private final boolean unary;
    private final Queue<InFlight> inFlight = new ArrayDeque<>();

    /** Requests that have a response and still hold their reservation. */
    private final Queue<InFlight> completed = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean completionScheduled = new AtomicBoolean();
    private long inFlightBytes;

    /** gRPC has been asked for a message and has not delivered it yet. */
    private boolean reading = true;

    private boolean halfClosed;

    private static final class InFlight {
        final CompletableFuture<PublishResponse> response;
        final long bytes;
        final long overheadBytes;
        final Runnable releaseRequest;
        long chargedBytes;
        boolean responded;

        InFlight(
                CompletableFuture<PublishResponse> response,
                int requestBytes,
                long overheadBytes,
                Runnable releaseRequest) {
            this.response = response;
            this.bytes = requestBytes + overheadBytes;
            this.overheadBytes = overheadBytes;
            this.releaseRequest = releaseRequest;
        }
    }

    /** @param overheadBytesMax for a request's length, the most that {@link PublishSession#overheadBytes} can be */
    PublishCall(
            ServerCall<RawPublishRequest, PublishResponse> call,
            PublishSession session,
            Executor eventLoop,
            LongUnaryOperator overheadBytesMax) {
        this.call = call;
        this.sink = new CallSink<>(call);
        this.session = session;
        this.eventLoop = eventLoop;
        this.unary = call.getMethodDescriptor().getType().clientSendsOneMessage();
        // Reserves the overhead before a request is read: charging it after the append could evict the connection.
        sink.memory().reserveOverhead(overheadBytesMax);
        call.request(1);
    }

    static PublishCall start(ServerCall<RawPublishRequest, PublishResponse> call, CallContext caller, PublishApi api) {
        CallControl control = call.getAttributes().get(CallControl.ATTRIBUTE);
        if (control != null && !call.getMethodDescriptor().getType().serverSendsOneMessage()) {
            control.coalesceResponses();
        }
        Executor eventLoop = eventLoop(control);
        return new PublishCall(call, api.open(caller, eventLoop), eventLoop, api::overheadBytesMax);
    }

    /** Runs a task on the calling thread if the call has no event loop, or if that has stopped. */
    private static Executor eventLoop(@Nullable CallControl control) {
        if (control == null) {
            return Runnable::run;
        }
        Executor eventLoop = control.channel().eventLoop();
        return task -> {
            try {
                eventLoop.execute(task);
            } catch (RejectedExecutionException stopped) {
                task.run();
            }
        };
    }

    @Override
    public void onMessage(RawPublishRequest request) {
        long overheadBytes = session.overheadBytes(request);
        long unreservedBytes = sink.memory().shrinkOverhead(overheadBytes);
        var added = new InFlight(
                session.publish(request),
                request.sizeBytes(),
                overheadBytes,
                sink.memory().retainRequest());
        added.chargedBytes = unreservedBytes;
        sink.memory().charge(unreservedBytes);
        synchronized (this) {
            inFlight.add(added);
            inFlightBytes += added.bytes;
            reading = false;
        }
        var unused = added.response.thenRun(() -> {
            completed.add(added);
            if (!completionScheduled.getAndSet(true)) {
                eventLoop.execute(this::onCompleted);
            }
        });
        drain();
    }

    /**
     * Runs on the event loop, which then flushes all these responses at once. If one cannot be sent yet, turns its
     * reservation into a charge, so that slow clients hold none.
     */
    private void onCompleted() {
        completionScheduled.set(false);
        for (InFlight request = completed.poll(); request != null; request = completed.poll()) {
            request.releaseRequest.run();
            respondOrCharge(request);
        }
    }

    private synchronized void respondOrCharge(InFlight request) {
        drain();
        if (!request.responded) {
            sink.memory().charge(request.overheadBytes - request.chargedBytes);
            request.chargedBytes = request.overheadBytes;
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
