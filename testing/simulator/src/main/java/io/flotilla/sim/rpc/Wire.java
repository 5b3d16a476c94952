package io.flotilla.sim.rpc;

import io.flotilla.model.id.Endpoint;
import io.flotilla.proto.internal.v1.ReplicationServiceGrpc;
import io.flotilla.sim.net.Links;
import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import io.grpc.ManagedChannel;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** All listeners and connections of a simulated network. Confined to the simulation's thread. */
public final class Wire {
    private final ApiCalls apiCalls = new ApiCalls();
    private final LateCalls lateCalls = new LateCalls();
    private static final String HOST = "node";

    private final World world;
    private final Links links;
    private final Map<Endpoint, WireListener> listeners = new LinkedHashMap<>();
    private final Set<WireConnection> connections = new LinkedHashSet<>();
    private final List<ServerInterceptor> interceptors = new ArrayList<>();

    private long responseSentNanos;

    public Wire(World world, Links links) {
        this.world = world;
        this.links = links;
    }

    World world() {
        return world;
    }

    Links links() {
        return links;
    }

    /** A listener's address on a host. */
    public static Endpoint endpoint(int host, int port) {
        return new Endpoint(HOST + host, port);
    }

    static int hostOf(Endpoint endpoint) {
        return endpoint.host().startsWith(HOST)
                ? Integer.parseInt(endpoint.host().substring(HOST.length()))
                : -1;
    }

    /** Serves the services at an endpoint until the process ends. */
    public void listen(Endpoint endpoint, OsProcess process, List<ServerServiceDefinition> services) {
        List<ServerServiceDefinition> intercepted = services.stream()
                .map(service -> ServerInterceptors.intercept(service, interceptors))
                .toList();
        listeners.put(endpoint, new WireListener(process, intercepted));
    }

    /** Reports the calls to every listener that opens from now on. */
    public void observe(CallObserver observer) {
        interceptors.add(new ObservingInterceptor(observer));
    }

    /** Opens a channel from a process. As in gRPC, it connects on its first call. */
    public ManagedChannel channel(OsProcess from, Endpoint to) {
        return new WireChannel(this, from, to);
    }

    /** Closes the connections of a process that has ended, unless its host is powered off. */
    public void ended(OsProcess process) {
        listeners.values().removeIf(listener -> listener.process() == process);
        for (WireConnection connection : matching(open -> open.isOf(process))) {
            connection.ended(process);
        }
    }

    /** Sends a keepalive on the client's connections, so that idle ones also detect an unreachable server. */
    public void ping(OsProcess client) {
        matching(open -> open.client() == client).forEach(connection -> connection.toServer(() -> {}));
    }

    /** Resets the connections that a host had before its power loss. */
    public void rebooted(int host) {
        matching(open -> open.isDeadAt(host)).forEach(connection -> connection.reset("connection reset by peer"));
    }

    /** Resets all connections between two hosts, as a middlebox does after losing its state. */
    public void reset(int one, int other) {
        matching(open -> open.joins(one, other)).forEach(connection -> connection.reset("connection reset"));
    }

    /**
     * Withholds responses on the open connections from one host to another. New connections are not affected.
     *
     * @return releases the responses; further calls do nothing
     */
    public Runnable holdResponses(int client, int server) {
        return hold(
                matching(open -> open.client().node() == client && open.server().node() == server));
    }

    /** As {@link #holdResponses}, for the connections on which followers fetch from the server. */
    public Runnable holdReplication(int server) {
        return hold(
                matching(open -> open.server().node() == server && open.carries(ReplicationServiceGrpc.SERVICE_NAME)));
    }

    private static Runnable hold(List<WireConnection> held) {
        held.forEach(WireConnection::holdResponses);
        return () -> {
            held.forEach(WireConnection::releaseResponses);
            held.clear();
        };
    }

    private List<WireConnection> matching(Predicate<WireConnection> wanted) {
        List<WireConnection> found = new ArrayList<>(connections);
        found.removeIf(wanted.negate());
        return found;
    }

    /** The live listener at the endpoint, or null. */
    @Nullable
    WireListener listener(Endpoint endpoint) {
        WireListener listener = listeners.get(endpoint);
        return listener != null && listener.process().isAlive() ? listener : null;
    }

    void opened(WireConnection connection) {
        connections.add(connection);
    }

    void closed(WireConnection connection) {
        connections.remove(connection);
    }

    void onResponse(long sentNanos) {
        responseSentNanos = sentNanos;
    }

    /** When the server sent the response that a client's listener is now handling. */
    public long responseSentNanos() {
        return responseSentNanos;
    }

    public LateCalls lateCalls() {
        return lateCalls;
    }

    public ApiCalls apiCalls() {
        return apiCalls;
    }
}
