package io.flotilla.client.internal.rpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Settings;

/**
 * Lets the client side of a plaintext gRPC connection accept large HTTP/2 frames, which a broker fills with sendfile.
 * Netty's decoder copies a frame that spans socket reads until it is whole, so this passes each read on as a DATA frame
 * of its own, and no payload is copied. One per connection, ahead of the decoder.
 */
public final class LargeFrames extends ChannelInboundHandlerAdapter {
    /** Large enough for the response to a fetch of the default size. */
    static final int FRAME_BYTES_MAX = 2 << 20;

    private static final int READ_BYTES_MIN = 64;
    private static final int READ_BYTES_INITIAL = 2 << 10;
    private static final int READ_BYTES_MAX = 256 << 10;

    private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    /** The current frame's header, or as much of it as has arrived. */
    private final ByteBuf header =
            Unpooled.wrappedBuffer(new byte[HEADER_BYTES]).clear();

    /** Payload bytes of the current frame that have not been passed on. */
    private int remaining;

    /** Whether the current frame is cut at the end of each read. */
    private boolean splitting;

    private boolean announced;

    private LargeFrames() {}

    /** Call it on a new channel. It has no effect on the frames of one that uses TLS. */
    public static void install(Channel channel) {
        channel.config()
                .setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(READ_BYTES_MIN, READ_BYTES_INITIAL, READ_BYTES_MAX));
        channel.pipeline().addFirst(new LargeFrames());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!announced && !announce(context)) {
            context.fireChannelRead(message);
            context.pipeline().remove(this);
            return;
        }
        ByteBuf read = (ByteBuf) message;
        try {
            while (read.isReadable()) {
                if (remaining == 0) {
                    passWholeFrames(context, read);
                    readHeader(context, read);
                } else {
                    passPayload(context, read);
                }
            }
        } finally {
            read.release();
        }
    }

    /**
     * Announces the larger frame size in a second SETTINGS frame, because gRPC's builder has no option for it. Returns
     * false if the pipeline has no HTTP/2 handler yet, because TLS or a proxy is still negotiating.
     */
    private boolean announce(ChannelHandlerContext context) {
        ChannelHandlerContext http2 = context.pipeline().context(Http2ConnectionHandler.class);
        if (http2 == null) {
            return false;
        }
        announced = true;
        var unused = ((Http2ConnectionHandler) http2.handler())
                .encoder()
                .writeSettings(http2, new Http2Settings().maxFrameSize(FRAME_BYTES_MAX), http2.newPromise());
        http2.flush();
        return true;
    }

    private void passWholeFrames(ChannelHandlerContext context, ByteBuf read) {
        int end = read.readerIndex();
        while (!header.isReadable()
                && read.writerIndex() - end >= HEADER_BYTES
                && read.writerIndex() - end - HEADER_BYTES >= read.getUnsignedMedium(end)) {
            end += HEADER_BYTES + read.getUnsignedMedium(end);
        }
        if (end > read.readerIndex()) {
            context.fireChannelRead(read.readSlice(end - read.readerIndex()).retain());
        }
    }

    private void readHeader(ChannelHandlerContext context, ByteBuf read) {
        header.writeBytes(read, Math.min(header.writableBytes(), read.readableBytes()));
        if (header.isWritable()) {
            return;
        }
        remaining = header.getUnsignedMedium(0);
        // The decoder rejects an oversized frame, which is also how it recognizes a peer that does not speak HTTP/2.
        splitting = header.getByte(3) == Http2FrameTypes.DATA
                && (flags() & Http2Flags.PADDED) == 0
                && remaining > 0
                && remaining <= FRAME_BYTES_MAX;
        if (!splitting) {
            passHeader(context, remaining, flags());
        }
        if (remaining == 0) {
            header.clear();
        }
    }

    private void passPayload(ChannelHandlerContext context, ByteBuf read) {
        int bytes = Math.min(remaining, read.readableBytes());
        remaining -= bytes;
        if (splitting) {
            passHeader(context, bytes, remaining == 0 ? flags() : flags() & ~Http2Flags.END_STREAM);
        }
        if (remaining == 0) {
            header.clear();
        }
        context.fireChannelRead(read.readSlice(bytes).retain());
    }

    private void passHeader(ChannelHandlerContext context, int length, int flags) {
        context.fireChannelRead(context.alloc()
                .heapBuffer(HEADER_BYTES, HEADER_BYTES)
                .writeBytes(header, 0, HEADER_BYTES)
                .setMedium(0, length)
                .setByte(4, flags));
    }

    private int flags() {
        return header.getUnsignedByte(4);
    }
}
