package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.isr.CommittedPartition;
import io.flotilla.broker.replication.isr.Eligibility;
import io.flotilla.broker.replication.isr.EpochComparison;
import io.flotilla.broker.replication.isr.IsrProposal;
import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.isr.ReplicaReport;
import io.flotilla.broker.replication.isr.ReportStatus;
import io.flotilla.broker.replication.isr.WriteStatus;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.PendingFetches;
import io.flotilla.broker.replication.partition.context.ReplicaRole;
import io.flotilla.broker.replication.partition.context.TieredLeader;
import io.flotilla.broker.replication.partition.replication.FollowerStream;
import io.flotilla.broker.replication.partition.replication.ReplicaRequest;
import io.flotilla.broker.replication.partition.replication.ReplicaRequestType;
import io.flotilla.broker.replication.partition.replication.ReplicaResponse;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseCallback;
import io.flotilla.broker.replication.partition.replication.ReplicaResponseHeader;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.DelayedFetch;
import io.flotilla.broker.replication.partition.request.DeleteRecordsParams;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.KnownOffset;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSearchResult;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.replication.partition.request.TimeSearch;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.broker.storage.truncation.FollowerLog;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.BatchValidator;
import io.flotilla.proto.v1.TrashCause;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The leader role in one leader epoch: serves consumers and followers, and passes writes to {@link LeaderAppends}.
 * Delayed requests are completed and ISR changes proposed once per loop iteration. Loop thread only.
 */
public final class LeaderReplica implements ReplicaRole {
    private final PartitionContext context;
    private final LeaderState state;
    private final PendingFetches fetches;
    private final PendingFollowerFetches followerFetches;
    private final PendingLogEndQueries endQueries;
    private final PendingDeleteRecords deletions;
    private final LeaderAppends appends;
    private final MarkerCleanup markerCleanup;

    public LeaderReplica(PartitionContext context, LeaderState state) {
        this.context = context;
        this.state = state;
        this.fetches = new PendingFetches(context);
        this.followerFetches = new PendingFollowerFetches(context, state);
        this.endQueries = new PendingLogEndQueries(context.settings().pendingFetchesMax());
        this.deletions = new PendingDeleteRecords(context, state);
        this.appends = new LeaderAppends(context, state);
        this.markerCleanup = new MarkerCleanup(context, state);
    }

    public LeaderState state() {
        return state;
    }

    /** Whether another broker may have become the leader without this one learning of it (R13). */
    public boolean isIsolated() {
        return state.mayWrite(context.nowNanos(), context.services().contacts()) == WriteStatus.ISOLATED;
    }

    // ---- produce -------------------------------------------------------------------------------------------------

    /** Checks and appends the batches. Every rejection before the write has the outcome NOT_APPLIED. */
    public void append(AppendRequest request, Supplier<BatchValidator.Result> validation, AppendCallback callback) {
        appends.append(request, validation, callback);
    }

    /** Appends a mirror's batches at their own offsets. */
    public void appendMirrored(AppendRequest request, AppendCallback callback) {
        appends.appendMirrored(request, callback);
    }

    @Override
    public void writeMarker(TransactionMarker marker, CallContext caller, ResultCallback<AppendResult> callback) {
        appends.writeMarker(marker, caller, callback);
    }

    // ---- fetch, offsets, deletion --------------------------------------------------------------------------------

    @Override
    public void fetch(DelayedFetch fetch) {
        FetchParams params = fetch.params();
        FlotillaError epoch = context.errors().checkLeaderEpoch(params.leaderEpoch(), state.leaderEpoch());
        if (epoch != null) {
            fetch.callback().onFailure(epoch);
        } else if (params.offset() >= readableEnd(params.readCommitted()) && isIsolated()) {
            // An empty response would keep the consumer here while a new leader appends.
            fetch.callback().onFailure(context.errors().isolated());
        } else if (mayRedirect(params)) {
            followerFetches.addReadReplica(params.replica());
            context.markDirty();
            fetch.callback().onResult(committed().redirect(params));
        } else if (fetches.isFull()) {
            fetch.callback()
                    .onFailure(context.errors()
                            .overloaded("fetches", context.settings().pendingFetchesMax()));
        } else if (params.offset() > context.log().logEnd()) {
            confirmLogEnd(params.deadlineNanos(), fetch.callback(), () -> fetchAtConfirmedEnd(fetch));
        } else {
            completeOrDelay(fetch);
        }
    }

