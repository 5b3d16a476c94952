package io.flotilla.quorum.raft.network;

import io.flotilla.quorum.raft.config.Voter;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Replaces the connections to a voter once it is reachable again. Ratis has no keepalive, so after packet loss it would
 * wait out TCP's retransmission backoff, up to two minutes. Silence alone is no reason to reconnect: on a voter with a
 * hung disk, each new stream would block another thread.
 *
 * <p>It also replaces them when the voter's name resolves to a new address. A follower's idle channel would keep the
 * old one until an election needs it.
 */
public final class PeerReconnects {
    private static final int CONNECT_TIMEOUT_MS = 1_000;

    private final Executor pool;
    private final Predicate<Voter> reachable;
    private final Function<Voter, List<InetAddress>> resolver;
    private final Consumer<Voter> reconnect;
    private final Set<Voter> probing = ConcurrentHashMap.newKeySet();
    private final Set<Voter> unreachable = ConcurrentHashMap.newKeySet();
    private final Map<Integer, List<InetAddress>> addresses = new ConcurrentHashMap<>();

    /** The callbacks may block; they run in the pool. */
    public PeerReconnects(
            Executor pool,
            Predicate<Voter> reachable,
            Function<Voter, List<InetAddress>> resolver,
            Consumer<Voter> reconnect) {
        this.pool = pool;
        this.reachable = reachable;
        this.resolver = resolver;
        this.reconnect = reconnect;
    }

    /** Resolves the voter's name, and probes it if it is silent or was last found unreachable. */
    public void check(Voter voter, boolean silent) {
        if (probing.add(voter)) {
            pool.execute(() -> {
                try {
                    if (hasMoved(voter)) {
                        unreachable.remove(voter);
                        reconnect.accept(voter);
                    } else if ((silent || unreachable.contains(voter)) && !reachable.test(voter)) {
                        unreachable.add(voter);
                    } else if (unreachable.remove(voter)) {
                        reconnect.accept(voter);
                    }
                } finally {
                    probing.remove(voter);
                }
            });
        }
    }

    private boolean hasMoved(Voter voter) {
        List<InetAddress> now = resolver.apply(voter);
        List<InetAddress> before = now.isEmpty() ? null : addresses.put(voter.id(), now);
        return before != null && Collections.disjoint(before, now);
    }

    /** Empty if the name does not resolve. */
    public static List<InetAddress> resolve(Voter voter) {
        try {
            return List.of(InetAddress.getAllByName(voter.host()));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    /** Whether packets reach the voter's Raft port; a refused connection shows that they do. */
    @SuppressWarnings("AddressSelection") // only a hint, so the first address will do
    public static boolean isReachable(Voter voter) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(voter.host(), voter.port()), CONNECT_TIMEOUT_MS);
            return true;
        } catch (IOException e) {
            return e instanceof ConnectException;
        }
    }
}
