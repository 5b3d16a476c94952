package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.testsupport.Await;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quorums of one and three voters in this JVM, on loopback. */
@Tag("system")
class MetadataRaftTest {

    @TempDir
    Path directory;

    @Test
    void singleVoterCommitsAndReplaysAfterARestart() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            assertThat(quorum.leader().apply("a")).isEqualTo("1");
            assertThat(quorum.leader().apply("b")).isEqualTo("2");
            quorum.stop(quorum.leader());

            Member again = quorum.start(1);

            Await.until("the log is replayed", () -> again.core().commands().size() == 2);
            assertThat(again.core().commands()).containsExactly("a", "b");
            assertThat(quorum.leader().apply("c")).isEqualTo("3");
        }
    }

    @Test
    void leaderCountsItsCommitsAndFollowersTheirTraffic() throws Exception {
        try (Quorum quorum = Quorum.of(2, directory, Quorum.stableLeader())) {
            Member leader = quorum.leader();
            leader.apply("x".repeat(100_000));
            Await.until("the commit is counted", () -> leader.raft().stats().commits() > 0);

            RaftStats follower = quorum.followers().get(0).raft().stats();
            assertThat(follower.state()).isEqualTo("follower");
            assertThat(follower.votedFor()).hasValue(leader.id());
            assertThat(follower.traffic().entries()).isGreaterThanOrEqualTo(2);
            assertThat(follower.traffic().bytesIn()).isGreaterThan(100_000);
            assertThat(follower.traffic().bytesOut()).isBetween(1L, 100_000L);
            assertThat(follower.traffic().requests()).isPositive();
            assertThat(follower.traffic().responses()).isPositive();
        }
    }

    @Test
    void threeVotersApplyTheSameCommandsInTheSameOrder() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            for (int i = 0; i < 50; i++) {
                quorum.leader().apply("command " + i);
            }
            for (Member member : quorum.members()) {
                Await.until("everything applied", () -> member.core().commands().size() == 50);
                assertThat(member.core().commands())
                        .isEqualTo(quorum.leader().core().commands());
            }
        }
    }

    @Test
    void followerRejectsACommandAndNamesTheLeader() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member follower = quorum.followers().get(0);
            Await.until(
                    "the follower knows the leader",
                    () -> follower.raft().leader().isPresent());

            SubmitOutcome outcome = follower.submit("x");

            assertThat(outcome).isInstanceOfSatisfying(SubmitOutcome.Refused.class, refused -> {
                assertThat(refused.reason()).isEqualTo(SubmitOutcome.Reason.NOT_LEADER);
                assertThat(refused.leader())
                        .isEqualTo(OptionalInt.of(quorum.leader().id()));
            });
        }
    }

    @Test
    void withoutAMajorityAnAppendedCommandIsUnknownAfterItsTimeout() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member leader = quorum.leader();
            network.isolate(leader.id());

            SubmitOutcome outcome = leader.submit("x", Duration.ofMillis(300));

            assertThat(outcome).isInstanceOf(SubmitOutcome.Unknown.class);
        }
    }

    /** A node that the cluster cannot reach must not become its leader. */
    @Test
    void nodeHeldAtTheJoinGateNeitherListensNorVotes() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory);
                TestRuntime runtime = new TestRuntime()) {
            quorum.leader().apply("a");
            RaftConfig config = quorum.leader().config();
            quorum.stop(quorum.leader());

            assertThatThrownBy(() -> MetadataRaft.start(config, new JournalCore(), runtime.get(), () -> {
                        new ServerSocket(
                                        config.listen().getPort(),
                                        1,
                                        config.listen().getAddress())
                                .close();
                        throw new IOException("its broker cannot start");
                    }))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("its broker cannot start");

            assertThat(runtime.events()).isEmpty();
            quorum.start(1);
            assertThat(quorum.leader().apply("b")).isEqualTo("2");
        }
    }
}
