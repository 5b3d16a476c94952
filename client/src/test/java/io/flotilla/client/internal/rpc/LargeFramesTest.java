package io.flotilla.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LargeFramesTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final ByteBuf passed = Unpooled.buffer();

    private record Frame(int type, int flags, int stream, String payload) {}

    @Test
    void wholeReadsPassUnchanged() {
        byte[] frames = frames();

        pass(channel(true), frames, frames.length);
        assertThat(ByteBufUtil.getBytes(passed)).isEqualTo(frames);
    }

    @Test
    void everyReadSizeYieldsTheSameStreams() {
        byte[] frames = frames();
        List<Frame> expected = joined(Unpooled.wrappedBuffer(frames));
        for (int readBytes = 1; readBytes < frames.length; readBytes++) {
            pass(channel(true), frames, readBytes);
            assertThat(joined(passed)).as("reads of %d bytes", readBytes).isEqualTo(expected);
        }
    }

    @Test
    void aDataFrameIsPassedOnBeforeItIsComplete() {
        ByteBuf frame = Unpooled.buffer();
        write(frame, Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, 1_000);

        pass(channel(true), ByteBufUtil.getBytes(frame, 0, 109), 109);
        assertThat(joined(passed)).containsExactly(new Frame(0, 0, 1, ByteBufUtil.hexDump(frame, 9, 100)));
    }

    @Test
    void tlsPassesUnchanged() {
        byte[] frames = frames();

        pass(channel(false), frames, 50);
        assertThat(ByteBufUtil.getBytes(passed)).isEqualTo(frames);
    }

    private EmbeddedChannel channel(boolean http2) {
        EmbeddedChannel channel = new EmbeddedChannel();
        LargeFrames.install(channel);
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                passed.writeBytes((ByteBuf) message);
                ((ByteBuf) message).release();
            }
        });
        if (http2) {
            channel.pipeline()
                    .addLast(new Http2ConnectionHandlerBuilder()
                            .server(false)
                            .frameListener(new Http2FrameAdapter())
                            .build());
        }
        return channel;
    }

    private static void pass(EmbeddedChannel channel, byte[] bytes, int readBytes) {
        for (int at = 0; at < bytes.length; at += readBytes) {
            ByteBuf read = Unpooled.copiedBuffer(bytes, at, Math.min(readBytes, bytes.length - at));
            channel.writeInbound(read);
            assertThat(read.refCnt()).isZero();
        }
        channel.releaseOutbound();
    }

    /** Frames of several types. Adjacent DATA frames belong to different streams, so joined() merges none. */
    private byte[] frames() {
        ByteBuf out = Unpooled.buffer();
        write(out, Http2FrameTypes.SETTINGS, 0, 0, 0);
        write(out, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, 1, 30);
        write(out, Http2FrameTypes.DATA, 0, 1, 100);
        write(out, Http2FrameTypes.DATA, Http2Flags.PADDED, 3, 40);
        write(out, Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, 70);
        write(out, Http2FrameTypes.DATA, Http2Flags.END_STREAM, 3, 0);
        write(out, Http2FrameTypes.PING, 0, 0, 8);
        return ByteBufUtil.getBytes(out);
    }

    private void write(ByteBuf out, int type, int flags, int stream, int payloadBytes) {
        byte[] payload = new byte[payloadBytes];
        random.nextBytes(payload);
        out.writeMedium(payloadBytes)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream)
                .writeBytes(payload);
    }

    /** Consumes the frames, appending each DATA frame to a preceding one of its stream that has no flags. */
    private static List<Frame> joined(ByteBuf in) {
        List<Frame> frames = new ArrayList<>();
        while (in.isReadable()) {
            int length = in.readUnsignedMedium();
            Frame next =
                    new Frame(in.readByte(), in.readByte(), in.readInt(), ByteBufUtil.hexDump(in.readSlice(length)));
            Frame last = frames.isEmpty() ? null : frames.get(frames.size() - 1);
            if (last != null && last.equals(new Frame(Http2FrameTypes.DATA, 0, next.stream(), last.payload()))) {
                frames.remove(frames.size() - 1);
                next = new Frame(next.type(), next.flags(), next.stream(), last.payload() + next.payload());
            }
            frames.add(next);
        }
        return frames;
    }
}
