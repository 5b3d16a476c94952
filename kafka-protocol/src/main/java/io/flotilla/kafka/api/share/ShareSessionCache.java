package io.flotilla.kafka.api.share;

import io.flotilla.broker.request.network.CallMemory;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A broker's share sessions. As in Kafka, a member can use its session on any connection, and the session ends with the
 * connection that last opened it. The limits of that connection bound its sessions and their memory. Thread-safe.
 */
public final class ShareSessionCache {
    /** Kafka's clients use one. */
    static final int SESSIONS_PER_CONNECTION_MAX = 16;

    private final Map<Key, Entry> sessions = new ConcurrentHashMap<>();

    /** Includes the principal, because member ids are not secret. */
    record Key(String principal, String group, String member) {}

    private record Entry(ShareSession session, Connection openedOn) {}

    /** The sessions that one connection has opened. Guarded by the cache. */
    static final class Connection {
        private final Set<Key> keys = new HashSet<>();
        private final CallMemory memory;

        Connection(CallMemory memory) {
            this.memory = memory;
        }
    }

    /** Creates or resets the session, and moves it to this connection. Null if the connection has too many. */
    synchronized @Nullable ShareSession open(Key key, Connection connection, Supplier<ShareSession> factory) {
        if (connection.keys.size() >= SESSIONS_PER_CONNECTION_MAX && !connection.keys.contains(key)) {
            return null;
        }
        ShareSession old = remove(key);
        ShareSession session = old == null ? factory.get() : old;
        session.reset(connection.memory);
        sessions.put(key, new Entry(session, connection));
        connection.keys.add(key);
        return session;
    }

    @Nullable
    ShareSession find(Key key) {
        Entry entry = sessions.get(key);
        return entry == null ? null : entry.session;
    }

    /** Closes the session, if it still exists. */
    synchronized void close(Key key) {
        ShareSession session = remove(key);
        if (session != null) {
            session.close();
        }
    }

    synchronized void closeAll(Connection connection) {
        List.copyOf(connection.keys).forEach(this::close);
    }

    private @Nullable ShareSession remove(Key key) {
        Entry entry = sessions.remove(key);
        if (entry == null) {
            return null;
        }
        entry.openedOn.keys.remove(key);
        return entry.session;
    }
}