    /** Whether the selected follower has the fetch offset, and has fetched in this epoch (KIP-392). */
    private boolean mayRedirect(FetchParams params) {
        return params.replica() >= 0
                && params.offset() >= Math.max(context.log().logStart(), deletions.followerLogStart(params.replica()))
                && params.offset() <= Math.min(state.highWatermark(), state.reportedBy(params.replica()));
    }

    @Override
    public void cancel(DelayedFetch fetch) {
        fetches.cancel(fetch);
    }

    private long readableEnd(boolean readCommitted) {
        return readCommitted ? context.log().lastStableOffset(state.highWatermark()) : state.highWatermark();
    }

    private void fetchAtConfirmedEnd(DelayedFetch fetch) {
        long offset = fetch.params().offset();
        if (offset > context.log().logEnd()) {
            fetch.callback()
                    .onFailure(context.errors()
                            .outOfRange(
                                    offset,
                                    committed().logStart(),
                                    context.log().logEnd()));
        } else {
            completeOrDelay(fetch);
        }
    }

    private void completeOrDelay(DelayedFetch fetch) {
        fetches.completeOrDelay(fetch, state.highWatermark(), state.leaderEpoch());
        context.markDirty();
    }

    @Override
    public void findOffset(OffsetSearchParams params, ResultCallback<OffsetSearch> callback) {
        TieredLog tiered = context.tiered();
        long start = committed().logStart();
        FlotillaError epoch = context.errors().checkLeaderEpoch(params.leaderEpoch(), state.leaderEpoch());
        if (epoch != null) {
            callback.onFailure(epoch);
        } else if (params.spec() == OffsetSpec.EARLIEST_LOCAL) {
            callback.onResult(earliestLocal());
        } else if (params.spec() == OffsetSpec.LATEST_TIERED
                ? tiered.isLoading()
                : params.spec() != OffsetSpec.LATEST && start < 0) {
            callback.onFailure(TieredLog.LOADING);
        } else if (params.spec() == OffsetSpec.EARLIEST) {
            callback.onResult(start < context.log().logStart() ? known(start, tiered.epochAt(start)) : earliestLocal());
        } else if (params.spec() == OffsetSpec.LATEST_TIERED) {
            long last = tiered.hasObjects() ? tiered.endOffset() - 1 : -1;
            callback.onResult(known(last, tiered.epochAt(last)));
        } else {
            confirmLogEnd(params.deadlineNanos(), callback, () -> callback.onResult(search(params)));
        }
    }

    private CommittedLog committed() {
        return CommittedLog.of(context.log(), state.highWatermark(), state.leaderEpoch(), context.tiered());
    }

    private OffsetSearch earliestLocal() {
        PartitionLog log = context.log();
        boolean empty = log.logStart() == log.logEnd();
        return known(log.logStart(), empty ? state.leaderEpoch() : log.epochs().epochAt(log.logStart()));
    }

    private OffsetSearch known(long offset, int recordEpoch) {
        return new KnownOffset(new OffsetSearchResult(offset, -1, state.leaderEpoch(), recordEpoch));
    }

    private OffsetSearch search(OffsetSearchParams params) {
        long upper = readableEnd(params.readCommitted());
        if (params.spec() == OffsetSpec.LATEST) {
            return known(upper, state.leaderEpoch());
        }
        return new TimeSearch(
                committed(),
                params.spec() == OffsetSpec.TIMESTAMP ? OptionalLong.of(params.timestampMs()) : OptionalLong.empty(),
                params.readCommitted());
    }

    @Override
    public void findEpochEnd(EpochEndParams params, ResultCallback<EpochEndResult> callback) {
        FlotillaError epoch = context.errors().checkLeaderEpoch(params.leaderEpoch(), state.leaderEpoch());
        if (epoch != null) {
            callback.onFailure(epoch);
        } else if (localEpoch(params.requestedEpoch()) < state.leaderEpoch()) {
            respondWithEpochEnd(params, callback); // the end offset of an earlier epoch is final
        } else {
            confirmLogEnd(params.deadlineNanos(), callback, () -> respondWithEpochEnd(params, callback));
        }
    }

