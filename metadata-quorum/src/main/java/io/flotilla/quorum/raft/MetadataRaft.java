package io.flotilla.quorum.raft;

import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.QuorumStatus.MemberProgress;
import io.flotilla.quorum.raft.SubmitOutcome.Reason;
import io.flotilla.quorum.raft.config.RaftConfig;
import io.flotilla.quorum.raft.config.Voter;
import io.flotilla.quorum.raft.storage.StoragePreflight;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * This node's member of the metadata quorum: replicates commands and applies them to the core in the same order on
 * every node.
 *
 * <p>Thread-safe. Started and closed by the process; exposes no Ratis type.
 */
public final class MetadataRaft implements CommandLog, AutoCloseable {

    /** Larger commands are rejected: an entry above 4 MiB would make every leader step down. */
    public static final int COMMAND_BYTES_MAX = 1 << 20;

    private static final byte[] NO_OP = {};
    private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(5);

    private final RaftNode node;
    private final Submissions submissions;
    private final RaftRuntime runtime;
    private final FreeSpace space;
    private final DiskMonitor disk;
    private final Watchdog watchdog;
    private final AtomicBoolean closed = new AtomicBoolean();

    private MetadataRaft(
            RaftNode node, FreeSpace space, Submissions submissions, RaftRuntime runtime, RaftConfig config) {
        this.node = node;
        this.space = space;
        this.submissions = submissions;
        this.runtime = runtime;
        this.disk = new DiskMonitor(config.directory(), node, space, runtime);
        this.watchdog = new Watchdog(node, space, disk, this::commitNoOp, runtime, config.tuning());
    }

    /**
     * Checks the storage, loads the newest snapshot into the core, and joins the quorum. Returns once the Raft port is
     * listening, possibly before a leader is elected.
     *
     * @throws StorageRefusedException when starting with this storage would endanger the cluster
     * @throws IOException if the disk or the port is unusable; nothing is left running
     */
    public static MetadataRaft start(RaftConfig config, ReplicatedCore core, RaftRuntime runtime) throws IOException {
        return start(config, core, runtime, JoinGate.OPEN);
    }

    /** As above, but waits for the gate between checking the storage and joining. */
    public static MetadataRaft start(RaftConfig config, ReplicatedCore core, RaftRuntime runtime, JoinGate joinGate)
            throws IOException {
        Submissions submissions = new Submissions(runtime.pool());
        FreeSpace space = new FreeSpace(config.directory(), config.tuning().freeBytesMin(), runtime.inodes());
        RaftNode node = new RaftStart(config, space, submissions, runtime, joinGate).start(core);
        MetadataRaft raft = new MetadataRaft(node, space, submissions, runtime, config);
        raft.watchdog.start();
        return raft;
    }

    /** The future completes on the runtime's pool. */
    @Override
    public CompletableFuture<SubmitOutcome> submit(byte[] command, Duration timeout) {
        if (command.length == 0) {
            throw new IllegalArgumentException("An empty command is reserved for Raft no-op entries; use barrier().");
        }
        return append(command, timeout);
    }

    /**
     * Commits a no-op. Applied means that this node was the leader and has applied everything committed before the
     * call. A linearizable read would not prove leadership.
     */
    public CompletableFuture<SubmitOutcome> barrier(Duration timeout) {
        return append(NO_OP, timeout);
    }

