package io.flotilla.quorum.raft;

import io.flotilla.model.disk.DescriptorExhaustion;
import io.flotilla.quorum.log.ReplicatedCore;
import io.flotilla.quorum.raft.storage.StorageSync;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adapts the {@link ReplicatedCore} to Ratis's state machine interface. It shields Ratis from exceptions, failed
 * futures and slow snapshots; a failure of the core stops the process.
 *
 * <p>Apply, snapshot and reload run on Ratis's updater thread; startTransaction runs in parallel on client threads;
 * preAppendTransaction runs in log order under the Raft lock.
 */
final class CoreStateMachine extends BaseStateMachine {

    private static final Logger LOG = LoggerFactory.getLogger(CoreStateMachine.class);

    private final ReplicatedCore core;
    private final Submissions submissions;
    private final Snapshots snapshots;
    private final StorageSync storageSync;
    private final LeadershipEvents leadership;
    private final FatalStop fatal;

    /** Runs once Ratis has formatted or opened its storage, before it listens or votes. A failure aborts the start. */
    private final CheckedRunnable<IOException> storageOpened;

    /** Returned after a fatal error. Incomplete until shutdown, so that Ratis counts no half-applied entry as done. */
    private final CompletableFuture<Message> halted = new CompletableFuture<>();

    private volatile boolean broken;

    /** Whether other voters have responded that this node is not in the configuration. */
    private volatile boolean notInConfiguration;

    private volatile RaftServer.@Nullable Division division;

    /** Term of the configuration entry that is being applied; updater thread only. */
    private long configurationTerm;

    CoreStateMachine(
            ReplicatedCore core,
            Submissions submissions,
            Snapshots snapshots,
            StorageSync storageSync,
            LeadershipEvents leadership,
            FatalStop fatal,
            CheckedRunnable<IOException> storageOpened) {
        this.core = core;
        this.submissions = submissions;
        this.snapshots = snapshots;
        this.storageSync = storageSync;
        this.leadership = leadership;
        this.fatal = fatal;
        this.storageOpened = storageOpened;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        getLifeCycle().transition(LifeCycle.State.STARTING);
        super.initialize(server, group, storage);
        storageSync.syncAll();
        storageOpened.run();
        snapshots.open(storage);
        loadLatestSnapshot();
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    /** Called before Ratis installs a snapshot from the leader. No files are open, so there is nothing to close. */
    @Override
    public void pause() {
        fsync(storageSync::syncReceivedSnapshot);
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    @Override
    public void reinitialize() throws IOException {
        getLifeCycle().transition(LifeCycle.State.STARTING);
        TermIndex at = loadLatestSnapshot();
        if (at != null) {
            submissions.snapshotInstalled(at.getTerm());
        }
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    private @Nullable TermIndex loadLatestSnapshot() throws IOException {
        SingleFileSnapshotInfo latest = snapshots.latest();
        if (latest == null) {
            return null;
        }
        snapshots.load(latest, core);
        setLastAppliedTermIndex(latest.getTermIndex());
        LOG.info(
                "Loaded snapshot {} of {} bytes",
                latest.getTermIndex(),
                latest.getFile().getFileSize());
        return latest.getTermIndex();
    }

    /**
     * Never throws, because Ratis would then hang forever on a retry with the same call id. Accepts only commands from
     * this process, because Ratis's client port has no authorization.
     */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) {
        Submission submission = submissions.find(request.getClientId(), request.getCallId());
        TransactionContext transaction = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setStateMachineContext(submission)
                .build();
        if (submission == null || submission.isAbandoned()) {
            transaction.setException(rejection("This command was not submitted by this process, or was cancelled."));
        }
        return transaction;
    }

    /** Rejects a cancelled command, without making the leader step down. After this, it is too late to cancel. */
    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) throws StateMachineException {
        if (!(transaction.getStateMachineContext() instanceof Submission submission)
                || !submission.beginAppend(currentTerm())) {
            throw rejection("The command was cancelled before it was appended to the log.");
        }
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        if (broken) {
            return halted;
        }
        LogEntryProto entry = transaction.getLogEntry();
        try {
            apply(entry);
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            snapshots.applied(entry.getStateMachineLogEntry().getLogData().size());
            if (snapshots.isDue()) {
                snapshots.prepare(core.capture(), getLastAppliedTermIndex());
            }
            return CompletableFuture.completedFuture(Message.EMPTY); // the submitter already has the reply
        } catch (Throwable invariantBreach) {
            halt("Applying entry " + entry.getIndex() + " of term " + entry.getTerm() + " failed.", invariantBreach);
            return halted;
        }
    }

    private void apply(LogEntryProto entry) {
        StateMachineLogEntryProto command = entry.getStateMachineLogEntry();
        submissions.termReached(entry.getTerm());
        byte[] bytes = command.getLogData().toByteArray();
        Supplier<byte[]> reply = bytes.length == 0 ? () -> bytes : core.apply(bytes, entry.getTerm(), entry.getIndex());
        Submission submission = submissions.find(ClientId.valueOf(command.getClientId()), command.getCallId());
        if (submission != null) {
            submission.complete(new SubmitOutcome.Applied(reply.get(), entry.getTerm(), entry.getIndex()));
        }
    }

    /** Publishes the prepared snapshot. If there is none, starts preparing one without blocking the apply thread. */
    @Override
    public long takeSnapshot() {
        if (broken || getLifeCycleState() != LifeCycle.State.RUNNING) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        try {
            TermIndex published = snapshots.publish();
            if (published != null) {
                return published.getIndex();
            }
            snapshots.prepare(core.capture(), getLastAppliedTermIndex());
        } catch (IOException e) {
            LOG.error("The snapshot could not be published; the log keeps growing until one succeeds", e);
        } catch (RuntimeException e) {
            halt("Capturing the state for a snapshot failed.", e);
        }
        return RaftLog.INVALID_LOG_INDEX;
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots.storage();
    }

    /** The log worker calls this before each fsync of the log, and so before it acknowledges the entries. */
    @Override
    public CompletableFuture<Void> flush(long logIndex) {
        fsync(storageSync::syncLog);
        return CompletableFuture.completedFuture(null);
    }

    /** Makes the term and vote durable before a new leader sends its first request, or a follower responds to it. */
    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        fsync(storageSync::syncRenames);
    }