    /** A client may have an epoch of a mirror's source. All of those end where the copied records do. */
    private int localEpoch(int requested) {
        if (requested < 0) {
            return requested;
        } else if (LeaderEpochs.isPromoted(state.leaderEpoch())) {
            return Math.max(requested, LeaderEpochs.PROMOTED - 1);
        }
        return context.topicConfig().mirrored() ? state.leaderEpoch() : requested;
    }

    private void respondWithEpochEnd(EpochEndParams params, ResultCallback<EpochEndResult> callback) {
        int epoch = localEpoch(params.requestedEpoch());
        EpochEnd end = context.log().endOffsetForEpoch(epoch);
        boolean remote = end.epoch() == EpochEnd.NO_EPOCH
                && committed().logStart() < context.log().logStart();
        if (remote && context.tiered().isLoading()) {
            callback.onFailure(TieredLog.LOADING);
        } else {
            callback.onResult(
                    new EpochEndResult(remote ? context.tiered().endOffsetForEpoch(epoch) : end, state.leaderEpoch()));
        }
    }

    @Override
    public void deleteRecords(DeleteRecordsParams params, ResultCallback<Long> callback) {
        deletions.delete(params, callback);
    }

    @Override
    public void onManifest(TieredLog tiered) {
        Objects.requireNonNull(context.tieredLeader()).accept(tiered);
    }

    @Override
    public void deleteOldSegments() {
        PartitionLog log = context.log();
        TieredLeader tiered = context.tieredLeader();
        if (tiered != null) {
            tiered.deleteUploadedSegments();
            tiered.notifyTask(); // it enforces total retention
        } else if (log.corruption() == null) {
            long nowMs = context.services().clock().expiryMs();
            long start = log.retentionStartOffset(state.highWatermark(), nowMs);
            RetentionPolicy policy = log.retention();
            List<String> groups = log.shareRetention().groups();
            String cause = groups.isEmpty()
                    ? "retention.ms=" + policy.ms() + ", retention.bytes=" + policy.bytes()
                    : "finished by share groups " + groups;
            context.advanceLogStart(log.ordinaryStartOffset(start, nowMs), cause);
            context.trashBelow(start, TrashCause.TRASH_CAUSE_RETENTION_CHANGE, cause + ", after a recent change");
            context.markDirty();
        }
    }

    private void confirmLogEnd(long deadlineNanos, ResultCallback<?> callback, Runnable onConfirmed) {
        long nowNanos = context.nowNanos();
        long latestNanos = nowNanos + context.settings().logEndQueryNanosMax();
        boolean withinLimit = deadlineNanos - nowNanos > 0 && deadlineNanos - latestNanos < 0;
        endQueries.completeOrDelay(
                state, nowNanos, withinLimit ? deadlineNanos : latestNanos, onConfirmed, callback::onFailure);
        context.markDirty();
    }

    // ---- followers -----------------------------------------------------------------------------------------------

    @Override
    public void onReplicaRequest(FollowerStream from, ReplicaRequest request, ReplicaResponseCallback callback) {
        if (state.onEpochSeen(request.leaderEpoch()) != EpochComparison.CURRENT) {
            FlotillaError error = context.errors().checkLeaderEpoch(request.leaderEpoch(), state.leaderEpoch());
            request.reject(callback, error == null ? unavailableError() : error);
        } else if (request.type() instanceof ReplicaRequestType.Fetch fetch) {
            onFetch(from, request, fetch, callback);
        } else if (request.type() instanceof ReplicaRequestType.Report body) {
            onReport(from, request, body.reportedOffset());
        } else if (request.type() instanceof ReplicaRequestType.CorruptionReport body) {
            onReport(from, request, body.reportedOffset());
            context.markDirty();
            if (state.validate(report(from, request, -1)) == ReportStatus.ACCEPTED) { // even if its log diverges
                context.checkForCorruption(body.offset()); // the leader verifies the report before it resigns
            }
        } else if (request.type() instanceof ReplicaRequestType.EpochEndOf body) {
            if (acceptOrReject(state.validate(report(from, request, -1)), from, request, callback)) {
                EpochEnd end = context.log().endOffsetForEpoch(body.requestedEpoch());
                callback.onResult(new ReplicaResponse(header(request, null, end, null), null));
            }
        } else {
            followerFetches.drop(from.brokerId());
        }
    }

