package io.flotilla.system.support;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** A loopback TCP proxy that can reset its connections, and refuse new ones while the target is alive. Thread-safe. */
public final class TcpProxy implements AutoCloseable {
    private static final int BACKLOG = 128;
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int CONNECT_MS = 2_000;

    private final int port;
    private volatile int target;
    private final List<Socket> open = new ArrayList<>();
    private @Nullable ServerSocket listener;
    private volatile Filter filter = Filter.NONE;
    private volatile IntPredicate dropped = clientPort -> false;

    /** Sees each chunk before it is forwarded. It may change it, block, or throw to reset the connection. */
    public interface Filter {
        Filter NONE = (toTarget, bytes, length) -> {};

        void apply(boolean toTarget, byte[] bytes, int length) throws IOException;
    }

    public TcpProxy(int port, int target) {
        this.port = port;
        this.target = target;
        accept();
    }

    public void filter(Filter next) {
        filter = next;
    }

    /** Drops what passes on the connections from these ports, in both directions. They do not recover. */
    public void drop(IntPredicate clientPorts) {
        dropped = clientPorts;
    }

    /** Sends new connections to another port, as a changed DNS name does, and resets the open ones. */
    public synchronized void repoint(int nextTarget) {
        target = nextTarget;
        reset();
        accept();
    }

    /** Accepts connections again after {@link #refuse}. */
    public synchronized void accept() {
        if (listener != null) {
            return;
        }
        try {
            ServerSocket bound = new ServerSocket();
            bound.setReuseAddress(true);
            bound.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), BACKLOG);
            listener = bound;
            start("accept", () -> acceptFrom(bound));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Refuses new connections. Open ones are not affected. */
    public synchronized void refuse() {
        if (listener != null) {
            closeQuietly(listener);
            listener = null;
        }
    }

    /** Resets every open connection in both directions. */
    public synchronized void reset() {
        for (Socket socket : open) {
            try {
                socket.setSoLinger(true, 0);
            } catch (IOException e) {
                // Already closed.
            }
            closeQuietly(socket);
        }
        open.clear();
    }

    private void acceptFrom(ServerSocket bound) {
        while (true) {
            try {
                Socket client = bound.accept();
                Socket server = new Socket();
                if (connect(client, server)) {
                    start("to", () -> forward(client, server, true));
                    start("from", () -> forward(server, client, false));
                }
            } catch (IOException e) {
                return; // the listener was closed
            }
        }
    }

    /** Returns false, after resetting the client's connection, if the target is unreachable. */
    private boolean connect(Socket client, Socket server) {
        try {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target), CONNECT_MS);
        } catch (IOException e) {
            resetBoth(client, server);
            return false;
        }
        synchronized (this) {
            if (listener == null) { // accepted just before refuse(), so a reset() may have missed it
                resetBoth(client, server);
                return false;
            }
            open.add(client);
            open.add(server);
        }
        return true;
    }

    private void forward(Socket from, Socket to, boolean toTarget) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream()) {
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                filter.apply(toTarget, buffer, read);
                if (!dropped.test((toTarget ? from : to).getPort())) {
                    out.write(buffer, 0, read);
                }
            }
        } catch (IOException e) {
            resetBoth(from, to);
        }
        synchronized (this) {
            open.remove(from);
            open.remove(to);
        }
        closeQuietly(from);
        closeQuietly(to);
    }

    private static void resetBoth(Socket one, Socket other) {
        for (Socket socket : List.of(one, other)) {
            try {
                socket.setSoLinger(true, 0);
            } catch (IOException e) {
                // Already closed.
            }
            closeQuietly(socket);
        }
    }

    private static void closeQuietly(AutoCloseable closed) {
        try {
            closed.close();
        } catch (Exception e) {
            // The socket is being discarded.
        }
    }

    private void start(String what, Runnable work) {
        Thread thread = new Thread(work, "proxy-" + port + "-" + what);
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() {
        refuse();
        reset();
    }
}
