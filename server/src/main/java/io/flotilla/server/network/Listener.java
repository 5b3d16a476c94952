package io.flotilla.server.network;

import io.flotilla.model.id.Endpoint;
import io.flotilla.server.runtime.StartupException;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A gRPC server on one endpoint. Closed by the node. */
public final class Listener implements AutoCloseable {
    private static final int CALLS_END_MS = 300;
    private static final int END_SECONDS_MAX = 5;

    private final Server server;
    private final Runnable disconnect;

    private Listener(Server server, Runnable disconnect) {
        this.server = server;
        this.disconnect = disconnect;
    }

    /**
     * Binds and serves; throws StartupException when the endpoint cannot be bound.
     *
     * @param disconnect runs at shutdown, before the remaining calls are cancelled
     */
    public static Listener open(
            String name, Endpoint endpoint, UnaryOperator<NettyServerBuilder> configure, Runnable disconnect)
            throws StartupException {
        InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
        if (address.isUnresolved()) {
            throw new StartupException(
                    "the " + name + " listener cannot bind " + endpoint + ": unknown host; change listeners");
        }
        NettyServerBuilder builder = NettyServerBuilder.forAddress(address);
        try {
            return new Listener(configure.apply(builder).build().start(), disconnect);
        } catch (IOException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new StartupException(
                    "the " + name + " listener cannot bind " + endpoint + ": " + cause.getMessage()
                            + "; stop the process that uses the port (ss -ltnp 'sport = :" + endpoint.port()
                            + "'), or change listeners",
                    e);
        }
    }

    /** Rejects new calls, waits briefly for calls in flight, then cancels them. */
    @Override
    public void close() {
        server.shutdown();
        try {
            if (!server.awaitTermination(CALLS_END_MS, TimeUnit.MILLISECONDS)) {
                disconnect.run();
                server.shutdownNow();
                server.awaitTermination(END_SECONDS_MAX, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            server.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
