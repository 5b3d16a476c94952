package io.flotilla.quorum.raft.network;

import java.net.SocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.MaxMessagesRecvByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection limits and event loops of the Raft listener, as for the internal listener but on Ratis's own copies of
 * gRPC and Netty. The loops shut down with the server socket; with Ratis's own loops, closing would block for two
 * seconds.
 */
public final class RaftListenerWiring extends ChannelInboundHandlerAdapter implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(RaftListenerWiring.class);

    /** A voter opens two connections to each other voter. */
    private static final int CONNECTIONS_MAX = 128;

    private static final int THREADS = 2;

    private final PeerConnections connections = new PeerConnections("Raft", CONNECTIONS_MAX, LOG::warn);
    private final Map<SocketAddress, Runnable> closers = new ConcurrentHashMap<>();
    private final String self;
    private final EventLoopGroup loops;
    private volatile String loggedRecipient = "";
    private volatile @Nullable Channel socket;

    private RaftListenerWiring(int nodeId) {
        this.self = Integer.toString(nodeId);
        var threads = new DefaultThreadFactory("raft-network", true);
        this.loops = Epoll.isAvailable()
                ? new EpollEventLoopGroup(THREADS, threads)
                : new NioEventLoopGroup(THREADS, threads);
    }

    /** Adds the limits to whatever the parameters already customize. */
    public static Parameters addTo(Parameters parameters, int nodeId, RaftTraffic traffic) {
        GrpcServices.Customizer earlier = Objects.requireNonNullElse(
                GrpcConfigKeys.Server.servicesCustomizer(parameters), GrpcServices.Customizer.getDefaultInstance());
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (builder, services) -> new RaftListenerWiring(nodeId)
                        .configure(earlier.customize(builder, services).intercept(traffic)));
        return parameters;
    }

    private NettyServerBuilder configure(NettyServerBuilder builder) {
        return builder.bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .channelFactory(this::openSocket)
                .handshakeTimeout(PeerConnections.HANDSHAKE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTime(PeerConnections.KEEPALIVE_TIME.toMillis(), TimeUnit.MILLISECONDS)
                .intercept(this);
    }

    private ServerChannel openSocket() {
        ServerChannel opened = Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
        // One accept per read; otherwise Netty accepts several connections before this handler can apply the limit.
        opened.config()
                .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
                .maxMessagesPerRead(1);
        opened.pipeline().addLast(this);
        var unusedSocket = opened.closeFuture().addListener(closed -> {
            var unused = loops.shutdownGracefully(); // its quiet period lets gRPC end the calls
        });
        socket = opened;
        return opened;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel connection = (Channel) accepted;
        SocketAddress remote = connection.remoteAddress();
        // Bypasses gRPC's graceful close, which would wait for the peer.
        Runnable close = () -> connection.unsafe().close(connection.voidPromise());
        Runnable closer = () -> connection.eventLoop().execute(close);
        closers.put(remote, closer);
        connections.onAccepted(remote, closer);
        context.channel().config().setAutoRead(connections.hasRoom());
        var unused = connection.closeFuture().addListener(closed -> {
            closers.remove(remote, closer);
            connections.onClosed(remote);
            resumeAccepting();
        });
        context.fireChannelRead(connection);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if (remote != null && connections.onCall(remote)) {
            resumeAccepting();
        }
        return new RecipientCheck<>(next.startCall(call, headers), self, recipient -> disconnect(remote, recipient));
    }

    /** After a mere error, the sender would keep the connection instead of resolving the voter's name again. */
    private void disconnect(@Nullable SocketAddress remote, String recipient) {
        if (!recipient.equals(loggedRecipient)) {
            loggedRecipient = recipient;
            LOG.warn("Disconnecting {}, which expects voter {} at the address of node {}", remote, recipient, self);
        }
        Optional.ofNullable(remote).map(closers::get).ifPresent(Runnable::run);
    }

    private void resumeAccepting() {
        Channel listening = socket;
        if (listening != null && listening.isOpen()) {
            listening.eventLoop().execute(() -> listening.config().setAutoRead(connections.hasRoom()));
        }
    }
}
