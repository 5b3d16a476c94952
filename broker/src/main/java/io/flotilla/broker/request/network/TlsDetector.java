package io.flotilla.broker.request.network;

import com.google.common.base.Throwables;
import io.flotilla.broker.request.security.AuditLog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;

/**
 * Starts TLS on a connection whose first byte begins a handshake. Other connections stay in plaintext, so that their
 * requests can be refused in their own protocol. One per connection, first in its pipeline.
 */
public final class TlsDetector extends ChannelInboundHandlerAdapter {
    private static final byte HANDSHAKE = 0x16;

    private final SslContext tls;
    private final AuditLog audit;

    public TlsDetector(SslContext tls, AuditLog audit) {
        this.tls = tls;
        this.audit = audit;
    }

    static boolean beginsHandshake(ByteBuf read) {
        return read.getByte(read.readerIndex()) == HANDSHAKE;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (!read.isReadable()) {
            context.fireChannelRead(read);
            return;
        }
        if (beginsHandshake(read)) {
            SslHandler handler = tls.newHandler(context.alloc());
            String host = ClientSecurity.host(context.channel());
            handler.handshakeFuture().addListener(handshake -> {
                if (handshake.cause() instanceof SSLException failure) {
                    Throwable reason = Throwables.getCausalChain(failure).stream()
                            .filter(CertificateException.class::isInstance)
                            .findFirst()
                            .orElse(failure);
                    audit.authenticationFailed(host, "the TLS handshake failed: " + reason.getMessage());
                }
            });
            context.pipeline().addAfter(context.name(), null, handler);
        }
        context.fireChannelRead(read);
        context.pipeline().remove(this);
    }
}
