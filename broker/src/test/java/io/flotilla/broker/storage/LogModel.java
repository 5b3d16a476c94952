package io.flotilla.broker.storage;

import io.flotilla.model.id.PartitionId;
import io.flotilla.model.image.LogSettings;
import java.util.Random;

/**
 * Applies operations to a log, and tracks what it must contain. A crash may interrupt any operation;
 * {@link #checkAfterRestart} allows for that. The begin methods only announce an operation.
 */
public interface LogModel {
    PartitionId id();

    LogSettings settings();

    /** Switches to a newly opened log. */
    void opened(PartitionLog log);

    /** Appends a few random batches. */
    void append(int epoch, long nowMs, Random random);

    /** Truncates the log to the offset, or to the start of the batch that contains it. */
    void truncateTo(long offset);

    /** Empties the log, which then begins at the offset. */
    void restartAt(long offset);

    /** Advances the log start offset, randomly or by the topic's retention. */
    void advanceLogStart(long nowMs, Random random);

    /** Called once this log start offset is checkpointed. */
    void onStartCheckpointed(long offset);

    /** Offsets below this were reported as durable, and must survive a power loss. */
    void promise(long durableEnd);

    /** Allows the cleaner to compact all durable records. */
    void beginCleaning();

    void beginDeletion();

    /** The log is deleted; {@link #opened} follows. */
    void deleted();

    /** Checks the open log. */
    void check(long nowMs);

    /**
     * Checks a recovered log, and continues from its content. Call {@link #opened} first.
     *
     * @param everything whether all writes must have survived, as after a kill without a power loss
     */
    void checkAfterRestart(boolean everything, long nowMs);

    /** The epoch of the last batch, or 0. */
    int lastEpoch();
}
