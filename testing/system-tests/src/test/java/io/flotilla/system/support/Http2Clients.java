package io.flotilla.system.support;

import com.google.protobuf.MessageLite;
import io.flotilla.model.id.Endpoint;
import io.grpc.MethodDescriptor;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Thousands of gRPC clients on one thread. They speak HTTP/2 directly, so that, unlike stubs, they can share one large
 * request and stop reading at the HTTP/2 or the TCP layer.
 */
public final class Http2Clients implements AutoCloseable {
    private static final int PREFIX_BYTES = 5;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final String endpoint;
    private final List<ChannelHandlerContext> contexts = new ArrayList<>();
    private final Queue<byte[]> responses = new ConcurrentLinkedQueue<>();
    private final AtomicInteger disconnects = new AtomicInteger();

    public enum Reading {
        NORMALLY,
        /** Reads the socket and never replenishes the window, like a stub whose application does not read. */
        WINDOW_STALLED,
        /** Offers a large window and never reads the socket, like a frozen process. */
        SOCKET_STALLED
    }

    public Http2Clients(String endpoint) {
        this.endpoint = endpoint;
    }

    /** Repeats the message with its gRPC length prefix. */
    public static ByteBuf framed(MessageLite message, int times) {
        ByteBuffer frames = ByteBuffer.allocateDirect(times * (PREFIX_BYTES + message.getSerializedSize()));
        for (int i = 0; i < times; i++) {
            frames.put((byte) 0).putInt(message.getSerializedSize()).put(message.toByteArray());
        }
        return Unpooled.wrappedBuffer(frames.flip());
    }

    /** Opens the connections and sends the data on each of their streams, without waiting for the server's SETTINGS. */
    public void call(MethodDescriptor<?, ?> method, ByteBuf data, int connections, int streamsEach, Reading reading) {
        List<Runnable> calls = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            Http2ConnectionHandler http2 = new Http2ConnectionHandlerBuilder()
                    .server(false)
                    .gracefulShutdownTimeoutMillis(0)
                    .initialSettings(
                            new Http2Settings().initialWindowSize(reading == Reading.SOCKET_STALLED ? 8 << 20 : 65_535))
                    .frameListener(new Responses(reading))
                    .build();
            Channel channel = connect(http2);
            ChannelHandlerContext context = channel.pipeline().context(http2);
            contexts.add(context);
            calls.add(() -> send(http2, context, method, data, streamsEach));
            calls.add(() -> channel.config().setAutoRead(reading != Reading.SOCKET_STALLED));
        }
        loop.submit(() -> calls.forEach(Runnable::run)).syncUninterruptibly();
    }

    private Channel connect(Http2ConnectionHandler http2) {
        Endpoint address = Endpoint.parse(endpoint);
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.AUTO_READ, false)
                .handler(http2);
        Channel channel = bootstrap
                .connect(address.host(), address.port())
                .syncUninterruptibly()
                .channel();
        channel.closeFuture().addListener(closed -> disconnects.incrementAndGet());
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
                var unused = context.close();
            }
        });
        return channel;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failed write shows as a disconnect or a missing response
    private void send(
            Http2ConnectionHandler http2,
            ChannelHandlerContext context,
            MethodDescriptor<?, ?> method,
            ByteBuf data,
            int streams) {
        Http2Headers headers = new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .authority(endpoint)
                .path("/" + method.getFullMethodName())
                .add("content-type", "application/grpc")
                .add("te", "trailers");
        try {
            http2.decoder()
                    .flowController()
                    .incrementWindowSize(http2.connection().connectionStream(), 8 << 20);
        } catch (Http2Exception e) {
            throw new IllegalStateException(e);
        }
        for (int i = 0; i < streams; i++) {
            int id = http2.connection().local().incrementAndGetNextStreamId();
            http2.encoder().writeHeaders(context, id, headers, 0, false, context.newPromise());
            http2.encoder()
                    .writeData(
                            context,
                            id,
                            data.retainedDuplicate(),
                            0,
                            method.getType().clientSendsOneMessage(),
                            context.newPromise());
        }
        http2.flush(context);
    }

    public void sendOnLastStream(ByteBuf data) {
        ChannelHandlerContext context = contexts.get(contexts.size() - 1);
        Http2ConnectionHandler http2 = (Http2ConnectionHandler) context.handler();
        loop.execute(() -> {
            int id = http2.connection().local().lastStreamCreated();
            var unused =
                    http2.encoder().writeData(context, id, data.retainedDuplicate(), 0, false, context.newPromise());
            http2.flush(context);
        });
    }

    /** The responses of clients that read normally. Each must fit in one frame. */
    public List<byte[]> responses() {
        return List.copyOf(responses);
    }

    public int disconnects() {
        return disconnects.get();
    }

    @Override
    public void close() {
        contexts.forEach(context -> context.close().syncUninterruptibly());
        loop.shutdownGracefully(0, 30, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Responses extends Http2FrameAdapter {
        private final Reading reading;

        Responses(Reading reading) {
            this.reading = reading;
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean end) {
            if (reading != Reading.NORMALLY) {
                return 0;
            }
            int bytes = data.readableBytes();
            while (data.isReadable()) {
                responses.add(
                        ByteBufUtil.getBytes(data.readSlice(data.skipBytes(1).readInt())));
            }
            return bytes + padding;
        }
    }
}
