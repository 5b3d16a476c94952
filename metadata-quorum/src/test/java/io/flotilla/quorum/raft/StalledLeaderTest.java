package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader with an idle log whose disk probe blocks, as do the Raft requests that would write to its disk. */
@Tag("slow")
@Tag("ci")
class StalledLeaderTest {
    private static final List<String> REQUESTS = List.of("RaftServerImpl.appendEntries", "RaftServerImpl.requestVote");

    @TempDir
    Path directory;

    @Test
    void stalledLeaderStepsDownAndCatchesUpWhenItsDiskRecovers() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory, Quorum.stableLeader())) {
            Member hung = quorum.leader();
            CompletableFuture<Boolean> thaw = new CompletableFuture<>();
            try {
                hung.hangDiskUntil(thaw);
                for (String request : REQUESTS) {
                    CodeInjectionForTesting.put(
                            request,
                            (local, remote, args) -> Peers.id(hung.id()).equals(local) && thaw.join());
                }

                Await.until(
                        "it steps down",
                        Duration.ofSeconds(30),
                        () -> hung.events().contains("lost"));
                quorum.leader().apply("during");
                assertThat(quorum.leader()).isNotSameAs(hung);
                assertThat(hung.raft().diskStalledMs()).isPositive();
                assertThat(hung.raft().isReady()).isFalse();
            } finally {
                thaw.complete(true);
                REQUESTS.forEach(CodeInjectionForTesting::remove);
            }

            Await.until(
                    "it is ready", () -> hung.raft().isReady() && hung.raft().diskStalledMs() == 0);
            Await.until("it has caught up", () -> hung.core().commands().contains("during"));
            assertThat(hung.stops()).isEmpty();
        }
    }
}
