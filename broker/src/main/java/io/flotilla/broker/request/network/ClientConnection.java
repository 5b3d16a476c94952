package io.flotilla.broker.request.network;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One client's HTTP/2 connection: sits between Netty's frame decoder and gRPC, gives each stream a
 * {@link RequestReader}, and charges the budget for streams and unsent responses. Confined to the event loop unless a
 * method says otherwise.
 */
final class ClientConnection extends Http2FrameListenerDecorator {
    /** Netty's objects for one queued write. */
    static final int WRITE_OVERHEAD_BYTES = 256;

    /** The objects of Netty, gRPC and a service for one open stream. */
    private static final int STREAM_OVERHEAD_BYTES = 4 << 10;

    /** A watch and a fetch or produce stream are part of the connection's cost, which max.connections bounds. */
    private static final int UNCHARGED_STREAMS = 2;

    /** Only stream windows apply back-pressure, so that a waiting stream does not block the others. */
    private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

    /** With a direct executor, gRPC starts a call within {@link #onHeadersRead}. */
    private static final ThreadLocal<@Nullable OpenStream> OPENING = new ThreadLocal<>();

    private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");

    private final ClientTransport transport;
    private final GrpcHttp2ConnectionHandler grpc;
    private final ChannelHandlerContext context;
    private final Http2Output output;
    private final Http2Connection.PropertyKey streamKey;
    private final MemoryBudget.Connection memory;
    private final InitialWindow initialWindow;
    private final FramedResponses responses;
    private final CodecQueue decompression;
    private final CodecQueue compression;

    /** @param encoding the call's {@code grpc-encoding}, which is hidden from gRPC */
    record OpenStream(
            ClientConnection connection,
            Http2Stream stream,
            RequestReader reader,
            MemoryBudget.Account account,
            String encoding) {}

    ClientConnection(
            ClientTransport transport,
            GrpcHttp2ConnectionHandler grpc,
            ChannelHandlerContext context,
            Http2FrameListener grpcListener) {
        super(grpcListener);
        this.transport = transport;
        this.grpc = grpc;
        this.context = context;
        this.output = new Http2Output(grpc, context);
        this.streamKey = grpc.connection().newKey();
        this.memory = transport.budget().connect(reason -> execute(() -> evict(reason)));
        this.initialWindow = new InitialWindow(grpc, context, transport.budget());
        this.responses = new FramedResponses();
        this.decompression = new CodecQueue(transport.codecs());
        this.compression = new CodecQueue(transport.codecs());
    }

