package io.flotilla.server.http;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import io.flotilla.server.runtime.AcceptFailureHandler;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves HTTP on one event loop. If the port is in use, the node runs without it and the bind is retried. Closed by the
 * node, before its threads.
 */
public final class HttpListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);

    private static final int RETRY_SECONDS = 5;
    private static final int CLOSE_SECONDS = 2;

    /** Without a limit the kernel queues megabytes for each client that does not read. */
    private static final int SEND_BUFFER_BYTES = 256 << 10;

    private final Endpoint endpoint;
    private final Supplier<Router> routes;
    private final HttpSecurity security;
    private final HttpLimits limits;
    private final Clock clock;
    private final ScheduledExecutorService opening;
    private final ApiConnections apiConnections;

    /** Oldest first. Event loop only. */
    private final Set<HttpConnection> connections = new LinkedHashSet<>();

    private @Nullable EventLoopGroup loop;
    private boolean warned;
    private boolean closed;

    /** Returns immediately: {@code opening} builds the routes, loads Netty and binds while the node starts. */
    public static HttpListener open(
            Endpoint endpoint,
            Supplier<Router> routes,
            HttpSecurity security,
            HttpLimits limits,
            Clock clock,
            ScheduledExecutorService opening) {
        HttpListener listener = new HttpListener(endpoint, routes, security, limits, clock, opening);
        opening.execute(listener::bind);
        return listener;
    }

    private HttpListener(
            Endpoint endpoint,
            Supplier<Router> routes,
            HttpSecurity security,
            HttpLimits limits,
            Clock clock,
            ScheduledExecutorService opening) {
        this.endpoint = endpoint;
        this.routes = routes;
        this.security = security;
        this.limits = limits;
        this.clock = clock;
        this.opening = opening;
        this.apiConnections = new ApiConnections(limits.apiConnectionsMax());
    }

    private synchronized void bind() {
        if (closed) {
            return;
        }
        InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
        if (address.isUnresolved()) {
            retry("unknown host");
            return;
        }
        if (loop == null) {
            loop = new MultiThreadIoEventLoopGroup(
                    1, new DefaultThreadFactory("http-network", true), NioIoHandler.newFactory());
        }
        Router router = routes.get();
        ChannelFuture bound = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .handler(new AcceptFailureHandler())
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accept(channel, router);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (bound.isSuccess()) {
            LOG.info(
                    "HTTP listener on {}: {}{}",
                    endpoint,
                    router.summary(),
                    limits.apiConnectionsMax() > 0 && router.hasPages() ? ", /v1" : "");
        } else {
            retry(bound.cause().getMessage());
        }
    }

    private void accept(SocketChannel channel, Router router) {
        if (connections.size() >= HttpLimits.RESERVED_CONNECTIONS + limits.apiConnectionsMax()) {
            makeRoom();
        }
        security.tls().accept(channel);
        RequestDecoder decoder = new RequestDecoder();
        HttpConnection connection =
                new HttpConnection(channel, decoder, router, limits, apiConnections, clock, security.clients());
        connections.add(connection);
        channel.closeFuture().addListener(future -> connections.remove(connection));
        channel.pipeline().addLast(decoder, new HttpResponseEncoder(), connection);
    }

    /**
     * Closes the oldest connection that has not used the API, preferring one without a request. Refusing the new
     * connection would let idle ones lock out health checks.
     */
    private void makeRoom() {
        HttpConnection oldest = connections.stream()
                .filter(connection -> !connection.usesApi())
                .min(Comparator.comparing(HttpConnection::hasRequest))
                .orElseThrow();
        connections.remove(oldest);
        oldest.close();
    }

    private void retry(@Nullable String reason) {
        if (!warned) {
            warned = true;
            boolean hasPages = routes.get().hasPages();
            LOG.warn(
                    "the HTTP listener cannot bind {}: {}; this node is running without {}, and retries every {} s."
                            + " Stop the process that uses the port (ss -ltnp 'sport = :{}'), or change {}",
                    endpoint,
                    reason,
                    hasPages ? "metrics and health checks" : "the schema registry's own port",
                    RETRY_SECONDS,
                    endpoint.port(),
                    hasPages ? "http.listener" : "schema.registry.listener");
        }
        var unused = opening.schedule(this::bind, RETRY_SECONDS, TimeUnit.SECONDS);
    }

    /** Closes all connections, which cancels their requests. */
    @Override
    public synchronized void close() {
        closed = true;
        if (loop != null) {
            loop.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS)
                    .awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
        }
    }
}
