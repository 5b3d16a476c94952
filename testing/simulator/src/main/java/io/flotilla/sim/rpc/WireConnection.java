package io.flotilla.sim.rpc;

import io.flotilla.sim.world.OsProcess;
import io.flotilla.sim.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * One TCP connection, ordered in each direction. While a link is cut, packets are retransmitted until the keepalive
 * timeout resets the connection.
 */
final class WireConnection {
    private static final long RETRY_NANOS = 60 * World.MS;
    private static final long KEEPALIVE_NANOS = 15 * World.SECOND;

    private final Wire wire;
    private final OsProcess client;
    private final OsProcess server;
    private final Link toServer;
    private final Link toClient;
    private final Set<ClientEnd<?, ?>> clientEnds = new LinkedHashSet<>();
    private final Set<ServerEnd<?, ?>> serverEnds = new LinkedHashSet<>();
    private boolean broken;

    WireConnection(Wire wire, OsProcess client, OsProcess server) {
        this.wire = wire;
        this.client = client;
        this.server = server;
        this.toServer = new Link(client, server);
        this.toClient = new Link(server, client);
        wire.opened(this);
    }

    private record Packet(long atNanos, Runnable arrival) {}

    /** One direction of the connection. */
    private final class Link {
        private final OsProcess from;
        private final OsProcess to;
        private final ArrayDeque<Packet> packets = new ArrayDeque<>();
        private long busyUntilNanos;
        private long stalledSinceNanos = -1;
        private boolean moving;

        /** How many faults withhold this direction's packets. */
        private int holds;

        Link(OsProcess from, OsProcess to) {
            this.from = from;
            this.to = to;
        }

        void send(Runnable arrival) {
            if (broken) {
                return;
            }
            World world = wire.world();
            long at = world.nowNanos() + wire.links().delayNanos(from.node(), to.node());
            busyUntilNanos = Math.max(busyUntilNanos + 1, at);
            packets.add(new Packet(busyUntilNanos, arrival));
            if (!moving) {
                moving = true;
                world.at(busyUntilNanos - world.nowNanos(), this::move);
            }
        }

        private void move() {
            moving = false;
            World world = wire.world();
            long now = world.nowNanos();
            while (!broken && !packets.isEmpty() && packets.peek().atNanos() <= now) {
                if (holds > 0
                        || !wire.links().isOpen(from.node(), to.node())
                        || wire.links().drops(client.node(), server.node())) {
                    stall(now);
                    return;
                }
                stalledSinceNanos = -1;
                to.runOrDefer(packets.remove().arrival());
            }
            if (!broken && !packets.isEmpty() && !moving) {
                moving = true;
                world.at(packets.peek().atNanos() - now, this::move);
            }
        }

        private void stall(long now) {
            if (stalledSinceNanos < 0) {
                stalledSinceNanos = now;
            }
            if (now - stalledSinceNanos >= KEEPALIVE_NANOS) {
                reset("keepalive failed, the connection is likely gone");
                return;
            }
            moving = true;
            wire.world().at(RETRY_NANOS, this::move);
        }
    }

    /** Withholds what the server sends until {@link #releaseResponses}, as a lost TCP segment does. */
    void holdResponses() {
        toClient.holds++;
    }

    void releaseResponses() {
        toClient.holds--;
    }

    OsProcess client() {
        return client;
    }

    OsProcess server() {
        return server;
    }

    boolean isBroken() {
        return broken;
    }

    boolean isOf(OsProcess process) {
        return client == process || server == process;
    }

    boolean joins(int one, int other) {
        int from = client.node();
        int to = server.node();
        return (from == one && to == other) || (from == other && to == one);
    }

    boolean carries(String service) {
        return serverEnds.stream()
                .anyMatch(end -> service.equals(end.getMethodDescriptor().getServiceName()));
    }

    boolean isDeadAt(int host) {
        return (client.node() == host && !client.isAlive()) || (server.node() == host && !server.isAlive());
    }

    /** Sends a packet to the server, unless the client's process has ended. */
    void toServer(Runnable arrival) {
        if (client.isAlive()) {
            toServer.send(arrival);
        }
    }

    void toClient(Runnable arrival) {
        if (server.isAlive()) {
            toClient.send(arrival);
        }
    }

    void add(ClientEnd<?, ?> end) {
        clientEnds.add(end);
    }

    void add(ServerEnd<?, ?> end) {
        serverEnds.add(end);
    }

    void remove(ClientEnd<?, ?> end) {
        clientEnds.remove(end);
    }

    void remove(ServerEnd<?, ?> end) {
        serverEnds.remove(end);
    }

    /** Closes the connection gracefully, after the client's calls have ended. */
    void closeByClient() {
        toServer(this::breakServer);
        wire.closed(this);
    }

    /** One end's process has ended: the data that it had sent still arrives, and then the connection closes. */
    void ended(OsProcess process) {
        if (broken || wire.links().isPoweredOff(process.node())) {
            return;
        }
        if (process == client) {
            toServer.send(() -> {
                breakServer();
                gone();
            });
        } else {
            toClient.send(() -> {
                breakClient("connection reset by peer");
                gone();
            });
        }
    }

    /** Resets the connection; each end learns of it after a network delay. */
    void reset(String why) {
        if (!broken) {
            gone();
            long nanos = wire.links().delayNanos(client.node(), server.node());
            client.at(nanos, () -> breakClient(why));
            server.at(nanos, this::breakServer);
        }
    }

    private void gone() {
        broken = true;
        wire.closed(this);
    }

    private void breakClient(String why) {
        List<ClientEnd<?, ?>> ends = new ArrayList<>(clientEnds);
        clientEnds.clear();
        ends.forEach(end -> end.broken(why));
    }

    private void breakServer() {
        List<ServerEnd<?, ?>> ends = new ArrayList<>(serverEnds);
        serverEnds.clear();
        ends.forEach(ServerEnd::cancelled);
    }
}
