package io.flotilla.server.network;

import io.flotilla.broker.request.network.PeerTransport;
import io.flotilla.broker.storage.disk.DescriptorLimit;
import io.flotilla.model.image.BrokerRegistration;
import io.flotilla.quorum.raft.network.PeerConnections;
import io.flotilla.server.config.FileDescriptors;
import io.flotilla.server.runtime.AcceptFailureHandler;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection limits and event loops of the internal listener. Closed by the node last, since any thread may still
 * respond to a call.
 */
public final class InternalNetwork extends ChannelInboundHandlerAdapter implements ServerInterceptor, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(InternalNetwork.class);

    private static final int CONNECTIONS_FLOOR = 128;
    private static final int CONNECTIONS_CEILING = 8_192;

    private final PeerConnections connections = new PeerConnections(
            BrokerRegistration.INTERNAL_LISTENER,
            Math.max(CONNECTIONS_FLOOR, Math.min(CONNECTIONS_CEILING, DescriptorLimit.current() / 8)),
            LOG::warn);
    private final EventLoopGroup loops = new OnDemandEventLoops(
            "internal-network",
            FileDescriptors.ofProcess().inboundLoops(),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    private volatile @Nullable Channel socket;
    private volatile @Nullable PeerTransport replication;

    /** @param replication null on a node that is not a broker */
    public NettyServerBuilder configure(NettyServerBuilder builder, @Nullable PeerTransport replication) {
        if (replication != null) {
            this.replication = replication;
            builder.intercept(replication);
        }
        return builder.bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .channelFactory(this::openSocket)
                .handshakeTimeout(PeerConnections.HANDSHAKE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTime(PeerConnections.KEEPALIVE_TIME.toMillis(), TimeUnit.MILLISECONDS)
                .intercept(this);
    }

    private ServerChannel openSocket() {
        ServerChannel opened = Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
        // Accepts one connection at a time; a batch could exceed the limit before this handler sees the first.
        opened.config()
                .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
                .maxMessagesPerRead(1);
        opened.pipeline().addLast(this, new AcceptFailureHandler());
        socket = opened;
        return opened;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel connection = (Channel) accepted;
        SocketAddress remote = connection.remoteAddress();
        // Bypasses gRPC's graceful close, which would wait for the peer.
        Runnable close = () -> connection.unsafe().close(connection.voidPromise());
        connections.onAccepted(remote, () -> connection.eventLoop().execute(close));
        context.channel().config().setAutoRead(connections.hasRoom());
        connection.closeFuture().addListener(closed -> {
            connections.onClosed(remote);
            resumeAccepting();
        });
        PeerTransport transport = replication;
        if (transport != null) {
            transport.onAccepted(connection);
        }
        context.fireChannelRead(connection);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if (remote != null && connections.onCall(remote)) {
            resumeAccepting();
        }
        return next.startCall(call, headers);
    }

    private void resumeAccepting() {
        Channel listening = socket;
        if (listening != null && listening.isOpen()) {
            listening.eventLoop().execute(() -> listening.config().setAutoRead(connections.hasRoom()));
        }
    }

    @Override
    public void close() {
        var unused = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
