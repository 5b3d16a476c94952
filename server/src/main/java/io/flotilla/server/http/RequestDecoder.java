package io.flotilla.server.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.util.List;

/**
 * A request decoder that can be paused, so that pipelined requests, and bodies that are waiting for memory, stay
 * undecoded. While paused it reads a little ahead, to notice a disconnect. Event loop only.
 */
final class RequestDecoder extends HttpRequestDecoder {
    /** The user event for the first byte of a request. */
    static final Object REQUEST_STARTED = new Object();

    private static final int READ_AHEAD_BYTES = 16 << 10;

    private boolean paused;
    private boolean discarding;
    private boolean started;
    private int headers;

    RequestDecoder() {
        super(new HttpDecoderConfig()
                .setMaxInitialLineLength(HttpLimits.HEADER_BYTES_MAX)
                .setMaxHeaderSize(HttpLimits.HEADER_BYTES_MAX));
    }

    void pause() {
        paused = true;
    }

    /** Must not be called from within a read. */
    void resume(Channel channel) {
        paused = false;
        channel.config().setAutoRead(true);
        ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class); // would drop the empty read
        (tls == null ? channel.pipeline() : tls).fireChannelRead(Unpooled.EMPTY_BUFFER);
    }

    void nextRequest(Channel channel) {
        started = false;
        headers = 0;
        resume(channel);
    }

    void discardInput(Channel channel) {
        discarding = true;
        resume(channel);
    }

    boolean hasInput() {
        return actualReadableBytes() > 0;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> out) throws Exception {
        if (discarding) {
            input.skipBytes(input.readableBytes());
        } else if (paused) {
            context.channel().config().setAutoRead(input.readableBytes() < READ_AHEAD_BYTES);
        } else {
            if (!started) {
                started = true;
                context.fireUserEventTriggered(REQUEST_STARTED);
            }
            super.decode(context, input, out);
        }
    }

    @Override
    protected void decodeLast(ChannelHandlerContext context, ByteBuf input, List<Object> out) {
        // A truncated request gets no response.
    }

    /** Bypasses the superclass while auto-read is off, because it requests another read if it decoded nothing. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        if (context.channel().config().isAutoRead()) {
            super.channelReadComplete(context);
        }
    }

    @Override
    protected AsciiString splitHeaderName(byte[] line, int start, int length) {
        if (++headers > HttpLimits.HEADERS_MAX) {
            throw new TooLongHttpHeaderException("more than " + HttpLimits.HEADERS_MAX + " headers");
        }
        return super.splitHeaderName(line, start, length);
    }
}
