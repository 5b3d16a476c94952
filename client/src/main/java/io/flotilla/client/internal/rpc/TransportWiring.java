package io.flotilla.client.internal.rpc;

import io.flotilla.client.internal.fetch.FetchTransport;
import io.flotilla.model.id.Endpoint;
import io.flotilla.model.wire.ClientIdHeader;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** One client's Netty event loop and the channels on it. Closed by the client that creates it. */
public final class TransportWiring implements AutoCloseable {
    private static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;
    private static final int CONNECT_TIMEOUT_MS = 2_000;
    private static final int KEEPALIVE_TIME_S = 10;
    private static final int KEEPALIVE_TIMEOUT_S = 5;

    private final EventLoopGroup events;
    private final String clientId;
    private final Optional<SecureChannels> security;
    private final ChannelPool channels = new ChannelPool(this::connect);

    /**
     * Starts the event loop.
     *
     * @param clientId sent with every call; empty for none
     */
    @SuppressWarnings("deprecation") // the application may have Netty 4.1, which lacks the groups that replace these
    public TransportWiring(String clientId, Optional<SecureChannels.Settings> tls) {
        this.security = tls.map(SecureChannels::new);
        var threads = new DefaultThreadFactory("flotilla-client-io", true);
        this.clientId = clientId;
        // For a conditional expression, javac would name the common superclass, which Netty 4.1 lacks.
        if (Epoll.isAvailable()) {
            this.events = new EpollEventLoopGroup(1, threads);
        } else {
            this.events = new NioEventLoopGroup(1, threads);
        }
    }

    public ChannelPool channels() {
        return channels;
    }

    /** The one thread of all channels. Tasks are dropped after {@link #close}, which has ended every call. */
    public Executor eventLoop() {
        return task -> {
            try {
                events.execute(task);
            } catch (RejectedExecutionException closed) {
                // close() timed out waiting for the client's loop, which is still submitting tasks.
            }
        };
    }

    private ManagedChannel connect(Endpoint broker) {
        NettyChannelBuilder builder = to(broker)
                .directExecutor()
                .eventLoopGroup(events)
                .channelFactory(TransportWiring::socket, InetSocketAddress.class)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(FetchTransport.MESSAGE_BYTES_MAX)
                .keepAliveTime(KEEPALIVE_TIME_S, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEPALIVE_TIMEOUT_S, TimeUnit.SECONDS)
                .disableRetry();
        security.ifPresentOrElse(tls -> tls.configure(builder), builder::usePlaintext);
        if (!clientId.isEmpty()) {
            var headers = new Metadata();
            ClientIdHeader.write(headers, clientId);
            builder.userAgent(ClientIdHeader.asText(clientId))
                    .intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
        }
        return builder.build();
    }

    private static Channel socket() {
        Channel socket = Epoll.isAvailable() ? new EpollSocketChannel() : new NioSocketChannel();
        LargeFrames.install(socket);
        return socket;
    }

    /** A host name is resolved again for each connection; an IP address needs no resolver. */
    private static NettyChannelBuilder to(Endpoint broker) {
        boolean address = NetUtil.isValidIpV4Address(broker.host()) || NetUtil.isValidIpV6Address(broker.host());
        return address
                ? NettyChannelBuilder.forAddress(new InetSocketAddress(broker.host(), broker.port()))
                : NettyChannelBuilder.forTarget(JvmNameResolverProvider.target(broker));
    }

    @Override
    public void close() {
        channels.close();
        events.shutdownGracefully(0, CONNECT_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
}
