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
import io.flotilla.broker.replication.partition.context.PartitionErrors;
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
import io.flotilla.broker.replication.partition.request.Acks;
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
import io.flotilla.broker.replication.partition.request.RecordRules;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.replication.partition.request.TieredLog;
import io.flotilla.broker.replication.partition.request.TimeSearch;
import io.flotilla.broker.storage.AppendedRange;
import io.flotilla.broker.storage.FollowerAppendResult;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.RetentionPolicy;
import io.flotilla.broker.storage.TimestampBounds;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.producer.ProducerStateEntry;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.broker.storage.truncation.FollowerLog;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Invariant;
import io.flotilla.model.error.Outcome;
import io.flotilla.model.id.IdRange;
import io.flotilla.model.image.LeaderEpochs;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.record.BatchPatch;
import io.flotilla.model.record.BatchRegion;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.TransactionMarker;
import io.flotilla.model.record.payload.BatchValidator;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The leader role in one leader epoch: appends batches and serves consumers and followers. Delayed requests are
 * completed and ISR changes proposed once per loop iteration. Loop thread only.
 */
public final class LeaderReplica implements ReplicaRole {
    private final PartitionContext context;
    private final LeaderState state;
    private final PendingAcks acks;
    private final PendingFetches fetches;
    private final PendingFollowerFetches followerFetches;
    private final PendingLogEndQueries endQueries;
    private final PendingDeleteRecords deletions;
    private final LeaderTransactions transactions;
    private final MarkerCleanup markerCleanup;

    /** The broker's latest confirmed generation whose role changes this leader has outlasted (R22). */
    private long generation;

    private boolean adoptingGeneration;

    public LeaderReplica(PartitionContext context, LeaderState state) {
        this.context = context;
        this.state = state;
        this.acks = new PendingAcks(context.settings().pendingAcksMax());
        this.fetches = new PendingFetches(context);
        this.followerFetches = new PendingFollowerFetches(context, state);
        this.endQueries = new PendingLogEndQueries(context.settings().pendingFetchesMax());
        this.deletions = new PendingDeleteRecords(context, state);
        this.transactions = new LeaderTransactions(context, this::writeAbortMarker);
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
        FlotillaError error = checkWritable(request, context.nowNanos());
        if (error == null && !request.batches().hasRemaining()) {
            error = context.errors().noBatches();
        } else if (error == null && context.topicConfig().mirrored()) {
            error = context.errors().stillMirrored();
        }
        if (error != null) {
            rejectAppend(request, callback, error);
            return;
        }
        BatchValidator.Result result = validation.get();
        if (result instanceof BatchValidator.Valid valid) {
            AppendRequest validated = request.withBatches(valid.batches());
            if (request.transaction() == null) {
                appendValid(validated, valid, callback);
            } else {
                transactions.append(
                        validated, request.transaction(), callback, reply -> appendEnlisted(validated, valid, reply));
            }
        } else {
            rejectAppend(request, callback, context.errors().invalidBatch(((BatchValidator.Invalid) result).defect()));
        }
    }

    /** Appends a mirror's batches at their own offsets. The source has applied the topic's rules for records. */
    public void appendMirrored(AppendRequest request, AppendCallback callback) {
        long baseOffset = BatchRegion.of(request.batches()).iterator().next().baseOffset();
        FlotillaError error = checkWritable(request, context.nowNanos());
        if (error == null && !context.topicConfig().mirrored()) {
            error = context.errors().notMirrored();
        }
        if (error == null) {
            error = checkCapacityAndSequence(SequenceCheckResult.ACCEPT, request, false);
        }
        if (error == null && baseOffset != context.log().logEnd()) {
            error = context.errors().unexpectedLogEnd(baseOffset, context.log().logEnd());
        }
        if (error == null) {
            appendToLog(request, callback);
        } else {
            request.reject(callback, error);
        }
    }

    /** The request may have waited for its transaction coordinator, so the leader's state is checked again. */
    private void appendEnlisted(AppendRequest request, BatchValidator.Valid valid, AppendCallback callback) {
        FlotillaError error = checkWritable(request, context.nowNanos());
        if (error == null) {
            appendValid(request, valid, callback);
        } else {
            rejectAppend(request, callback, error);
        }
    }

