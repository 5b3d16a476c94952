package io.flotilla.broker.request.network;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.Optional;

/** Serves gRPC with or without TLS on one port, while a cluster moves from plaintext. */
public final class OptionalTls implements InternalProtocolNegotiator.ProtocolNegotiator {
    private final InternalProtocolNegotiator.ProtocolNegotiator tls;
    private final InternalProtocolNegotiator.ProtocolNegotiator plaintext =
            InternalProtocolNegotiators.serverPlaintext();

    public OptionalTls(SslContext context) {
        this.tls = InternalProtocolNegotiators.serverTls(context);
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ProtocolSniffer(
                first -> Optional.of((TlsDetector.beginsHandshake(first) ? tls : plaintext).newHandler(grpc)),
                channel -> {});
    }

    @Override
    public AsciiString scheme() {
        return tls.scheme();
    }

    @Override
    public void close() {
        tls.close();
    }
}
