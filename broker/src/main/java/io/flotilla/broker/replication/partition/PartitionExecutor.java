package io.flotilla.broker.replication.partition;

import io.flotilla.broker.loop.Loop;
import io.flotilla.broker.replication.partition.context.LogWriter;
import io.flotilla.broker.replication.partition.context.PartitionContext;
import io.flotilla.broker.storage.directory.PausedLog;
import io.flotilla.broker.storage.file.LogFolder;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one partition's tasks on its loop, in arrival order, and defers them while the log is not available: during a
 * {@link LogPause}, during a write off the loop, and while the first append waits for its turn. Loop thread only,
 * unless noted.
 */
final class PartitionExecutor {
    /** Once a pause has deferred this many tasks, client requests fail with OVERLOADED. */
    private static final int DEFERRED_TASKS_MAX = 10_000;

    private final Loop loop;
    private final PartitionContext context;
    private final BooleanSupplier isLeader;
    private final Runnable withdrawLog;

    /** Tasks that reached the loop during a pause, in arrival order. The loop keeps serving other partitions. */
    private final ArrayDeque<Runnable> deferred = new ArrayDeque<>(0);

    /** The size of the leader's batches in those tasks. */
    private long deferredBatchBytes;

    private volatile boolean deferredFull;
    private @Nullable Consumer<LogPause> pauseRequest;
    private @Nullable LogPause activePause;
    private long pausedAtNanos;

    /** Another thread is changing the log; see {@link LogWriter}. */
    private boolean writingOffLoop;

    /** Tasks are deferred behind the first append; see {@link #runOrDeferAppend}. */
    private boolean yielding;

    /** This leader's task in {@link Loop#firstAppends}, if any. */
    private @Nullable Runnable firstAppend;

    /** @param withdrawLog stops the reads that bypass the loop; called as a pause or a write off the loop begins */
    PartitionExecutor(Loop loop, PartitionContext context, BooleanSupplier isLeader, Runnable withdrawLog) {
        this.loop = loop;
        this.context = context;
        this.isLeader = isLeader;
        this.withdrawLog = withdrawLog;
    }

    // ---- tasks ---------------------------------------------------------------------------------------------------

    /** Enqueues a cluster-internal event, which is never rejected. Any thread. */
    void execute(Runnable task) {
        loop.execute(() -> {
            if (firstAppend != null) { // a role change or a follower must not wait for other partitions to commit
                loop.firstAppends().start(firstAppend);
            }
            runOrDefer(task);
        });
    }

    /** See {@link Loop#executeNonBlocking}. Any thread. */
    void executeNonBlocking(Runnable task) {
        loop.executeNonBlocking(() -> runOrDefer(task));
    }

    /** Enqueues a client request, or returns false if too many tasks wait. Any thread. */
    boolean offer(Runnable request) {
        return !deferredFull && loop.offer(() -> runOrDefer(request));
    }

    /** As {@link #offer}, for a request that may be the log's first append. Any thread. */
    boolean offerAppend(Runnable request) {
        return !deferredFull && loop.offer(() -> runOrDeferAppend(request));
    }

    /** Whether a pause already holds back as many of the leader's batches as one fetch may return. */
    boolean isFullOfBatches() {
        return isPaused() && deferredBatchBytes >= context.settings().replicaFetchBytesMax();
    }

    /** For a task that appends this many bytes of the leader's batches. */
    void runOrDeferBatches(int bytes, Runnable task) {
        deferredBatchBytes += bytes;
        runOrDeferAppend(() -> {
            deferredBatchBytes -= bytes;
            task.run();
        });
    }

    void runOrDefer(Runnable task) {
        if (!isDeferring()) {
            task.run();
        } else {
            deferred.add(task);
            deferredFull = deferred.size() >= DEFERRED_TASKS_MAX;
        }
    }

    private boolean isDeferring() {
        return yielding || isPaused();
    }

    private void runDeferred() {
        context.markDirty();
        while (!isDeferring() && !deferred.isEmpty()) { // a deferred task may pause again
            deferred.remove().run();
        }
        deferredFull = deferred.size() >= DEFERRED_TASKS_MAX;
    }

    // ---- the first append ----------------------------------------------------------------------------------------

    /**
     * A log's first append creates its files. Thousands of those must not delay the loop's other partitions, nor get so
     * far ahead of the followers that these leave the ISR.
     */
    private void runOrDeferAppend(Runnable task) {
        if (!isDeferring() && context.log().logEnd() == 0) {
            yielding = true;
            Runnable resume = () -> {
                yielding = false;
                runDeferred();
            };
            if (isLeader.getAsBoolean()
                    && firstAppend == null
                    && !LogFolder.isInternal(context.log().folder())) {
                firstAppend = resume;
                loop.firstAppends().add(resume);
            } else {
                loop.executeLater(resume);
            }
        }
        runOrDefer(task);
    }

    /** Whether this leader holds a turn in {@link Loop#firstAppends}, which it must end. */
    boolean isInFirstAppend() {
        return firstAppend != null && !yielding;
    }

    void endFirstAppend() {
        loop.firstAppends().end(Objects.requireNonNull(firstAppend));
        firstAppend = null;
    }

    // ---- pauses --------------------------------------------------------------------------------------------------

    /** Whether another thread may be using the log. */
    boolean isPaused() {
        return activePause != null || writingOffLoop;
    }

    /** Replaces any earlier request that has not begun. */
    void requestPause(Consumer<LogPause> onPaused) {
        pauseRequest = onPaused;
    }

    boolean isPauseRequested() {
        return pauseRequest != null;
    }

    /**
     * Begins the requested pause. No log I/O may be in flight.
     *
     * @param onEnd runs before any deferred task, unless the pause expires
     */
    void beginPause(Consumer<LogPause.End> onEnd) {
        Consumer<LogPause> onPaused = Objects.requireNonNull(pauseRequest);
        pauseRequest = null;
        pausedAtNanos = context.nowNanos();
        // Straight to the loop: execute() would defer the task that ends the pause.
        LogPause pause = new LogPause(PausedLog.of(context.log()), end -> loop.execute(() -> resume(end, onEnd)));
        activePause = pause;
        withdrawLog.run();
        context.keepTicking();
        onPaused.accept(pause);
    }

    private void resume(LogPause.End end, Consumer<LogPause.End> onEnd) {
        activePause = null;
        onEnd.accept(end);
        runDeferred();
    }

    void maybeExpirePause(long nowNanos) {
        if (activePause != null && nowNanos - pausedAtNanos >= LogPause.TIMEOUT_NANOS && activePause.expire()) {
            activePause = null;
            runDeferred();
        }
    }

    /** See {@link LogWriter#write}. */
    void writeOffLoop(List<Runnable> steps, Consumer<@Nullable RuntimeException> onDone) {
        writingOffLoop = true;
        withdrawLog.run();
        BlockingSteps.run(
                context.services().readers().truncations(context.log().view()),
                steps,
                failure -> loop.execute(() -> {
                    writingOffLoop = false;
                    onDone.accept(failure);
                    runDeferred();
                }));
    }
}
