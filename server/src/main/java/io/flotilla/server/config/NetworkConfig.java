package io.flotilla.server.config;

import io.flotilla.model.image.BrokerConfigKey;
import io.netty.util.internal.PlatformDependent;
import java.util.List;

/**
 * Limits of the client listener.
 *
 * @param memoryBytes for requests and responses of all clients; 0 to derive it from the JVM's memory
 * @param connectionsMax 0 to derive it from the descriptor limit and the memory
 * @param idleMs a connection without a call for this long is closed; negative for never
 * @param stallMs a client that makes no progress for this long is evicted if memory is short
 * @param reauthMs the longest lifetime of a Kafka client's SASL session; with 0, only token expiry ends one
 */
public record NetworkConfig(
        long memoryBytes,
        int connectionsMax,
        int connectionsPerIpMax,
        String connectionsByHost,
        long idleMs,
        int stallMs,
        long reauthMs) {
    /** Large enough that a request of the maximum size does not block all others. */
    static final long MEMORY_BYTES_MIN = 64L << 20;

    /** A connection with two streams takes up to 20 KB of heap outside the budget, so all take under a third. */
    private static final int HEAP_BYTES_PER_CONNECTION = 64 << 10;

    /** Twice the request memory that the budget guarantees to each connection. */
    private static final int BUDGET_BYTES_PER_CONNECTION = 16 << 10;

    static NetworkConfig of(ServerProperties properties) {
        return new NetworkConfig(
                properties.text(ServerKey.NETWORK_MEMORY_MAX_BYTES).isEmpty()
                        ? 0
                        : properties.longNumber(ServerKey.NETWORK_MEMORY_MAX_BYTES),
                properties.text(ServerKey.MAX_CONNECTIONS).isEmpty() ? 0 : properties.number(ServerKey.MAX_CONNECTIONS),
                properties.number(ServerKey.MAX_CONNECTIONS_PER_IP),
                properties.text(ServerKey.MAX_CONNECTIONS_PER_IP_OVERRIDES),
                properties.longNumber(ServerKey.CONNECTIONS_MAX_IDLE_MS),
                properties.number(ServerKey.CONNECTIONS_MAX_STALL_MS),
                properties.longNumber(ServerKey.CONNECTIONS_MAX_REAUTH_MS));
    }

    static void check(ServerProperties properties, List<String> problems) {
        if (properties.number(ServerKey.MAX_CONNECTIONS_PER_IP) == 0
                && !properties.hasValue(ServerKey.MAX_CONNECTIONS_PER_IP_OVERRIDES)) {
            problems.add(BrokerConfigKey.NO_ADDRESS_ALLOWED);
        }
    }

    public long effectiveMemoryBytes() {
        return memoryBytes > 0 ? memoryBytes : jvmMemoryBytes() / 4;
    }

    public int effectiveConnectionsMax() {
        return connectionsMax > 0 ? connectionsMax : fittingConnections();
    }

    /** How many connections the descriptor limit and the memory allow. */
    public int fittingConnections() {
        return (int) Math.min(
                FileDescriptors.ofProcess().clientConnections(),
                Math.min(
                        effectiveMemoryBytes() / BUDGET_BYTES_PER_CONNECTION,
                        Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_CONNECTION));
    }

    /** The smaller of the heap and the direct memory limit: a request passes through both. */
    public static long jvmMemoryBytes() {
        return Math.min(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
    }
}
