package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.storage.PartitionLog;
import java.util.List;

/** Schedules the blocking rename that marks segments below the log start offset as deleted. Loop thread only. */
final class AsyncSegmentDeletion {
    private static final long NONE = -1;

    private final PartitionContext context;
    private final Runnable onDone;

    private boolean busy;
    /** The log start offset of the last attempt. If the disk was full, the log directory retries. */
    private long attemptedLogStart = NONE;

    /** @param onDone called on the loop */
    AsyncSegmentDeletion(PartitionContext context, Runnable onDone) {
        this.context = context;
        this.onDone = onDone;
    }

    boolean isBusy() {
        return busy;
    }

    void maybeStart() {
        PartitionLog log = context.log();
        long start = log.logStart();
        if (busy || start == attemptedLogStart || start <= log.pendingDeletion().checkpointedStart()) {
            return;
        }
        busy = true;
        attemptedLogStart = start;
        var deletion = log.pendingDeletion();
        BlockingSteps.run(
                context.services().logFiles(),
                List.of(deletion::stage, () -> deletion.markDeleted(context.nowNanos())),
                bug -> context.execute(() -> {
                    busy = false;
                    if (bug != null) {
                        throw bug;
                    }
                    onDone.run();
                }));
    }
}
