package io.flotilla.broker.replication.partition.follower;

import io.flotilla.broker.replication.partition.context.DiskRead;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionErrors;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PendingFetches;
import io.flotilla.broker.replication.partition.context.ReplicaRole;
import io.flotilla.broker.replication.partition.replication.ReceivedResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.DelayedFetch;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.KnownOffset;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSearchResult;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TimeSearch;
import io.flotilla.broker.storage.FollowerAppendResult;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.TruncationPlan;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.trash.TrashMark;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.broker.storage.truncation.FollowerState;
import io.flotilla.broker.storage.truncation.FollowerStep;
import io.flotilla.broker.storage.truncation.LeaderResponse;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.BatchCheck;
import io.flotilla.model.record.BatchDefect;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The follower role in one leader epoch. Keeps one fetch in flight; its last response triggers the next. */
public final class FollowerReplica implements ReplicaRole {
    /** Bounds the responses that a stalled follower makes its leader queue for one partition. */
    private static final int RESPONSES_PER_FETCH_MAX = 16;

    private final PartitionContext context;
    private final FollowerAssignment assignment;
    private final FollowerState state;
    private final boolean hasShortLivedKeys;
    private long lastReportedOffset = -1;
    /** When to retry after an unusable response; Long.MAX_VALUE while a fetch is in flight. */
    private long retryAtNanos = Long.MAX_VALUE;

    /** The last response did not fit on the disk. */
    private boolean diskFull;

    /** The first offset of the last open transaction that was fetched again; see {@link #mayMissMarker}. */
    private long refetchedOffset = -1;
    /** The leader has confirmed that this log is a prefix of its own, and the log has not been truncated since. */
    private boolean matchesLeader;
    /** The log has been empty in this role, so all its records are from this leader. */
    private boolean copiedFromStart;
    /** Null until a consumer fetches from this follower. */
    private @Nullable PendingFetches consumerFetches;
    /** Null unless a truncation waits for its reads. No fetch is in flight meanwhile. */
    private @Nullable DiskRead truncationRead;

    public FollowerReplica(PartitionContext context, FollowerAssignment assignment, long highWatermark) {
        this.context = context;
        this.assignment = assignment;
        this.hasShortLivedKeys = LogFolder.hasShortLivedKeys(context.log().folder());
        this.state = new FollowerState(
                assignment.leaderEpoch(),
                context.followerLog(),
                context.services().sessions(),
                highWatermark);
    }

    /**
     * Fetches from the log end offset; the leader detects divergence from the request. Throws if the log directory has
     * failed: the replica was reported to the controller as lost, and a fetch would make the leader count it again.
     */
    public void sendFetch() {
        cancelTruncation();
        context.log().checkOnline();
        retryAtNanos = Long.MAX_VALUE;
        state.onLog(context.followerLog());
        lastReportedOffset = context.reportedOffset();
        copiedFromStart |= context.log().logEnd() <= context.log().logStart();
        send(new ReplicaRequestType.Fetch(
                context.log().logEnd(),
                lastReportedOffset,
                context.log().lastEpoch(),
                context.log().pendingDeletion().checkpointedStart(),
                context.settings().replicaFetchBytesMax(),
                diskFull ? 1 : RESPONSES_PER_FETCH_MAX, // the leader would stream records that are discarded
                context.log().compaction().cleanedOffset()));
    }

    public boolean follows(FollowerAssignment other) {
        return leaderEpoch() == other.leaderEpoch()
                && assignment.leaderId() == other.leaderId()
                && assignment.logRevision() == other.logRevision();
    }

    @Override
    public void onStreamOpened(int leaderId) {
        if (leaderId == assignment.leaderId()) {
            state.startSession();
            sendFetch();
        }
    }

    @Override
    public void onResponse(int leaderId, ReceivedResponse response) {
        ReplicaResponseHeader header = response.header();
        boolean ours = leaderId == assignment.leaderId()
                && header.leaderEpoch() == state.leaderEpoch()
                && header.session() == state.session();
        if (!ours) {
            return;
        }
        retryAtNanos = Long.MAX_VALUE;
        cancelTruncation();
        apply(response);
        if (header.fetchContinues() && retryAtNanos != Long.MAX_VALUE) {
            state.startSession(); // the responses that follow would leave a gap
        }
    }

