package io.flotilla.server.security;

import io.flotilla.client.internal.rpc.LargeFrames;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.util.AsciiString;

/**
 * Connects to another node without TLS, and installs {@link LargeFrames} so that a fetch response fits one HTTP/2
 * frame. Uses gRPC's internal API, because a channel factory would need its own event loops. Closed by its channel.
 */
final class PlaintextPeerNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext = InternalProtocolNegotiators.plaintext();

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                LargeFrames.install(channel);
                channel.pipeline().addAfter(channel.pipeline().context(this).name(), null, plaintext.newHandler(grpc));
            }
        };
    }

    @Override
    public AsciiString scheme() {
        return plaintext.scheme();
    }

    @Override
    public void close() {
        plaintext.close();
    }
}
