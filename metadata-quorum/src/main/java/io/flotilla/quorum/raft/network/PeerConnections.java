package io.flotilla.quorum.raft.network;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Limits the connections of a listener that serves other nodes. A connection is <em>silent</em> until its first call.
 * At a limit the oldest silent connection is closed, so silent ones cannot lock out a node; if there is none, new
 * connections wait. It uses no Netty type, because Ratis has its own copy of Netty. Thread-safe.
 */
public final class PeerConnections {
    /** Time allowed for the TLS handshake and the HTTP/2 preface. */
    public static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    /** Frees the connections of hosts that disappeared. */
    public static final Duration KEEPALIVE_TIME = Duration.ofMinutes(1);

    private static final int SILENT_MAX = 256;

    private final String listener;
    private final int max;
    private final Consumer<String> warn;

    /** The close action of each silent connection, oldest first. */
    private final Map<SocketAddress, Runnable> silent = new LinkedHashMap<>();

    private int open;

    /** Reset when no connection is silent, so that a flood is logged once. */
    private boolean warned;

    public PeerConnections(String listener, int max, Consumer<String> warn) {
        this.listener = listener;
        this.max = max;
        this.warn = warn;
    }

    /** @param close must only schedule the close; the caller reports its completion with {@link #onClosed} */
    public synchronized void onAccepted(SocketAddress remote, Runnable close) {
        var oldest = silent.entrySet().stream().findFirst();
        silent.put(remote, close);
        open++;
        if (hasRoom()) {
            return;
        }
        oldest.ifPresent(connection -> connection.getValue().run());
        if (!warned) {
            warned = true;
            warn.accept("The " + listener + " listener "
                    + oldest.map(connection -> "is closing connections that made no call, such as that from "
                                    + connection.getKey())
                            .orElse("accepts no connection until one closes")
                    + ": it has " + open + " of at most " + max + " connections, " + silent.size() + " of at most "
                    + SILENT_MAX + " without a call. Let only nodes reach this port");
        }
    }

    /** Returns whether this is the connection's first call. */
    public synchronized boolean onCall(SocketAddress remote) {
        return silent.remove(remote) != null;
    }

    public synchronized void onClosed(SocketAddress remote) {
        silent.remove(remote);
        open--;
        warned &= !silent.isEmpty();
    }

    /** Whether the listener may accept another connection. */
    public synchronized boolean hasRoom() {
        return open < max && silent.size() < SILENT_MAX;
    }
}
