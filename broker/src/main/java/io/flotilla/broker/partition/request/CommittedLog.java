package io.flotilla.broker.partition.request;

import io.flotilla.broker.isr.EpochEnd;
import io.flotilla.broker.log.segment.CorruptLogException;
import io.flotilla.broker.log.segment.LogSlice;
import io.flotilla.broker.log.segment.LogTruncatedException;
import io.flotilla.broker.log.segment.LogView;
import io.flotilla.model.disk.DiskException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A leader's log and high watermark at one moment, from which any thread can serve a fetch. Immutable. */
public record CommittedLog(LogView view, long highWatermark, int leaderEpoch) {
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
            LogSlice slice = view.read(params.offset(), params.maxBytes(), highWatermark);
            return slice == null ? null : new FetchResult(slice, highWatermark, view.logStart(), leaderEpoch);
        } catch (LogTruncatedException | CorruptLogException | DiskException e) {
            return null;
        }
    }

    /** An empty result with the current offsets, for a fetch that this log covers. Does no I/O. */
    public FetchResult skip(FetchParams params) {
        LogSlice empty = Objects.requireNonNull(view.read(params.offset(), 0, params.offset()));
        return new FetchResult(empty, highWatermark, view.logStart(), leaderEpoch);
    }
}
