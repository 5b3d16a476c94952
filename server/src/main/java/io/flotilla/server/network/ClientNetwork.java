package io.flotilla.server.network;

import io.flotilla.broker.request.api.metadata.WatchManager;
import io.flotilla.broker.request.network.ClientTransport;
import io.flotilla.broker.request.network.ConnectionQuotas;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.rpc.ListenerOptions;
import io.flotilla.broker.request.rpc.SecurityInterceptor;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.client.internal.rpc.FrameAligner;
import io.flotilla.kafka.api.KafkaSessions;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.rpc.CodecPreloader;
import io.flotilla.kafka.rpc.KafkaAcceptor;
import io.flotilla.kafka.rpc.ResponseBuffers;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.time.Clock;
import io.flotilla.server.config.NetworkConfig;
import io.flotilla.server.jmx.NetworkLoad;
import io.flotilla.server.metrics.MetricGroup;
import io.flotilla.server.metrics.NetworkMetrics;
import io.flotilla.server.runtime.AcceptFailureHandler;
import io.flotilla.server.runtime.StartupException;
import io.flotilla.server.security.NodeSecurity;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limits and event loops that the client listeners share. The event loops are not shared with the internal
 * listener, so that a flood of clients does not delay heartbeats and replication. Closed by the broker, after the
 * listeners.
 */
