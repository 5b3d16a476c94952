package io.flotilla.quorum.raft;

import io.flotilla.quorum.raft.config.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Elections on a host where every vote takes longer than the configured election timeout. */
@Tag("slow")
class SlowElectionTest {
    private static final String REQUEST_VOTE = "RaftServerImpl.requestVote";

    @TempDir
    Path directory;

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
