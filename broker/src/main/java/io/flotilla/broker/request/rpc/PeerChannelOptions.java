package io.flotilla.broker.request.rpc;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import java.util.concurrent.TimeUnit;

/** Options for channels to other brokers' internal listeners. */
public final class PeerChannelOptions {
    private static final int KEEPALIVE_SECONDS = 10;
    private static final int KEEPALIVE_TIMEOUT_SECONDS = 5;

    /** A restarted peer's former address may drop packets, and its name is resolved again only after a failure. */
    private static final int CONNECT_TIMEOUT_MS = 2_000;

    private PeerChannelOptions() {}

    /**
     * Adds the data path's settings. Callbacks run on the event loops; give replica channels loops of their own, so
     * that they do not wait for clients.
     */
    public static NettyChannelBuilder configure(NettyChannelBuilder builder) {
        return builder.directExecutor()
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .flowControlWindow(ListenerOptions.WINDOW_BYTES)
                .maxInboundMessageSize(ListenerOptions.PEER_MESSAGE_BYTES_MAX)
                .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .disableRetry();
    }
}