    /**
     * A duplicate is accepted even below min ISR, on a full disk, or with timestamps that have become too old: it
     * appends nothing, and the original may already be committed.
     */
    private void appendValid(AppendRequest request, BatchValidator.Valid valid, AppendCallback callback) {
        BatchRegion batches = BatchRegion.of(request.batches());
        AppendRequest.Sparse sparse = request.sparse();
        SequenceCheckResult sequenceCheck = sparse == null
                ? checkSequence(request, batches)
                : context.log().producers().checkSparse(batches, sparse.previous());
        if (sparse != null && sequenceCheck instanceof SequenceCheckResult.Retry retry) {
            // Only the committed log proves that a batch is stored, or that it never will be.
            AppendCallback lookup = new SparseRetry(context, request, callback);
            delayAck(request, lookup, result(retry.baseOffsetMax(), retry.baseOffsetMax(), -1, true));
            return;
        }
        if (sequenceCheck instanceof SequenceCheckResult.Duplicate duplicate) {
            AppendResult original = result(duplicate.baseOffset(), duplicate.lastOffset(), -1, true);
            if (mayShareProducerId(request, batches.iterator().next())) {
                delayAck(request, new SparseRetry(context, request, callback), original);
            } else {
                callback.onConsumed();
                delayAck(request, callback, original);
            }
            return;
        }
        RecordRules rules = recordRules(context.services().clock().wallMs());
        FlotillaError error = checkRecords(valid, rules);
        if (error == null && valid.unlessDuplicate() != null) {
            error = context.errors().invalidBatch(valid.unlessDuplicate());
        } else if (error == null) {
            error = checkCapacityAndSequence(sequenceCheck, request, valid.delayed());
            error = error == null && request.transaction() == null ? checkNoOpenTransaction(batches) : error;
        } else {
            callback.onInvalidRecords(rules);
        }
        if (error == null) {
            appendToLog(request, callback);
        } else {
            rejectAppend(request, callback, error);
        }
    }

    /** Whether a producer from a mirror's source may have the same id, so that only equal records prove a duplicate. */
    private boolean mayShareProducerId(AppendRequest request, BatchView batch) {
        AppendRequest.KafkaOrigin kafka = request.kafka();
        return !batch.isTransactional()
                && IdRange.isShared(batch.producerId())
                && (LeaderEpochs.isPromoted(state.leaderEpoch()) || (kafka != null && kafka.clusterHasMirrors()));
    }

    private SequenceCheckResult checkSequence(AppendRequest request, BatchRegion batches) {
        SequenceCheckResult sequenceCheck = context.log().producers().check(batches);
        AppendRequest.KafkaOrigin kafka = request.kafka();
        if (sequenceCheck instanceof SequenceCheckResult.UnknownProducer unknown
                && request.transaction() != null
                && !request.transaction().verifyOnly()) {
            return new SequenceCheckResult.OutOfOrder(unknown.producerId(), 0, unknown.baseSequence()); // a new epoch
        }
        boolean starts = sequenceCheck instanceof SequenceCheckResult.UnknownProducer
                || (sequenceCheck instanceof SequenceCheckResult.OutOfOrder gap
                        && request.transaction() == null
                        && isLostInRestore(gap));
        return starts && kafka != null && kafka.mayStartAtAnySequence().getAsBoolean()
                ? SequenceCheckResult.ACCEPT
                : sequenceCheck;
    }

    /**
     * Whether the producer is ahead of its last batch, which precedes a restore. librdkafka survives no error for such
     * a gap: UNKNOWN_PRODUCER_ID is fatal too, once a batch has been retried.
     */
    private boolean isLostInRestore(SequenceCheckResult.OutOfOrder gap) {
        ProducerStateEntry entry = context.log().producers().entry(gap.producerId());
        int skipped = (gap.baseSequence() - gap.expectedSequence()) & Integer.MAX_VALUE;
        if (entry == null || entry.baseOffsets().isEmpty() || skipped > Integer.MAX_VALUE / 2) {
            return false;
        }
        // The id's generation is a lower bound, for a batch whose epoch has been deleted with it.
        int lastEpoch = context.log().epochs().epochAt(Collections.max(entry.baseOffsets()));
        long generation =
                Math.max(LeaderEpochs.recoveries(lastEpoch), MetadataImage.recoveriesBefore(gap.producerId()));
        return generation < LeaderEpochs.recoveries(state.leaderEpoch());
    }

