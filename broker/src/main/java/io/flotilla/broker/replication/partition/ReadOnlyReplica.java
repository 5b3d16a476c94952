package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.context.DiskRead;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionStatus;
import io.flotilla.broker.replication.partition.context.ReplicaRole;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.DelayedFetch;
import io.flotilla.broker.replication.partition.request.EpochEndParams;
import io.flotilla.broker.replication.partition.request.EpochEndResult;
import io.flotilla.broker.replication.partition.request.FetchParams;
import io.flotilla.broker.replication.partition.request.FetchResult;
import io.flotilla.broker.replication.partition.request.OffsetSearch;
import io.flotilla.broker.replication.partition.request.OffsetSearchParams;
import io.flotilla.broker.replication.partition.request.OffsetSearchResult;
import io.flotilla.broker.replication.partition.request.OffsetSpec;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.LeaderEpochCache;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.Outcome;
import java.util.List;

/**
 * The role of a corrupt replica when no other replica leads: it only serves reads below both the corruption and the
 * high watermark (R19). Those records are committed and no later leader changes them, so serving them is as safe as for
 * a leader without a controller (R13). Appends and follower requests are rejected, so that no replica mistakes the
 * corrupt offset for the log end and truncates to it.
 */
final class ReadOnlyReplica implements ReplicaRole {
    private final PartitionContext context;
    private final int leaderEpoch;
    private final long highWatermark;
    private final LogCorruption corruption;
    private boolean ended;

    /** @param highWatermark the last one known to this replica */
    ReadOnlyReplica(PartitionContext context, int leaderEpoch, long highWatermark, LogCorruption corruption) {
        this.context = context;
        this.leaderEpoch = leaderEpoch;
        this.highWatermark = highWatermark;
        this.corruption = corruption;
    }

    private LogView view() {
        return context.log().view();
    }

    private long readableEnd() {
        return Math.min(highWatermark, view().logEnd());
    }

    @Override
    public FlotillaError unavailableError() {
        return context.errors().lastReplicaCorrupt(corruption, readableEnd());
    }

    @Override
    public void fetch(DelayedFetch fetch) {
        FetchParams params = fetch.params();
        FlotillaError epoch = context.errors().checkEpochWithoutHint(params.leaderEpoch(), leaderEpoch);
        if (fetch.cancelled()) {
            return;
        }
        if (epoch != null) {
            fetch.callback().onFailure(epoch);
        } else if (params.offset() >= readableEnd()) {
            fetch.callback().onFailure(unavailableError());
        } else {
            read(fetch);
        }
    }

    @Override
    public void end() {
        ended = true;
    }

    private void read(DelayedFetch fetch) {
        FetchParams params = fetch.params();
        CommittedLog log = CommittedLog.of(context.log(), readableEnd(), leaderEpoch, context.tiered());
        DiskRead.start(context, params.offset(), fetch.readClass(), () -> log.slice(params), read -> {
            if (!fetch.cancelled()) {
                onRead(params, log, read, fetch.callback());
            }
        });
    }

    private void onRead(FetchParams params, CommittedLog log, DiskRead read, ResultCallback<FetchResult> callback) {
        LogSlice slice;
        try {
            slice = ended ? null : read.take();
        } catch (CorruptLogException more) { // below the known corruption
            callback.onFailure(context.errors().lastReplicaCorrupt(more.corruption(), more.offset()));
            return;
        } catch (DiskException failure) {
            callback.onFailure(context.errors().storage(Outcome.NOT_APPLIED, failure));
            throw failure;
        }
        if (params.offset() < log.view().logStart() && !log.isRemote(params.offset())) {
            callback.onFailure(
                    context.errors().outOfRange(params.offset(), context.log().logStart(), readableEnd()));
        } else if (slice == null || slice.isEmpty()) {
            // The log has changed, or the batch is remote, extends past the readable end, or is in an open transaction.
            callback.onFailure(unavailableError());
        } else if (slice.length() > params.maxBatchBytes()) {
            slice.close();
            callback.onFailure(context.errors().batchTooLargeForClient(slice.length(), params.maxBatchBytes()));
        } else {
            callback.onResult(log.result(slice));
        }
    }

    /** The log end offset and the maximum timestamp are unknown, so those lookups fail. */
    @Override
    public void findOffset(OffsetSearchParams params, ResultCallback<OffsetSearch> callback) {
        FlotillaError epoch = context.errors().checkEpochWithoutHint(params.leaderEpoch(), leaderEpoch);
        if (epoch != null) {
            callback.onFailure(epoch);
        } else if (params.spec() != OffsetSpec.EARLIEST_LOCAL
                && context.tiered().isTiered()
                && view().logStart() > 0) {
            callback.onFailure(unavailableError());
        } else if (params.spec() == OffsetSpec.EARLIEST || params.spec() == OffsetSpec.EARLIEST_LOCAL) {
            long logStart = context.log().logStart();
            var start = new OffsetSearchResult(
                    logStart, -1, leaderEpoch, context.log().epochs().epochAt(logStart));
            callback.onResult(() -> start);
        } else if (params.spec() == OffsetSpec.TIMESTAMP) {
            LogView view = view();
            long upper = CommittedLog.of(context.log(), readableEnd(), leaderEpoch, context.tiered())
                    .readableEnd(params.readCommitted());
            LeaderEpochCache epochs = context.log().epochs().copy();
            callback.onResult(() -> view.findByTimestamp(params.timestampMs(), upper)
                    .map(found -> new OffsetSearchResult(
                            found.offset(), found.timestampMs(), leaderEpoch, epochs.epochAt(found.offset())))
                    .orElseThrow(() -> new CorruptLogException(corruption.offset(), corruption.description())));
        } else {
            callback.onFailure(unavailableError());
        }
    }

    /**
     * Returns the end offset of an epoch that ends below the corruption, and -1 for one that extends into it, so that
     * the client does not assume a truncation (R16). Fails for an epoch that this log lacks: the client is ahead of it.
     */
    @Override
    public void findEpochEnd(EpochEndParams params, ResultCallback<EpochEndResult> callback) {
        FlotillaError epoch = context.errors().checkEpochWithoutHint(params.leaderEpoch(), leaderEpoch);
        PartitionLog log = context.log();
        EpochEnd end = log.endOffsetForEpoch(params.requestedEpoch());
        if (epoch != null) {
            callback.onFailure(epoch);
        } else if (end.epoch() != params.requestedEpoch()) {
            callback.onFailure(unavailableError());
        } else {
            boolean known = end.endOffset() < readableEnd();
            callback.onResult(new EpochEndResult(known ? end : new EpochEnd(EpochEnd.NO_EPOCH, -1), leaderEpoch));
        }
    }

    @Override
    public long highWatermark() {
        return highWatermark;
    }

    @Override
    public int leaderEpoch() {
        return leaderEpoch;
    }

    @Override
    public PartitionStatus status() {
        return new PartitionStatus(
                PartitionStatus.Role.IDLE, -1, leaderEpoch, List.of(), -1, -1, -1, highWatermark, 0, 0, 0);
    }
}
