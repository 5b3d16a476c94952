package io.flotilla.broker.request.network;

import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.SplicedMessage;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A gRPC call whose unparsed requests and (optionally chunked) responses count against the memory budget. */
final class BudgetedCall extends ForwardingServerCall<InputStream, InputStream> implements CallControl {
    private static final int ARRAY_OVERHEAD_BYTES = 24;

    private final ServerCall<InputStream, InputStream> call;
    private final MethodDescriptor<InputStream, InputStream> method;
    private final String encodingName;
    private final @Nullable MessageEncoding encoding;
    private final ClientConnection connection;
    private final Http2Stream stream;
    private final RequestReader reader;
    private final @Nullable ResponseWriter writer;
    private final Attributes attributes;
    private final Events events = new Events();

    /** Set by the service or by {@link #refuse}, which run on different threads. */
    private boolean closed;

    private boolean refused;
    private @Nullable ResponseCoalescer coalescer;

    /**
     * @param method as the service declares it; gRPC knows it as one with a stream of requests
     * @param chunked whether responses are {@link SplicedMessage}s; the service must send its headers when the call
     *     starts
     */
    BudgetedCall(
            ServerCall<InputStream, InputStream> call,
            MethodDescriptor<InputStream, InputStream> method,
            ClientConnection.OpenStream open,
            boolean chunked) {
        this.method = method;
        this.encodingName = open.encoding();
        this.encoding = MessageEncoding.named(encodingName);
        // Most clients accept gzip by default, so only a compressed call counts as a wish for compressed responses.
        this.call = encoding == null || chunked
                ? call
                : new CompressingCall(call, encoding, open.connection(), events::onReady);
        this.connection = open.connection();
        this.stream = open.stream();
        this.reader = open.reader();
        this.writer = chunked
                ? new ResponseWriter(
                        connection.transport().writers(),
                        connection.output(),
                        open.stream(),
                        connection.memory(),
                        events::onReady)
                : null;
        this.attributes = call.getAttributes().toBuilder()
                .set(CallMemory.ATTRIBUTE, reader)
                .set(CallControl.ATTRIBUTE, this)
                .build();
    }

    ServerCall.Listener<InputStream> start(ServerCallHandler<InputStream, InputStream> service, Metadata headers) {
        if (encoding == null && !encodingName.equals(MessageEncoding.IDENTITY)) {
            MessageEncoding.refuse(this, encodingName);
            return events;
        }
        long headerBytes = 0;
        for (byte[] nameOrValue : InternalMetadata.serialize(headers)) {
            headerBytes += nameOrValue.length + ARRAY_OVERHEAD_BYTES;
        }
        reader.charge(headerBytes);
        reader.start(this);
        events.service = service.startCall(this, headers);
        return events;
    }

    @Override
    protected ServerCall<InputStream, InputStream> delegate() {
        return call;
    }

    @Override
    public MethodDescriptor<InputStream, InputStream> getMethodDescriptor() {
        return method;
    }

    /** Null unless the call may have compressed requests. */
    @Nullable
    MessageEncoding encoding() {
        return encoding;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public void request(int messages) {
        reader.request(messages);
    }

    @Override
    public boolean isReady() {
        if (coalescer != null) {
            return coalescer.isReady();
        }
        return writer == null ? super.isReady() : writer.isReady();
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!closed) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public void sendMessage(InputStream message) {
        if (writer != null) {
            writer.send((SplicedMessage) message);
        } else if (coalescer != null) {
            coalescer.send(message);
        } else if (encoding != null) {
            sendBuffered(message); // CompressingCall charges it
        } else {
            connection.chargeWhileQueued(sizeOf(message), () -> sendBuffered(message));
        }
    }

    private synchronized void sendBuffered(InputStream message) {
        closed |= connection.memory().isClosed();
        if (closed) {
            discard(message);
        } else {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (closed) {
            return;
        }
        closed = true;
        if (coalescer != null) {
            coalescer.stop();
            connection.execute(() -> super.close(status, trailers)); // after its scheduled write
        } else if (writer == null) {
            super.close(status, trailers);
        } else {
            writer.finish(() -> {
                writer.stop();
                super.close(status, trailers);
            });
        }
    }

    private static int sizeOf(InputStream message) {
        try {
            return message.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Lets gRPC read the next message. */
    void admitOne() {
        super.request(1);
    }

    @Override
    public Channel channel() {
        return connection.channel();
    }

    @Override
    public boolean prefersFileRegion(int bytes) {
        return connection.output().prefersFileRegion(bytes);
    }

    @Override
    public void onSliceQueued(LogSlice slice) {
        Objects.requireNonNull(writer).onSliceQueued(slice);
    }

    @Override
    public void coalesceResponses() {
        if (encoding == null) {
            coalescer = new ResponseCoalescer(connection.output(), stream, connection.memory(), events::onReady);
        }
    }

    @Override
    public void joinRequests() {
        reader.joinRequests();
    }

    @Override
    public void refuse(ErrorCode code, String message) {
        refused = true;
        reader.stop();
        // On a stream, earlier requests may have been applied and have no response yet.
        StatusRuntimeException error = StatusErrors.toStatus(
                getMethodDescriptor().getType().clientSendsOneMessage()
                        ? FlotillaError.notApplied(code, message)
                        : FlotillaError.unknown(code, message));
        close(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
    }

    private static void discard(InputStream message) {
        try {
            message.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs on the event loop. */
    private final class Events extends ForwardingServerCallListener<InputStream> {
        private ServerCall.Listener<InputStream> service = new ServerCall.Listener<>() {};

        @Override
        protected ServerCall.Listener<InputStream> delegate() {
            return service;
        }

        @Override
        public void onMessage(InputStream delivered) {
            InputStream message = reader.contentOf(delivered);
            var schema = (ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor());
            try {
                long decodedBytes = DecodedSize.estimate(
                        message, () -> schema.getMethodDescriptor().getInputType());
                if (decodedBytes > DecodedSize.BYTES_MAX) {
                    refuse(
                            ErrorCode.INVALID_REQUEST,
                            "the request of " + message.available() + " bytes has more than " + DecodedSize.ELEMENTS_MAX
                                    + " elements; split it into smaller requests");
                    return;
                }
                long heldBytes = message.available() + decodedBytes;
                super.onMessage(message);
                if (method.getType().clientSendsOneMessage() && !reader.isRequestRetained()) {
                    reader.charge(heldBytes);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void onCancel() {
            stop();
            service.onCancel();
        }

        @Override
        public void onComplete() {
            stop();
            if (refused) {
                service.onCancel();
            } else {
                service.onComplete();
            }
        }

        private void stop() {
            reader.stop();
            if (coalescer != null) {
                coalescer.stop();
            }
            if (writer != null) {
                writer.stop();
            }
        }
    }
}