    /**
     * Acknowledges appends at once and without I/O. Schedules {@link #afterIteration}, which may read the log, only if
     * another kind of request may complete or the ISR may change.
     */
    private void onReport(FollowerStream from, ReplicaRequest request, long reportedOffset) {
        long highWatermark = state.highWatermark();
        if (state.onReport(report(from, request, reportedOffset), context.nowNanos()) != ReportStatus.ACCEPTED) {
            return;
        }
        appends.completeAcks();
        if ((state.highWatermark() > highWatermark && (!fetches.isEmpty() || followerFetches.hasReadReplicas()))
                || !endQueries.isEmpty()
                || !deletions.isEmpty()
                || state.mayProposeAfterReport(from.brokerId())) {
            context.markDirty();
        } else if (needsTicks()) {
            context.keepTicking();
        }
    }

    /** R1, R2: a fetch counts only if the follower's log matches the leader's up to the fetch offset. */
    private void onFetch(
            FollowerStream from,
            ReplicaRequest request,
            ReplicaRequestType.Fetch fetch,
            ReplicaResponseCallback callback) {
        ReplicaReport report = report(from, request, fetch.reportedOffset());
        if (!acceptOrReject(state.validate(report), from, request, callback)) {
            return;
        }
        EpochEnd diverging = divergence(fetch);
        if (diverging != null || fetch.logEnd() < context.log().logStart()) {
            followerFetches.drop(from.brokerId());
            callback.onResult(new ReplicaResponse(
                    header(
                            request,
                            diverging,
                            null,
                            context.producersBelow(context.log().logStart())),
                    null));
            return;
        }
        deletions.updateFollowerLogStart(from.brokerId(), fetch.logStart());
        markerCleanup.onFetch(from.brokerId(), fetch.cleanedOffset());
        state.onFetch(report, context.nowNanos());
        followerFetches.add(from, request, fetch, callback);
        context.markDirty();
    }

    private @Nullable EpochEnd divergence(ReplicaRequestType.Fetch fetch) {
        PartitionLog log = context.log();
        return new FollowerLog(fetch.logStart(), fetch.logEnd(), fetch.lastEpoch(), fetch.reportedOffset())
                .divergence(log.logStart(), log.logEnd(), log::endOffsetForEpoch);
    }

    private boolean acceptOrReject(
            ReportStatus sequenceCheck, FollowerStream from, ReplicaRequest request, ReplicaResponseCallback callback) {
        switch (sequenceCheck) {
            case STALE_BROKER_EPOCH -> request.reject(callback, context.errors().staleBroker(from));
            case UNKNOWN_REPLICA ->
                request.reject(callback, context.errors().unknownReplica(from, request.logRevision()));
            case LATE -> request.reject(callback, context.errors().staleSession(from, request.session()));
            case ACCEPTED -> {}
        }
        return sequenceCheck == ReportStatus.ACCEPTED;
    }

    private static ReplicaReport report(FollowerStream from, ReplicaRequest request, long reportedOffset) {
        return new ReplicaReport(
                from.brokerId(),
                from.brokerEpoch(),
                request.logRevision(),
                request.session(),
                reportedOffset,
                request.seenRound());
    }

    private ReplicaResponseHeader header(
            ReplicaRequest request,
            @Nullable EpochEnd diverging,
            @Nullable EpochEnd epochEnd,
            @Nullable ByteBuffer producers) {
        return new ReplicaResponseHeader(
                state.leaderEpoch(),
                request.session(),
                request.fetchOffset(),
                state.highWatermark(),
                context.log().logStart(),
                state.round(),
                diverging,
                epochEnd,
                null,
                producers,
                false,
                0,
                context.log().trash().mark());
    }

    @Override
    public void onReplicaStreamClosed(FollowerStream stream) {
        followerFetches.onStreamClosed(stream);
    }

    @Override
    public void onReplicaLost(FollowerStream stream) {
        state.onReplicaLost(stream.brokerId(), stream.brokerEpoch());
        context.markDirty();
    }

    // ---- metadata, drain, end ------------------------------------------------------------------------------------

    public void onMetadata(CommittedPartition applied) {
        state.onMetadata(applied, context.nowNanos());
        context.markDirty();
    }

