package io.flotilla.broker.replication.partition.request;

import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.CorruptLogException;
import io.flotilla.broker.storage.segment.LogReaders;
import io.flotilla.broker.storage.segment.LogSlice;
import io.flotilla.broker.storage.segment.LogTruncatedException;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.truncation.EpochEnd;
import io.flotilla.model.disk.DiskException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A replica's log, high watermark and last stable offset at one moment, from which any thread can serve a fetch.
 * Immutable.
 */
public record CommittedLog(LogView view, long highWatermark, long lastStableOffset, int leaderEpoch, TieredLog tiered) {
    /** Loop only. */
    public static CommittedLog of(PartitionLog log, long highWatermark, int leaderEpoch, TieredLog tiered) {
        return new CommittedLog(log.view(), highWatermark, log.lastStableOffset(highWatermark), leaderEpoch, tiered);
    }

    /** The log start offset that clients see, at most the local one; -1 if only an unloaded manifest has it. */
    public long logStart() {
        return view.logStart() == 0 ? 0 : Math.min(view.logStart(), tiered.logStart(view.logStart()));
    }

    /** Whether the offset is, or may be, only in remote storage. Read it through {@link #at} then. */
    public boolean isRemote(long offset) {
        return offset < view.logStart() && offset >= Math.max(0, logStart());
    }

    /** This log, or for a remote offset one whose view is its {@linkplain RemoteReader#chunk chunk}. */
    public CompletableFuture<CommittedLog> at(long offset) {
        if (!isRemote(offset)) {
            return CompletableFuture.completedFuture(this);
        }
        RemoteReader reader = tiered.reader();
        return reader == null
                ? CompletableFuture.failedFuture(TieredLog.LOADING.exception())
                : reader.chunk(Objects.requireNonNull(tiered.id()), offset, view.logStart())
                        .thenApply(chunk -> new CommittedLog(
                                chunk.from(logStart()), highWatermark, lastStableOffset, leaderEpoch, tiered));
    }

    /** The offset up to which a fetch or search may read. */
    public long readableEnd(boolean readCommitted) {
        return readCommitted ? lastStableOffset : highWatermark;
    }

    /** Whether a loop may call {@link #slice} or {@link #read}. If not, use {@link LogReaders#read}. */
    public boolean isCached(FetchParams params, LogReaders readers) {
        return params.offset() >= readableEnd(params.readCommitted()) || readers.isCached(view, params.offset());
    }

    /** Reads as {@link LogView#read} does, at the fetch's isolation level. */
    public @Nullable LogSlice slice(FetchParams params) {
        int bytesMax = Math.min(params.maxBytes(), params.maxBatchBytes());
        return params.readCommitted()
                ? view.readCommitted(params.offset(), bytesMax, lastStableOffset)
                : view.read(params.offset(), bytesMax, highWatermark);
    }

    public FetchResult result(LogSlice records) {
        return new FetchResult(records, highWatermark, lastStableOffset, logStart(), leaderEpoch, -1);
    }

    /** An empty result that sends the consumer to the fetch's replica. This log must cover the fetch. Does no I/O. */
    public FetchResult redirect(FetchParams params) {
        return new FetchResult(
                skip(params).records(), highWatermark, lastStableOffset, logStart(), leaderEpoch, params.replica());
    }

    /** Whether the fetch's epoch and offset are valid here. If not, only the partition's loop can respond. */
    public boolean covers(FetchParams params) {
        return (params.leaderEpoch() == EpochEnd.NO_EPOCH || params.leaderEpoch() == leaderEpoch)
                && params.offset() >= view.logStart()
                && params.offset() <= highWatermark;
    }

    /**
     * Serves a fetch that this log covers, without waiting for records. Reads the disk unless the offset is the high
     * watermark.
     *
     * @return null if the log has changed or failed since; a fetch on the partition's loop then finds out which
     */
    public @Nullable FetchResult read(FetchParams params) {
        try {
            LogSlice slice = slice(params);
            return slice == null ? null : result(slice);
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            return null;
        }
    }

    /** An empty result with the current offsets, for a fetch that this log covers. Does no I/O. */
    public FetchResult skip(FetchParams params) {
        return result(LogSlice.empty(params.offset()));
    }
}
