package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Elections on a host where votes or heartbeats take longer than the configured election timeout. */
@Tag("slow")
@Tag("ci")
class SlowElectionTest {
    private static final String REQUEST_VOTE = "RaftServerImpl.requestVote";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void extendedTimeoutKeepsASilentLeaderButNotADeadOne() throws Exception {
        var tuning = new RaftTuning(new RaftTuning.ElectionTiming(200, 400), RaftTuning.SnapshotPolicy.defaults());
        try (Quorum quorum = Quorum.of(3, directory, tuning);
                NetworkFaults network = new NetworkFaults()) {
            quorum.members().forEach(member -> member.raft().extendElectionTimeout(Duration.ofMinutes(10)));
            boolean kept = false;
            // A timer that Ratis started before it knew the leader or the extension may still expire.
            for (int attempt = 1; attempt <= 8 && !kept; attempt++) {
                Await.until("all know the leader", TIMEOUT, () -> allReady(quorum));
                staysReady(quorum, Duration.ofMillis(700L * attempt));
                network.everyLink();
                kept = staysReady(quorum, Duration.ofMillis(1_200));
                network.heal();
            }
            assertThat(kept).isTrue();

            Member dead = quorum.leader();
            quorum.stop(dead);
            Await.until("another leader", TIMEOUT, () -> {
                quorum.members().forEach(member -> member.raft().startElection(dead.id()));
                return quorum.members().stream()
                        .anyMatch(member -> member.raft().isLeader());
            });
        }
    }

    private static boolean allReady(Quorum quorum) {
        return quorum.members().stream().allMatch(member -> member.raft().isReady());
    }

    private static boolean staysReady(Quorum quorum, Duration duration) {
        long endNanos = System.nanoTime() + duration.toNanos();
        Await.until("the period ends", TIMEOUT, () -> !allReady(quorum) || System.nanoTime() - endNanos >= 0);
        return allReady(quorum);
    }

    @Test
    void restartedVotersElectALeaderAlthoughVotesExceedTheTimeout() throws Exception {
        RaftTuning tuning =
                new RaftTuning(new RaftTuning.ElectionTiming(100, 200), RaftTuning.SnapshotPolicy.defaults());
        try (Quorum quorum = Quorum.of(3, directory, tuning)) {
            quorum.stopAll();
            CodeInjectionForTesting.put(REQUEST_VOTE, (local, remote, args) -> {
                new CompletableFuture<>()
                        .completeOnTimeout(true, 300, TimeUnit.MILLISECONDS)
                        .join();
                return false;
            });
            for (int id = 1; id <= 3; id++) {
                quorum.start(id);
            }

            Await.until(
                    "a command is applied",
                    Duration.ofSeconds(60),
                    () -> quorum.members().stream()
                            .anyMatch(member ->
                                    member.raft().isLeader() && member.submit("a") instanceof SubmitOutcome.Applied));
        } finally {
            CodeInjectionForTesting.remove(REQUEST_VOTE);
        }
    }
}