    @Override
    public void drain() {
        state.drain(context.nowNanos());
        context.markDirty();
    }

    @Override
    public void afterPendingAcks(Runnable task) {
        appends.afterPendingAcks(task);
    }

    @Override
    public void drainAsPlanned() {
        state.drainAsPlanned(context.nowNanos());
        context.markDirty();
    }

    @Override
    public void cancelDrain() {
        state.endDrain();
    }

    @Override
    public void end() {
        FlotillaError error = context.errors().deposed(state.leaderEpoch());
        appends.failPendingAcks(context.errors().leadershipEnded(state.leaderEpoch()));
        appends.failPendingEnlistments(error);
        fetches.fail(error);
        endQueries.fail(error);
        followerFetches.cancelReads();
        deletions.fail();
    }

    @Override
    public void onLogFailed(DiskException cause) {
        FlotillaError error = context.errors().storage(Outcome.NOT_APPLIED, cause);
        appends.failPendingAcks(context.errors().storage(Outcome.UNKNOWN, cause));
        appends.failPendingEnlistments(error);
        fetches.fail(error);
        endQueries.fail(error);
        followerFetches.fail(error);
        deletions.fail();
    }

    // ---- event loop ----------------------------------------------------------------------------------------------

    @Override
    public void onSynced(long nowNanos) {
        state.onOwnReported(context.reportedOffset(), nowNanos);
    }

    @Override
    public void afterIteration(long nowNanos) {
        appends.afterIteration();
        markerCleanup.advance();
        state.onOwnReported(context.reportedOffset(), nowNanos);
        appends.completeAcks();
        TieredLeader tiered = context.tieredLeader();
        if (tiered != null) {
            tiered.afterIteration();
        }
        fetches.onHighWatermark(state.highWatermark(), state.leaderEpoch());
        endQueries.completeConfirmed(state);
        deletions.complete();
        followerFetches.completeWithRecords(!endQueries.isEmpty() || state.awaitsFollower());
        propose(nowNanos);
        if (needsTicks()) {
            context.keepTicking();
        }
    }

    @Override
    public boolean onTick(long nowNanos) {
        appends.onTick(nowNanos);
        if ((appends.hasPendingAcks() || !fetches.isEmpty()) && isIsolated()) {
            appends.failPendingAcks(context.errors().isolatedAfterAppend());
            fetches.failFrom(readableEnd(true), context.errors().isolated());
        }
        fetches.expire(nowNanos, state.highWatermark(), state.leaderEpoch());
        endQueries.expire(nowNanos);
        if (!endQueries.isEmpty() && isIsolated()) {
            endQueries.fail(context.errors().isolated());
        }
        deletions.complete();
        deletions.expire(nowNanos);
        followerFetches.completeWithOffsets(!deletions.isEmpty());
        state.onContacts(nowNanos, context.services().contacts());
        propose(nowNanos);
        return needsTicks();
    }

    private boolean needsTicks() {
        boolean waits = !fetches.isEmpty() || !endQueries.isEmpty() || !deletions.isEmpty();
        return state.needsTicks() || waits || appends.needsTicks() || followerFetches.hasOffsetUpdates();
    }

    private void propose(long nowNanos) {
        Eligibility inService = context.services().eligibility();
        long highWatermark = state.highWatermark();
        state.decide(nowNanos, (broker, epoch) -> inService.mayJoin(broker, epoch) && deletions.isIsrEligible(broker))
                .ifPresent(this::send);
        if (state.highWatermark() > highWatermark) {
            context.markDirty();
        }
    }

    private void send(IsrProposal proposal) {
        context.services()
                .proposer()
                .propose(
                        context.id(),
                        proposal,
                        outcome -> context.execute(() -> {
                            state.onOutcome(proposal, outcome, context.nowNanos());
                            context.markDirty();
                        }));
    }

    // ---- status --------------------------------------------------------------------------------------------------

    @Override
    public FlotillaError unavailableError() {
        return context.errors().notLeader(context.services().brokerId(), state.leaderEpoch(), Outcome.NOT_APPLIED);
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
                PartitionStatus.Role.LEADER,
                context.services().brokerId(),
                state.leaderEpoch(),
                state.committed().isr(),
                state.highWatermark(),
                state.followerLagMax());
    }
}
