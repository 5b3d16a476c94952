package io.flotilla.quorum.raft.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerConnectionsTest {
    private final List<String> warnings = new ArrayList<>();
    private final List<Integer> closed = new ArrayList<>();
    private final PeerConnections connections = new PeerConnections("INTERNAL", 3, warnings::add);

    @Test
    void atTheLimitTheOldestConnectionWithoutACallIsClosed() {
        connections.onCall(accept(1));
        SocketAddress silent = accept(2);
        accept(3);
        assertThat(closed).containsExactly(2);
        assertThat(connections.hasRoom()).isFalse();

        connections.onClosed(silent);
        assertThat(connections.hasRoom()).isTrue();
        accept(4);
        assertThat(closed).containsExactly(2, 3);
        assertThat(warnings).hasSize(1);
    }

    @Test
    void connectionsThatMadeACallStayAndNewOnesWait() {
        for (int port = 1; port <= 3; port++) {
            connections.onCall(accept(port));
        }
        assertThat(closed).isEmpty();
        assertThat(connections.hasRoom()).isFalse();
        assertThat(warnings).singleElement().asString().contains("accepts no connection", "3 of at most 3");
    }

    private SocketAddress accept(int port) {
        SocketAddress remote = InetSocketAddress.createUnresolved("peer", port);
        connections.onAccepted(remote, () -> closed.add(port));
        return remote;
    }
}
