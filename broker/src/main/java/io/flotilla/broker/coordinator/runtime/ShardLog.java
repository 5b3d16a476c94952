package io.flotilla.broker.coordinator.runtime;

import io.flotilla.broker.replication.partition.request.AppendCallback;
import io.flotilla.broker.replication.partition.request.LogBounds;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.storage.directory.SpaceUse;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A shard's partition, bound to one leader epoch: every call fails once the epoch has changed. No method blocks. Each
 * callback is completed once, on any thread.
 */
public interface ShardLog {
    /** Opens shard logs, which need no closing. */
    @FunctionalInterface
    interface Factory {
        ShardLog open(PartitionId partition, int leaderEpoch);
    }

    /**
     * The result of a read.
     *
     * @param batches whole batches below the high watermark, between position and limit; the caller owns the buffer
     * @param nextOffset the offset for the next read
     */
    record CommittedBatches(ByteBuffer batches, long nextOffset, long highWatermark) {}

    /** Returns the log start and end offsets, including uncommitted records. */
    void findBounds(ResultCallback<LogBounds> callback);

    /** Returns the high watermark once every in-sync follower has confirmed this leader since the call (R15). */
    void confirmLeadership(ResultCallback<Long> callback);

    /** Runs the action only if the leader has lost contact with the cluster (R13). Contacts no other node. */
    void ifIsolated(Consumer<FlotillaError> action);

    /** The same error, as soon as the broker is cut off from followers that can replace this leader. */
    Optional<FlotillaError> checkCutOff();

    /**
     * Reads committed batches, without verifying their checksums. Returns none if none are committed within a short
     * wait.
     *
     * @param offset at least the log start offset
     */
    void read(long offset, ResultCallback<CommittedBatches> callback);

    /** The error for a write of this kind, if the log directory has too little space for it. */
    Optional<FlotillaError> checkSpace(SpaceUse use);

    /** The error for any write, if the partition is below min ISR. */
    Optional<FlotillaError> checkMinIsr();

    /** Advances the log start offset to a committed offset. A failure is not reported. */
    void deleteBefore(long offset);

    /** Makes the partition verify its log at this offset, and resign as leader if it is corrupt. */
    void reportCorruption(long offset);

    /**
     * Appends all batches or none, and acknowledges them once they are committed, with no timeout.
     *
     * @param batches canonical entries between position and limit; the log owns them until {@code onConsumed}
     */
    void append(ByteBuffer batches, AppendCallback callback);
}
