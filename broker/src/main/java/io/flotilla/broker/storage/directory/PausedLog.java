package io.flotilla.broker.storage.directory;

import io.flotilla.broker.storage.LeaderEpochCache;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.broker.storage.segment.LogView;
import io.flotilla.broker.storage.truncation.EpochEnd;

/** An immutable snapshot of a log that is paused to switch directories. Stays safe to read if the pause times out. */
public final class PausedLog {
    private final PartitionLog log;
    private final LogView view;
    private final LeaderEpochCache epochs;
    private final long highWatermark;

    private PausedLog(PartitionLog log) {
        this.log = log;
        this.view = log.view();
        this.epochs = log.epochs().copy();
        this.highWatermark = log.highWatermark();
    }

    /** Takes the snapshot. Must be called on the partition's loop. */
    public static PausedLog of(PartitionLog log) {
        return new PausedLog(log);
    }

    PartitionLog log() {
        return log;
    }

    LogView view() {
        return view;
    }

    long logStart() {
        return view.logStart();
    }

    long logEnd() {
        return view.logEnd();
    }

    long highWatermark() {
        return highWatermark;
    }

    EpochEnd endOffsetForEpoch(int requestedEpoch) {
        return epochs.endOffsetFor(requestedEpoch, view.logStart(), view.logEnd());
    }
}
