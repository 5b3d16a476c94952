package io.flotilla.broker.replication.partition.leader;

import io.flotilla.broker.replication.isr.LeaderState;
import io.flotilla.broker.replication.isr.WriteStatus;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionErrors;
import io.flotilla.broker.replication.partition.request.Acks;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.RecordRules;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.AppendedRange;
import io.flotilla.broker.storage.FollowerAppendResult;
import io.flotilla.broker.storage.TimestampBounds;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.broker.storage.file.LogFolder;
import io.flotilla.broker.storage.producer.ProducerState;
import io.flotilla.broker.storage.producer.ProducerStateEntry;
import io.flotilla.broker.storage.producer.SequenceCheckResult;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.truncation.EpochEnd;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A leader's writes in one leader epoch: checks and appends batches and transaction markers, and acknowledges them once
 * they are stored as their acks require. Loop thread only.
 */
final class LeaderAppends {
    private final PartitionContext context;
    private final LeaderState state;
    private final PendingAcks acks;
    private final LeaderTransactions transactions;

    /** The broker's latest confirmed generation whose role changes this leader has outlasted (R22). */
    private long generation;

    private boolean adoptingGeneration;

    LeaderAppends(PartitionContext context, LeaderState state) {
        this.context = context;
        this.state = state;
        this.acks = new PendingAcks(context.settings().pendingAcksMax());
        this.transactions = new LeaderTransactions(context, this::writeAbortMarker);
    }

    // ---- produce -------------------------------------------------------------------------------------------------

    /** Checks and appends the batches. Every rejection before the write has the outcome NOT_APPLIED. */
    void append(AppendRequest request, Supplier<BatchValidator.Result> validation, AppendCallback callback) {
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
    void appendMirrored(AppendRequest request, AppendCallback callback) {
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

    void writeMarker(TransactionMarker marker, CallContext caller, ResultCallback<AppendResult> callback) {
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

    // ---- acknowledgements ----------------------------------------------------------------------------------------

    /** Acknowledges the appends that the reported offsets cover. */
    void completeAcks() {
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

    boolean hasPendingAcks() {
        return !acks.isEmpty();
    }

    void afterPendingAcks(Runnable task) {
        acks.whenEmpty(task);
    }

    /** Fails the appends that are in the log, but not yet acknowledged. */
    void failPendingAcks(FlotillaError error) {
        acks.fail(error);
    }

    /** Fails the requests that wait for a transaction coordinator. */
    void failPendingEnlistments(FlotillaError error) {
        transactions.failAll(error);
    }

    // ---- event loop ----------------------------------------------------------------------------------------------

    void afterIteration() {
        transactions.afterIteration();
    }

    void onTick(long nowNanos) {
        if (acks.hasLeaderAcksUpTo(state.ownReported())) { // no event tells a partition of a confirmation
            context.markDirty();
        }
        acks.expire(nowNanos);
        transactions.onTick(nowNanos);
    }

    boolean needsTicks() {
        return !acks.isEmpty() || transactions.needsTicks();
    }
}
