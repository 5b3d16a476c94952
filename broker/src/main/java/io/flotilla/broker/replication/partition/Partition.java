package io.flotilla.broker.replication.partition;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.loop.LoopMember;
import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.LeaderStart;
import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.partition.context.CommittedLogPublisher;
import io.flotilla.broker.replication.partition.context.PartitionConfig;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PartitionStatus.Role;
import io.flotilla.broker.replication.partition.context.PartitionTopicConfig;
import io.flotilla.broker.replication.partition.context.ReplicaRole;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.follower.FollowerAssignment;
import io.flotilla.broker.replication.partition.follower.FollowerReplica;
import io.flotilla.broker.replication.partition.leader.LeaderReplica;
import io.flotilla.broker.replication.partition.replication.FollowerPartition;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.Cancellation;
import io.flotilla.broker.replication.partition.request.DelayedFetch;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.DigestParams;
import io.flotilla.broker.replication.partition.request.DigestRange;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.storage.FinishedOffsets;
import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.ShareRetention;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.broker.storage.producer.ActiveProducer;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.PartitionState;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.BatchValidator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This broker's replica of one partition. It switches roles as the metadata changes, passes requests to the current
 * role, and goes offline when its log fails.
 *
 * <p>Public methods are thread-safe unless noted: they enqueue a task on the partition's loop, which runs tasks in call
 * order and owns all mutable state. Client requests fail with OVERLOADED when the queue is full; cluster-internal
 * events never do. The component that opened the log closes it, after {@link #stop}.
 */
public final class Partition implements FollowerPartition {
    /** In place of a request's leader epoch, skips the epoch check. */
    public static final int ANY_EPOCH = EpochEnd.NO_EPOCH;

    private final Loop loop;
    private final PartitionContext context;
    private final PartitionExecutor executor;
    private final ValidationQueue validations;
    private final FlushScheduler syncs;
    private final AsyncSegmentDeletion segmentDeletion;
    private final CorruptionChecker corruptionChecker;
    private final List<Runnable> stopCallbacks = new ArrayList<>();
    private ReplicaRole role;
    private volatile PartitionStatus status;
    private volatile Consumer<Partition> onOffline = partition -> {};

    /** The leader's metadata as of {@link #status}; null in other roles. */
    private volatile @Nullable CommittedPartition committedAsLeader;

    /** Corruption was found after recovery, so the log's in-memory state still covers offsets above it. */
    private boolean corruptSinceRecovery;

    // What the metadata loop last requested. A failover updates thousands of partitions, and each needless task would
    // take a place in the loop's queue from a request.
    private PartitionTopicConfig requestedBounds;
    private boolean drainRequested;

    public Partition(PartitionConfig config, PartitionTopicConfig bounds) {
        this.loop = config.loop();
        this.requestedBounds = bounds;
        this.context = new PartitionContext(
                config,
                bounds,
                new LoopCallbacks(),
                this::execute,
                task -> execute(() -> guard(task)),
                this::startCorruptionCheck,
                this::writeOffLoop);
        this.executor = new PartitionExecutor(loop, context, this::isLeader, this::publishCommittedLog);
        this.syncs = new FlushScheduler(context, this::onSynced);
        this.segmentDeletion = new AsyncSegmentDeletion(context, this::onSegmentsRenamed);
        this.corruptionChecker = new CorruptionChecker(context);
        PartitionLog log = config.log();
        long highWatermark = Math.max(log.logStart(), Math.min(log.highWatermark(), log.logEnd()));
        this.role = new InactiveReplica(Role.IDLE, ANY_EPOCH, highWatermark, () -> noLeader(ANY_EPOCH));
        this.status = role.status();
        this.validations = new ValidationQueue(context, this::isLeader, this::appendInOrder);
        registerListeners(log);
    }

    private void registerListeners(PartitionLog log) {
        log.onCorruption(found -> checkForCorruption(found.offset()));
        log.compaction().onReady(() -> execute(() -> guard(log::installCleanedSegments)));
        var queued = new AtomicBoolean(); // so that checks do not pile up behind a stalled disk
        log.compaction().onLagCheck(() -> {
            if (!queued.getAndSet(true)) {
                dispatch(current -> {
                    queued.set(false);
                    rollIfOverdue();
                });
            }
        });
    }

    private void rollIfOverdue() {
        if (!isTerminated() && log().corruption() == null) {
            log().rollIfOverdue(context.services().clock().expiryMs());
            context.markDirty();
        }
    }

    public PartitionId id() {
        return context.id();
    }

    /** The loop that runs this partition's callbacks. */
    public Loop loop() {
        return loop;
    }

    /** A snapshot taken at the end of a recent loop iteration. */
    public PartitionStatus status() {
        return status;
    }

    /** @param listener called on the loop if the log fails from now on */
    public void onOffline(Consumer<Partition> listener) {
        onOffline = listener;
    }

    /** For fetches that bypass the loop. */
    public CommittedLogPublisher publisher() {
        return context.publisher();
    }

    /** The current log, which a move to another directory replaces. Only the loop may modify it. */
    public PartitionLog log() {
        return context.log();
    }

    /** Any thread. */
    public TieredLog tiered() {
        return context.tiered();
    }

    /** No record below this offset remains, locally or in remote storage; 0 while that is unknown. Any thread. */
    public long deletedEnd() {
        long localStart = log().view().logStart(); // first: it follows the manifest
        return Math.max(0, context.tiered().logStart(localStart));
    }

    /** The error for a write of this kind, if the log directory has too little space for it. Any thread. */
    public Optional<FlotillaError> checkSpace(SpaceUse use) {
        return context.space().hasRoomFor(use, 0)
                ? Optional.empty()
                : Optional.of(context.errors().noSpace(context.space().lowSpaceMessage()));
    }

    /** The error for an acks=all write, if this replica led below min ISR in a recent loop iteration. Any thread. */
    public Optional<FlotillaError> checkMinIsr() {
        return Optional.ofNullable(committedAsLeader)
                .filter(CommittedPartition::belowMinIsr)
                .map(context.errors()::notEnoughReplicas);
    }

    /** The error of an isolated leader, if this one is cut off from followers that can replace it. Any thread. */
    public Optional<FlotillaError> checkCutOff() {
        return Optional.ofNullable(committedAsLeader)
                .filter(committed -> committed.isr().size() > 1
                        && context.services().contacts().isCutOff())
                .map(committed -> context.errors().isolated());
    }

    /** The leader's state; empty in other roles. Loop thread only. */
    public Optional<LeaderState> leaderState() {
        return role instanceof LeaderReplica leader ? Optional.of(leader.state()) : Optional.empty();
    }

    @Override
    public String toString() {
        return id() + " " + status();
    }

    // ---- role changes --------------------------------------------------------------------------------------------

    /**
     * Applies metadata that names this broker as the leader; called for every change of the partition's state. An older
     * leader epoch or partition epoch is ignored.
     */
    public void becomeLeader(CommittedPartition committed, long ownBrokerEpoch) {
        execute(() -> makeLeader(committed, ownBrokerEpoch));
    }

    private void makeLeader(CommittedPartition committed, long ownBrokerEpoch) {
        if (isTerminated() || isStale(committed.leaderEpoch())) {
            return;
        }
        if (committed.leaderEpoch() == role.leaderEpoch()) { // one LeaderState per epoch: it tracks followers
            if (role instanceof LeaderReplica leader) {
                guard(() -> leader.onMetadata(committed));
            } else if (role instanceof UncleanLeader leader) {
                guard(() -> leader.onMetadata(committed));
            }
            return;
        }
        LogCorruption corruption = log().corruption();
        if (corruptSinceRecovery && corruption != null) { // no writes until a restart has recovered the intact prefix
            role = new ReadOnlyReplica(context, committed.leaderEpoch(), role.highWatermark(), corruption);
            context.markDirty();
            return;
        }
        guard(() -> {
            if (UncleanLeader.isNeeded(context)) {
                role.end();
                role = new UncleanLeader(
                        context, committed, role.highWatermark(), latest -> lead(latest, ownBrokerEpoch));
                context.markDirty();
            } else {
                lead(committed, ownBrokerEpoch);
            }
        });
    }

    private ReplicaRole lead(CommittedPartition committed, long ownBrokerEpoch) {
        LeaderStart start = new LeaderStart(
                context.services().brokerId(),
                ownBrokerEpoch,
                log().logEnd(),
                context.reportedOffset(),
                role.highWatermark());
        role.end();
        role = new LeaderReplica(
                context, new LeaderState(start, committed, context.settings().isr(), context.nowNanos()));
        context.markDirty();
        return role;
    }

    /** Applies metadata that names another leader, or none. An older leader epoch is ignored. */
    public void becomeFollower(FollowerAssignment assignment) {
        execute(() -> makeFollower(assignment));
    }

    private void makeFollower(FollowerAssignment assignment) {
        int epoch = assignment.leaderEpoch();
        if (isTerminated()
                || isStale(epoch)
                || (role instanceof FollowerReplica current && current.follows(assignment))) {
            return;
        }
        guard(() -> {
            long highWatermark = role.highWatermark();
            role.end();
            LogCorruption corruption = log().corruption();
            if (assignment.leaderId() == PartitionState.NO_LEADER) {
                role = corruption != null
                        ? new ReadOnlyReplica(context, epoch, highWatermark, corruption)
                        : new InactiveReplica(Role.IDLE, epoch, highWatermark, () -> noLeader(epoch));
            } else if (corruption != null) {
                FlotillaError error = context.errors().corrupt(corruption);
                role = new InactiveReplica(Role.IDLE, epoch, highWatermark, () -> error);
            } else {
                FollowerReplica follower = new FollowerReplica(context, assignment, highWatermark);
                role = follower;
                follower.sendFetch();
            }
            context.markDirty();
        });
    }

    private FlotillaError noLeader(int leaderEpoch) {
        return context.errors().notLeader(PartitionState.NO_LEADER, leaderEpoch, Outcome.NOT_APPLIED);
    }

    /**
     * Also checks the log's last epoch: otherwise a restarted broker with stale metadata would truncate its log to
     * match a deposed leader.
     */
    private boolean isStale(int leaderEpoch) {
        return leaderEpoch < role.leaderEpoch() || leaderEpoch < log().lastEpoch();
    }

    /**
     * Calls {@code onLost} on the loop if the log was written after a promotion that the metadata's epoch precedes.
     * Every assignment is then stale, until a promotion raises the epoch again.
     */
    public void checkPromotion(int leaderEpoch, Runnable onLost) {
        execute(() -> {
            if (!isTerminated()
                    && !LeaderEpochs.isPromoted(leaderEpoch)
                    && LeaderEpochs.isPromoted(log().lastEpoch())) {
                onLost.run();
            }
        });
    }

    /** Applies a change of the topic's configuration. */
    public void configure(PartitionTopicConfig bounds) {
        if (bounds.equals(requestedBounds)) {
            return;
        }
        requestedBounds = bounds;
        execute(() -> {
            boolean durabilityChanged = bounds.durability() != context.durability();
            context.configure(bounds);
            publishCommittedLog();
            if (durabilityChanged) { // changes the reported offset, and whether an fsync is due
                guard(() -> role.onSynced(context.nowNanos()));
                context.markDirty();
            }
        });
    }

    /** For controlled shutdown (R14): rejects writes, lets pending acknowledgements complete, then resigns. */
    public void drain() {
        drainRequested = true;
        dispatch(ReplicaRole::drain);
    }

    /** Runs the task on the loop once no append awaits its acknowledgement. */
    public void afterPendingAcks(Runnable task) {
        dispatch(current -> current.afterPendingAcks(task));
    }

    /** Drains for a planned leader change. Writes resume while no controller is available to complete it (R13). */
    public void drainAsPlanned() {
        drainRequested = true;
        dispatch(ReplicaRole::drainAsPlanned);
    }

    /** Cancels the drain for a planned leader change that did not happen. */
    public void cancelDrain() {
        if (drainRequested) {
            drainRequested = false;
            dispatch(ReplicaRole::cancelDrain);
        }
    }

    /** Stops the replica permanently. {@code stopped} runs on the loop once no fsync or other log I/O is in flight. */
    public void stop(Runnable stopped) {
        execute(() -> {
            if (!isTerminated()) {
                role.end();
                log().updateHighWatermark(role.highWatermark()); // the trash keeps a deleted log up to it
                deactivate(Role.STOPPED, context.errors().stopped());
            }
            stopCallbacks.add(stopped);
            maybeCompleteStopOrPause();
        });
    }

    /** The caller must have ended the previous role. */
    private void deactivate(Role next, FlotillaError error) {
        syncs.end();
        role = new InactiveReplica(next, role.leaderEpoch(), role.highWatermark(), () -> error);
        status = role.status();
        committedAsLeader = null;
        publishCommittedLog();
    }

    private boolean isLeader() {
        return role instanceof LeaderReplica;
    }

    private boolean isTerminated() {
        return status.role() == Role.OFFLINE || status.role() == Role.STOPPED;
    }

    // ---- client requests -----------------------------------------------------------------------------------------

    /** Appends batches to the leader's log and acknowledges them according to the request's acks. */
    public void append(AppendRequest request, AppendCallback callback) {
        if (!executor.offerAppend(() -> validations.add(request, callback))) {
            context.rejectedProducers().add(request.batches());
            request.reject(callback, overloaded());
        }
    }

    private void appendInOrder(
            AppendRequest request, Supplier<BatchValidator.Result> validation, AppendCallback callback) {
        if (role instanceof LeaderReplica leader) {
            guard(() -> leader.append(request, validation, callback));
        } else {
            context.rejectedProducers().add(request.batches());
            guard(() -> request.reject(callback, role.unavailableError()));
        }
    }

    /** Appends a mirror's validated batches, if the topic is mirrored and the log ends at their base offset. */
    public void appendMirrored(AppendRequest request, AppendCallback callback) {
        Runnable append = () -> {
            if (role instanceof LeaderReplica leader) {
                leader.appendMirrored(request, callback);
            } else {
                request.reject(callback, role.unavailableError());
            }
        };
        if (!executor.offerAppend(() -> guard(append))) {
            request.reject(callback, overloaded());
        }
    }

    /** Ends a transaction in this partition, and responds once its marker is committed. Safe to repeat. */
    public void writeMarker(TransactionMarker marker, CallContext caller, ResultCallback<AppendResult> callback) {
        submit(callback, () -> guard(() -> role.writeMarker(marker, caller, callback)));
    }

    /** Reads committed batches, waiting for them until the fetch's deadline. */
    public Cancellation fetch(FetchParams params, ResultCallback<FetchResult> callback) {
        return fetch(params, ReadClass.CONSUMER, callback);
    }

    /** A fetch of the broker's own, which must not queue behind those of consumers. */
    public Cancellation fetch(FetchParams params, ReadClass readClass, ResultCallback<FetchResult> callback) {
        DelayedFetch fetch = new DelayedFetch(params, readClass, callback);
        submit(callback, () -> guard(() -> role.fetch(fetch)));
        return () -> {
            fetch.cancel();
            dispatch(current -> current.cancel(fetch));
        };
    }

    /** Serves ListOffsets. The caller runs the returned lookup off the loop. */
    public void findOffset(OffsetSearchParams params, ResultCallback<OffsetSearch> callback) {
        submit(callback, () -> guard(() -> role.findOffset(params, callback)));
    }

    /** As {@link #findOffset}, but a follower responds too. */
    public void findOffsetInAnyRole(OffsetSearchParams params, ResultCallback<OffsetSearch> callback) {
        submit(
                callback,
                () -> guard(() -> {
                    if (role instanceof FollowerReplica follower) {
                        follower.findLocalOffset(params, callback);
                    } else {
                        role.findOffset(params, callback);
                    }
                }));
    }

    /** Lists the producers that this replica remembers; works on leaders and followers. */
    public void describeProducers(ResultCallback<List<ActiveProducer>> callback) {
        submit(callback, () -> {
            if (isTerminated()) {
                callback.onFailure(role.unavailableError());
            } else {
                callback.onResult(log().producers().activeProducers());
            }
        });
    }

    /** Looks up the end offset of a leader epoch. */
    public void findEpochEnd(EpochEndParams params, ResultCallback<EpochEndResult> callback) {
        submit(callback, () -> guard(() -> role.findEpochEnd(params, callback)));
    }

    /**
     * Returns the leader's log start and end offsets in this epoch, including uncommitted records and all appends
     * submitted earlier. Tells a log's only writer, such as the group coordinator, where its next append will start.
     */
    public void findBounds(int leaderEpoch, ResultCallback<LogBounds> callback) {
        submit(callback, () -> validations.afterQueued(() -> readBounds(leaderEpoch, callback)));
    }

    /** Runs the action on the loop if this replica is a leader that has lost contact with the cluster (R13). */
    public void ifIsolated(Consumer<FlotillaError> action) {
        dispatch(current -> {
            if (current instanceof LeaderReplica leader && leader.isIsolated()) {
                action.accept(context.errors().isolated());
            }
        });
    }

    private void readBounds(int leaderEpoch, ResultCallback<LogBounds> callback) {
        FlotillaError error = role instanceof LeaderReplica
                ? context.errors().checkLeaderEpoch(leaderEpoch, role.leaderEpoch())
                : role.unavailableError();
        if (error != null) {
            callback.onFailure(error);
        } else {
            callback.onResult(new LogBounds(log().logStart(), log().logEnd()));
        }
    }

    /** Advances the log start offset. The result is the low watermark: the smallest log start offset in the ISR. */
    public void deleteRecords(DeleteRecordsParams params, ResultCallback<Long> callback) {
        log().afterRetentionResumes(() -> submit(callback, () -> guard(() -> role.deleteRecords(params, callback))));
    }

    /**
     * Enforces retention on a leader; followers adopt its log start offset. Call periodically. May read the disk on the
     * calling thread.
     *
     * @return whether a deletion was started
     */
    public boolean deleteOldSegments() {
        if (log().shareRetention().groups().isEmpty() && exceedsRetention()) { // otherwise onFinished deletes
            dispatch(ReplicaRole::deleteOldSegments);
            return true;
        }
        return false;
    }

    /** Whether this replica leads, and has segments to delete unless a share group needs them. May read the disk. */
    public boolean exceedsRetention() {
        PartitionStatus seen = status;
        if (seen.role() != Role.LEADER || log().corruption() != null) {
            return false;
        }
        log().view().loadAppendTimes(context.services().clock().wallMs());
        TieredLeader tiered = context.tieredLeader();
        if (tiered != null) {
            return tiered.exceedsRetention();
        }
        return !log().followsSource()
                && log().retentionStartIfFinished(
                                        seen.highWatermark(),
                                        context.services().clock().expiryMs())
                        > seen.logStart();
    }

    /** Applies what the coordinators of {@code retention.share.groups} have committed, and enforces retention. */
    public void onFinished(FinishedOffsets finished, List<ShareRetention.Progress> progress) {
        dispatch(current -> {
            if (!isTerminated() && log().corruption() == null) {
                // The local log lacks the epochs of remote records, which show what a group has not scanned.
                long end = current.highWatermark();
                for (ShareRetention.Progress group : progress) {
                    end = Math.min(end, context.tiered().firstOffsetAfter(group.scannedEpoch()));
                }
                List<ShareRetention.Progress> usable = context.tiered().isLoading() ? List.of() : progress;
                log().shareRetention().update(finished, usable, current.leaderEpoch(), end);
                current.deleteOldSegments();
                log().rollIfFull();
                context.markDirty();
            }
        });
    }

    // ---- replication ---------------------------------------------------------------------------------------------

    /** Handles a follower's request. A fetch may wait for records; the same follower's next fetch replaces it. */
    public void onReplicaRequest(FollowerStream from, ReplicaRequest request, ReplicaResponseCallback callback) {
        if (request.type() instanceof ReplicaRequestType.Report) {
            executor.executeNonBlocking(() -> onReport(from, request, callback));
        } else {
            dispatch(current -> current.onReplicaRequest(from, request, callback));
        }
    }

    /** May run on a network thread, so it must not touch the disk. */
    private void onReport(FollowerStream from, ReplicaRequest request, ReplicaResponseCallback callback) {
        role.onReplicaRequest(from, request, callback);
        if (role instanceof LeaderReplica) {
            publishStatus();
        }
    }

    /** Drops the requests of a closed stream. A closed stream does not prove that the follower is down. */
    public void onReplicaStreamClosed(FollowerStream stream) {
        dispatch(current -> current.onReplicaStreamClosed(stream));
    }

    /** The follower's process is known to be down: its stream closed and probe connections were then refused. */
    public void onReplicaLost(FollowerStream stream) {
        dispatch(current -> current.onReplicaLost(stream));
    }

    @Override
    public void onStreamOpened(int leaderId) {
        dispatch(current -> current.onStreamOpened(leaderId));
    }

    @Override
    public void onResponse(int leaderId, ReceivedResponse response, Runnable consumed) {
        Runnable task = () -> {
            guard(() -> role.onResponse(leaderId, response));
            consumed.run();
        };
        int bytes = response.batches().remaining();
        if (bytes == 0) {
            execute(task);
            return;
        }
        loop.execute(() -> {
            if (executor.isFullOfBatches()) {
                // The leader renews the fetch, which would take the credit of all partitions of its stream.
                long session = response.header().session();
                consumed.run();
                executor.runOrDefer(() -> guard(() -> role.onResponseDropped(leaderId, session)));
            } else {
                executor.runOrDeferBatches(bytes, task);
            }
        });
    }

    /** Resolves the range of this replica to digest; works on leaders and followers. */
    public void digestRange(DigestParams params, ResultCallback<DigestRange> callback) {
        submit(callback, () -> resolveDigestRange(params, callback));
    }

    private void resolveDigestRange(DigestParams params, ResultCallback<DigestRange> callback) {
        LogCorruption corruption = log().corruption();
        FlotillaError error = context.errors().checkEpochWithoutHint(params.leaderEpoch(), role.leaderEpoch());
        if (isTerminated()) {
            error = role.unavailableError();
        } else if (params.isScrub() && corruption != null) {
            error = context.errors().corrupt(corruption);
        }
        if (error != null) {
            callback.onFailure(error);
            return;
        }
        DigestRange range = params.resolve(log(), role.highWatermark());
        if (range == null) {
            boolean belowStart = params.startOffset() >= 0 && params.startOffset() < log().logStart();
            long offset = belowStart ? params.startOffset() : params.endOffset();
            callback.onFailure(context.errors().outOfRange(offset, log().logStart(), role.highWatermark()));
        } else {
            callback.onResult(range);
        }
    }

    // ---- log failures --------------------------------------------------------------------------------------------

    /**
     * Marks the log as corrupt and resigns, because a majority of the replicas holds different records (R19). Ignored
     * if the leader epoch has changed since the comparison, or if the records have been deleted.
     */
    public void resignAsCorrupt(int leaderEpoch, LogCorruption found) {
        execute(() -> {
            if (leaderEpoch == role.leaderEpoch() && found.offset() >= log().logStart()) {
                guard(() -> onCorruption(found));
            }
        });
    }

    /**
     * Re-reads the log from an offset at which a reader got invalid bytes, off the loop. If the stored bytes are
     * invalid too, marks the log as corrupt and resigns (R19, docs/design/replication.md).
     */
    public void checkForCorruption(long offset) {
        execute(() -> startCorruptionCheck(offset));
    }

    private void startCorruptionCheck(long offset) {
        if (isTerminated()) {
            return;
        }
        corruptionChecker.check(offset, check -> {
            LogCorruption corruption = check.corruption();
            if (corruption != null
                    && corruption.offset() >= log().logStart()) { // ignore records deleted in the meantime
                onCorruption(corruption);
            }
            maybeCompleteStopOrPause();
        });
    }

    /** Runs a step that uses the log, and handles an I/O failure or corruption that it finds. */
    private void guard(Runnable step) {
        try {
            step.run();
        } catch (DiskException failure) {
            goOffline(failure);
        } catch (CorruptLogException found) {
            onCorruption(found.corruption());
        }
        publishCommittedLog();
    }

    private void publishCommittedLog() {
        maybeEndFirstAppend();
        context.updateTiering(role instanceof LeaderReplica || role instanceof UncleanLeader ? role : null);
        if (role instanceof LeaderReplica && !executor.isPaused()) {
            publisher().publish(log(), role.highWatermark(), role.leaderEpoch());
        } else if (role instanceof FollowerReplica follower && follower.isReadable() && !executor.isPaused()) {
            publisher().publishAsFollower(log(), role.highWatermark(), role.leaderEpoch());
        } else {
            publisher().withdraw();
        }
    }

    /**
     * R19: the records stay untouched, and the controller is notified once the corruption marker is durable. Requests
     * fail until the metadata shows whether a healthy replica exists.
     */
    private void onCorruption(LogCorruption corruption) {
        if (isTerminated() || corruptSinceRecovery) {
            return;
        }
        try {
            log().checkOnline();
        } catch (DiskException directoryFailure) {
            goOffline(directoryFailure);
            return;
        }
        log().markCorrupt(corruption);
        corruptSinceRecovery = true;
        role.onLogFailed(new DiskException(DiskException.Kind.IO, corruption.description()));
        deactivate(Role.IDLE, context.errors().corrupt(corruption));
        corruptionChecker.writeMarker(marked -> {
            context.services().listener().onCorrupt(id(), marked);
            maybeCompleteStopOrPause();
        });
    }

    private void goOffline(DiskException cause) {
        if (!isTerminated()) {
            role.onLogFailed(cause);
            deactivate(Role.OFFLINE, context.errors().storage(Outcome.NOT_APPLIED, cause));
            onOffline.accept(this);
            context.services().listener().onOffline(id(), cause);
        }
    }

    // ---- background I/O and pauses -------------------------------------------------------------------------------

    private void onSynced(FlushTask flushTask) {
        guard(() -> {
            if (syncs.complete(flushTask)) {
                role.onSynced(context.nowNanos());
            }
            context.markDirty();
        });
        maybeCompleteStopOrPause();
    }

    private void onSegmentsRenamed() {
        guard(log()::checkOnline);
        context.markDirty();
        maybeCompleteStopOrPause();
    }

    /**
     * Pauses all access to the log so that it can switch directories. New fsyncs still start until the pause begins,
     * because clients wait for them.
     *
     * @param onPaused called on the loop once no log I/O is in flight, and must not block; never called if the replica
     *     stops first or another pause is requested
     */
    public void pause(Consumer<LogPause> onPaused) {
        execute(() -> {
            executor.requestPause(onPaused);
            maybeCompleteStopOrPause();
        });
    }

    private void maybeCompleteStopOrPause() {
        if (syncs.isBusy() || segmentDeletion.isBusy() || corruptionChecker.isBusy()) {
            return;
        }
        List<Runnable> stopped = List.copyOf(stopCallbacks);
        stopCallbacks.clear();
        stopped.forEach(Runnable::run);
        if (executor.isPauseRequested() && !isTerminated() && log().corruption() == null) {
            executor.beginPause(this::onPauseEnded);
        }
    }

    private void onPauseEnded(LogPause.End end) {
        if (end.moved() != null) {
            syncs.beforeMove();
            context.moveTo(end.moved());
            registerListeners(log());
            guard(() -> role.onSynced(context.nowNanos()));
        } else if (end.lost() != null) {
            goOffline(end.lost());
        }
    }

    private void writeOffLoop(List<Runnable> steps, Consumer<@Nullable RuntimeException> onDone) {
        executor.writeOffLoop(steps, failure -> guard(() -> onDone.accept(failure)));
    }

    // ---- event loop ----------------------------------------------------------------------------------------------

    private void dispatch(Consumer<ReplicaRole> event) {
        execute(() -> guard(() -> event.accept(role)));
    }

    private void execute(Runnable task) {
        executor.execute(task);
    }

    private void submit(ResultCallback<?> callback, Runnable request) {
        if (!executor.offer(request)) {
            callback.onFailure(overloaded());
        }
    }

    private void maybeEndFirstAppend() {
        if (!executor.isInFirstAppend()) {
            return;
        }
        boolean committing = role instanceof LeaderReplica leader
                && leader.highWatermark() == 0
                && log().logEnd() > 0
                && !leader.state().committed().belowMinIsr();
        if (!committing) {
            executor.endFirstAppend();
        }
    }

    private FlotillaError overloaded() {
        return context.errors().loopFull();
    }

    private void publishStatus() {
        PartitionStatus before = status;
        status = role.status();
        committedAsLeader =
                role instanceof LeaderReplica leader ? leader.state().committed() : null;
        int isrGrowth = status.isrGrowthSince(before);
        if (isrGrowth != 0) {
            context.services().listener().onIsrResized(isrGrowth);
        }
        if (log().highWatermark() != role.highWatermark()) {
            log().updateHighWatermark(role.highWatermark());
        }
        publishCommittedLog();
    }

    private final class LoopCallbacks implements LoopMember {
        @Override
        public void afterIteration(long nowNanos) {
            if (executor.isPaused()) { // the end of the pause schedules another call
                return;
            }
            guard(() -> {
                role.afterIteration(nowNanos);
                if (!isTerminated()) {
                    if (log().corruption() == null) {
                        syncs.maybeFlush();
                    }
                    segmentDeletion.maybeStart();
                    publishStatus();
                }
            });
        }

        @Override
        public boolean onTick(long nowNanos) {
            executor.maybeExpirePause(nowNanos);
            if (executor.isPaused()) {
                return true;
            }
            boolean[] again = {false};
            guard(() -> again[0] = role.onTick(nowNanos));
            return syncs.onTick(nowNanos) || again[0];
        }
    }
}
