package io.flotilla.broker.replication.partition;

import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.storage.FlushTask;
import io.flotilla.broker.storage.PartitionLog;
import io.flotilla.model.disk.DiskException;
import io.flotilla.model.image.Durability;
import java.util.function.Consumer;

/**
 * Schedules a log's fsyncs, one at a time. With {@code durability=synced} it is flushed at once, because
 * acknowledgements wait for that; otherwise together with the other logs of its directory. Loop thread only.
 */
final class FlushScheduler {
    private final PartitionContext context;
    private final Consumer<FlushTask> whenDone;

    /** An fsync is in flight; the loop iteration that completes it starts the next. */
    private boolean busy;
    /** The last fsync could not be checkpointed on a full disk; none starts before {@code retryAtNanos}. */
    private boolean backingOff;

    private long retryAtNanos;
    /** The flusher has requested an fsync of all logs in the directory. */
    private boolean flushRequested;
    /** The unsynced bytes last reported to the flusher. */
    private long reportedUnsyncedBytes;

    private final Runnable flushTrigger = this::requestFlush;

    /** @param whenDone receives each finished task on the loop and must pass it to {@link #complete} */
    FlushScheduler(PartitionContext context, Consumer<FlushTask> whenDone) {
        this.context = context;
        this.whenDone = whenDone;
    }

    boolean isBusy() {
        return busy;
    }

    /** Detaches from the old directory's flusher. No fsync may be in flight. */
    void beforeMove() {
        reportUnsynced(0);
        backingOff = false;
    }

    void maybeFlush() {
        PartitionLog log = context.log();
        boolean awaited = context.durability() == Durability.SYNCED;
        boolean blocksDeletion = log.logStart() > log.durableEnd(); // only flushed segments are deleted
        if (!busy
                && !backingOff
                && (awaited || flushRequested || blocksDeletion || log.blocksCleaning())
                && log.needsSync()) {
            FlushTask flushTask = awaited ? log.beginCommit() : log.beginSync();
            busy = true;
            flushRequested = false;
            context.flusher()
                    .submit(
                            flushTask,
                            done -> context.execute(() -> {
                                busy = false;
                                whenDone.accept(done);
                            }));
        }
        if (!awaited) {
            reportUnsynced(log.bytesUnsynced());
        }
    }

    /**
     * Applies a finished task. Returns false if a full disk prevented its checkpoint: the fsync is then retried, and
     * nothing is reported as durable until it succeeds. Throws {@link DiskException} if the fsync failed.
     */
    boolean complete(FlushTask flushTask) {
        context.log().completeSync(flushTask);
        DiskException failure = flushTask.failure();
        if (failure != null) {
            throw failure;
        }
        if (!flushTask.isCheckpointed()) {
            backingOff = true;
            retryAtNanos = context.nowNanos() + context.settings().diskFullBackoffNanos();
            context.keepTicking();
        }
        return flushTask.isCheckpointed();
    }

    /** Returns whether another tick is needed. */
    boolean onTick(long nowNanos) {
        if (backingOff && nowNanos - retryAtNanos >= 0) {
            backingOff = false;
            context.markDirty();
        }
        return backingOff;
    }

    /** Withdraws the log from background flushing. */
    void end() {
        reportUnsynced(0);
    }

    private void reportUnsynced(long bytes) {
        if (bytes != reportedUnsyncedBytes) {
            reportedUnsyncedBytes = bytes;
            context.flusher().updateUnsyncedBytes(flushTrigger, bytes);
        }
    }

    /** Any thread. */
    private void requestFlush() {
        context.execute(() -> {
            flushRequested = true;
            context.markDirty();
        });
    }
}
