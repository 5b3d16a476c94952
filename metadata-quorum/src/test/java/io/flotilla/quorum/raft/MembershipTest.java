package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.QuorumChange.Verdict;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.testsupport.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A quorum grows and shrinks by one voter at a time. */
@Tag("slow")
@Tag("ci")
class MembershipTest {

    @TempDir
    Path directory;

    @Test
    void quorumGrowsFromOneVoterToThreeAndSurvivesTheLossOfTheFirst() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory, RaftTuning.defaults())) {
            Member initial = quorum.leader();
            initial.apply("a");
            List<Voter> joiners = Quorum.freeVoters(3).subList(1, 3);
            for (Voter joiner : joiners) {
                Member joined = quorum.join(joiner);
                assertThat(joined.raft().isReady()).isFalse();
                assertThat(joined.raft().isVoter()).isFalse();
                assertThat(add(initial, joiner)).isEqualTo(Verdict.DONE);
                assertThat(add(initial, joiner)).isEqualTo(Verdict.NOT_NEEDED);
                Await.until(
                        "the voter has caught up",
                        () -> joined.core().commands().equals(List.of("a")));
                assertThat(joined.raft().isVoter()).isTrue();
            }
            assertThat(initial.raft().status().voters())
                    .extracting(MemberProgress::voter)
                    .containsAll(joiners);

            quorum.stop(initial);

            assertThat(quorum.leader().apply("b")).isEqualTo("2");
        }
    }

    @Test
    void newVoterStartsNoElectionBeforeItHasTheEntryThatAddsIt() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory, Quorum.stableLeader());
                NetworkFaults network = new NetworkFaults()) {
            Voter voter = Quorum.freeVoters(4).get(3);
            Member joined = quorum.join(voter);
            network.dropAdditionOf(voter.id());
            assertThat(add(quorum.leader(), voter)).isEqualTo(Verdict.DONE);
            int before = network.appendsToNewVoter();
            Await.until("it gets heartbeats", () -> network.appendsToNewVoter() > before + 1);

            network.isolate(voter.id());
            Awaitility.await("it outlasts two election timeouts")
                    .during(Duration.ofSeconds(7))
                    .atMost(Duration.ofSeconds(15))
                    .until(() -> joined.stops().isEmpty());
            assertThat(joined.raft().isVoter()).isFalse();

            network.heal();
            Await.until("it is a voter", Duration.ofSeconds(30), joined.raft()::isVoter);
            quorum.stop(quorum.leader());
            Await.until(
                    "a leader has won with its vote",
                    Duration.ofSeconds(60),
                    () -> quorum.members().stream()
                            .anyMatch(member -> member.raft().isLeader()));
        }
    }

    /** Node 1's static configuration still lists only itself; if it used that, it would elect itself at once. */
    @Test
    void restartedInitialVoterTakesTheVotersFromItsLog() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory, RaftTuning.defaults())) {
            Member initial = quorum.leader();
            for (Voter joiner : Quorum.freeVoters(3).subList(1, 3)) {
                quorum.join(joiner);
                assertThat(add(initial, joiner)).isEqualTo(Verdict.DONE);
            }
            quorum.stopAll();

            Member again = quorum.start(1);
            SubmitOutcome outcome = again.submit("alone", Duration.ofSeconds(2));

            assertThat(outcome).isInstanceOf(SubmitOutcome.Refused.class);
            assertThat(again.raft().status().voters()).hasSize(3);
        }
    }

    @Test
    void aLeaderWithoutAMajorityDoesNotConfirmThatANodeIsRemoved() throws Exception {
        try (Quorum quorum = Quorum.of(2, directory)) {
            Member leader = quorum.leader();
            quorum.stop(quorum.followers().get(0));

            assertThat(remove(leader, 3)).isIn(Verdict.UNCERTAIN, Verdict.NOT_LEADER);
        }
    }

    @Test
    void aStoppedVoterCanBeRemovedAndTheQuorumKeepsCommitting() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member leader = quorum.leader();
            List<Member> followers = quorum.followers();
            Member lost = followers.get(0);
            quorum.stop(lost);

            assertThat(remove(leader, lost.id())).isEqualTo(Verdict.DONE);
            assertThat(remove(leader, lost.id())).isEqualTo(Verdict.NOT_NEEDED);

            assertThat(leader.raft().status().voters())
                    .extracting(member -> member.voter().id())
                    .containsExactlyInAnyOrder(leader.id(), followers.get(1).id());
            assertThat(leader.apply("a")).isEqualTo("1");
        }
    }

    @Test
    void removedVoterStopsAndCanBeAddedAgainWithAnEmptyDirectory() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member leader = quorum.leader();
            leader.apply("a");
            Member removed = quorum.followers().get(0);
            assertThat(remove(leader, removed.id())).isEqualTo(Verdict.DONE);
            Await.until("it stops", () -> !removed.stops().isEmpty());
            assertThat(removed.stops()).anyMatch(why -> why.contains("was removed"));
            quorum.stop(removed);
            leader.apply("b");

            Directories.delete(quorum.config(removed.id()).directory());
            Voter voter = quorum.config(removed.id()).voters().stream()
                    .filter(one -> one.id() == removed.id())
                    .findFirst()
                    .orElseThrow();
            Member again = quorum.join(voter);
            assertThat(again.raft().isVoter()).isFalse();

            assertThat(add(leader, voter)).isEqualTo(Verdict.DONE);
            Await.until("the voter has caught up", () -> again.core().commands().equals(List.of("a", "b")));
        }
    }

    @Test
    void aLeaderThatIsToBeRemovedHandsOverAndTheNextLeaderRemovesIt() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member old = leaderInContactWithAll(quorum);

            assertThat(remove(old, old.id())).isEqualTo(Verdict.NOT_LEADER);

            Await.until("another leads", () -> quorum.leader() != old);
            assertThat(remove(leaderInContactWithAll(quorum), old.id())).isEqualTo(Verdict.DONE);
        }
    }

    @Test
    void theRemovalOfALeaderIsRetriedIfItsSuccessorLosesTheElection() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member old = leaderInContactWithAll(quorum);
            try (NetworkFaults network = new NetworkFaults()) {
                var successor = network.dropVoteRequestsOfNextCandidate();

                assertThat(remove(old, old.id())).isEqualTo(Verdict.NOT_LEADER);

                assertThat(successor).isDone();
            }
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> remove(quorum.leader(), old.id()), Set.of(Verdict.DONE, Verdict.NOT_NEEDED)::contains);
        }
    }

    @Test
    void lastVoterCannotBeRemoved() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            assertThat(remove(quorum.leader(), 1)).isEqualTo(Verdict.REFUSED);
            assertThat(quorum.leader().apply("a")).isEqualTo("1");
        }
    }

    /** With one of three voters down, removing a live one would leave only one of two reachable. */
    @Test
    void removalThatWouldLoseTheMajorityIsRejected() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member leader = quorum.leader();
            List<Member> followers = quorum.followers();
            quorum.stop(followers.get(0));
            Await.until(
                    "the stopped voter is unresponsive",
                    () -> leader.raft().status().members().stream().anyMatch(member -> member.lastContactMs() > 2_500));

            QuorumChange refused = leader.raft()
                    .removeVoter(followers.get(1).id(), Quorum.TIMEOUT)
                    .join();

            assertThat(refused.verdict()).isEqualTo(Verdict.REFUSED);
            assertThat(refused.detail()).contains("only [" + leader.id() + "] are;");
            assertThat(leader.apply("a")).isEqualTo("1");
        }
    }

    @Test
    void stoppedVoterIsNotLiveAndLacksTheWholeLogOfTheNextLeader() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory, Quorum.stableLeader())) {
            Member leader = quorum.leader();
            List<Member> followers = quorum.followers();
            Await.until("all are live", Duration.ofMinutes(1), () -> live(quorum.leader()) == 3);

            quorum.stop(followers.get(0));
            Await.until("two are live", Duration.ofMinutes(1), () -> live(quorum.leader()) == 2);

            Member next = followers.get(1);
            Await.until("the next leader lacks a response", Duration.ofMinutes(1), () -> {
                transfer(leader, next.id());
                QuorumStatus status = next.raft().status();
                return live(next) == 2 && status.maxVoterLag(status.commitIndex()) > status.commitIndex();
            });
        }
    }

    @Test
    void voterThatRejoinsAtAnotherAddressIsReachedAlsoAfterARestart() throws Exception {
        try (Quorum quorum = Quorum.of(2, directory, Quorum.stableLeader())) {
            Member leader = quorum.leader();
            Member lost = quorum.followers().get(0);
            Voter moved = new Voter(
                    lost.id(), "127.0.0.1", Quorum.freeVoters(1).get(0).port());
            Await.until(
                    "it is removed",
                    Duration.ofMinutes(1),
                    () -> leader.raft()
                            .removeVoter(lost.id(), Quorum.TIMEOUT)
                            .join()
                            .succeeded());
            quorum.stop(lost);
            Files.move(quorum.config(lost.id()).directory(), directory.resolve("lost"));

            quorum.join(moved);
            assertThat(add(leader, moved)).isEqualTo(Verdict.DONE);

            quorum.stop(leader);
            Member restarted = quorum.start(leader.id());
            Await.until("it gets the moved voter's vote", Duration.ofMinutes(1), () -> {
                transfer(quorum.member(moved.id()), restarted.id());
                return restarted.raft().isLeader();
            });
        }
    }

    private static long live(Member leader) {
        return leader.raft().status().voters().stream()
                .filter(QuorumStatus.MemberProgress::live)
                .count();
    }

    @Test
    void anotherVoterWithTheSameIdOrEndpointIsRefused() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            Voter self = quorum.config(1).voters().get(0);

            assertThat(add(quorum.leader(), new Voter(1, "127.0.0.1", 1))).isEqualTo(Verdict.DUPLICATE_VOTER);
            assertThat(add(quorum.leader(), new Voter(2, self.host(), self.port())))
                    .isEqualTo(Verdict.DUPLICATE_VOTER);
        }
    }

    @Test
    void leadershipTransfersOnlyToAResponsiveVoter() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member old = quorum.leader();
            Member next = quorum.followers().get(0);

            assertThat(transfer(old, old.id())).isEqualTo(Verdict.NOT_NEEDED);
            assertThat(transfer(old, 9)).isEqualTo(Verdict.UNKNOWN_VOTER);
            assertThat(transfer(next, quorum.followers().get(1).id())).isEqualTo(Verdict.NOT_LEADER);
            // The leader is ready as soon as either follower has responded.
            Await.until(
                    "the successor has responded",
                    () -> old.raft().status().members().stream()
                            .anyMatch(member -> member.voter().id() == next.id()
                                    && member.matchIndex() >= 0
                                    && member.lastContactMs() < 100));
            assertThat(transfer(old, next.id())).isEqualTo(Verdict.DONE);
            assertThat(quorum.leader()).isSameAs(next);

            quorum.stop(old);
            Await.until(
                    "the stopped voter is unresponsive",
                    () -> next.raft().status().members().stream().anyMatch(member -> member.lastContactMs() > 2_500));
            assertThat(transfer(next, old.id())).isEqualTo(Verdict.REFUSED);
        }
    }

    /** Goes from one voter to five to three under load; no acknowledged command may be lost. */
    @Test
    void commandsCommitWhileTheQuorumGrowsAndShrinks() throws Exception {
        ExecutorService client = Executors.newSingleThreadExecutor();
        try (Quorum quorum = Quorum.of(1, directory, RaftTuning.defaults())) {
            AtomicBoolean ending = new AtomicBoolean();
            List<String> acknowledged = new ArrayList<>();
            CompletableFuture<Void> load =
                    CompletableFuture.runAsync(() -> submitUntil(ending, quorum, acknowledged), client);

            List<Voter> joiners = Quorum.freeVoters(5).subList(1, 5);
            for (Voter joiner : joiners) {
                quorum.join(joiner);
                until(quorum, leader -> leader.raft().addVoter(joiner, ""));
            }
            for (int leaving : List.of(1, 2)) { // includes the initial voter, which is the leader
                until(quorum, leader -> leader.raft().removeVoter(leaving, Quorum.TIMEOUT));
                quorum.stop(quorum.member(leaving));
            }
            ending.set(true);
            load.join();

            Member leader = quorum.leader();
            leader.apply("last");
            assertThat(leader.raft().status().voters())
                    .extracting(member -> member.voter().id())
                    .containsExactly(3, 4, 5);
            assertThat(acknowledged).isNotEmpty();
            Set<String> lost = new LinkedHashSet<>(acknowledged);
            leader.core().commands().forEach(lost::remove);
            assertThat(lost).isEmpty();
            assertThat(leader.core().commands()).doesNotHaveDuplicates();
            for (Member member : quorum.members()) {
                Await.until(
                        "the voter has caught up",
                        () -> member.core().commands().equals(leader.core().commands()));
            }
        } finally {
            client.shutdown();
        }
    }

    /** Retries on the current leader until the change succeeds. */
    private static void until(Quorum quorum, ChangeOfVoters change) {
        Await.until("the voters have changed", Duration.ofSeconds(30), () -> {
            Verdict verdict = change.by(quorum.leader()).join().verdict();
            return verdict == Verdict.DONE || verdict == Verdict.NOT_NEEDED;
        });
    }

    private interface ChangeOfVoters {
        CompletableFuture<QuorumChange> by(Member leader);
    }

    private static void submitUntil(AtomicBoolean ending, Quorum quorum, List<String> acknowledged) {
        for (int number = 0; !ending.get(); number++) {
            String command = "command-" + number;
            for (Member member : quorum.members()) {
                if (member.raft().isLeader() && member.submit(command) instanceof SubmitOutcome.Applied) {
                    acknowledged.add(command);
                    break;
                }
            }
        }
    }

    private static Verdict add(Member leader, Voter voter) {
        return leader.raft().addVoter(voter, "").join().verdict();
    }

    /** A new leader refuses a removal until the remaining voters have responded to it. */
    private static Member leaderInContactWithAll(Quorum quorum) {
        Member leader = quorum.leader();
        Await.until(
                "every voter has responded",
                () -> leader.raft().status().voters().stream()
                        .allMatch(member -> member.voter().id() == leader.id() || member.lastContactMs() >= 0));
        return leader;
    }

    private static Verdict remove(Member leader, int id) {
        return leader.raft().removeVoter(id, Quorum.TIMEOUT).join().verdict();
    }

    private static Verdict transfer(Member leader, int id) {
        return leader.raft().transferLeadership(id, Quorum.TIMEOUT).join().verdict();
    }
}
