package io.flotilla.broker.coordinator;

import io.flotilla.broker.partition.request.AppendCallback;
import io.flotilla.broker.partition.request.LogBounds;
import io.flotilla.broker.partition.request.ResultCallback;
import io.flotilla.model.error.FlotillaError;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * The log of a shard, in the one leader epoch in which the shard serves: whatever is asked in another epoch is refused.
 * Answers come on any thread, and each question is answered once; nothing here blocks.
 */
public interface ShardLog {
    /** What the log holds now, committed or not. */
    void findBounds(ResultCallback<LogBounds> reply);

    /**
     * The end of what is committed, once all other in-sync replicas have said after this question that nobody else
     * leads (R15).
     */
    void confirmLeadership(ResultCallback<Long> reply);

    /** Runs the action only if the leader has lost contact with the cluster (R13). Contacts no other node. */
    void ifIsolated(Consumer<FlotillaError> action);

    /**
     * Committed batches from an offset on, as they are stored, unchecked; none when there were none within a moment.
     *
     * @param offset at least the log's start
     */
    void read(long offset, ResultCallback<CommittedBatches> reply);

    /** What was read from the offset on is not what was written: the log is to look at its own bytes, and give way. */
    void reportCorruption(long offset);

    /**
     * Appends batches, together or not at all; acknowledged once they are committed, however long that takes.
     *
     * @param batches canonical entries between position and limit, the log's until the callback has them consumed
     */
    void append(ByteBuffer batches, AppendCallback callback);
}
