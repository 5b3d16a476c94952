package io.flotilla.quorum.raft;

import io.flotilla.quorum.liveness.DiskFailover;
import io.flotilla.quorum.raft.QuorumChange.Verdict;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.SubmitOutcome.Reason;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.network.RaftTraffic;
import io.flotilla.quorum.raft.storage.DirectoryLock;
import io.flotilla.quorum.raft.storage.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wraps this node's running Ratis server: submissions, status, leadership changes and shutdown. */
final class RaftNode {

    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    private static final long SNAPSHOT_TIMEOUT_MS = 60_000;
    private static final Duration RESIGN_TIMEOUT = Duration.ofSeconds(1);
    private static final long ELECTION_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The node counts as caught up while at most this many committed entries are unapplied. */
    private static final long APPLY_LAG_MAX = 1_000;

    private final RaftServer server;
    private final RaftServer.Division division;
    private final CoreStateMachine machine;
    private final Snapshots snapshots;
    private final LeadershipEvents leadership;
    private final DirectoryLock lock;
    private final Submissions submissions;
    private final RaftRuntime runtime;

    /** The Ratis client id for administrative requests, separate from the one for commands. */
    private final ClientId adminClient = ClientId.randomId();

    private final AtomicLong adminCalls = new AtomicLong();
    private final Membership membership;
    private final ElectionTimeouts timeouts;
    private final RaftTraffic traffic;
    private final LongAdder commits = new LongAdder();
    private final LongAdder commitNanos = new LongAdder();
    private final AtomicBoolean resigning = new AtomicBoolean();

    RaftNode(Parts parts, Submissions submissions, RaftRuntime runtime) {
        this.server = parts.server();
        this.division = parts.division();
        this.machine = parts.machine();
        this.snapshots = parts.snapshots();
        this.leadership = parts.leadership();
        this.lock = parts.lock();
        this.timeouts = parts.timeouts();
        this.traffic = parts.traffic();
        this.submissions = submissions;
        this.runtime = runtime;
        this.membership = new Membership(server, division, adminClient);
    }

    /** The components that startup created; this node closes them. */
    record Parts(
            RaftServer server,
            RaftServer.Division division,
            CoreStateMachine machine,
            Snapshots snapshots,
            LeadershipEvents leadership,
            DirectoryLock lock,
            ElectionTimeouts timeouts,
            RaftTraffic traffic) {}

