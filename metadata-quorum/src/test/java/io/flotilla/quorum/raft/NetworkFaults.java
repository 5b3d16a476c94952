package io.flotilla.quorum.raft;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Injects network partitions within this JVM: Raft requests fail on arrival, in both directions. */
final class NetworkFaults implements AutoCloseable {

    private static final List<String> CALLS = List.of("RaftServerImpl.appendEntries", "RaftServerImpl.requestVote");
    private static final String START_ELECTION = "RaftServerImpl.startLeaderElection";

    private final Set<String> isolated = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<String> losingCandidate = new CompletableFuture<>();
    private final CompletableFuture<Boolean> healed = new CompletableFuture<>();
    private final Map<String, Integer> voteRequests = new ConcurrentHashMap<>();
    private volatile boolean dropsVoteRequests;
    private volatile boolean everywhere;
    private volatile String newVoter = "";
    private final AtomicInteger appendsToNewVoter = new AtomicInteger();

    NetworkFaults() {
        for (String call : CALLS) {
            CodeInjectionForTesting.put(call, (local, remote, args) -> {
                if (everywhere || isolated.contains("" + local) != isolated.contains("" + remote)) {
                    throw new IllegalStateException("cut between " + local + " and " + remote);
                }
                if (call.endsWith("requestVote")) {
                    voteRequests.merge("" + remote, 1, Integer::sum);
                }
                if (dropsVoteRequests && call.endsWith("requestVote")) {
                    losingCandidate.complete("" + remote);
                    if (losingCandidate.join().equals("" + remote)) {
                        throw new IllegalStateException("dropped the vote request of " + remote);
                    }
                }
                if (newVoter.equals("" + local) && args[args.length - 1] instanceof AppendEntriesRequestProto append) {
                    if (append.getEntriesList().stream()
                            .anyMatch(entry -> entry.getConfigurationEntry().getOldPeersCount() > 0)) {
                        throw new IllegalStateException("dropped the addition of " + local);
                    }
                    appendsToNewVoter.incrementAndGet();
                }
                return false;
            });
        }
    }

    /** Returns the id of that candidate, once there is one. */
    CompletableFuture<String> dropVoteRequestsOfNextCandidate() {
        dropsVoteRequests = true;
        return losingCandidate;
    }

    /** How many vote and pre-vote requests of this candidate have reached another node. */
    int voteRequestsOf(int id) {
        return voteRequests.getOrDefault(Integer.toString(id), 0);
    }

    /** Until {@link #heal}, the target of a leadership transfer does not start its election. */
    void delayTransfers() {
        CodeInjectionForTesting.put(START_ELECTION, (local, remote, args) -> healed.join());
    }

    void isolate(int id) {
        isolated.add(Integer.toString(id));
    }

    /** Disconnects every node from every other. */
    void everyLink() {
        everywhere = true;
    }

    /** Reconnects all nodes except this one. */
    void restoreAllBut(int id) {
        isolate(id);
        everywhere = false;
    }

    /** Fails the requests that would tell this node that it is a voter. */
    void dropAdditionOf(int id) {
        newVoter = Integer.toString(id);
    }

    /** How many other requests that node has received. */
    int appendsToNewVoter() {
        return appendsToNewVoter.get();
    }

    void heal() {
        newVoter = "";
        everywhere = false;
        isolated.clear();
        healed.complete(true);
    }

    @Override
    public void close() {
        CALLS.forEach(CodeInjectionForTesting::remove);
        CodeInjectionForTesting.remove(START_ELECTION);
        healed.complete(true);
    }
}