    @Override
    public void onResponseDropped(int leaderId, long session) {
        if (session == state.session()) {
            onStreamOpened(leaderId); // the responses that follow would leave a gap
        }
    }

    private void apply(ReceivedResponse response) {
        ReplicaResponseHeader header = response.header();
        if (header.error() != null) {
            backOff();
            return;
        }
        BatchDefect defect = BatchCheck.storedRegion(response.batches());
        if (defect != null) {
            discard("the response contains invalid batches: " + defect);
            reportCorruption(header);
            return;
        }
        try {
            ByteBuffer batches = response.batches();
            applyStep(header, batches, state.onResponse(summarize(header, batches), context.log()::endOffsetForEpoch));
        } catch (DiskException e) {
            waitForSpace(e);
        }
    }

    private boolean mayUseReserve(ByteBuffer batches) {
        boolean onlyMarkers = true;
        for (BatchView batch : BatchRegion.of(batches)) {
            onlyMarkers &= batch.isControl();
        }
        return (onlyMarkers || LogFolder.isInternal(context.log().folder()))
                && context.space().hasRoomFor(SpaceUse.INTERNAL_FOLLOWER, 0);
    }

    /** On a full disk the log is unchanged, and the replica lags until a retry finds space. Throws any other cause. */
    private void waitForSpace(DiskException cause) {
        if (!cause.isFull()) {
            throw cause;
        }
        context.log().checkOnline();
        if (!diskFull) {
            diskFull = true;
            context.services().listener().onDiskFull(context.id(), cause);
        }
        retryAfter(context.settings().diskFullBackoffNanos());
    }

    private void applyStep(ReplicaResponseHeader header, ByteBuffer batches, FollowerStep step) {
        if (step instanceof FollowerStep.TruncateTo truncation) {
            refuseTruncationAfterRecovery(truncation.offset());
            beginTruncation(truncation);
        } else if (step instanceof FollowerStep.RestartAt restart) {
            refuseTruncationAfterRecovery(restart.offset());
            warn(restart.belowHighWatermark(), restart.offset());
            long start = context.log().logStart();
            long end = context.log().logEnd();
            truncate(
                    context.log().fullTruncationSteps(restart.offset(), header.producerSnapshot()),
                    () -> context.logDeletion(
                            start, end, "the log restarts at the leader's offset " + restart.offset()));
        } else if (step instanceof FollowerStep.Discard discarded) {
            discard(discarded.reason());
        } else if (mayMissTombstone(header, batches)) {
            PartitionLog log = context.log();
            long end = log.logEnd();
            truncate(
                    log.truncationSteps(log.planTruncation(log.logStart())),
                    () -> context.logDeletion(log.logEnd(), end, "the leader may have removed their tombstones"));
        } else if (mayMissMarker(header, batches)) {
            long end = context.log().logEnd();
            long firstOpen = firstOpenOffset();
            truncate(context.log().transactionTruncationSteps(firstOpen), () -> {
                refetchedOffset = firstOpen; // only now: on a full disk the truncation fails, and is retried
                context.logDeletion(
                        context.log().logEnd(), end, "the leader may have removed their transaction's marker");
            });
        } else if (batches.hasRemaining() && !context.space().acceptsFollowerAppends() && !mayUseReserve(batches)) {
            adoptLeaderOffsets(header); // adopting the leader's log start offset may free space
            throw new DiskException(DiskException.Kind.FULL, context.space().lowSpaceMessage());
        } else if (!batches.hasRemaining() || append(batches)) {
            diskFull = false;
            adoptLeaderOffsets(header);
            if (header.fetchContinues()) {
                reportProgress();
            } else {
                sendFetch();
            }
        } else {
            discard("the fetched batches do not continue the log at "
                    + context.log().logEnd());
            reportCorruption(header);
        }
    }

    /** Reads off the loop. To the protocol, that is as if the leader's response had arrived later. */
    private void beginTruncation(FollowerStep.TruncateTo step) {
        PartitionLog log = context.log();
        // The leader may still have values that the cleaner removed here in favour of the diverging records.
        TruncationPlan plan = log.planTruncation(log.mayBeCleanedPast(step.offset()) ? log.logStart() : step.offset());
        truncationRead = DiskRead.start(
                context,
                plan.segmentOffset(),
                ReadClass.TRUNCATION,
                () -> {
                    plan.read();
                    return null;
                },
                read -> completeTruncation(step, plan));
    }