    /** Submits on the pool, because Ratis blocks its caller until the entry is appended. */
    void submit(Submission submission, byte[] command, Duration timeout) {
        long submittedNanos = runtime.clock().nanos();
        var unused = submission.outcome().thenAccept(outcome -> {
            if (outcome instanceof SubmitOutcome.Applied) {
                commitNanos.add(runtime.clock().nanos() - submittedNanos);
                commits.increment();
            }
        });
        submission.expiresBy(runtime.timer()
                .schedule(
                        () -> submission.abandon(
                                Reason.TIMED_OUT, "The command timed out after " + timeout.toMillis() + " ms."),
                        timeout.toMillis(),
                        TimeUnit.MILLISECONDS));
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(submissions.clientId())
                .setServerId(server.getId())
                .setGroupId(division.getMemberId().getGroupId())
                .setCallId(submission.callId())
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(command)))
                .setType(RaftClientRequest.writeRequestType())
                .setTimeoutMs(timeout.toMillis())
                .build();
        try {
            runtime.pool().execute(() -> submit(submission, request));
        } catch (RejectedExecutionException e) {
            submission.refuse(Reason.OVERLOADED, OptionalInt.empty(), "The command submission pool is full or closed.");
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the callback is the last stage, and does not throw
    private void submit(Submission submission, RaftClientRequest request) {
        if (submission.isAbandoned()) {
            return;
        }
        CompletableFuture<RaftClientReply> reply;
        try {
            reply = server.submitClientRequestAsync(request);
        } catch (IOException | RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        reply.whenComplete((response, failure) -> Replies.completeIfNotAppended(submission, response, failure));
    }

    /** Asks Raft to call takeSnapshot on its apply thread soon. */
    @SuppressWarnings("FutureReturnValueIgnored") // the callback is the last stage, and does not throw
    void requestSnapshot() {
        SnapshotManagementRequest request = SnapshotManagementRequest.newCreate(
                adminClient,
                server.getId(),
                division.getMemberId().getGroupId(),
                adminCalls.getAndIncrement(),
                SNAPSHOT_TIMEOUT_MS,
                1);
        try {
            server.snapshotManagementAsync(request).whenComplete((reply, failure) -> {
                if (failure != null) {
                    LOG.info("Snapshot skipped: {}", failure.getMessage());
                }
            });
        } catch (RuntimeException e) {
            LOG.info("Snapshot skipped: {}", e.getMessage());
        }
    }

    boolean hasPreparedSnapshot() {
        return snapshots.isPrepared();
    }

    /** Requests a snapshot if any entry was applied since the last one. */
    void requestSnapshotIfChanged() {
        if (snapshots.hasNewEntries()) {
            requestSnapshot();
        }
    }

    /** Requests a snapshot if space is low and purging the log would help; see {@link FreeSpace#isSavedBy}. */
    void requestSnapshotToFreeSpace(FreeSpace space) {
        if (snapshots.wouldSave(space)) {
            requestSnapshot();
        }
    }

    /** Blocks until the target is the leader or the timeout expires. */
    QuorumChange transferLeadership(int toNode, Duration timeout) {
        if (!leads()) {
            return notLeader();
        }
        if (toNode == id()) {
            return new QuorumChange(Verdict.NOT_NEEDED, "node " + toNode + " is already the leader");
        }
        if (!membership.includes(toNode)) {
            return new QuorumChange(
                    Verdict.UNKNOWN_VOTER,
                    "node " + toNode + " is not among the voters, so it cannot become the leader");
        }
        if (!membership.responsiveVoters().contains(toNode)) {
            return new QuorumChange(
                    Verdict.REFUSED,
                    "node " + toNode + " is not responding to the leader; start it, or choose a reachable voter: "
                            + membership.responsiveVoters());
        }
        return handOver(toNode, timeout);
    }

    /** See {@link CommandLog#resign}. Needs no write to the local disk. */
    boolean resign() {
        OptionalInt successor = successor();
        if (successor.isEmpty() || !resigning.compareAndSet(false, true)) {
            return false;
        }
        long term = division.getInfo().getCurrentTerm();
        runtime.pool().execute(() -> {
            try {
                if (!handOver(successor.getAsInt(), RESIGN_TIMEOUT).succeeded()
                        && division.getInfo().getCurrentTerm() == term) {
                    stepDown();
                }
            } finally {
                resigning.set(false);
            }
        });
        return true;
    }

    /** Steps down without naming a successor. Unlike a transfer, this works before the leader is ready. */
    private void stepDown() {
        try {
            server.transferLeadership(new TransferLeadershipRequest(
                    adminClient,
                    server.getId(),
                    division.getMemberId().getGroupId(),
                    adminCalls.getAndIncrement(),
                    null,
                    RESIGN_TIMEOUT.toMillis()));
        } catch (IOException | CompletionException e) {
            LOG.warn("Stepping down as the Raft leader failed: {}", e.getMessage());
        }
    }

    /** Whether this node leads a quorum of one, to which no voter is being added. */
    boolean isAlone() {
        if (membership.hasOthers() || !isVoter()) {
            return false;
        }
        long[] followers = division.getInfo().getFollowerMatchIndices();
        return followers != null && followers.length == 0;
    }

    /** Replication progress, if this node has won the current term. */
    Optional<DiskFailover.Leader> asLeader() {
        DivisionInfo info = division.getInfo();
        if (!info.isLeader() || !info.isAlive()) {
            return Optional.empty();
        }
        List<Long> matches = isAlone()
                ? List.of()
                : status().voters().stream()
                        .filter(member -> member.voter().id() != id())
                        .map(MemberProgress::matchIndex)
                        .toList();
        return Optional.of(new DiskFailover.Leader(
                info.getCurrentTerm(),
                info.isLeaderReady(),
                division.getRaftLog().getNextIndex() - 1,
                matches));
    }

    /** Fails all pending commands so that callers can retry elsewhere; for when the local log makes no progress. */
    void abandonSubmissions(String why) {
        submissions.abandonAll(Reason.NOT_LEADER, why);
    }

    /** Whether any voter is known to have committed an entry that this one has not applied. */
    boolean isBehind() {
        long applied = division.getInfo().getLastAppliedIndex();
        return division.getCommitInfos().stream().anyMatch(voter -> voter.getCommitIndex() > applied);
    }

    /** Blocks until the old connections are closed. */
    void reconnect(Voter voter) {
        LOG.info("Voter {} is reachable again at {}; reconnecting", voter.id(), voter.address());
        server.getServerRpc().handleException(Peers.id(voter.id()), new IOException("stale connection"), true);
    }

    void updateAddresses() {
        membership.updateAddresses(runtime.pool());
    }

    void adjustElectionTimeout() {
        timeouts.tick(runtime.clock().nanos());
    }

    void extendElectionTimeout(Duration extension) {
        timeouts.extend(extension);
    }

    private QuorumChange handOver(int toNode, Duration timeout) {
        long deadlineNanos = runtime.clock().nanos() + timeout.toNanos();
        long term = division.getInfo().getCurrentTerm();
        Optional<String> error = requestTransfer(toNode, timeout.toMillis());
        if (error.filter(text -> text.contains("TIMED_OUT")).isPresent()) {
            continueTransfer(toNode, term, deadlineNanos);
        }
        if (error.isEmpty() || leader().equals(OptionalInt.of(toNode))) {
            return new QuorumChange(Verdict.DONE, "node " + toNode + " is the leader");
        }
        LOG.info("Leadership transfer to node {} failed: {}", toNode, error.get());
        if (division.getInfo().getCurrentTerm() != term) {
            return new QuorumChange(
                    Verdict.FAILED,
                    "node " + toNode + " has not won the election, and another node may now be the leader; try again");
        }
        return new QuorumChange(
                Verdict.FAILED,
                "node " + toNode + " did not become the leader within " + timeout.toMillis()
                        + " ms; the current leader remains, try again");
    }

    /**
     * Ratis does not cancel the timer of a completed transfer, which then fails a later one before its deadline. Blocks
     * until a later term has a leader, or the deadline.
     */
    private void continueTransfer(int toNode, long term, long deadlineNanos) {
        while (division.getInfo().getCurrentTerm() == term || leader().isEmpty()) {
            long leftMs = TimeUnit.NANOSECONDS.toMillis(
                    deadlineNanos - runtime.clock().nanos());
            if (leftMs <= 0 || Thread.currentThread().isInterrupted()) {
                return;
            }
            if (!leads() || requestTransfer(toNode, leftMs).isPresent()) {
                LockSupport.parkNanos(ELECTION_POLL_NANOS);
            }
        }
    }

    /** Blocks until Ratis responds, and returns its error, if any. */
    private Optional<String> requestTransfer(int toNode, long timeoutMs) {
        TransferLeadershipRequest request = new TransferLeadershipRequest(
                adminClient,
                server.getId(),
                division.getMemberId().getGroupId(),
                adminCalls.getAndIncrement(),
                Peers.id(toNode),
                timeoutMs);
        try {
            RaftClientReply reply = server.transferLeadershipAsync(request).join();
            return reply.isSuccess() ? Optional.empty() : Optional.of(String.valueOf(reply.getException()));
        } catch (IOException | CompletionException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** See {@link MetadataRaft#startElection}. Sends itself the request that a leader sends to transfer leadership. */
    boolean startElection(int failedLeader) {
        if (!leader().equals(OptionalInt.of(failedLeader))) {
            return false;
        }
        try {
            TermIndex last = division.getRaftLog().getLastEntryTermIndex();
            return last != null
                    && server.startLeaderElection(electionRequest(failedLeader, last))
                            .getServerReply()
                            .getSuccess();
        } catch (IOException | IllegalStateException e) { // the latter if the log was closed concurrently
            LOG.info("this node cannot start an election now: {}", e.getMessage());
            return false;
        }
    }

    boolean startPreVote(int silentLeader) {
        return timeouts.expire(Peers.id(silentLeader));
    }

    private StartLeaderElectionRequestProto electionRequest(int leader, TermIndex last) {
        return StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(Peers.id(leader).toByteString())
                        .setReplyId(server.getId().toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                division.getMemberId().getGroupId())))
                .setLeaderLastEntry(last.toProto())
                .build();
    }

    /** Blocks until the node has caught up and become a voter, or the change fails. */
    QuorumChange addVoter(Voter voter, String internalEndpoint) {
        return leads() ? membership.add(voter, internalEndpoint, adminCalls.getAndIncrement()) : notLeader();
    }

    /** Blocks while Ratis holds its lock. */
    boolean cancelAddition(int nodeId) {
        return StagedAddition.cancel(division, Peers.id(nodeId));
    }

    /**
     * Blocks until the voter is removed or the change fails. A leader that removed itself would close before it could
     * respond, so it transfers leadership and the caller retries on the new leader.
     */
    QuorumChange removeVoter(int nodeId, Duration timeout) {
        if (!leads()) {
            return notLeader();
        }
        if (!server.getId().equals(Peers.id(nodeId))) {
            return membership.remove(nodeId, adminCalls.getAndIncrement());
        }
        Optional<QuorumChange> rejection = membership.validateRemove(nodeId);
        if (rejection.isPresent()) {
            return rejection.get();
        }
        OptionalInt successor = successor();
        if (successor.isEmpty()) {
            return new QuorumChange(Verdict.REFUSED, "no other voter is reachable to take over as leader; try again");
        }
        long term = division.getInfo().getCurrentTerm();
        QuorumChange handedOver = handOver(successor.getAsInt(), timeout);
        if (!handedOver.succeeded() && division.getInfo().getCurrentTerm() != term) {
            // Any winner can continue the removal. If it is this node, the retry transfers leadership again.
            return new QuorumChange(
                    Verdict.NOT_LEADER,
                    "node " + successor.getAsInt() + " did not win the election to replace this node");
        }
        return handedOver.succeeded()
                ? new QuorumChange(
                        Verdict.NOT_LEADER,
                        "node " + successor.getAsInt() + " took over as leader so that this node can be removed")
                : handedOver;
    }

    /** The responsive voter with the highest match index, other than this one. */
    private OptionalInt successor() {
        List<Integer> responsiveVoters = membership.responsiveVoters();
        return status().voters().stream()
                .filter(member -> !server.getId().equals(Peers.id(member.voter().id())))
                .filter(member -> responsiveVoters.contains(member.voter().id()))
                .max(Comparator.comparingLong(MemberProgress::matchIndex))
                .map(member -> OptionalInt.of(member.voter().id()))
                .orElse(OptionalInt.empty());
    }

    private QuorumChange notLeader() {
        return new QuorumChange(Verdict.NOT_LEADER, "this node is not the leader of the metadata quorum");
    }

    Optional<String> internalEndpoint(int nodeId) {
        return membership.internalEndpoint(nodeId);
    }

    /**
     * Whether Ratis closed the group because this node was removed. If the node missed its own removal, Ratis reports
     * that just like a disk error during an election, so a test write tells the two apart.
     */
    boolean wasRemoved() {
        return !isVoter() || (machine.isNotInConfiguration() && membership.hasOthers() && isDiskWritable());
    }

    private boolean isDiskWritable() {
        Path probe = division.getRaftStorage()
                .getStorageDir()
                .getCurrentDir()
                .toPath()
                .resolve("probe");
        try {
            DurableFiles.replace(probe, "written to see whether the disk is well\n");
            Files.delete(probe);
            return true;
        } catch (IOException e) {
            LOG.warn("Metadata directory {} is not writable", probe.getParent(), e);
            return false;
        }
    }

    List<Integer> voterIds() {
        return membership.voterIds();
    }

    boolean isVoter() {
        return membership.includesSelf();
    }

    /** Whether there is a snapshot or any log entry, committed or not. */
    boolean hasLog() {
        return division.getRaftLog().getNextIndex() > 0 || snapshots.latest() != null;
    }

    UUID quorumId() {
        return division.getMemberId().getGroupId().getUuid();
    }

    int id() {
        return Peers.nodeId(server.getId()).orElseThrow();
    }

    OptionalInt leader() {
        return Peers.nodeId(division.getInfo().getLeaderId());
    }

    boolean leads() {
        DivisionInfo info = division.getInfo();
        return info.isLeader() && info.isLeaderReady();
    }

    boolean isReady() {
        DivisionInfo info = division.getInfo();
        return info.getLifeCycleState() == LifeCycle.State.RUNNING
                && (info.isLeader() ? info.isLeaderReady() : info.getLeaderId() != null)
                && division.getRaftLog().getLastCommittedIndex() - info.getLastAppliedIndex() <= APPLY_LAG_MAX;
    }

    QuorumStatus status() {
        return status(() -> Members.of(division));
    }

    QuorumStatus statusWithoutMembers() {
        return status(List::of);
    }

    private QuorumStatus status(Supplier<List<MemberProgress>> members) {
        DivisionInfo info = division.getInfo();
        long applied = machine.getLastAppliedTermIndex().getIndex();
        long committed = Math.max(division.getRaftLog().getLastCommittedIndex(), applied);
        return new QuorumStatus(leader(), info.getCurrentTerm(), committed, applied, members.get());
    }

    RaftStats stats() {
        return new RaftStats(
                state(),
                votedFor(),
                division.getRaftLog().getNextIndex(),
                commits.sum(),
                commitNanos.sum(),
                traffic.totals());
    }

    /** Whether this node is a candidate in a quorum of one. */
    boolean isSoleCandidate() {
        return division.getInfo().isCandidate() && !membership.hasOthers();
    }

    private String state() {
        DivisionInfo info = division.getInfo();
        if (info.isLeader()) {
            return "leader";
        } else if (info.isCandidate()) {
            return "candidate";
        } else if (!isVoter()) {
            return "observer";
        }
        return info.getLeaderId() == null ? "unattached" : "follower";
    }

    /** Ratis caches the file's content, and stores an empty id for no vote. */
    private OptionalInt votedFor() {
        try {
            RaftPeerId vote =
                    division.getRaftStorage().getMetadataFile().getMetadata().getVotedFor();
            return vote == null || vote.toString().isEmpty() ? OptionalInt.empty() : Peers.nodeId(vote);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The state of the Raft group on this node. Ratis's server still reports RUNNING after the group has closed. */
    LifeCycle.State lifeCycle() {
        return division.getInfo().getLifeCycleState();
    }

    void verifyLeadership() {
        leadership.reconcile(this::termLed);
    }

    /** Reads the term twice, because it may change during the leadership check. */
    private long termLed() {
        long term = division.getInfo().getCurrentTerm();
        return leads() && division.getInfo().getCurrentTerm() == term ? term : LeadershipEvents.NONE;
    }

    /** @param takeFinalSnapshot whether there is space for a final snapshot, which shortens the next start */
    void close(boolean takeFinalSnapshot) {
        machine.release();
        try (lock) {
            CacheEviction.of(division.getRaftLog()).close();
            server.close();
            // In any other state the close has not finished, and entries may still be applied.
            if (takeFinalSnapshot
                    && lifeCycle() == LifeCycle.State.CLOSED
                    && !Thread.currentThread().isInterrupted()) {
                machine.takeFinalSnapshot();
            }
        } catch (IOException e) {
            LOG.warn("The Raft server did not close cleanly; the next start may take longer", e);
        }
        leadership.lost();
    }
}
