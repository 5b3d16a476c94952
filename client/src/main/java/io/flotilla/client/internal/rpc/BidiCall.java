package io.flotilla.client.internal.rpc;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * A bidirectional stream to a broker. The loop sends the requests and receives the responses. The receiver is not
 * called after {@link #close} or a failure.
 */
final class BidiCall<Q, A, T> extends ClientCall.Listener<A> {
    private final ClientCall<Q, A> call;
    private final Target target;
    private final Function<A, T> translation;
    private final Receiver<T> receiver;
    /** Read and written by the loop only. */
    private boolean over;

    /** Receives the stream's responses on the loop. */
    interface Receiver<T> {
        void received(T message);

        void broken(FlotillaError error);
    }

    /** The broker to call, and the serial executors that handle responses and write requests. */
    record Target(BrokerChannels channels, Endpoint broker, Executor loop, Executor writer) {
        /** Writes requests directly on the calling thread. */
        Target(BrokerChannels channels, Endpoint broker, Executor loop) {
            this(channels, broker, loop, Runnable::run);
        }
    }

    private BidiCall(Target target, ClientCall<Q, A> call, Function<A, T> translation, Receiver<T> receiver) {
        this.target = target;
        this.call = call;
        this.translation = translation;
        this.receiver = receiver;
    }

    /** Opens a stream. It is cancelled if the translation of a response throws IllegalArgumentException. */
    static <Q, A, T> BidiCall<Q, A, T> open(
            Target target, MethodDescriptor<Q, A> method, Function<A, T> translation, Receiver<T> receiver) {
        ClientCall<Q, A> call = target.channels().to(target.broker()).newCall(method, CallOptions.DEFAULT);
        BidiCall<Q, A, T> opened = new BidiCall<>(target, call, translation, receiver);
        call.start(opened, new Metadata());
        call.request(Integer.MAX_VALUE);
        return opened;
    }

    void send(Q message) {
        sendAll(List.of(message));
    }

    /** If the writer is Netty's event loop, gRPC flushes once for all messages; otherwise it flushes after each. */
    void sendAll(List<Q> messages) {
        if (!over) {
            target.writer().execute(() -> messages.forEach(call::sendMessage));
        }
    }

    void halfClose() {
        if (!over) {
            target.writer().execute(call::halfClose);
        }
    }

    void close() {
        if (!over) {
            over = true;
            target.writer().execute(() -> call.cancel("the client closed the stream", null));
        }
    }

    @Override
    public void onMessage(A message) {
        T translated;
        try {
            translated = translation.apply(message);
        } catch (IllegalArgumentException e) {
            call.cancel("the broker sent an invalid message: " + e.getMessage(), e);
            return;
        }
        target.loop().execute(() -> {
            if (!over) {
                receiver.received(translated);
            }
        });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        target.channels().discardUnlessReady(target.broker());
        target.loop().execute(() -> {
            if (!over) {
                over = true;
                receiver.broken(StatusErrors.ofFailure(status.asRuntimeException(trailers)));
            }
        });
    }
}
