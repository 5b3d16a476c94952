package io.flotilla.server.runtime;

import io.flotilla.broker.storage.disk.DescriptorLimit;
import io.flotilla.model.disk.DescriptorExhaustion;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses a server socket that is out of file descriptors, as Netty does, but logs the limit instead of a stack trace.
 * Runs on the socket's event loop.
 */
public final class AcceptFailureHandler extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(AcceptFailureHandler.class);
    private static final int PAUSE_MS = 1_000;

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ChannelConfig socket = context.channel().config();
        if (!DescriptorExhaustion.caused(cause)) {
            context.fireExceptionCaught(cause);
        } else if (socket.isAutoRead()) {
            LOG.warn(
                    "Cannot accept connections on {}. {}",
                    context.channel().localAddress(),
                    DescriptorLimit.exhausted());
            socket.setAutoRead(false);
            var unused = context.executor().schedule(() -> socket.setAutoRead(true), PAUSE_MS, TimeUnit.MILLISECONDS);
        }
    }
}
