package io.flotilla.broker.replication.partition.leader;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.AppendRequest;
import io.flotilla.broker.replication.partition.request.AppendResult;
import io.flotilla.broker.replication.partition.request.CommittedLog;
import io.flotilla.broker.replication.partition.request.RemoteReader;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.DecompressionLimit;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.segment.ReadClass;
import io.flotilla.broker.storage.segment.SequenceSearch;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.record.BatchView;
import io.flotilla.model.record.Codec;
import io.flotilla.model.record.CorruptBatchException;
import io.flotilla.model.record.SparseSequence;
import io.flotilla.model.record.payload.RecordReader;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;

/**
 * Completes the retry of a batch with a {@link SparseSequence}: waits in {@link PendingAcks} until the part of the log
 * that may hold the original is committed, then finds and compares it on a reader thread. Also checks the duplicates of
 * a producer id that two producers may hold.
 */
final class SparseRetry implements AppendCallback {
    private static final int HEADERS_MAX = 100_000;
    private static final int REMOTE_CHUNKS_MAX = 256;

    private final PartitionContext context;
    private final AppendRequest request;
    private final AppendCallback callback;
    private int remoteChunks;

    SparseRetry(PartitionContext context, AppendRequest request, AppendCallback callback) {
        this.context = context;
        this.request = request;
        this.callback = callback;
    }

    @Override
    public void onAcknowledged(AppendResult committed) {
        LogView view = context.log().view();
        if (view.logEnd() <= committed.baseOffset()) {
            onFailed(FlotillaError.unknown(ErrorCode.KAFKA_STORAGE_ERROR, "the log is corrupt and cannot be searched"));
            return;
        }
        long end = committed.baseOffset() + 1;
        var log = new CommittedLog(view, end, end, committed.leaderEpoch(), context.tiered());
        startLookUp(log, view, committed);
    }

    /** @param view the local log, or a chunk of the remote one */
    private void startLookUp(CommittedLog log, LogView view, AppendResult committed) {
        try {
            context.services()
                    .readers()
                    .executor(view, view.logStart(), ReadClass.LOOKUP)
                    .execute(() -> lookUp(log, view, committed));
        } catch (RejectedExecutionException e) {
            onFailed(FlotillaError.unknown(ErrorCode.LEADER_NOT_AVAILABLE, "the broker is shutting down"));
        }
    }

    @Override
    public void onFailed(FlotillaError error) {
        request.reject(callback, error);
    }

    private void lookUp(CommittedLog log, LogView view, AppendResult committed) {
        BatchView stored;
        try {
            if (request.context().expired(context.nowNanos())) {
                throw context.errors().expired().exception();
            }
            SequenceSearch search = search(view);
            SequenceSearch.Result result = search.run(Math.min(committed.baseOffset(), view.logEnd() - 1));
            long below = Math.min(committed.baseOffset(), view.logStart() - 1);
            if (search.endedAtStart() && log.isRemote(below)) {
                lookUpRemote(log, below, committed);
                return;
            }
            stored = original(confirm(log, result, committed.baseOffset()));
        } catch (FlotillaException e) {
            onFailed(e.error());
            return;
        } catch (LogTruncatedException | CorruptLogException | CorruptBatchException | DiskException e) {
            onFailed(FlotillaError.unknown(
                    ErrorCode.KAFKA_STORAGE_ERROR, "the log could not be searched: " + e.getMessage()));
            return;
        }
        callback.onConsumed();
        callback.onAcknowledged(new AppendResult(
                stored.baseOffset(),
                request.sparse() == null ? committed.lastOffset() : stored.lastOffset(),
                committed.leaderEpoch(),
                -1,
                committed.logStartOffset(),
                committed.durability(),
                true));
    }

    private void lookUpRemote(CommittedLog log, long offset, AppendResult committed) {
        if (++remoteChunks > REMOTE_CHUNKS_MAX) {
            throw unverifiable("the search reached its limit of " + REMOTE_CHUNKS_MAX + " remote chunks")
                    .exception();
        }
        var unused = log.at(offset).whenComplete((chunk, failure) -> {
            if (failure == null) {
                startLookUp(log, chunk.view(), committed);
            } else {
                onFailed(FlotillaError.unknown(
                        ErrorCode.KAFKA_STORAGE_ERROR,
                        RemoteReader.errorOf(failure).message()));
            }
        });
    }

