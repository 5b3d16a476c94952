package io.flotilla.client.internal.rpc;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Splits a socket read that starts inside an HTTP/2 frame at the end of that frame. Netty's decoder copies a whole read
 * to append it to an incomplete frame; the split limits the copy to the rest of that frame. It never holds or changes
 * bytes, so other protocols pass unharmed. One per connection, ahead of the decoder.
 */
public final class FrameAligner extends ChannelInboundHandlerAdapter {
    private static final int PREFACE_BYTES = 24;
    private static final int LENGTH_BYTES = 3;
    /** A frame header's type, flags and stream id. */
    private static final int HEADER_REST_BYTES = 6;

    /** The bytes of the next frame's length that have arrived, and their value. */
    private int lengthBytes;

    private int length;

    /** Bytes until the next frame. */
    private int remaining = PREFACE_BYTES;

    private FrameAligner() {}

    public static FrameAligner forServer() {
        return new FrameAligner();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!(message instanceof ByteBuf read)) {
            context.fireChannelRead(message);
            return;
        }
        int split = lengthBytes == 0 && remaining == 0 ? read.readerIndex() : skipFrame(read, read.readerIndex());
        for (int at = split; at < read.writerIndex(); ) {
            at = skipFrame(read, at);
        }
        if (split > read.readerIndex() && split < read.writerIndex()) {
            context.fireChannelRead(read.readSlice(split - read.readerIndex()).retain());
        }
        // A slice cannot grow, so the decoder will not reallocate the whole read to append to it.
        context.fireChannelRead(read.slice());
    }

    /** Returns the index after the current frame, or the end of the read if the frame continues. */
    private int skipFrame(ByteBuf read, int from) {
        int at = from;
        while (remaining == 0 && at < read.writerIndex()) {
            length = (length << Byte.SIZE) | read.getUnsignedByte(at++);
            if (++lengthBytes == LENGTH_BYTES) {
                remaining = HEADER_REST_BYTES + length;
                lengthBytes = 0;
                length = 0;
            }
        }
        int skipped = Math.min(remaining, read.writerIndex() - at);
        remaining -= skipped;
        return at + skipped;
    }
}