    private @Nullable FlotillaError checkNoOpenTransaction(BatchRegion batches) {
        ProducerState producers = context.log().producers();
        if (producers.firstOpenOffset() != Long.MAX_VALUE) {
            for (BatchView batch : batches) {
                ProducerStateEntry entry = producers.entry(batch.producerId());
                if (entry != null && entry.hasOpenTransaction()) {
                    return context.errors().notTransactional(batch.producerId());
                }
            }
        }
        return null;
    }

    private void rejectAppend(AppendRequest request, AppendCallback callback, FlotillaError error) {
        if (error.code() != ErrorCode.UNKNOWN_PRODUCER_ID) { // else a retry would fail as out of order
            context.rejectedProducers().add(request.batches());
        }
        request.reject(callback, error);
    }

    private void appendToLog(AppendRequest request, AppendCallback callback) {
        long appendTimeMs = context.services().clock().wallMs();
        // Stamping invalidates the producer's checksum, so it follows validation.
        if (context.topicConfig().log().appendTimes() && !context.topicConfig().mirrored()) {
            BatchRegion.of(request.batches()).forEach(batch -> BatchPatch.stampAppendTime(batch, appendTimeMs));
            callback.onLogAppendTime();
        }
        AppendedRange range;
        boolean begun = false;
        try {
            context.log().checkOnline();
            begun = true;
            range = context.topicConfig().mirrored()
                    ? appendCopies(request.batches(), appendTimeMs)
                    : context.log().appendAsLeader(request.batches(), state.leaderEpoch(), appendTimeMs);
            context.log().view().markAppended(range.bytes(), context.nowNanos());
        } catch (DiskException failure) {
            Outcome outcome = begun ? failedWriteOutcome(request, failure) : Outcome.NOT_APPLIED;
            if (outcome == Outcome.NOT_APPLIED) {
                context.rejectedProducers().add(request.batches());
            }
            request.reject(callback, context.errors().storage(outcome, failure));
            if (!failure.isFull()) {
                throw failure;
            }
            return;
        }
        context.onAppended(range);
        context.services().listener().onAppended(context.id(), recordCount(request.batches()), range.bytes());
        state.onAppended(range.nextOffset(), context.nowNanos());
        context.markDirty();
        callback.onConsumed();
        callback.onLocalAppend();
        delayAck(request, callback, result(range.baseOffset(), range.lastOffset(), appendTimeMs, false));
    }

    /** A batch keeps its append time, from which the delay of its jobs counts. One from Kafka has none. */
    private AppendedRange appendCopies(ByteBuffer batches, long nowMs) {
        for (BatchView batch : BatchRegion.of(batches)) {
            long timeMs = batch.appendTimeMs() > 0 ? batch.appendTimeMs() : nowMs;
            BatchPatch.assign(batch, batch.baseOffset(), state.leaderEpoch(), timeMs);
        }
        FollowerAppendResult result = context.log().appendAsFollower(batches, state.leaderEpoch());
        Invariant.check(result instanceof FollowerAppendResult.Appended, "copies do not continue the log: %s", result);
        return ((FollowerAppendResult.Appended) result).range();
    }

    /**
     * If the rollback of a failed write fails too, recovery accepts every complete batch that it left behind. Only a
     * single batch that did not fit on the disk is certain to be incomplete.
     */
    private static Outcome failedWriteOutcome(AppendRequest request, DiskException failure) {
        BatchRegion region = BatchRegion.of(request.batches());
        boolean oneBatch = region.iterator().next().sizeBytes() == region.sizeBytes();
        return oneBatch && failure.isFull() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
    }

    /** Not the number of offsets: a mirror's batches have gaps. */
    private static long recordCount(ByteBuffer batches) {
        long count = 0;
        for (BatchView batch : BatchRegion.of(batches)) {
            count += batch.recordCount();
        }
        return count;
    }

    private void delayAck(AppendRequest request, AppendCallback callback, AppendResult result) {
        if (request.acks() != Acks.NONE) {
            acks.add(request.acks(), request.context().deadlineNanos(), result, callback);
            context.markDirty();
        }
    }