    /** Call before responding with a granted vote. */
    void syncVote() {
        fsync(storageSync::syncRenames);
    }

    /** Call before responding to a snapshot chunk. */
    void syncInstalledSnapshot() {
        fsync(storageSync::syncInstalledSnapshot);
    }

    /**
     * A failed fsync stops the node, because a retry could succeed without the data. Throws, to prevent the response.
     */
    private void fsync(CheckedRunnable<IOException> step) {
        try {
            step.run();
        } catch (ClosedByInterruptException closing) {
            throw new UncheckedIOException(closing);
        } catch (IOException e) {
            notifyLogFailed(e, null);
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (!broken) {
            submissions.termReached(term);
            super.notifyTermIndexUpdated(term, index);
        }
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        configurationTerm = term;
        fsync(storageSync::syncRenames); // makes the voter list durable before Ratis can purge its log entry
    }

    /** Ratis calls this right after it applies the configuration entry that starts the term, on the same thread. */
    @Override
    public void notifyLeaderReady() {
        if (!broken) {
            leadership.ready(configurationTerm);
        }
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pendingEntries) {
        leadership.lost();
    }

    /** Ratis calls this when it shuts down a candidate that is no longer a voter, or whose election hit an error. */
    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean everyGroup) {
        notInConfiguration = !everyGroup;
    }

    boolean isNotInConfiguration() {
        return notInConfiguration;
    }

    /** A Ratis log stays failed until the process restarts, and a node that cannot persist must not lead or vote. */
    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto failedEntry) {
        halt(
                DescriptorExhaustion.caused(cause)
                        ? "The Raft log could not open a file. " + DescriptorExhaustion.ADVICE
                        : "The Raft log failed; free space and check the disk, then restart this node.",
                cause);
    }

    /** Takes a snapshot at shutdown to speed up the next start. Call it after the last apply. */
    void takeFinalSnapshot() throws IOException {
        if (!broken) {
            snapshots.takeFinal(core.capture(), getLastAppliedTermIndex());
        }
    }

    /** Unblocks Ratis's updater thread after a fatal error, so that the server can close. */
    void release() {
        halted.complete(Message.EMPTY);
    }

    private void halt(String reason, Throwable cause) {
        broken = true;
        LOG.error("{} Shutting down this node.", reason, cause);
        submissions.close(reason);
        fatal.stop(reason, cause);
    }

    private long currentTerm() throws StateMachineException {
        RaftServer.Division known = division;
        if (known == null) {
            try {
                known = getServer().join().getDivision(getGroupId());
            } catch (IOException e) {
                throw new StateMachineException("The Raft group is closed.", e, false);
            }
            division = known;
        }
        return known.getInfo().getCurrentTerm();
    }

    private static StateMachineException rejection(String message) {
        return new StateMachineException(message, false);
    }
}
