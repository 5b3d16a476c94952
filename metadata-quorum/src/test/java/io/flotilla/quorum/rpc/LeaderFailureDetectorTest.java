package io.flotilla.quorum.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import io.flotilla.model.time.Clock;
import io.flotilla.quorum.feed.ControllerLocator.Location;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When a voter concludes that the leader's process is dead. */
class LeaderFailureDetectorTest implements Clock, LeaderFailureDetector.Candidate {
    private static final Optional<Location> LEADER = Optional.of(new Location(3, "127.0.0.1:9093"));

    private long nowNanos;
    private Optional<Location> leader = LEADER;
    private boolean follower = true;
    private boolean up = true;
    private boolean refuses;
    private int rank;
    private boolean silent;
    private int preVotes;
    private int probes;
    private final List<String> connectionEvents = new ArrayList<>();
    private final List<Integer> elections = new ArrayList<>();
    private final LeaderFailureDetector detector = new LeaderFailureDetector(
            this, () -> leader, this, new LeaderFailureDetector.Network(this::connect, this::probe));

    private MonitoredConnection connect(Endpoint endpoint) {
        connectionEvents.add("opened " + endpoint);
        return new MonitoredConnection() {
            @Override
            public boolean isUp() {
                return up;
            }

            @Override
            public void close() {
                connectionEvents.add("closed " + endpoint);
            }
        };
    }

    private CompletableFuture<Boolean> probe(Endpoint endpoint) {
        probes++;
        return CompletableFuture.completedFuture(refuses);
    }

    private void pass(long ms) {
        for (long left = ms; left > 0; left -= 10) {
            nowNanos += TimeUnit.MILLISECONDS.toNanos(10);
            if (detector.needsTick()) {
                detector.tick();
            }
        }
    }

    @Test
    void needsNoTicksWhileTheLeaderIsHealthyOrIsThisNode() {
        pass(10);
        assertThat(detector.needsTick()).isFalse();

        follower = false;
        assertThat(detector.needsTick()).isTrue();
        pass(10);
        assertThat(detector.needsTick()).isFalse();
    }

    @Test
    void closedConnectionAndTwoRefusedProbesStartOneElection() {
        pass(1_000);
        assertThat(probes).isZero();
        up = false;
        refuses = true;
        pass(40);
        assertThat(elections).isEmpty();
        pass(60);
        assertThat(elections).containsExactly(3);
        pass(5_000);
        assertThat(elections).containsExactly(3);
        assertThat(probes).isEqualTo(2);
    }

    @Test
    void nonConsecutiveRefusalsStartNoElection() {
        pass(100);
        up = false;
        for (int i = 0; i < 20; i++) {
            refuses = i % 2 == 0;
            int before = probes;
            while (probes == before && nowNanos < TimeUnit.SECONDS.toNanos(10)) {
                pass(10);
            }
        }
        assertThat(elections).isEmpty();
        assertThat(probes).isEqualTo(10);
    }

    @Test
    void leaderIsProbedAgainIfItsListenerClosesAfterItsConnections() {
        pass(100);
        up = false;
        pass(300);
        refuses = true;
        pass(300);
        assertThat(elections).containsExactly(3);
    }

    @Test
    void leaderThatWasNeverConnectedIsNotProbed() {
        up = false;
        refuses = true;
        pass(10_000);
        assertThat(probes).isZero();
        assertThat(elections).isEmpty();
    }

    @Test
    void reconnectClearsTheSuspicion() {
        pass(100);
        up = false;
        refuses = true;
        pass(20);
        up = true;
        pass(1_000);
        assertThat(elections).isEmpty();
    }

    @Test
    void secondRankedVoterWaitsAndStartsNoElectionIfTheLeaderChanges() {
        rank = 1;
        pass(100);
        up = false;
        refuses = true;
        pass(200);
        assertThat(elections).isEmpty();
        leader = Optional.of(new Location(1, "127.0.0.1:9193"));
        pass(1_000);
        assertThat(elections).isEmpty();
        assertThat(connectionEvents)
                .containsExactly("opened 127.0.0.1:9093", "closed 127.0.0.1:9093", "opened 127.0.0.1:9193");
    }

    @Test
    void secondRankedVoterStartsAnElectionIfTheFirstDoesNot() {
        rank = 1;
        pass(100);
        up = false;
        refuses = true;
        pass(350);
        assertThat(elections).containsExactly(3);
    }

    @Test
    void nodeThatBecomesLeaderClosesItsMonitoringConnection() {
        pass(10);
        follower = false;
        pass(10);
        assertThat(connectionEvents).containsExactly("opened 127.0.0.1:9093", "closed 127.0.0.1:9093");
    }

    @Test
    void closedDetectorSendsNoProbes() {
        pass(10);
        detector.close();
        up = false;
        refuses = true;
        pass(1_000);
        assertThat(connectionEvents).containsExactly("opened 127.0.0.1:9093", "closed 127.0.0.1:9093");
        assertThat(probes).isZero();
    }

    @Test
    void silentLeaderCausesOnlyPreVotesInTheOrderOfRank() {
        rank = 1;
        pass(1_000);
        silent = true;
        pass(190);
        assertThat(preVotes).isZero();
        pass(100);
        assertThat(preVotes).isOne();

        silent = false;
        pass(1_000);
        assertThat(preVotes).isOne();
        assertThat(elections).isEmpty();
    }

    @Override
    public boolean isSilent(int node) {
        return silent;
    }

    @Override
    public boolean startPreVote(int silentLeader) {
        preVotes++;
        return true;
    }

    @Override
    public boolean isFollower() {
        return follower;
    }

    @Override
    public int electionRank(int failedLeader) {
        return rank;
    }

    @Override
    public boolean startElection(int failedLeader) {
        elections.add(failedLeader);
        return true;
    }

    @Override
    public long nanos() {
        return nowNanos;
    }

    @Override
    public long wallMs() {
        throw new AssertionError("the wall clock must not be used");
    }
}
