package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.replication.partition.context.PartitionSettings;
import io.flotilla.broker.storage.scrub.StoredBatchCheck;
import io.flotilla.broker.storage.segment.LogCorruption;
import io.flotilla.broker.storage.segment.LogView;
import java.util.function.Consumer;

/**
 * Re-reads possibly corrupt batches and writes the corruption marker, both on the directory's flusher thread. Called on
 * the loop only.
 */
final class CorruptionChecker {
    private final PartitionContext context;
    /** Tasks in flight that access the log's files. */
    private int inFlight;

    CorruptionChecker(PartitionContext context) {
        this.context = context;
    }

    boolean isBusy() {
        return inFlight > 0;
    }

    /**
     * Re-reads one follower fetch's worth of batches from the offset, then calls {@code done} on the loop. Skipped
     * while a task is in flight: the next read of corrupt bytes triggers the check again.
     */
    void check(long offset, Consumer<StoredBatchCheck> done) {
        if (isBusy() || context.log().corruption() != null) {
            return;
        }
        inFlight++;
        int bytesMax = PartitionSettings.REPLICA_FETCH_BYTES_LIMIT;
        LogView view = context.log().view();
        context.flusher().execute(() -> {
            StoredBatchCheck check = StoredBatchCheck.of(view, offset, view.logEnd(), bytesMax);
            context.execute(() -> {
                inFlight--;
                done.accept(check);
            });
        });
    }

    /** Writes the marker for a log declared corrupt; {@code done} is called on the loop once it is durable. */
    void writeMarker(Consumer<LogCorruption> done) {
        LogCorruption corruption = context.log().corruption();
        if (corruption == null) {
            return;
        }
        inFlight++;
        context.flusher().execute(() -> {
            context.log().writeCorruptionMarker();
            context.execute(() -> {
                inFlight--;
                done.accept(corruption);
            });
        });
    }
}
