package io.flotilla.broker.request.network;

import io.flotilla.model.time.Clock;
import io.flotilla.model.wire.SplicedMessage;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Stream;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Lets one gRPC method of the internal listener copy batches from the log straight into the outgoing buffer. gRPC's
 * framer takes only arrays, which costs two more copies. Thread-safe; holds nothing to close.
 *
 * <p>Add it to the server builder as an interceptor, and call {@link #onAccepted} for each connection.
 */
public final class PeerTransport implements ServerInterceptor {
    private final String methodName;
    private final ResponseWriters writers;
    private final MemoryBudget.Connection unlimited;
    private final Map<SocketAddress, Channel> connections = new ConcurrentHashMap<>();

    /**
     * @param method marshals its responses to {@link SplicedMessage}s, and sends its headers when a call starts
     * @param readers reads file-backed responses, and may block
     */
    public PeerTransport(MethodDescriptor<?, ?> method, Executor readers, Clock clock) {
        this.methodName = method.getFullMethodName();
        MemoryBudget budget = new MemoryBudget(Long.MAX_VALUE, Long.MAX_VALUE, clock);
        this.writers = new ResponseWriters(budget, slice -> readers, clock);
        this.unlimited = budget.connect(reason -> {});
    }

    /** Call it before gRPC sees the connection. */
    public void onAccepted(Channel connection) {
        SocketAddress remote = connection.remoteAddress();
        connections.put(remote, connection);
        connection.closeFuture().addListener(closed -> connections.remove(remote, connection));
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        Channel channel = remote == null ? null : connections.get(remote);
        if (channel == null
                || !channel.eventLoop().inEventLoop()
                || !call.getMethodDescriptor().getFullMethodName().equals(methodName)) {
            return next.startCall(call, headers);
        }
        ChannelHandlerContext context = channel.pipeline().context(GrpcHttp2ConnectionHandler.class);
        var grpc = (GrpcHttp2ConnectionHandler) context.handler();
        Http2Connection http2 = grpc.connection();
        // With a direct executor, gRPC starts a call while it reads the HEADERS frame that created the stream.
        Http2Stream stream = http2.stream(http2.remote().lastStreamCreated());
        return new PeerCall<>(call, new Http2Output(grpc, context), stream).start(next, headers);
    }

    private final class PeerCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final ResponseWriter writer;

        /** Event loop only. */
        private ServerCall.Listener<Q> service = new ServerCall.Listener<>() {};

        PeerCall(ServerCall<Q, R> call, Http2Output output, Http2Stream stream) {
            super(call);
            this.writer = new ResponseWriter(writers, output, stream, unlimited, () -> service.onReady());
        }

        ServerCall.Listener<Q> start(ServerCallHandler<Q, R> next, Metadata headers) {
            try {
                service = next.startCall(this, headers);
            } catch (RuntimeException e) {
                writer.stop();
                throw e;
            }
            return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service) {
                @Override
                public void onCancel() {
                    writer.stop();
                    super.onCancel();
                }

                @Override
                public void onComplete() {
                    writer.stop();
                    super.onComplete();
                }
            };
        }

        @Override
        public boolean isReady() {
            return writer.isReady();
        }

        @Override
        public void sendMessage(R message) {
            writer.send((SplicedMessage) getMethodDescriptor().streamResponse(message));
        }

        @Override
        public void close(Status status, Metadata trailers) {
            writer.finish(() -> {
                writer.stop();
                super.close(status, trailers);
            });
        }
    }
}