    private @Nullable FlotillaError checkWritable(AppendRequest request, long nowNanos) {
        PartitionErrors errors = context.errors();
        if (request.context().expired(nowNanos)) {
            return errors.expired();
        }
        FlotillaError epoch = errors.checkLeaderEpoch(request.leaderEpoch(), state.leaderEpoch());
        if (epoch != null) {
            return epoch;
        }
        WriteStatus sequenceCheck = state.mayWrite(nowNanos, context.services().contacts());
        return switch (sequenceCheck) {
            case DEPOSED -> errors.deposed(state.leaderEpoch());
            case ISOLATED -> errors.isolated();
            case DRAINING -> errors.draining();
            case WRITABLE -> {
                LogCorruption corruption = context.log().corruption();
                if (corruption != null) {
                    yield errors.corrupt(corruption);
                }
                yield acks.isFull()
                        ? errors.overloaded(
                                "unacknowledged appends", context.settings().pendingAcksMax())
                        : null;
            }
        };
    }

    private RecordRules recordRules(long nowMs) {
        boolean appendTimes = context.topicConfig().log().appendTimes();
        return new RecordRules(
                context.log().compaction().isEnabled(),
                appendTimes ? TimestampBounds.UNLIMITED : context.log().timestampBounds(),
                nowMs);
    }

    private @Nullable FlotillaError checkRecords(BatchValidator.Valid records, RecordRules rules) {
        if (records.firstKeyless() >= 0 && rules.keyRequired()) {
            return context.errors().missingKey(records.firstKeyless());
        }
        return rules.timestamps().check(records.minTimestampMs(), records.maxTimestampMs(), rules.nowMs());
    }

    /**
     * Disk and ISR errors come first, because they cause the gaps that later batches of a pipeline run into. On a
     * sequence error librdkafka bumps its epoch and resends every unacknowledged batch, even those already in the log.
     */
    private @Nullable FlotillaError checkCapacityAndSequence(
            SequenceCheckResult sequenceCheck, AppendRequest request, boolean delayed) {
        if (!context.space().acceptsLeaderAppends() && !mayUseReserve()) {
            return context.errors().noSpace(context.space().lowSpaceMessage());
        }
        if (request.acks() == Acks.ALL && state.committed().belowMinIsr()) {
            return context.errors().notEnoughReplicas(state.committed());
        }
        if (delayed && !context.services().clock().isWallTimeVerified()) {
            return context.errors().unverifiedTime();
        }
        if (context.log().shareRetention().isFullFor(request.context())) {
            return context.rejectAsFull();
        }
        if (sequenceCheck instanceof SequenceCheckResult.UnknownProducer unknown
                && context.rejectedProducers().contains(unknown.producerId())) {
            return context.errors()
                    .sequence(new SequenceCheckResult.OutOfOrder(unknown.producerId(), 0, unknown.baseSequence()));
        }
        SequenceCheckResult result = sequenceCheck instanceof SequenceCheckResult.Accept
                ? context.log()
                        .producers()
                        .admit(
                                BatchRegion.of(request.batches()),
                                request.context(),
                                context.services().clock().expiryMs())
                : sequenceCheck;
        return result instanceof SequenceCheckResult.Accept
                ? null
                : context.errors().sequence(result);
    }

    private boolean mayUseReserve() {
        return LogFolder.isInternal(context.log().folder()) && context.space().hasRoomFor(SpaceUse.INTERNAL_LEADER, 0);
    }

    private AppendResult result(long baseOffset, long lastOffset, long appendTimeMs, boolean duplicate) {
        return new AppendResult(
                baseOffset,
                lastOffset,
                state.leaderEpoch(),
                appendTimeMs,
                context.tiered().logStart(context.log().logStart()),
                context.durability(),
                duplicate);
    }

    // ---- transaction markers -------------------------------------------------------------------------------------

    @Override
    public void writeMarker(TransactionMarker marker, CallContext caller, ResultCallback<AppendResult> callback) {
        writeMarkers(() -> transactions.onMarker(marker), caller, AppendCallback.of(callback));
    }

