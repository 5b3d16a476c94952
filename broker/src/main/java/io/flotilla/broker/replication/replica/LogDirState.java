package io.flotilla.broker.replication.replica;

import io.flotilla.broker.storage.LogOffsets;
import io.flotilla.broker.storage.file.ScrubReport;
import io.flotilla.model.id.DirectoryId;
import io.flotilla.model.id.PartitionId;
import java.util.List;

/**
 * A snapshot of a log directory's state.
 *
 * @param failure why it is offline until the broker restarts; empty if it is online
 * @param freeBytes free space of its file system, or -1 if unknown
 * @param totalBytes its used and free space, or 0 if unknown
 * @param logs every log it is expected to hold, by topic id and partition
 * @param scrub the results of scrubbing them
 * @param corruptLogs the number of logs found corrupt while in use since startup
 */
public record LogDirState(
        DirectoryId id,
        String path,
        String failure,
        long freeBytes,
        long totalBytes,
        List<Log> logs,
        ScrubReport scrub,
        long corruptLogs) {
    public LogDirState {
        logs = List.copyOf(logs);
    }

    /** The total size of its logs. */
    public long logBytes() {
        return logs.stream().mapToLong(Log::sizeBytes).sum();
    }

    /**
     * A snapshot of one log.
     *
     * @param corruption describes the corruption; empty for a healthy log
     * @param offsetLag how many offsets a future log is behind the current log; -1 for a current log
     */
    public record Log(
            PartitionId id, long sizeBytes, LogOffsets offsets, long logEnd, String corruption, long offsetLag) {
        static final long NOT_FUTURE = -1;

        Log(PartitionId id, long sizeBytes, LogOffsets offsets, long logEnd, String corruption) {
            this(id, sizeBytes, offsets, logEnd, corruption, NOT_FUTURE);
        }

        /** Whether this is a future log: the destination copy of a move between directories. */
        public boolean isFuture() {
            return offsetLag != NOT_FUTURE;
        }
    }
}
