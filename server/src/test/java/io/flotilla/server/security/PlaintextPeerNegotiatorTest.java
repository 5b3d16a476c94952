package io.flotilla.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class PlaintextPeerNegotiatorTest {
    private static final int PREFACE_BYTES = 24;
    private static final int TIMEOUT_MS = 30_000;
    private static final byte[] EMPTY_SETTINGS = {0, 0, 0, Http2FrameTypes.SETTINGS, 0, 0, 0, 0, 0};

    @Test
    void peerMaySendAWholeReplicaResponseInOneFrame() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(TIMEOUT_MS);
            NettyChannelBuilder builder = NettyChannelBuilder.forAddress(listener.getLocalSocketAddress());
            InternalNettyChannelBuilder.setProtocolNegotiatorFactory(builder, PlaintextPeerNegotiator::new);
            ManagedChannel channel = builder.build();
            channel.getState(/* requestConnection= */ true);
            try (Socket peer = listener.accept()) {
                peer.setSoTimeout(TIMEOUT_MS);
                DataInputStream in = new DataInputStream(peer.getInputStream());
                in.skipNBytes(PREFACE_BYTES);
                peer.getOutputStream().write(EMPTY_SETTINGS);

                assertThat(readMaxFrameSize(in)).isGreaterThan(1 << 20);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static int readMaxFrameSize(DataInputStream in) throws IOException {
        while (true) {
            int lengthAndType = in.readInt();
            in.skipNBytes(Http2CodecUtil.FRAME_HEADER_LENGTH - Integer.BYTES);
            ByteBuffer payload = ByteBuffer.wrap(in.readNBytes(lengthAndType >>> Byte.SIZE));
            while ((byte) lengthAndType == Http2FrameTypes.SETTINGS && payload.hasRemaining()) {
                char setting = payload.getChar();
                int value = payload.getInt();
                if (setting == Http2CodecUtil.SETTINGS_MAX_FRAME_SIZE) {
                    return value;
                }
            }
        }
    }
}