    /** If the read failed, the log repeats it, where no concurrent change can be mistaken for corruption. */
    private void completeTruncation(FollowerStep.TruncateTo step, TruncationPlan plan) {
        truncationRead = null;
        PartitionLog log = context.log();
        if (!log.isCurrent(plan) || plan.offset() < log.logStart()) {
            sendFetch();
            return;
        }
        warn(step.belowHighWatermark(), step.offset());
        long end = log.logEnd();
        truncate(
                log.truncationSteps(plan),
                () -> context.logDeletion(log.logEnd(), end, "they diverge from the leader's log"));
    }

    /** Writes off the loop. Unlike the reads, this cannot be cancelled: the partition's other events wait for it. */
    private void truncate(List<Runnable> steps, Runnable onTruncated) {
        matchesLeader = false;
        failConsumerFetches();
        context.writer().write(steps, failure -> {
            if (failure instanceof DiskException cause) {
                state.startSession(); // further responses to the last fetch would leave a gap
                waitForSpace(cause);
            } else if (failure != null) {
                throw failure;
            } else {
                diskFull = false;
                onTruncated.run();
                state.onTruncated(context.followerLog());
                sendFetch();
            }
        });
    }

    private void cancelTruncation() {
        if (truncationRead != null) {
            truncationRead.cancel();
            truncationRead = null;
        }
    }

    /**
     * Whether this log has an open transaction, and the leader has removed a marker that this log lacks. That happens
     * only to a log that was restored from an older copy. The leader's copies of the transaction's batches need no
     * marker.
     */
    private boolean mayMissMarker(ReplicaResponseHeader header, ByteBuffer batches) {
        long end = context.log().logEnd();
        if (end >= header.highWatermark() || firstOpenOffset() >= end || firstOpenOffset() == refetchedOffset) {
            return false;
        }
        return replacesMarkerFrom(end, batches);
    }

    private static boolean replacesMarkerFrom(long end, ByteBuffer batches) {
        int position = batches.position();
        while (position < batches.limit() && BatchCheck.stored(batches, position, batches.limit()) == null) {
            BatchView batch = BatchView.at(batches, position);
            if (batch.isFiller() && batch.lastMarkerOffset() >= end) {
                return true;
            }
            position = batch.end();
        }
        return false;
    }

    /**
     * Whether a coordinator's log may have been restored from an older copy, with values whose tombstones are gone. A
     * restarted leader has forgotten what all replicas had cleaned, but its fillers show what was removed.
     */
    private boolean mayMissTombstone(ReplicaResponseHeader header, ByteBuffer batches) {
        long end = context.log().logEnd();
        return !copiedFromStart
                && hasShortLivedKeys
                && (end < header.markerCleanupOffset() || replacesMarkerFrom(end, batches));
    }

    /** Ignores a transaction that starts below the log start, which no truncation would remove. */
    private long firstOpenOffset() {
        Long offset = context.log()
                .producers()
                .openTransactions()
                .ceilingKey(context.log().logStart());
        return offset == null ? Long.MAX_VALUE : offset;
    }

    /**
     * Refuses to truncate records written before a metadata recovery: the recovered ISR may be stale, so the new leader
     * may lack acknowledged records. The log is treated as corrupt instead (R19), which keeps its files. This includes
     * records above the high watermark, whose checkpoint may lag.
     */
    private void refuseTruncationAfterRecovery(long offset) {
        PartitionLog log = context.log();
        long firstRemoved = Math.max(offset, log.logStart());
        int firstEpochSinceRecovery = LeaderEpochs.recoveries(leaderEpoch()) * MetadataImage.EPOCHS_PER_RECOVERY
                + (LeaderEpochs.isPromoted(log.epochs().epochAt(firstRemoved)) ? LeaderEpochs.PROMOTED : 0);
        if (firstRemoved < log.endOffsetForEpoch(firstEpochSinceRecovery - 1).endOffset()) {
            throw new CorruptLogException(
                    firstRemoved,
                    "after a metadata recovery, leader " + assignment.leaderId() + " lacks this replica's records up"
                            + " to offset " + (log.logEnd() - 1)
                            + ", which may have been acknowledged (docs/operate/recovery.md,"
                            + " \"What a recovery loses\")");
        }
    }

