package io.flotilla.quorum.raft.network;

import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.ProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS between voters.
 *
 * @param trust must accept only the certificates of nodes
 * @param cipherSuites empty for the defaults. BoringSSL cannot restrict those of TLS 1.3, so a list selects the JDK
 * @param dialsTls whether this voter connects with TLS
 * @param acceptsPlaintext whether it also accepts connections without TLS
 */
public record RaftTls(
        KeyManager keys, TrustManager trust, List<String> cipherSuites, boolean dialsTls, boolean acceptsPlaintext) {
    /** Short, because a resumed TLS session skips the certificate checks. */
    private static final int SESSION_SECONDS = 60;

    public Parameters parameters() throws SSLException {
        var parameters = new Parameters();
        SslProvider provider = cipherSuites.isEmpty() ? SslContext.defaultServerProvider() : SslProvider.JDK;
        if (dialsTls) {
            // By default Ratis insists on OpenSSL, which does not load from a noexec temporary directory.
            GrpcConfigKeys.TLS.setConf(
                    parameters,
                    GrpcTlsConfig.newBuilder()
                            .setKeyManager(keys)
                            .setTrustManager(trust)
                            .setMutualTls(true)
                            .setSslProvider(provider)
                            .setCipherSuites(cipherSuites.isEmpty() ? null : cipherSuites)
                            .build());
        }
        SslContextBuilder server = GrpcSslContexts.configure(SslContextBuilder.forServer(keys), provider);
        SslContext context = (cipherSuites.isEmpty() ? server : server.ciphers(cipherSuites))
                .trustManager(trust)
                .clientAuth(ClientAuth.REQUIRE)
                .sessionTimeout(SESSION_SECONDS)
                .build();
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, services) -> (acceptsPlaintext
                                ? builder.protocolNegotiator(
                                        new OptionalTls(InternalProtocolNegotiators.serverTls(context)))
                                : builder.sslContext(context))
                        .intercept(new VotersOnly()));
        return parameters;
    }

    /** Ratis also serves its client and admin APIs on this port, and voters use neither. */
    private static final class VotersOnly implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            if (RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(
                    call.getMethodDescriptor().getServiceName())) {
                return next.startCall(call, headers);
            }
            call.close(Status.PERMISSION_DENIED.withDescription("the Raft port serves only voters"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
    }

    /** Chooses TLS or plaintext by a connection's first byte. Ratis's shaded gRPC cannot use the broker's classes. */
    private record OptionalTls(ProtocolNegotiator tls) implements ProtocolNegotiator {
        private static final byte TLS_HANDSHAKE = 0x16;

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            return new ChannelInboundHandlerAdapter() {
                private @Nullable Object negotiation;

                @Override
                public void userEventTriggered(ChannelHandlerContext context, Object event) {
                    if (event instanceof ProtocolNegotiationEvent) {
                        negotiation = event;
                    }
                }

                @Override
                public void channelRead(ChannelHandlerContext context, Object message) {
                    ByteBuf read = (ByteBuf) message;
                    ProtocolNegotiator chosen = read.getByte(read.readerIndex()) == TLS_HANDSHAKE
                            ? tls
                            : InternalProtocolNegotiators.serverPlaintext();
                    context.pipeline().addAfter(context.name(), null, chosen.newHandler(grpc));
                    context.fireUserEventTriggered(negotiation).fireChannelRead(read);
                    context.pipeline().remove(this);
                }
            };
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
}
