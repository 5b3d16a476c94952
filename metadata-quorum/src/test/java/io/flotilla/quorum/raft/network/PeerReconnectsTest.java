package io.flotilla.quorum.raft.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.Voter;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PeerReconnectsTest {
    private static final Voter VOTER = new Voter(2, "two", 9094);

    private final AtomicBoolean reachable = new AtomicBoolean(true);
    private final List<Voter> reconnected = new ArrayList<>();
    private List<InetAddress> addresses = List.of();
    private final PeerReconnects reconnects =
            new PeerReconnects(Runnable::run, voter -> reachable.get(), voter -> addresses, reconnected::add);

    @Test
    void aVoterIsReconnectedOnceWhenItsAddressChanges() throws Exception {
        List<InetAddress> first = List.of(InetAddress.getAllByName("127.0.0.2"));
        for (List<InetAddress> resolved : List.<List<InetAddress>>of(first, List.of(), first, List.of())) {
            addresses = resolved;
            reconnects.check(VOTER, false);
        }
        assertThat(reconnected).isEmpty();

        addresses = List.of(InetAddress.getAllByName("127.0.0.3"));
        reconnects.check(VOTER, false);
        reconnects.check(VOTER, false);
        assertThat(reconnected).containsExactly(VOTER);
    }

    @Test
    void aVoterIsReconnectedOnceWhenPacketsArriveAgain() {
        reachable.set(false);
        reconnects.check(VOTER, true);
        assertThat(reconnected).isEmpty();

        reachable.set(true);
        reconnects.check(VOTER, false);
        reconnects.check(VOTER, false);
        assertThat(reconnected).containsExactly(VOTER);
    }

    @Test
    void aSilentVoterThatIsReachableKeepsItsConnections() {
        reconnects.check(VOTER, true);
        reconnects.check(VOTER, true);

        assertThat(reconnected).isEmpty();
    }
}
