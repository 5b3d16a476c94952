package io.flotilla.quorum.raft.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.Voter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PeerReconnectsTest {
    private static final Voter VOTER = new Voter(2, "two", 9094);

    private final AtomicBoolean reachable = new AtomicBoolean(true);
    private final List<Voter> reconnected = new ArrayList<>();
    private final PeerReconnects reconnects =
            new PeerReconnects(Runnable::run, voter -> reachable.get(), reconnected::add);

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
