package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftClientReply;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ratis pitfall: it returns NotLeader for a command that is already in its log, and commits it afterwards. */
@Tag("slow")
@Tag("ci")
class AmbiguousNotLeaderTrapTest {

    @TempDir
    Path directory;

    @Test
    void ratisReturnsNotLeaderAndThenAppliesTheCommand() throws Exception {
        List<Voter> voters = Quorum.freeVoters(3);
        List<RawRatis> servers = new ArrayList<>();
        RawRatis.Journal[] journals = {new RawRatis.Journal(), new RawRatis.Journal(), new RawRatis.Journal()};
        try (NetworkFaults network = new NetworkFaults()) {
            for (Voter voter : voters) {
                servers.add(RawRatis.start(
                        voter.id(), voters, directory.resolve("" + voter.id()), journals[voter.id() - 1]));
            }
            Await.until("a leader", () -> servers.stream().anyMatch(RawRatis::leads));
            RawRatis leader =
                    servers.stream().filter(RawRatis::leads).findFirst().orElseThrow();
            network.everyLink();

            RaftClientReply reply = leader.submit("x").get(10, TimeUnit.SECONDS);

            assertThat(reply.getNotLeaderException()).isNotNull();
            RawRatis.Journal former = journals[servers.indexOf(leader)];
            network.restoreAllBut(servers.indexOf(leader) == 0 ? 2 : 1); // only the former leader has the entry
            Await.until("the command is applied anyway", () -> former.commands().equals(List.of("x")));
        } finally {
            for (RawRatis server : servers) {
                server.close();
            }
        }
    }

    @Test
    void commandCommittedAfterTheLeaderSteppedDownIsReportedAsApplied() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member leader = quorum.leader();
            network.everyLink();
            CompletableFuture<SubmitOutcome> outcome = leader.raft().submit(JournalCore.bytes("x"), Quorum.TIMEOUT);
            Await.until("the leader steps down", () -> !leader.raft().isLeader());
            assertThat(outcome).isNotDone();

            network.restoreAllBut(quorum.members().stream()
                    .filter(member -> member != leader)
                    .findFirst()
                    .orElseThrow()
                    .id()); // of the two connected voters, only the former leader has the entry

            assertThat(outcome.get(10, TimeUnit.SECONDS)).isInstanceOf(SubmitOutcome.Applied.class);
            network.heal();
            for (Member member : quorum.members()) {
                Await.until("applied once", () -> member.core().commands().equals(List.of("x")));
            }
        }
    }

    @Test
    void commandLostInALeaderChangeIsReportedAsNotApplied() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member deposed = quorum.leader();
            network.isolate(deposed.id());
            CompletableFuture<SubmitOutcome> outcome =
                    deposed.raft().submit(JournalCore.bytes("lost"), Duration.ofSeconds(30));
            Await.until("the leader steps down", () -> !deposed.raft().isLeader());
            assertThat(quorum.leader().apply("kept")).isEqualTo("1");

            network.heal();

            assertThat(outcome.get(10, TimeUnit.SECONDS))
                    .isInstanceOfSatisfying(
                            SubmitOutcome.Refused.class,
                            refused -> assertThat(refused.reason()).isEqualTo(SubmitOutcome.Reason.NOT_LEADER));
            for (Member member : quorum.members()) {
                Await.until(
                        "only the new leader's command is applied",
                        () -> member.core().commands().equals(List.of("kept")));
            }
        }
    }
}