    /** Checks that a batch is missing from a tiered log. Chunks were verified when they were downloaded. */
    private SequenceSearch.Result confirm(CommittedLog log, SequenceSearch.Result result, long baseOffsetMax) {
        SequenceSearch.Result confirmed = result;
        if (result == SequenceSearch.Missing.NEVER_STORED && remoteChunks > 0) {
            SequenceSearch local = search(log.view());
            SequenceSearch.Result verified = local.runVerified(baseOffsetMax);
            confirmed = local.endedAtStart() ? result : verified;
        }
        if (confirmed == SequenceSearch.Missing.POSSIBLY_REMOVED
                && log.tiered().isTiered()
                && context.log().view().logStart() > log.view().logStart()) {
            throw new LogTruncatedException(); // a retry finds the deleted segments in remote storage
        }
        return confirmed;
    }

    private BatchView retry() {
        return BatchView.at(request.batches(), request.batches().position());
    }

    private SequenceSearch search(LogView view) {
        return new SequenceSearch(view, retry().producerId(), SparseSequence.of(retry()), HEADERS_MAX);
    }

    private BatchView original(SequenceSearch.Result result) {
        BatchView retry = retry();
        if (!(result instanceof SequenceSearch.Found found)) {
            throw error((SequenceSearch.Missing) result).exception();
        }
        BatchView stored = found.batch();
        boolean sameShape = stored.lastOffsetDelta() == retry.lastOffsetDelta();
        if (sameShape && stored.recordCount() < retry.recordCount()) {
            throw unverifiable("its batch at offset " + stored.baseOffset() + " was compacted")
                    .exception();
        }
        long decompressedBytes = decompressedBytes(stored) + decompressedBytes(retry);
        if (!sameShape || !DecompressionLimit.run(decompressedBytes, () -> haveSameRecords(stored, retry))) {
            if (request.sparse() == null) {
                throw FlotillaError.notApplied(
                                ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                                "producer id " + retry.producerId()
                                        + " has stored different records under this sequence, so a"
                                        + " producer from another cluster has the same id; restart the producer")
                        .exception();
            }
            throw FlotillaError.notApplied(
                            ErrorCode.INVALID_REQUEST,
                            "the sequence was already used for different records, stored at offset "
                                    + stored.baseOffset() + "; use a higher sequence for each new request")
                    .exception();
        }
        return stored;
    }

    private static long decompressedBytes(BatchView batch) {
        return batch.codec() == Codec.NONE ? 0 : batch.uncompressedSize();
    }

    /** Ignores the encoding and the codec, which the feature level and the topic's config may change between sends. */
    private static boolean haveSameRecords(BatchView stored, BatchView retry) {
        boolean timestampsRewritten = stored.hasAppendTimestamps() || stored.deleteHorizonMs() >= 0;
        RecordReader left = RecordReader.of(stored);
        RecordReader right = RecordReader.of(retry);
        while (left.next() && right.next()) {
            boolean defaultTimestamps =
                    left.timestampMs() == stored.baseTimestampMs() && right.timestampMs() == retry.baseTimestampMs();
            boolean same = (timestampsRewritten || defaultTimestamps || left.timestampMs() == right.timestampMs())
                    && Objects.equals(left.key(), right.key())
                    && Objects.equals(left.value(), right.value())
                    && left.headerCount() == right.headerCount()
                    && (left.headerCount() == 0 || headerDigest(left).equals(headerDigest(right)));
            if (!same) {
                return false;
            }
        }
        return true;
    }

    /** Takes constant memory, since a record can have millions of headers. */
    private static HashCode headerDigest(RecordReader record) {
        Hasher digest = Hashing.sha256().newHasher();
        record.forEachHeader((key, value) -> {
            digest.putInt(key.remaining()).putBytes(key).putInt(value == null ? -1 : value.remaining());
            if (value != null) {
                digest.putBytes(value);
            }
        });
        return digest.hash();
    }

    private static FlotillaError error(SequenceSearch.Missing reason) {
        return switch (reason) {
            case NEVER_STORED ->
                FlotillaError.notApplied(
                        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                        "the sequence was never stored in this partition, and a higher one was;"
                                + " send these records with a new, higher sequence");
            case POSSIBLY_REMOVED -> unverifiable("retention or compaction has removed that part of the log");
            case LIMIT_REACHED ->
                unverifiable("the search reached its limit of " + HEADERS_MAX + " batches or "
                        + SequenceSearch.VERIFIED_BYTES_MAX + " bytes");
        };
    }

    private static FlotillaError unverifiable(String reason) {
        return FlotillaError.unknown(
                ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
                "the sequence is too old to verify: " + reason + "; skip these records, or risk duplicates and send"
                        + " them with a new, higher sequence");
    }
}
