package io.flotilla.gateway.rpc;

import io.flotilla.broker.request.network.CallControl;
import io.flotilla.broker.request.network.CallMemory;
import io.flotilla.broker.request.rpc.ConsumeQuota;
import io.flotilla.gateway.stream.ResponseSink;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Sends the responses of one gRPC call. Thread-safe; drops responses sent after the call has ended. */
final class CallSink<R> implements ResponseSink<R> {
    private final ServerCall<?, R> call;
    private final CallMemory memory;
    private final @Nullable Executor eventLoop;
    private boolean headersSent;
    private boolean closed;

    CallSink(ServerCall<?, R> call) {
        this(call, null);
    }

    /** For a stream that may run on the call's event loop, which calls this. */
    static <R> CallSink<R> withEventLoop(ServerCall<?, R> call, Clock clock) {
        CallControl control = call.getAttributes().get(CallControl.ATTRIBUTE);
        return new CallSink<>(
                call,
                control == null ? null : TimeSlicedLoop.of(control.channel().eventLoop(), clock));
    }

    private CallSink(ServerCall<?, R> call, @Nullable Executor eventLoop) {
        this.eventLoop = eventLoop;
        this.call = call;
        this.memory = CallMemory.of(call);
    }

    @Override
    public boolean isReady() {
        return call.isReady();
    }

    /** Headers wait for the first response, because gRPC's retry policies stop applying once they are sent. */
    @Override
    public synchronized void send(R response) {
        if (closed || call.isCancelled()) {
            return;
        }
        if (!headersSent) {
            headersSent = true;
            call.sendHeaders(new Metadata());
        }
        call.sendMessage(response);
    }

    @Override
    public void onSkipped(long bytes) {
        ConsumeQuota.of(call).record(bytes);
    }

    @Override
    public void complete() {
        close(Status.OK, new Metadata());
    }

    @Override
    public void fail(FlotillaError error) {
        StatusRuntimeException status = StatusErrors.toStatus(error);
        close(status.getStatus(), Objects.requireNonNull(status.getTrailers()));
    }

    private synchronized void close(Status status, Metadata trailers) {
        if (!closed && !call.isCancelled()) {
            closed = true;
            call.close(status, trailers);
        }
    }

    @Override
    public @Nullable Executor eventLoop() {
        return eventLoop;
    }

    @Override
    public CallMemory memory() {
        return memory;
    }
}
