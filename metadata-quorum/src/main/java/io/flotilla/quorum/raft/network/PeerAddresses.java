package io.flotilla.quorum.raft.network;

import java.lang.reflect.Field;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpcWithProxy;
import org.apache.ratis.util.PeerProxyMap;

/**
 * Redirects the connections to a voter that has rejoined at another address. Ratis 3.3.0 keeps the first address that
 * it sees for an id, which after a restart is that of controller.quorum.voters, and has no API to change it.
 * Thread-safe.
 */
public final class PeerAddresses {
    private final PeerProxyMap<?> proxies;

    public PeerAddresses(RaftServer server) {
        this.proxies = ((RaftServerRpcWithProxy<?, ?>) server.getServerRpc()).getProxies();
    }

    /** @param closer closes the connections to the previous address, which blocks */
    public void update(RaftPeer peer, Executor closer) {
        try {
            Map<?, ?> entries = (Map<?, ?>) read(proxies, "peers");
            Object entry = entries.get(peer.getId());
            if (entry == null || ((RaftPeer) read(entry, "peer")).getAddress().equals(peer.getAddress())) {
                return;
            }
            synchronized (read(proxies, "resetLock")) { // a concurrent reset replaces the entry with a copy
                field(entry, "peer").set(entries.get(peer.getId()), peer);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis stores its peers differently", e);
        }
        closer.execute(() -> proxies.resetProxy(peer.getId()));
    }

    private static Object read(Object owner, String name) throws ReflectiveOperationException {
        return Objects.requireNonNull(field(owner, name).get(owner), name);
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
