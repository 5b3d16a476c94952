package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.network.CallControl;
import io.flotilla.broker.request.network.JoinedRequests;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.publish.PublishSession;
import io.flotilla.gateway.publish.RawPublishRequest;
import io.flotilla.gateway.publish.RequestGroup;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.wire.IncomingMarshaller;
import io.flotilla.model.wire.MessageBytes;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.PublishResponse;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a Publish or PublishStream call to a {@link PublishSession}. Sends responses in request order, and stops
 * reading at the limits on requests in flight. Thread-safe.
 */
final class PublishCall extends ServerCall.Listener<List<RawPublishRequest>> {
    static final int REQUESTS_MAX = 4_096;
    static final int BYTES_MAX = 16 << 20;

    static final IncomingMarshaller<List<RawPublishRequest>> MARSHALLER = new IncomingMarshaller<>() {
        @Override
        public List<RawPublishRequest> parse(InputStream message) {
            try {
                List<byte[]> serialized = message instanceof JoinedRequests joined
                        ? joined.requests()
                        : List.of(MessageBytes.owned(message));
                List<RawPublishRequest> requests = new ArrayList<>(serialized.size());
                for (byte[] request : serialized) {
                    requests.add(RawPublishRequest.parse(request));
                }
                return requests;
            } catch (IOException e) { // the status of gRPC's own marshaller
                throw Status.INTERNAL
                        .withDescription("Invalid protobuf byte sequence")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    };

    private final ServerCall<List<RawPublishRequest>, PublishResponse> call;
    private final CallSink<PublishResponse> sink;
    private final PublishSession session;
    private final Executor eventLoop;
    private final boolean unary;
    private final Queue<InFlight> inFlight = new ArrayDeque<>();

    /** Requests that have a response and still hold their reservation. */
    private final Queue<InFlight> completed = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean completionScheduled = new AtomicBoolean();
    private long inFlightBytes;
    private int inFlightRequests;

    /** gRPC has been asked for a message and has not delivered it yet. */
    private boolean reading = true;

    private boolean halfClosed;

    /** The requests that have been read and not yet published. */
    private @Nullable InFlight collecting;

    private static final class InFlight {
        final RequestGroup group;

        /** One for each request. */
        final List<Runnable> releases = new ArrayList<>(1);

        long bytes;
        long overheadBytes;
        long chargedBytes;
        volatile @Nullable PublishResponse response;
        boolean responded;

        InFlight(RequestGroup group) {
            this.group = group;
        }
    }

    /** @param overheadBytesMax for a request's length, the most that {@link PublishSession#overheadBytes} can be */
    PublishCall(
            ServerCall<List<RawPublishRequest>, PublishResponse> call,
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

    static PublishCall start(
            ServerCall<List<RawPublishRequest>, PublishResponse> call, CallContext caller, PublishApi api) {
        CallControl control = call.getAttributes().get(CallControl.ATTRIBUTE);
        if (control != null && !call.getMethodDescriptor().getType().serverSendsOneMessage()) {
            control.coalesceResponses();
            control.joinRequests();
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
    public synchronized void onMessage(List<RawPublishRequest> requests) {
        long[] overheadBytes = new long[requests.size()];
        long totalBytes = 0;
        for (int i = 0; i < overheadBytes.length; i++) {
            overheadBytes[i] = i > 0 && requests.get(i).hasSameTopicAndCount(requests.get(i - 1))
                    ? overheadBytes[i - 1]
                    : session.overheadBytes(requests.get(i));
            totalBytes += overheadBytes[i];
        }
        long unreservedBytes = sink.memory().shrinkOverhead(totalBytes);
        sink.memory().charge(unreservedBytes);
        Runnable release = runOnLast(requests.size(), sink.memory().retainRequest());
        int added = 0;
        try {
            while (added < requests.size()) {
                InFlight target = collect(requests.get(added), overheadBytes[added]);
                target.chargedBytes += Math.min(unreservedBytes, overheadBytes[added]);
                target.releases.add(release);
                added++;
                publishSoon(target);
            }
        } finally {
            for (; added < requests.size(); added++) {
                release.run();
            }
        }
        reading = false;
        drain();
    }

    private static Runnable runOnLast(int calls, Runnable action) {
        var left = new AtomicInteger(calls);
        return () -> {
            if (left.decrementAndGet() == 0) {
                action.run();
            }
        };
    }

    private InFlight collect(RawPublishRequest request, long overheadBytes) {
        InFlight target = collecting;
        if (target == null || !target.group.tryAdd(request)) {
            publishCollected();
            target = new InFlight(new RequestGroup(session, request));
            collecting = target;
            inFlight.add(target);
        }
        target.bytes += request.sizeBytes() + overheadBytes;
        target.overheadBytes += overheadBytes;
        inFlightBytes += request.sizeBytes() + overheadBytes;
        inFlightRequests++;
        return target;
    }

    private void publishSoon(InFlight collected) {
        if (unary || !collected.group.isJoinable()) {
            publishCollected();
        } else if (collected.releases.size() == 1) {
            eventLoop.execute(this::publishCollected); // once the requests that have arrived are read
        }
    }

    private synchronized void publishCollected() {
        InFlight collected = collecting;
        if (collected == null) {
            return;
        }
        collecting = null;
        CompletableFuture<PublishResponse> published;
        try {
            published = collected.group.publish();
        } catch (RuntimeException e) { // the event loop would only log it, and the call would wait forever
            collected.releases.forEach(Runnable::run);
            sink.fail(StatusErrors.ofFailure(e));
            throw e;
        }
        var unused = published.thenAccept(response -> {
            collected.response = response;
            completed.add(collected);
            if (!completionScheduled.getAndSet(true)) {
                eventLoop.execute(this::onCompleted);
            }
        });
    }

    /**
     * Runs on the event loop, which then flushes all these responses at once. If one cannot be sent yet, turns its
     * reservation into a charge, so that slow clients hold none.
     */
    private void onCompleted() {
        completionScheduled.set(false);
        for (InFlight request = completed.poll(); request != null; request = completed.poll()) {
            request.releases.forEach(Runnable::run);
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
        while (!inFlight.isEmpty() && inFlight.element().response != null && (unary || sink.isReady())) {
            InFlight done = inFlight.remove();
            inFlightBytes -= done.bytes;
            inFlightRequests -= done.releases.size();
            done.responded = true;
            sink.memory().release(done.chargedBytes);
            done.group.split(Objects.requireNonNull(done.response), this::respond);
        }
        if (halfClosed && inFlight.isEmpty()) {
            sink.complete();
        } else if (!unary && !reading && inFlightRequests < REQUESTS_MAX && inFlightBytes < BYTES_MAX) {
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
