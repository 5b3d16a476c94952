package io.flotilla.quorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.quorum.raft.QuorumChange.Verdict;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.RaftTuning;
import io.flotilla.testsupport.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Leadership notifications, transfers and failover. */
@Tag("slow")
@Tag("ci")
class LeadershipTest {

    @TempDir
    Path directory;

    @Test
    void transferNotifiesTheOldAndTheNewLeader() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member old = quorum.leader();
            Member next = quorum.followers().get(0);
            long term = old.raft().status().term();
            Await.until("the leader is notified", () -> old.events().equals(List.of("ready " + term)));

            assertThat(old.raft()
                            .transferLeadership(next.id(), Quorum.TIMEOUT)
                            .join()
                            .succeeded())
                    .isTrue();

            Await.until("the old leader is notified", () -> old.events().equals(List.of("ready " + term, "lost")));
            Await.until(
                    "the new leader is notified",
                    () -> next.events()
                            .equals(List.of("ready " + next.raft().status().term())));
            assertThat(quorum.leader()).isSameAs(next);
            assertThat(next.raft().status().term()).isGreaterThan(term);
        }
    }

    @Test
    void aTransferWhoseTargetLosesTheElectionDoesNotClaimThatTheLeaderRemains() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member old = quorum.leader();
            Member next = quorum.followers().get(0);
            old.apply("a");
            awaitReplication(old);
            var candidate = network.dropVoteRequestsOfNextCandidate();

            var change =
                    old.raft().transferLeadership(next.id(), Quorum.TIMEOUT).join();

            assertThat(candidate).as("the election after %s", change).isDone();
            assertThat(change.succeeded()).isFalse();
            assertThat(change.detail()).contains("another node may now be the leader");
        }
    }

    @Test
    void aDeposedLeaderDoesNotClaimThatItAlreadyLeads() throws Exception {
        try (Quorum quorum = Quorum.withoutElectionTimeouts(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member old = quorum.leader();
            Member next = quorum.followers().get(0);
            old.apply("a");
            awaitReplication(old);
            network.isolate(old.id());
            assertThat(next.raft().startElection(old.id())).isTrue();
            Await.until("the next one leads", () -> next.raft().isLeader());

            var change = old.raft().transferLeadership(old.id(), Quorum.TIMEOUT).join();

            assertThat(change.verdict()).isEqualTo(Verdict.UNCERTAIN);
        }
    }

    /** Ratis pitfall: the timer of a completed transfer fails whichever transfer is pending when it fires. */
    @Test
    void aTransferOutlastsTheTimeoutOfAnEarlierOne() throws Exception {
        try (Quorum quorum = Quorum.withoutElectionTimeouts(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member first = quorum.leader();
            Member second = quorum.followers().get(0);
            long expiredNanos =
                    System.nanoTime() + Quorum.TIMEOUT.plusSeconds(1).toNanos();
            transfer(first, second);
            transfer(second, first);
            network.delayTransfers();

            var change = first.raft().transferLeadership(second.id(), Duration.ofMinutes(1));
            Await.until("the first transfer's timer has fired", Await.LONG, () -> System.nanoTime() - expiredNanos > 0);
            network.heal();

            assertThat(change.join().verdict()).as(change.join().detail()).isEqualTo(Verdict.DONE);
            assertThat(first.raft().leader()).hasValue(second.id());
        }
    }

    private static void transfer(Member from, Member to) {
        from.apply("before the transfer");
        awaitReplication(from);
        assertThat(from.raft()
                        .transferLeadership(to.id(), Quorum.TIMEOUT)
                        .join()
                        .verdict())
                .isEqualTo(Verdict.DONE);
        Await.until("the target leads", () -> to.raft().isLeader());
    }

    private static void awaitReplication(Member leader) {
        Await.until(
                "all voters have the entry",
                () -> leader.raft().status().members().stream()
                        .allMatch(member ->
                                member.matchIndex() == leader.raft().status().commitIndex()));
    }

    @Test
    void isolatedLeaderStepsDownAndAcknowledgesNoWrites() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member deposed = quorum.leader();
            network.isolate(deposed.id());

            Await.until("the leader is notified", () -> deposed.events().contains("lost"));

            Await.until("it knows no leader", () -> !deposed.raft().isReady());
            assertThat(deposed.submit("x")).isNotInstanceOf(SubmitOutcome.Applied.class);
            assertThat(quorum.leader().apply("y")).isEqualTo("1");
        }
    }

    /** Ratis cannot tell a voter that has not received the first entry from one that has lost its disk. */
    @Test
    void voteOfAnEmptyLogElectsNoCandidateWithCommittedEntries() throws Exception {
        try (NetworkFaults network = new NetworkFaults()) {
            network.isolate(3);
            try (Quorum quorum = Quorum.started(3, directory, RaftTuning.defaults())) {
                Member first = quorum.leader();
                Member survivor = quorum.member(3 - first.id());
                first.apply("a");
                Await.until("it is applied", () -> survivor.core().commands().equals(List.of("a")));
                quorum.stop(first);
                network.heal();

                int before = network.voteRequestsOf(survivor.id());
                // An election that succeeds takes two requests: the pre-vote and the vote.
                Await.until("it campaigns again", Await.LONG, () -> network.voteRequestsOf(survivor.id()) > before + 2);
                assertThat(survivor.raft().isLeader()).isFalse();

                quorum.start(first.id());
                quorum.leader();
                Await.until(
                        "the third voter has the entry",
                        Await.LONG,
                        () -> quorum.member(3).core().commands().equals(List.of("a")));
            }
        }
    }

    @Test
    void followersLearnOfCommitsWithoutWaitingForAHeartbeat() throws Exception {
        // The heartbeat interval exceeds the test's timeout.
        try (Quorum quorum = Quorum.withoutElectionTimeouts(3, directory)) {
            Member leader = quorum.leader();
            for (int number = 1; number <= 20; number++) {
                leader.apply("command " + number);
                int applied = number;
                Await.until(
                        "all have applied " + number,
                        () -> quorum.followers().stream()
                                .allMatch(member -> member.core().commands().size() == applied));
            }
        }
    }

    @Test
    void followerStartsAnElectionAtOnceWhenItsLeaderIsKnownDead() throws Exception {
        try (Quorum quorum = Quorum.withoutElectionTimeouts(3, directory)) {
            Member old = quorum.leader();
            old.apply("a");
            List<Member> others = quorum.followers();
            awaitReplication(old);
            assertThat(others.get(0).raft().electionRank(old.id())).isZero();
            assertThat(others.get(1).raft().electionRank(old.id())).isEqualTo(1);
            assertThat(others.get(1).raft().startElection(others.get(0).id()))
                    .as("the given node is not the leader")
                    .isFalse();
            assertThat(others.get(1).raft().startPreVote(old.id()))
                    .as("the configured election timeout has not passed")
                    .isFalse();
            assertThat(old.raft().startElection(old.id()))
                    .as("the leader itself")
                    .isFalse();

            quorum.stop(old);
            assertThat(others.get(1).raft().startElection(old.id())).isTrue();

            Await.until("the next one leads", () -> others.get(1).raft().isLeader());
            assertThat(others.get(0).raft().startElection(old.id()))
                    .as("another one leads by now")
                    .isFalse();
            assertThat(others.get(1).apply("b")).isEqualTo("2");
        }
    }

    @Test
    void preVoteOfAnIsolatedFollowerStartsNoTerm() throws Exception {
        var started = new AtomicBoolean();
        // Ratis's own timer may be first. A slow first election leaves a backoff, so each attempt needs a new quorum.
        for (int attempt = 0; attempt < 10 && !started.get(); attempt++) {
            try (Quorum quorum = Quorum.of(3, directory.resolve("attempt-" + attempt));
                    NetworkFaults network = new NetworkFaults()) {
                int leader = quorum.leader().id();
                MetadataRaft follower = quorum.followers().get(0).raft();
                Await.until("it follows", follower::isReady);
                network.isolate(follower.nodeId());
                long term = follower.status().term();

                Await.until("it has campaigned", () -> {
                    started.compareAndSet(false, follower.startPreVote(leader));
                    return follower.leader().isEmpty();
                });

                assertThat(follower.status().term()).isEqualTo(term);
            }
        }
        assertThat(started).isTrue();
    }

    @Test
    void theStatusShowsEveryVotersProgress() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory)) {
            Member leader = quorum.leader();
            leader.apply("a");
            long index = leader.raft().status().commitIndex();

            Await.until(
                    "all voters have the entry",
                    () -> leader.raft().status().members().stream().allMatch(member -> member.matchIndex() >= index));
            Await.until("it is applied", () -> {
                QuorumStatus seen = leader.raft().status(); // the reply may precede the applied index
                return seen.appliedIndex() >= index && seen.appliedIndex() == seen.commitIndex();
            });

            QuorumStatus status = leader.raft().status();
            assertThat(status.leader()).isEqualTo(OptionalInt.of(leader.id()));
            assertThat(status.members())
                    .extracting(MemberProgress::voter)
                    .containsExactlyElementsOf(leader.config().voters());
            assertThat(quorum.followers()).allSatisfy(follower -> {
                assertThat(follower.raft().status().leader()).isEqualTo(OptionalInt.of(leader.id()));
                assertThat(follower.raft().isReady()).isTrue();
                assertThat(follower.raft().isLeader()).isFalse();
            });
        }
    }

    /** Prints the failover time, which depends on the machine and so is not asserted. */
    @Test
    void failoverKeepsAllAcknowledgedCommands() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member first = quorum.leader();
            first.apply("a");
            long cutAt = System.nanoTime();
            network.isolate(first.id());
            Await.until(
                    "another leader",
                    () -> quorum.members().stream()
                            .anyMatch(member -> member != first && member.raft().isLeader()));
            Member second = quorum.leader();
            assertThat(second.apply("b")).isEqualTo("2");
            System.out.printf(
                    "metadata failover, leader cut off: %d ms to the next commit%n",
                    (System.nanoTime() - cutAt) / 1_000_000);
            network.heal();
            Await.until("the first one follows", () -> first.core().commands().equals(List.of("a", "b")));
            assertThat(second.core().commands()).containsExactly("a", "b");
        }
    }

    /**
     * Ratis pitfall: a leader that lost its majority starts no election for a while, even if it alone has the newest
     * entry and no other node can win. Prints how long that takes.
     */
    @Test
    void deposedLeaderIsReelectedIfItAloneHasTheNewestEntry() throws Exception {
        try (Quorum quorum = Quorum.of(3, directory);
                NetworkFaults network = new NetworkFaults()) {
            Member first = quorum.leader();
            first.apply("a");
            Member follower = quorum.followers().get(0);
            quorum.stop(quorum.followers().get(1));
            network.isolate(first.id());
            assertThat(first.submit("b", Duration.ofMillis(200))).isInstanceOf(SubmitOutcome.Unknown.class);
            Await.until("it resigns", () -> first.events().contains("lost"));
            long healedAt = System.nanoTime();
            network.heal();

            assertThat(quorum.leader()).isSameAs(first);

            System.out.printf(
                    "metadata leader that resigned and alone can win: %d ms to its next term%n",
                    (System.nanoTime() - healedAt) / 1_000_000);
            assertThat(first.apply("c")).isEqualTo("3");
            Await.until(
                    "the follower has caught up",
                    () -> follower.core().commands().equals(List.of("a", "b", "c")));
        }
    }

    @Test
    void processStopsWhenRatisClosesTheGroupByItself() throws Exception {
        RaftConfig config = Quorum.configOf(1, Quorum.freeVoters(1), directory);
        try (TestRuntime runtime = new TestRuntime()) {
            Submissions submissions = new Submissions(runtime.get().pool());
            FreeSpace space = new FreeSpace(config.directory(), 0);
            RaftNode node =
                    new RaftStart(config, space, submissions, runtime.get(), JoinGate.OPEN).start(new JournalCore());
            DiskMonitor disk = new DiskMonitor(config.directory(), node, space, runtime.get());
            try (Watchdog watchdog = new Watchdog(node, space, disk, timeout -> {}, runtime.get(), config.tuning())) {
                watchdog.start();
                node.close(false); // as Ratis does by itself after a very long JVM pause

                Await.until("the process is stopped", () -> !runtime.stops().isEmpty());
                assertThat(runtime.stops())
                        .singleElement()
                        .asString()
                        .contains("closed itself")
                        .contains("restart this node");
            }
        }
    }

    @Test
    void aBarrierCommitsWithoutTouchingTheState() throws Exception {
        try (Quorum quorum = Quorum.of(1, directory)) {
            Member leader = quorum.leader();
            leader.apply("a");

            SubmitOutcome outcome = leader.raft().barrier(Quorum.TIMEOUT).join();

            assertThat(outcome).isInstanceOf(SubmitOutcome.Applied.class);
            assertThat(leader.core().commands()).containsExactly("a");
        }
    }
}