    void install() throws Http2Exception {
        transport.register(context);
        context.channel().closeFuture().addListener(closed -> {
            memory.close();
            initialWindow.close();
        });
        context.pipeline().addAfter(context.name(), null, responses);
        grpc.decoder().frameListener(this);
        grpc.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                OpenStream open = stream.removeProperty(streamKey);
                if (open != null) {
                    open.reader().stop();
                    open.account().close();
                    transport.addStreams(-1);
                }
            }
        });
        setWindow(grpc.connection().connectionStream(), CONNECTION_WINDOW_BYTES);
    }

    /** The stream whose call is being started on this thread. */
    static OpenStream opening() {
        return Objects.requireNonNull(OPENING.get(), "the client listener must use a direct executor");
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endOfStream)
            throws Http2Exception {
        Http2Stream stream = grpc.connection().stream(streamId);
        if (stream.getProperty(streamKey) != null) {
            throw Http2Exception.streamError(streamId, Http2Error.PROTOCOL_ERROR, "a gRPC request has no trailers");
        }
        MemoryBudget.Account account = memory.openAccount();
        OpenStream open = new OpenStream(
                this, stream, new RequestReader(this, stream, account), account, removeEncoding(headers));
        stream.setProperty(streamKey, open);
        transport.addStreams(1);
        if (grpc.connection().numActiveStreams() > UNCHARGED_STREAMS) {
            account.charge(STREAM_OVERHEAD_BYTES);
        }
        if (memory.isClosed()) {
            return;
        }
        initialWindow.onStreamOpened();
        OPENING.set(open);
        try {
            super.onHeadersRead(ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
        } finally {
            OPENING.set(null); // remove() would cost a weak reference per call
        }
    }

    private static String removeEncoding(Http2Headers headers) {
        CharSequence encoding = headers.get(ENCODING);
        if (encoding == null) {
            return MessageEncoding.IDENTITY;
        }
        headers.remove(ENCODING);
        return encoding.toString();
    }

    /** gRPC returns the data's bytes to the window once the reader has delivered them. */
    @Override
    public int onDataRead(ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream) {
        OpenStream open = grpc.connection().stream(streamId).getProperty(streamKey);
        if (open != null) {
            open.reader().onData(data, endOfStream);
        }
        return padding;
    }

    /** gRPC closes a connection that floods it with resets, but logs nothing. */
    @Override
    public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long errorCode) throws Http2Exception {
        try {
            super.onRstStreamRead(ctx, streamId, errorCode);
        } catch (Http2Exception e) {
            if (e.error() == Http2Error.ENHANCE_YOUR_CALM) {
                transport.logResetFlood(this);
            }
            throw e;
        }
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings) throws Http2Exception {
        output.onSettings();
        super.onSettingsRead(ctx, settings);
    }

    /** Refills stream windows, which the acknowledged settings may have shrunk to zero. Netty does not do that. */
    @Override
    public void onSettingsAckRead(ChannelHandlerContext ctx) throws Http2Exception {
        super.onSettingsAckRead(ctx);
        initialWindow.onSettingsAcknowledged();
        grpc.connection().forEachActiveStream(stream -> {
            OpenStream open = stream.getProperty(streamKey);
            if (open != null) {
                open.reader().updateWindow();
            }
            return true;
        });
    }

    /** Counts as progress: a client can read interleaved large responses for seconds before one is complete. */
    @Override
    public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment) throws Http2Exception {
        if (responses.unsentFrames > 0) {
            responses.account.resetStallTimer(true);
        }
        super.onWindowUpdateRead(ctx, streamId, increment);
    }

    /** Bytes that the client has sent or may still send on the stream, beyond what gRPC has read. */
    int credit(Http2Stream stream) {
        Http2LocalFlowController windows = grpc.decoder().flowController();
        return windows.windowSize(stream) + windows.unconsumedBytes(stream);
    }

    void deliver(Http2Stream stream, ByteBuf data, boolean endOfStream) throws Http2Exception {
        listener.onDataRead(context, stream.id(), data, 0, endOfStream);
    }

    /** Returns bytes that are not delivered to gRPC to the window. */
    void consume(Http2Stream stream, int bytes) throws Http2Exception {
        grpc.decoder().flowController().consumeBytes(stream, bytes);
    }

    /** Sets the size that the window is refilled to. Credit that the client already has is not taken back. */
    void setWindow(Http2Stream stream, int bytes) throws Http2Exception {
        Http2LocalFlowController windows = grpc.decoder().flowController();
        // After a WINDOW_UPDATE, Netty rejects even an empty frame while a lowered window is still negative.
        int target = windows.windowSize(stream) < 0 ? Math.max(bytes, windows.unconsumedBytes(stream)) : bytes;
        windows.incrementWindowSize(stream, target - windows.initialWindowSize(stream));
    }

    /**
     * Charges a response from before {@code send} gives it to gRPC until the event loop frames it, which may be a
     * thousand responses later. Any thread.
     */
    void chargeWhileQueued(int bytes, Runnable send) {
        if (bytes <= MemoryBudget.GUARANTEED_BYTES) {
            send.run();
            return;
        }
        chargeResponse(bytes);
        sendCharged(bytes, send);
    }

    /** Charges a response, which must then be passed to {@link #sendCharged}. Any thread. */
    void chargeResponse(int bytes) {
        responses.account.charge(bytes);
    }

    /** Moves the charge to the frames that {@code send} flushes, and then releases the rest. Any thread. */
    void sendCharged(int bytes, Runnable send) {
        responses.queuedBytes.addAndGet(bytes);
        try {
            send.run();
        } finally {
            execute(() -> responses.dequeue(bytes));
        }
    }

    void flush() {
        output.flush();
    }

    void fail(Http2Exception error) {
        grpc.onError(context, false, error);
    }

    private void evict(String reason) {
        if (context.channel().isOpen()) {
            transport.logEviction(this, reason);
            output.abort();
        }
    }

    /** Any thread. */
    void execute(Runnable task) {
        output.execute(task);
    }

    Http2Output output() {
        return output;
    }

    InitialWindow initialWindow() {
        return initialWindow;
    }

    CodecQueue decompression() {
        return decompression;
    }

    /** Any thread. */
    CodecQueue compression() {
        return compression;
    }

    Channel channel() {
        return context.channel();
    }

    boolean inEventLoop() {
        return context.executor().inEventLoop();
    }

    ClientTransport transport() {
        return transport;
    }

    MemoryBudget.Connection memory() {
        return memory;
    }

    @Override
    public String toString() {
        return String.valueOf(context.channel().remoteAddress());
    }

    /** Charges the responses that gRPC has framed until the socket takes them. */
    private final class FramedResponses extends ChannelOutboundHandlerAdapter {
        private final MemoryBudget.Account account = memory.openAccount();

        /** Bytes of the responses that are between {@link #sendCharged} and {@link #dequeue}. */
        private final AtomicLong queuedBytes = new AtomicLong();

        /** The part of {@link #queuedBytes} that is already framed, and is released when the frames are sent. */
        private long framedBytes;

        private int unsentFrames;

        /** Releases the bytes of a queued response that were not framed, for example after a cancellation. */
        void dequeue(int bytes) {
            long framed = Math.min(framedBytes, bytes);
            framedBytes -= framed;
            queuedBytes.addAndGet(-bytes);
            account.release(bytes - framed);
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object command, ChannelPromise promise) throws Exception {
            if (command instanceof ByteBufHolder frame) {
                int bytes = frame.content().capacity() + WRITE_OVERHEAD_BYTES;
                output.onFramed(bytes);
                if (unsentFrames++ == 0) {
                    account.resetStallTimer(true);
                }
                long alreadyCharged = Math.min(bytes, queuedBytes.get() - framedBytes);
                framedBytes += alreadyCharged;
                account.charge(bytes - alreadyCharged);
                promise.addListener(done -> {
                    account.release(bytes);
                    account.resetStallTimer(--unsentFrames > 0);
                });
            }
            super.write(ctx, command, promise);
        }
    }
}
