package io.flotilla.broker.storage;

import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.DiskException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Group commit for one log directory. Runs flush tasks serially; a log's newest queued task also completes its earlier
 * ones. Logs whose acknowledgements do not wait for an fsync report their unsynced bytes and are flushed together. The
 * first failure takes the directory offline and fails all later tasks. Thread-safe; needs no closing.
 */
public final class Flusher {
    private record PendingFlush(FlushTask flushTask, Consumer<FlushTask> whenDone) {}

    /** The most logs whose segments are fsynced before one journal fsync. Each log waits for its whole group. */
    private static final int GROUP_LOGS_MAX = 8;

    /** Unsynced bytes per directory that trigger a background flush. */
    public static final long UNSYNCED_BYTES_MAX = 64L << 20;

    private final Executor executor;
    private final DirectoryHealth health;
    private final Runnable syncJournal;

    /** Unsynced bytes by flush callback. Guards itself and the total. */
    private final Map<Runnable, Long> unsynced = new LinkedHashMap<>();

    private long unsyncedTotal;

    /** Guarded by this. */
    private ArrayDeque<PendingFlush> waiting = new ArrayDeque<>();

    /** Guarded by this: a drain is scheduled or running. */
    private boolean running;

    /**
     * @param executor runs one task at a time and never interrupts it
     * @param syncJournal fsyncs the recovery point journal
     */
    public Flusher(Executor executor, DirectoryHealth health, Runnable syncJournal) {
        this.executor = executor;
        this.health = health;
        this.syncJournal = syncJournal;
    }

    public DirectoryHealth health() {
        return health;
    }

    /**
     * Queues a flush. {@code whenDone} is called once, on the executor, in submission order per log, after both the
     * data and the recovery point are durable. It must hand the task to the partition loop for completion.
     */
    public void submit(FlushTask flushTask, Consumer<FlushTask> whenDone) {
        boolean start;
        synchronized (this) {
            waiting.add(new PendingFlush(flushTask, whenDone));
            start = !running;
            running = true;
        }
        if (start) {
            executor.execute(this::drain);
        }
    }

    /** Runs other file work between flushes; it must be short and must not throw. */
    public void execute(Runnable work) {
        executor.execute(work);
    }

    /**
     * Updates a log's unsynced bytes. When the directory total reaches the limit, all such logs are flushed, so dirty
     * pages do not pile up and delay other fsyncs.
     *
     * @param sync begins and submits a flush; must not block, and must be the same object for the same log
     * @param bytes 0 removes the log
     */
    public void updateUnsyncedBytes(Runnable sync, long bytes) {
        List<Runnable> due;
        synchronized (unsynced) {
            Long before = bytes == 0 ? unsynced.remove(sync) : unsynced.put(sync, bytes);
            unsyncedTotal += bytes - (before == null ? 0 : before);
            if (unsyncedTotal < UNSYNCED_BYTES_MAX) {
                return;
            }
            due = List.copyOf(unsynced.keySet());
            unsynced.clear(); // each log reports again once its flush has begun
            unsyncedTotal = 0;
        }
        due.forEach(Runnable::run);
    }

    /** Runs tasks until the queue is empty, then rethrows any callback exception. */
    private void drain() {
        RuntimeException broken = null;
        for (var waiters = take(); !waiters.isEmpty(); waiters = take()) {
            Map<PartitionLog, List<FlushTask>> byLog = new LinkedHashMap<>();
            waiters.forEach(each -> byLog.computeIfAbsent(each.flushTask().log(), log -> new ArrayList<>(1))
                    .add(each.flushTask()));
            int notified = 0;
            while (notified < waiters.size()) {
                Workers.handOff(); // or the loops that the previous group woke would wait for this group
                int end = runGroup(waiters, notified, byLog);
                for (var each : waiters.subList(notified, end)) {
                    try {
                        each.whenDone().accept(each.flushTask());
                    } catch (RuntimeException e) {
                        broken = e;
                    }
                }
                notified = end;
            }
        }
        if (broken != null) {
            throw broken;
        }
    }

    /** Runs one group of tasks and returns the index after it. */
    private int runGroup(List<PendingFlush> waiters, int from, Map<PartitionLog, List<FlushTask>> byLog) {
        boolean ran = false;
        int logs = 0;
        int end = from;
        while (end < waiters.size() && logs < GROUP_LOGS_MAX) {
            var flushTask = waiters.get(end).flushTask();
            if (!flushTask.isDone()) {
                runNewest(Objects.requireNonNull(byLog.get(flushTask.log())));
                ran = true;
                logs += flushTask.isJournaled() ? 0 : 1;
            }
            end++;
        }
        if (ran) {
            syncJournal(waiters.subList(from, waiters.size()));
        }
        return end;
    }

    private void syncJournal(List<PendingFlush> waiters) {
        try {
            syncJournal.run();
        } catch (DiskException e) {
            if (!e.isFull()) {
                health.fail(e);
            }
            waiters.stream()
                    .map(PendingFlush::flushTask)
                    .filter(FlushTask::isDone)
                    .forEach(flushTask -> flushTask.fail(e));
        }
    }

    private synchronized List<PendingFlush> take() {
        var group = new ArrayList<>(waiting);
        waiting = new ArrayDeque<>();
        running = !group.isEmpty();
        return group;
    }

    private void runNewest(List<FlushTask> tasks) {
        var last = tasks.get(tasks.size() - 1);
        var offline = health.failure();
        if (offline == null) {
            last.run();
        } else {
            last.abandon(new DiskException(DiskException.Kind.SYNC_FAILED, "the log directory is offline", offline));
        }
        for (var earlier : tasks) {
            if (!earlier.isDone()) {
                earlier.completeWith(last);
            }
        }
    }
}