    /** Adopts the leader's high watermark and log start offset. The log must be a prefix of the leader's. */
    private void adoptLeaderOffsets(ReplicaResponseHeader header) {
        matchesLeader = true;
        state.onLog(context.followerLog());
        state.adoptHighWatermark(header.highWatermark());
        context.log().compaction().advanceMarkerCleanup(Math.min(header.markerCleanupOffset(), state.highWatermark()));
        if (header.logStart() > context.log().logStart()) {
            long start = Math.min(header.logStart(), state.highWatermark());
            TrashMark mark = header.trashMark();
            context.trashBelow(Math.min(start, mark.end()), mark.cause(), "the leader deleted them");
            context.advanceLogStart(start, "the leader deleted them");
        }
        context.markDirty();
    }

    /** Returns false if the batches do not continue the log. A batch that spans the log start is replicated whole. */
    private boolean append(ByteBuffer batches) {
        PartitionLog log = context.log();
        BatchView first = BatchRegion.of(batches).iterator().next();
        boolean startsWithin = log.logStart() == log.logEnd()
                && first.baseOffset() < log.logEnd()
                && first.nextOffset() > log.logEnd();
        if (startsWithin) {
            log.truncateFullyAndStartAt(first.baseOffset(), context.producersBelow(first.baseOffset()));
            state.onStartedWithin(context.followerLog());
        }
        FollowerAppendResult outcome = log.appendAsFollower(batches, state.leaderEpoch());
        if (outcome instanceof FollowerAppendResult.Appended appended) {
            context.onAppended(appended.range());
            context.services().listener().onReplicated(appended.range().bytes());
            return true;
        }
        return false;
    }

    /** Only the leader can tell whether the bytes were corrupted in its log or in transit. */
    private void reportCorruption(ReplicaResponseHeader header) {
        lastReportedOffset = context.reportedOffset();
        send(new ReplicaRequestType.CorruptionReport(header.fetchOffset(), lastReportedOffset));
    }

    private void warn(boolean belowHighWatermark, long offset) {
        if (belowHighWatermark) {
            context.services().listener().onCommittedTruncated(context.id(), offset, state.highWatermark());
        }
    }

    private void discard(String reason) {
        context.services().listener().onResponseDiscarded(context.id(), reason);
        backOff();
    }

    private void backOff() {
        retryAfter(context.settings().retryBackoffNanos());
    }

    private void retryAfter(long nanos) {
        retryAtNanos = context.nowNanos() + nanos;
        context.keepTicking();
    }

    @Override
    public void onSynced(long nowNanos) {
        state.onLog(context.followerLog());
        reportProgress();
    }

    private void reportProgress() {
        if (context.reportedOffset() > lastReportedOffset) {
            lastReportedOffset = context.reportedOffset();
            send(new ReplicaRequestType.Report(lastReportedOffset));
        }
    }

    @Override
    public boolean onTick(long nowNanos) {
        if (retryAtNanos != Long.MAX_VALUE && nowNanos - retryAtNanos >= 0) {
            sendFetch();
        }
        if (consumerFetches != null) {
            consumerFetches.expire(nowNanos, highWatermark(), leaderEpoch());
        }
        return retryAtNanos != Long.MAX_VALUE || (consumerFetches != null && !consumerFetches.isEmpty());
    }

    /** Serves a consumer up to this replica's high watermark (KIP-392). */
    @Override
    public void fetch(DelayedFetch fetch) {
        FlotillaError error = checkFetch(fetch.params());
        if (error != null) {
            fetch.callback().onFailure(error);
            return;
        }
        if (consumerFetches == null) {
            consumerFetches = new PendingFetches(context);
        }
        consumerFetches.completeOrDelay(fetch, highWatermark(), leaderEpoch());
        context.keepTicking();
    }