public final class ClientNetwork implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientNetwork.class);
    private static final long STALL_CHECK_MS = 250;
    private static final long STREAM_CHECK_SECONDS = 5;
    private static final long BUFFER_IDLE_SECONDS = 10;
    private static final long HANDSHAKE_SECONDS = 30;
    private static final int EXCESS_CONNECTIONS_MAX = 64;

    /** Keepalive pings detect and close the connections of hosts that have disappeared. */
    private static final long KEEPALIVE_MINUTES = 5;

    /** TCP_NOTSENT_LOWAT. Otherwise slow readers fill the kernel's TCP memory, which throttles all sockets. */
    private static final long SOCKET_UNSENT_BYTES_MAX = 256 << 10;

    /** Longer than a slow follower can delay an acknowledgement with the default replica.lag.time.max.ms. */
    private static final long DRAIN_MS_MAX = 5_000;

    private final NetworkConfig config;
    private final NodeSecurity security;
    private final ClientTransport transport;
    private final ResponseBuffers responseBuffers;
    private final ConnectionQuotas connections;
    private final EventLoopGroup acceptor =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("client-acceptor", true), ioHandlers());
    private final EventLoopGroup workers;
    private final NetworkLoad load;

    private final List<KafkaAcceptor> kafkaAcceptors = new CopyOnWriteArrayList<>();

    public ClientNetwork(
            NetworkConfig config,
            int threads,
            MemoryBudget budget,
            LogReaders readers,
            Executor codecs,
            Clock clock,
            NodeSecurity security) {
        this.security = security;
        this.config = config;
        this.load = new NetworkLoad(clock, threads);
        this.workers = new OnDemandEventLoops("client-network", threads, load.measure(ioHandlers()));
        this.transport = new ClientTransport(budget, ListenerOptions.MESSAGE_BYTES_MAX, readers, codecs, clock);
        this.responseBuffers = new ResponseBuffers(budget.growthBytesMax());
        this.connections =
                new ConnectionQuotas(limits(key -> Optional.empty()), EXCESS_CONNECTIONS_MAX, security.quotas(), clock);
        var unused = acceptor.scheduleWithFixedDelay(
                budget::evictStalled, STALL_CHECK_MS, STALL_CHECK_MS, TimeUnit.MILLISECONDS);
        unused = acceptor.scheduleWithFixedDelay(
                transport::resetStalledStreams, STREAM_CHECK_SECONDS, STREAM_CHECK_SECONDS, TimeUnit.SECONDS);
        unused = acceptor.scheduleWithFixedDelay(
                () -> responseBuffers.trim(budget.spareBytes()), STALL_CHECK_MS, STALL_CHECK_MS, TimeUnit.MILLISECONDS);
        unused = acceptor.scheduleWithFixedDelay(
                responseBuffers::freeUnused, BUFFER_IDLE_SECONDS, BUFFER_IDLE_SECONDS, TimeUnit.SECONDS);
    }

    /** Applies the dynamic connection limits. Blocks to resolve host names. */
    public void limitConnections(Function<BrokerConfigKey, Optional<String>> dynamic) {
        ConnectionQuotas.Limits limits = limits(dynamic);
        try {
            acceptor.execute(() -> connections.configure(limits));
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped new connection limits: the listeners have stopped");
        }
    }

    private ConnectionQuotas.Limits limits(Function<BrokerConfigKey, Optional<String>> dynamic) {
        Map<InetAddress, Integer> overrides = new HashMap<>();
        String hosts =
                dynamic.apply(BrokerConfigKey.MAX_CONNECTIONS_PER_IP_OVERRIDES).orElse(config.connectionsByHost());
        BrokerConfigKey.countsByHost(hosts).forEach((host, count) -> {
            try {
                List.of(InetAddress.getAllByName(host)).forEach(address -> overrides.put(address, count));
            } catch (UnknownHostException e) {
                LOG.warn("Ignoring {} in max.connections.per.ip.overrides: the name does not resolve", host);
            }
        });
        return new ConnectionQuotas.Limits(
                dynamic.apply(BrokerConfigKey.MAX_CONNECTIONS)
                        .map(value -> capped(Integer.parseInt(value)))
                        .orElseGet(config::effectiveConnectionsMax),
                dynamic.apply(BrokerConfigKey.MAX_CONNECTIONS_PER_IP)
                        .map(Integer::valueOf)
                        .orElse(config.connectionsPerIpMax()),
                overrides);
    }

    /** A dynamic limit may be set for all brokers, whatever their size, so only server.properties can overcommit. */
    private int capped(int connectionsMax) {
        int cap = Math.max(config.connectionsMax(), config.fittingConnections());
        if (connectionsMax > cap) {
            LOG.warn(
                    "The dynamic max.connections={} is capped at {}; raise ulimit -n and FLOTILLA_HEAP, or set it in"
                            + " server.properties",
                    connectionsMax,
                    cap);
        }
        return Math.min(connectionsMax, cap);
    }

    /** Rejects a memory budget that is too large for this JVM. */
    public static void checkFits(NetworkConfig config) throws StartupException {
        long max = NetworkConfig.jvmMemoryBytes() / 2;
        if (config.memoryBytes() > max) {
            throw new StartupException("network.memory.max.bytes=" + config.memoryBytes() + " exceeds " + max
                    + ", half of the JVM's heap or direct memory; lower it, or raise FLOTILLA_HEAP");
        }
    }

    private static IoHandlerFactory ioHandlers() {
        return Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    }

    public NettyServerBuilder configure(
            NettyServerBuilder builder,
            List<ServerServiceDefinition> services,
            KafkaContext kafka,
            KafkaSessions sessions) {
        KafkaAcceptor kafkaClients =
                new KafkaAcceptor(kafka, sessions, responseBuffers, config.idleMs(), config.reauthMs());
        kafkaAcceptors.add(kafkaClients);
        kafka.converters().execute(CodecPreloader::run);
        if (Epoll.isAvailable()) {
            builder.withChildOption(EpollChannelOption.TCP_NOTSENT_LOWAT, SOCKET_UNSENT_BYTES_MAX);
        }
        if (config.idleMs() > 0) {
            builder.maxConnectionIdle(config.idleMs(), TimeUnit.MILLISECONDS);
        }
        return transport
                .configure(
                        ListenerOptions.configure(builder, List.of()),
                        services,
                        List.of(new SecurityInterceptor(kafka.security())),
                        channel -> {
                            kafkaClients.accept(channel);
                            channel.pipeline().remove(FrameAligner.class);
                        })
                .bossEventLoopGroup(acceptor)
                .workerEventLoopGroup(workers)
                .channelFactory(() -> serverSocket(kafka.security().listener()))
                .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(KEEPALIVE_MINUTES, TimeUnit.MINUTES);
    }

    private ServerChannel serverSocket(ClientListener listener) {
        ServerChannel socket = Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
        socket.pipeline().addLast(connections, new AcceptFailureHandler(), new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object accepted) {
                security.secureClient(listener, (Channel) accepted);
                ((Channel) accepted).pipeline().addLast(FrameAligner.forServer());
                context.fireChannelRead(accepted);
                load.count(listener.name(), (Channel) accepted);
            }
        });
        return socket;
    }

    /** Runs before the listener closes, because gRPC would close Kafka connections at once. */
    public void drainKafkaConnections() {
        try {
            int open = KafkaAcceptor.drain(kafkaAcceptors, DRAIN_MS_MAX);
            if (open > 0) {
                LOG.warn("Closing {} Kafka connections that did not drain within {} ms", open, DRAIN_MS_MAX);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    public void disconnectAll() {
        transport.disconnectAll();
    }

    public NetworkLoad load() {
        return load;
    }

    public MetricGroup metrics(WatchManager watch) {
        return new NetworkMetrics(transport, connections, watch);
    }

    @Override
    public void close() {
        var unusedAcceptor = acceptor.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        var unusedWorkers = workers.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        responseBuffers.close();
    }
}
