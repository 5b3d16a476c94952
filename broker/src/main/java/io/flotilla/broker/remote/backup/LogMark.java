package io.flotilla.broker.remote.backup;

import io.flotilla.broker.storage.LeaderEpochCache;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.model.id.PartitionId;
import io.flotilla.proto.internal.v1.SavedLog;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets {@code [start, end)} of a leader's log at one moment. Any thread may read them until the mark
 * is released, whatever retention and the cleaner do.
 *
 * @param tombstonesFrom no tombstone from this offset on has expired
 * @param excluded whether the topic has backup.enable=false
 * @param producers the state below the start, which the batches cannot restore
 */
record LogMark(
        PartitionId id,
        LogView view,
        long start,
        long end,
        LeaderEpochCache epochs,
        boolean compacted,
        long tombstonesFrom,
        boolean excluded,
        @Nullable ByteBuffer producers) {

    /** The epoch of the batch before this offset. An emptied log still knows it. */
    static int epochBefore(LogView view, LeaderEpochCache epochs, long offset) {
        return offset == view.logEnd() ? epochs.latest() : epochs.epochAt(offset - 1);
    }

    /** Whether the saved log has this one's first offsets. Logs that agree on an offset's epoch agree up to it (R1). */
    boolean continues(SavedLog saved) {
        return saved.getExcluded() == excluded
                && saved.getStartOffset() <= start
                && start < saved.getEndOffset()
                && saved.getEndOffset() <= end
                && saved.getLastEpoch() == epochs.epochAt(saved.getEndOffset() - 1);
    }

    void release() {
        view.release();
    }
}