    /** If this fails, the transaction stays open and is resolved again. */
    private void writeAbortMarker(TransactionMarker marker) {
        writeMarkers(() -> List.of(marker), CallContext.internal("transaction-abort"), new AppendCallback() {
            @Override
            public void onAcknowledged(AppendResult result) {}

            @Override
            public void onFailed(FlotillaError error) {}
        });
    }

    /** Markers may use the disk reserve. With none to append, the response waits until the log end is committed. */
    private void writeMarkers(Supplier<List<TransactionMarker>> source, CallContext caller, AppendCallback callback) {
        var request = new AppendRequest(caller, EpochEnd.NO_EPOCH, Acks.ALL, ByteBuffer.allocate(0));
        FlotillaError error = checkWritable(request, context.nowNanos());
        if (error != null || state.committed().belowMinIsr()) {
            callback.onFailed(error != null ? error : context.errors().notEnoughReplicas(state.committed()));
            return;
        }
        // A client can add a mirrored partition to a transaction, although it cannot write to it.
        List<TransactionMarker> markers = context.topicConfig().mirrored() ? List.of() : source.get();
        if (markers.isEmpty()) {
            long last = context.log().logEnd() - 1;
            delayAck(request, callback, result(last, last, -1, true));
        } else {
            ByteBuffer batches = ByteBuffer.allocate(markers.size() * TransactionMarker.BYTES);
            markers.forEach(marker ->
                    batches.put(marker.encode(context.services().clock().wallMs())));
            appendToLog(request.withBatches(batches.flip()), callback);
        }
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
            long start = log.retentionStartOffset(
                    state.highWatermark(), context.services().clock().expiryMs());
            RetentionPolicy policy = log.retention();
            List<String> groups = log.shareRetention().groups();
            context.advanceLogStart(
                    start,
                    groups.isEmpty()
                            ? "retention.ms=" + policy.ms() + ", retention.bytes=" + policy.bytes()
                            : "finished by share groups " + groups);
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
        completeAcks();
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
                0);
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
        acks.whenEmpty(task);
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
        acks.fail(context.errors().leadershipEnded(state.leaderEpoch()));
        transactions.failAll(error);
        fetches.fail(error);
        endQueries.fail(error);
        followerFetches.cancelReads();
        deletions.fail();
    }

    @Override
    public void onLogFailed(DiskException cause) {
        FlotillaError error = context.errors().storage(Outcome.NOT_APPLIED, cause);
        acks.fail(context.errors().storage(Outcome.UNKNOWN, cause));
        transactions.failAll(error);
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
        transactions.afterIteration();
        markerCleanup.advance();
        state.onOwnReported(context.reportedOffset(), nowNanos);
        completeAcks();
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
        if (acks.hasLeaderAcksUpTo(state.ownReported())) { // no event tells a partition of a confirmation
            context.markDirty();
        }
        acks.expire(nowNanos);
        transactions.onTick(nowNanos);
        if ((!acks.isEmpty() || !fetches.isEmpty()) && isIsolated()) {
            acks.fail(context.errors().isolatedAfterAppend());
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

    private void completeAcks() {
        // Publish first, so that a fetch sent after an acknowledgement finds the records.
        context.publisher().publish(context.log(), state.highWatermark(), state.leaderEpoch());
        long stored = state.ownReported();
        boolean alone = acks.hasLeaderAcksUpTo(stored) && mayAcknowledgeAlone();
        acks.complete(alone ? stored : Math.min(stored, state.highWatermark()), state.highWatermark());
    }

    /** R22. Checked at the acknowledgement, because a pause can begin after any check that precedes the append. */
    private boolean mayAcknowledgeAlone() {
        long confirmed = context.services().contacts().confirmedGeneration();
        if (confirmed > generation && !adoptingGeneration) {
            // The metadata that the broker has applied may end this epoch in a task that is still queued.
            adoptingGeneration = true;
            context.execute(() -> {
                adoptingGeneration = false;
                generation = confirmed;
                context.markDirty();
            });
        }
        return confirmed == generation && !state.isDeposed();
    }

    private boolean needsTicks() {
        boolean waits = !acks.isEmpty() || !fetches.isEmpty() || !endQueries.isEmpty() || !deletions.isEmpty();
        return state.needsTicks() || waits || followerFetches.hasOffsetUpdates() || transactions.needsTicks();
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
