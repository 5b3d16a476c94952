package io.flotilla.broker.request.network;

import io.flotilla.model.wire.MessageBytes;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compresses a call's responses. gRPC does that on the sending thread, which would be a loop that serves other clients,
 * so this sends from a {@link CodecQueue}, and is not ready meanwhile. One thread at a time may send or close.
 */
final class CompressingCall extends ForwardingServerCall.SimpleForwardingServerCall<InputStream, InputStream> {
    private static final Logger LOG = LoggerFactory.getLogger(CompressingCall.class);

    /** A smaller response fits in one packet anyway. */
    private static final int COMPRESSED_BYTES_MIN = 1 << 10;

    private final ClientConnection connection;
    private final Runnable onReady;

    /** While this is positive, only the queue writes to the call. */
    private final AtomicInteger queued = new AtomicInteger();

    /** Is sent with the trailers that follow it at once, because gRPC would hold it uncharged until then. */
    private @Nullable Response unaryResponse;

    private record Response(InputStream content, int bytes) {}

    /** @param onReady runs on the event loop */
    CompressingCall(
            ServerCall<InputStream, InputStream> call,
            MessageEncoding encoding,
            ClientConnection connection,
            Runnable onReady) {
        super(call);
        this.connection = connection;
        this.onReady = onReady;
        call.setCompression(encoding.getMessageEncoding());
    }

    @Override
    public boolean isReady() {
        return queued.get() == 0 && super.isReady();
    }

    @Override
    public void sendMessage(InputStream message) {
        try {
            int bytes = message.available();
            var response = new Response(MessageBytes.buffered(message), bytes); // the sender may reuse its buffer
            if (getMethodDescriptor().getType().serverSendsOneMessage()) {
                unaryResponse = response;
            } else {
                send(response, () -> {});
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        Runnable close = () -> super.close(status, trailers);
        if (unaryResponse == null) {
            inOrder(false, close);
        } else {
            send(unaryResponse, close);
            unaryResponse = null;
        }
    }

    private void send(Response response, Runnable afterwards) {
        boolean compress = response.bytes() >= COMPRESSED_BYTES_MIN;
        Runnable write = () -> {
            if (!isCancelled()) {
                super.setMessageCompression(compress);
                super.sendMessage(response.content());
            }
            afterwards.run();
        };
        connection.chargeResponse(response.bytes());
        inOrder(compress, () -> connection.sendCharged(response.bytes(), write));
    }

    private void inOrder(boolean slow, Runnable write) {
        if (!slow && queued.get() == 0) {
            write.run();
            return;
        }
        queued.incrementAndGet();
        var unused = connection.compression().submit(write).whenComplete((done, failure) -> {
            if (failure != null) { // the client must not get later responses without this one
                LOG.warn("Closing the connection of client {}: failed to compress a response", connection, failure);
                connection.execute(connection.output()::abort);
            } else if (queued.decrementAndGet() == 0) {
                connection.execute(this::notifyIfReady);
            }
        });
    }

    private void notifyIfReady() {
        if (isReady() && !isCancelled()) {
            onReady.run();
        }
    }
}
