package io.flotilla.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class FrameAlignerTest {
    private final ByteArrayOutputStream passed = new ByteArrayOutputStream();

    @Test
    void readIsSplitAfterTheFrameThatAnEarlierReadBegan() {
        byte[] frames = frames(0, 300, 0, 20, 20);
        for (int first = 1; first < 309; first++) {
            assertThat(pass(afterPreface(), frames, first)).containsExactly(first, 309 - first, 67);
        }
    }

    @Test
    void readThatStartsWithAFrameIsNotSplit() {
        assertThat(pass(afterPreface(), frames(0, 11, 0, 20, 20), 29)).containsExactly(29, 58);
    }

    @Test
    void connectionPrefaceIsNotParsedAsAFrame() {
        assertThat(pass(connect(), frames(24, 11, 11), 30)).containsExactly(24, 6, 14, 20);
    }

    @Test
    void otherProtocolsPassUnchanged() {
        byte[] noise = new byte[10_000];
        new SplittableRandom(1).nextBytes(noise);
        pass(connect(), noise, 100);
        assertThat(passed.toByteArray()).isEqualTo(noise);
    }

    private static EmbeddedChannel connect() {
        return new EmbeddedChannel(FrameAligner.forServer());
    }

    private static EmbeddedChannel afterPreface() {
        EmbeddedChannel channel = connect();
        channel.writeInbound(Unpooled.wrappedBuffer(frames(24)));
        channel.releaseInbound();
        return channel;
    }

    /** Delivers the bytes in two reads, and returns the sizes of the buffers that come out. */
    private List<Integer> pass(EmbeddedChannel channel, byte[] bytes, int firstRead) {
        ByteBuf first = Unpooled.copiedBuffer(bytes, 0, firstRead);
        ByteBuf second = Unpooled.copiedBuffer(bytes, firstRead, bytes.length - firstRead);
        channel.writeInbound(first, second);
        List<Integer> sizes = new ArrayList<>();
        for (ByteBuf next = channel.readInbound(); next != null; next = channel.readInbound()) {
            sizes.add(next.readableBytes());
            passed.writeBytes(ByteBufUtil.getBytes(next));
            next.release();
        }
        assertThat(List.of(first, second)).extracting(ByteBuf::refCnt).containsOnly(0);
        return sizes;
    }

    private static byte[] frames(int prefaceBytes, int... payloadBytes) {
        ByteBuf out = Unpooled.buffer().writeZero(prefaceBytes);
        for (int bytes : payloadBytes) {
            out.writeMedium(bytes).writeZero(6 + bytes);
        }
        return ByteBufUtil.getBytes(out);
    }
}