    private CompletableFuture<SubmitOutcome> append(byte[] command, Duration timeout) {
        Submission submission = submissions.open();
        if (command.length > COMMAND_BYTES_MAX) {
            submission.refuse(
                    Reason.TOO_LARGE,
                    OptionalInt.empty(),
                    "The command has " + command.length + " bytes; at most " + COMMAND_BYTES_MAX
                            + " are allowed. Split it.");
        } else {
            node.submit(submission, command, timeout);
        }
        return submission.outcome();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // fire and forget
    private void commitNoOp(Duration timeout) {
        barrier(timeout);
    }

    public int nodeId() {
        return node.id();
    }

    public QuorumStatus status() {
        return node.status();
    }

    public RaftStats stats() {
        return node.stats();
    }

    /** The leader's node id, if known. */
    public OptionalInt leader() {
        return node.leader();
    }

    @Override
    public boolean isLeader() {
        return node.leads();
    }

    /**
     * Whether a leader is known, the group is running, and the applied index is close to the commit index. While the
     * disk is stalled, any lag makes this false.
     */
    public boolean isReady() {
        return node.isReady() && !(disk.stalledMs() > 0 && node.isBehind());
    }

    /** Like {@link #status}, but much cheaper. */
    public QuorumStatus statusWithoutMembers() {
        return node.statusWithoutMembers();
    }

    /** How long the metadata disk has been stalled; 0 if it is not. */
    public long diskStalledMs() {
        return disk.stalledMs();
    }

    @Override
    public boolean resign() {
        return node.resign();
    }

    @Override
    public Optional<String> spaceShortage() {
        return space.shortage();
    }

    /** The voters of the latest configuration, committed or not. */
    public List<Integer> voterIds() {
        return node.voterIds();
    }

    /** False before this node is added to the quorum and after it is removed. */
    public boolean isVoter() {
        return node.isVoter();
    }

    /** Whether there is a snapshot or any log entry, applied or not. */
    public boolean hasLog() {
        return node.hasLog();
    }

    /** The Raft group id, which changes in a recovery from a lost majority. */
    public UUID quorumId() {
        return node.quorumId();
    }

    /** Whether the directory holds formatted Raft storage. If not, the node must first discover the quorum. */
    public static boolean isFormatted(Path directory) throws IOException {
        return StoragePreflight.isFormatted(directory);
    }

    /**
     * Transfers leadership to another voter, usually in tens of milliseconds. Leader only; it rejects commands until
     * the transfer completes or times out.
     */
    public CompletableFuture<QuorumChange> transferLeadership(int toNode, Duration timeout) {
        return CompletableFuture.supplyAsync(() -> node.transferLeadership(toNode, timeout), runtime.pool())
                .thenCompose(this::confirm);
    }

    /**
     * Starts an election at once, without a pre-vote, when the leader's process is known to be dead. Blocks while Ratis
     * holds its lock. Returns false if {@code leader} is no longer the known leader or the election cannot start.
     */
    public boolean startElection(int leader) {
        return node.startElection(leader);
    }

    /**
     * Starts an election with a pre-vote, and returns true, if this node follows {@code leader} and has not heard from
     * it for the lower bound of the election timeout. Blocks while Ratis holds its lock.
     */
    public boolean startPreVote(int leader) {
        return node.startPreVote(leader);
    }

    /**
     * Sets how much longer than configured a follower waits for its leader, and a leader for its majority. Does not
     * delay heartbeats, {@link #startElection} or a node without a leader. Never blocks.
     */
    public void extendElectionTimeout(Duration extension) {
        node.extendElectionTimeout(extension);
    }

    /** The number of voters with a smaller id than this one, not counting the failed leader. */
    public int electionRank(int leader) {
        int self = node.id();
        return (int) status().voters().stream()
                .map(MemberProgress::voter)
                .filter(voter -> voter.id() < self && voter.id() != leader)
                .count();
    }

    /**
     * Adds a node that was started with an empty voter list. Leader only; the node first catches up as an observer.
     *
     * @param internalEndpoint "host:port" of its INTERNAL listener, stored in the Raft configuration
     */
    public CompletableFuture<QuorumChange> addVoter(Voter voter, String internalEndpoint) {
        return CompletableFuture.supplyAsync(() -> node.addVoter(voter, internalEndpoint), runtime.pool())
                .thenCompose(this::confirm);
    }

    /** Fails the {@link #addVoter} of this node, and completes with true, if the node is still an observer. */
    public CompletableFuture<Boolean> cancelAddition(int nodeId) {
        return CompletableFuture.supplyAsync(() -> node.cancelAddition(nodeId), runtime.pool());
    }

    /** The INTERNAL listener of a voter that joined the running quorum; empty for an initial voter. */
    public Optional<String> internalEndpoint(int nodeId) {
        return node.internalEndpoint(nodeId);
    }

    /**
     * Removes a voter permanently. Never call it just because a process has stopped: only an operator knows that a
     * voter will not return.
     *
     * @param timeout limits the leadership transfer if the leader itself is removed; retry on the new leader
     */
    public CompletableFuture<QuorumChange> removeVoter(int nodeId, Duration timeout) {
        return CompletableFuture.supplyAsync(() -> node.removeVoter(nodeId, timeout), runtime.pool())
                .thenCompose(this::confirm);
    }

    /** NOT_NEEDED may be based on an uncommitted configuration, or come from a leader that has been deposed. */
    private CompletableFuture<QuorumChange> confirm(QuorumChange change) {
        if (change.verdict() != QuorumChange.Verdict.NOT_NEEDED) {
            return CompletableFuture.completedFuture(change);
        }
        return barrier(CONFIRM_TIMEOUT)
                .thenApply(outcome -> outcome instanceof SubmitOutcome.Applied
                        ? change
                        : new QuorumChange(
                                QuorumChange.Verdict.UNCERTAIN,
                                "no majority has confirmed the current leader and voters"));
    }

    /** Stops the Raft server gracefully and completes all pending submissions. Idempotent. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            watchdog.close();
            submissions.close("This node is shutting down.");
            node.close(space.shortage().isEmpty());
        }
    }
}