    private @Nullable FlotillaError checkFetch(FetchParams params) {
        if (params.replica() != FetchParams.LOCAL_REPLICA || !isReadable()) {
            return unavailableError();
        }
        PartitionErrors errors = context.errors();
        FlotillaError epoch = errors.checkEpochWithoutHint(params.leaderEpoch(), leaderEpoch());
        if (epoch != null) {
            return params.leaderEpoch() < leaderEpoch()
                    ? epoch.withLeader(unavailableError().leader().orElseThrow())
                    : epoch;
        }
        if (params.offset() < context.log().logStart() && context.tiered().isTiered()) {
            return unavailableError(); // only the leader reads remote storage
        }
        if (params.offset() > context.log().logEnd()) {
            return errors.notReplicated(params.offset(), context.log().logEnd())
                    .withLeader(unavailableError().leader().orElseThrow());
        }
        return consumerFetches != null && consumerFetches.isFull()
                ? errors.overloaded("fetches", context.settings().pendingFetchesMax())
                : null;
    }

    /**
     * Whether consumers may read this log. After an unclean election, records below an earlier epoch's high watermark
     * may diverge from the leader's. A log without committed records needs no confirmation, and its leader sends none.
     */
    public boolean isReadable() {
        return matchesLeader || highWatermark() <= context.log().logStart();
    }

    /** Serves ListOffsets from the local records that are known to be committed. */
    public void findLocalOffset(OffsetSearchParams params, ResultCallback<OffsetSearch> callback) {
        FlotillaError error = isReadable()
                ? context.errors().checkEpochWithoutHint(params.leaderEpoch(), leaderEpoch())
                : unavailableError();
        if (error != null) {
            callback.onFailure(error);
            return;
        }
        CommittedLog log = CommittedLog.of(context.log(), highWatermark(), leaderEpoch(), context.tiered());
        callback.onResult(
                switch (params.spec()) {
                    case EARLIEST, EARLIEST_LOCAL -> known(context.log().logStart());
                    case LATEST -> known(log.readableEnd(params.readCommitted()));
                    case LATEST_TIERED -> known(-1);
                    case TIMESTAMP ->
                        new TimeSearch(log, OptionalLong.of(params.timestampMs()), params.readCommitted());
                    case MAX_TIMESTAMP -> new TimeSearch(log, OptionalLong.empty(), params.readCommitted());
                });
    }

    private OffsetSearch known(long offset) {
        return new KnownOffset(new OffsetSearchResult(offset, -1, leaderEpoch(), EpochEnd.NO_EPOCH));
    }

    @Override
    public void cancel(DelayedFetch fetch) {
        if (consumerFetches != null) {
            consumerFetches.cancel(fetch);
        }
    }

    @Override
    public void afterIteration(long nowNanos) {
        if (consumerFetches != null) {
            consumerFetches.onHighWatermark(highWatermark(), leaderEpoch());
        }
    }

    private void failConsumerFetches() {
        if (consumerFetches != null) {
            consumerFetches.fail(unavailableError());
        }
    }

    @Override
    public void end() {
        cancelTruncation();
        failConsumerFetches();
        send(new ReplicaRequestType.Stop());
    }

    private void send(ReplicaRequestType type) {
        context.sendToLeader(
                assignment.leaderId(),
                new ReplicaRequest(
                        state.leaderEpoch(), assignment.logRevision(), state.session(), state.seenRound(), type));
    }

    private static LeaderResponse summarize(ReplicaResponseHeader header, ByteBuffer batches) {
        int maxEpoch = EpochEnd.NO_EPOCH;
        for (BatchView batch : BatchRegion.of(batches)) {
            maxEpoch = Math.max(maxEpoch, batch.leaderEpoch());
        }
        return new LeaderResponse(
                header.leaderEpoch(),
                header.session(),
                header.fetchOffset(),
                maxEpoch,
                header.highWatermark(),
                header.logStart(),
                header.round(),
                Optional.ofNullable(header.diverging()));
    }

    @Override
    public FlotillaError unavailableError() {
        return context.errors().notLeader(assignment.leaderId(), assignment.leaderEpoch(), Outcome.NOT_APPLIED);
    }

    @Override
    public int leaderEpoch() {
        return state.leaderEpoch();
    }

    @Override
    public long highWatermark() {
        return state.highWatermark();
    }

    @Override
    public PartitionStatus status() {
        return context.status(
                PartitionStatus.Role.FOLLOWER,
                assignment.leaderId(),
                assignment.leaderEpoch(),
                List.of(),
                state.highWatermark(),
                0);
    }
}
