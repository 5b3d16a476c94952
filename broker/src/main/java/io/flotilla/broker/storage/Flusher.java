package io.flotilla.broker.storage;

import io.flotilla.broker.loop.Workers;
import io.flotilla.broker.storage.file.DirectoryHealth;
import io.flotilla.model.disk.DiskException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Group commit for one log directory. One thread at a time copies small commits to the journal and fsyncs it. All other
 * flushes first fsync their segments on other threads, and then join the next journal fsync. A log has one flush in
 * progress, in which its newest task also completes the earlier ones. Logs whose acknowledgements do not wait for an
 * fsync report their unsynced bytes and are flushed together. The first failure takes the directory offline and fails
 * all later tasks. Thread-safe; needs no closing.
 *
 * <p>A busy log, which keeps receiving large appends, fsyncs its segment. Size alone is not the rule, because a lone
 * large commit would then wait for two fsyncs. Only a few logs may do so at once: with 48 busy logs and fsyncs of 2 ms,
 * having no limit cost 60% of the rate.
 */
public final class Flusher {
    private record PendingFlush(FlushTask flushTask, Consumer<FlushTask> whenDone) {}

    /** The most commits that fsync their segments at once. More would delay the journal's writes in the device. */
    static final int SYNC_THREADS_MAX = 8;

    /** Background flushes run one at a time, and up to this many share a journal fsync. */
    private static final int GROUP_LOGS_MAX = 8;

    /** On a slow disk, a busy log bypasses the journal only while at most this many logs flush. */
    private static final int SLOW_DISK_LOGS_MAX = 2;

    /** The disk is slow once {@link #SLOW_SYNCS_MIN} journal fsyncs in a row have each taken this long. */
    private static final long SLOW_SYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    static final int SLOW_SYNCS_MIN = 16;

    /** Unsynced bytes per directory that trigger a background flush. */
    public static final long UNSYNCED_BYTES_MAX = 64L << 20;

    private final Executor executor;
    private final DirectoryHealth health;
    private final Runnable syncJournal;
    private final LongSupplier nanos;
    private final SyncQueue<LogFlush> commitSyncs;
    private final SyncQueue<LogFlush> backgroundSyncs;

    /** Unsynced bytes by flush callback. Guards itself and the total. */
    private final Map<Runnable, Long> unsynced = new LinkedHashMap<>();

    private long unsyncedTotal;

    /** Guarded by this: for each log with a flush in progress, the tasks that this flush has not taken. */
    private final Map<PartitionLog, List<PendingFlush>> submitted = new LinkedHashMap<>();

    /** Guarded by this: the flushes for the next journal fsync. */
    private List<LogFlush> waiting = new ArrayList<>();

    /** Guarded by this: the flushes that shared the last journal fsync. Their logs may be about to submit again. */
    private int lastGroupSize;

    /** Guarded by this: how many of the last journal fsyncs in a row were slow. At most {@link #SLOW_SYNCS_MIN}. */
    private int slowSyncs;

    /** Guarded by this: a drain is scheduled or running. */
    private boolean running;

    /** Runs all fsyncs on one executor, and does not time them. */
    public Flusher(Executor executor, DirectoryHealth health, Runnable syncJournal) {
        this(executor, executor, health, syncJournal, () -> 0);
    }

    /**
     * @param executor runs one task at a time and never interrupts it
     * @param segmentSyncs runs tasks concurrently and never interrupts them; the flusher bounds their number
     * @param syncJournal fsyncs the recovery point journal
     * @param nanos the time, by which it tells a slow disk from a fast one
     */
    public Flusher(
            Executor executor,
            Executor segmentSyncs,
            DirectoryHealth health,
            Runnable syncJournal,
            LongSupplier nanos) {
        this.executor = executor;
        this.health = health;
        this.syncJournal = syncJournal;
        this.nanos = nanos;
        this.commitSyncs = new SyncQueue<>(segmentSyncs, SYNC_THREADS_MAX, 1, this::syncSegments);
        this.backgroundSyncs = new SyncQueue<>(segmentSyncs, 1, GROUP_LOGS_MAX, this::syncSegments);
    }

    /** Bounds the concurrent flushes of new and emptied logs, which would otherwise take the CPU from the loops. */
    public void limitBulkFlushes(int flushes) {
        commitSyncs.limitBulk(flushes);
    }

    public DirectoryHealth health() {
        return health;
    }

    /**
     * Queues a flush. {@code whenDone} is called once, on the executor, in submission order per log, after both the
     * data and the recovery point are durable. It must hand the task to the partition loop for completion.
     */
    public void submit(FlushTask flushTask, Consumer<FlushTask> whenDone) {
        boolean idle;
        synchronized (this) {
            idle = !submitted.containsKey(flushTask.log());
            submitted
                    .computeIfAbsent(flushTask.log(), log -> new ArrayList<>(1))
                    .add(new PendingFlush(flushTask, whenDone));
        }
        if (idle) {
            startFlush(flushTask);
        }
    }

    private void startFlush(FlushTask first) {
        var flush = new LogFlush(first.log());
        if (first.prefersJournal(hasFewLogs())) {
            commit(List.of(flush));
        } else if (first.isCommit()) {
            commitSyncs.add(flush, flush.isBulk());
        } else {
            backgroundSyncs.add(flush, false);
        }
    }

    /** Whether each log that is flushing could fsync its own segment without much delay to the others. */
    private synchronized boolean hasFewLogs() {
        int logsMax = slowSyncs < SLOW_SYNCS_MIN ? SYNC_THREADS_MAX : SLOW_DISK_LOGS_MAX;
        return Math.max(submitted.size(), lastGroupSize) <= logsMax;
    }

    private void syncSegments(List<LogFlush> group) {
        group.forEach(LogFlush::syncSegments);
        commit(group);
    }

    private void commit(List<LogFlush> flushes) {
        boolean start;
        synchronized (this) {
            waiting.addAll(flushes);
            start = !running;
            running = true;
        }
        if (start) {
            executor.execute(this::drain);
        }
    }

    /** Runs other file work between journal fsyncs; it must be short and must not throw. */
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

    /** Commits groups until the queue is empty, then rethrows any callback exception. */
    private void drain() {
        RuntimeException broken = null;
        for (var flushes = take(); !flushes.isEmpty(); flushes = take()) {
            Workers.handOff(); // or the loops that the previous group woke would wait for this group
            for (var flush : commitGroup(flushes)) {
                for (var each : flush.tasks) {
                    try {
                        each.whenDone().accept(each.flushTask());
                    } catch (RuntimeException e) {
                        broken = e;
                    }
                }
                var next = endFlush(flush.log);
                if (next != null) {
                    startFlush(next);
                }
            }
        }
        if (broken != null) {
            throw broken;
        }
    }

    /** Returns the flushes that have finished. Those that the journal rejects return after their segment fsyncs. */
    private List<LogFlush> commitGroup(List<LogFlush> flushes) {
        var group = new ArrayList<LogFlush>(flushes.size());
        for (var flush : flushes) {
            if (flush.hasRun || flush.tryJournal()) {
                group.add(flush);
            } else {
                commitSyncs.add(flush, flush.isBulk());
            }
        }
        if (!group.isEmpty()) {
            Workers.handOff();
            syncJournal(group);
        }
        return group;
    }

    private void syncJournal(List<LogFlush> group) {
        try {
            health.checkOnline(); // a concurrent fsync may have failed
            long startNanos = nanos.getAsLong();
            syncJournal.run();
            onJournalSynced(nanos.getAsLong() - startNanos);
        } catch (DiskException e) {
            if (!e.isFull()) {
                health.fail(e);
            }
            group.forEach(flush -> flush.tasks.forEach(each -> each.flushTask().fail(e)));
        }
    }

    private synchronized void onJournalSynced(long elapsedNanos) {
        slowSyncs = elapsedNanos < SLOW_SYNC_NANOS ? 0 : Math.min(SLOW_SYNCS_MIN, slowSyncs + 1);
    }

    private synchronized List<LogFlush> take() {
        var group = waiting;
        waiting = new ArrayList<>();
        running = !group.isEmpty();
        lastGroupSize = running ? group.size() : lastGroupSize;
        return group;
    }

    /** Returns the task with which the caller must start the log's next flush; null if there is none. */
    private synchronized @Nullable FlushTask endFlush(PartitionLog log) {
        var later = submitted.computeIfPresent(log, (unused, tasks) -> tasks.isEmpty() ? null : tasks);
        return later == null ? null : later.get(0).flushTask();
    }

    /** The tasks of one log that finish together. Owned by the thread that took it from a queue. */
    private final class LogFlush {
        private final PartitionLog log;
        private final List<PendingFlush> tasks = new ArrayList<>(1);
        private boolean hasRun;

        LogFlush(PartitionLog log) {
            this.log = log;
        }

        /** New logs, emptied ones and idle ones that have rolled can come by the thousand, and each creates files. */
        boolean isBulk() {
            var offsets = log.offsets();
            return offsets.recoveryPoint() <= offsets.logStart()
                    || offsets.recoveryPoint() == log.view().logEnd();
        }

        boolean tryJournal() {
            var newest = takeTasks();
            if (!health.isOffline() && newest.tryJournal()) {
                completeEarlierTasks(newest);
            }
            return hasRun;
        }

        void syncSegments() {
            var newest = takeTasks();
            var offline = health.failure();
            if (offline == null) {
                newest.run();
            } else {
                newest.abandon(
                        new DiskException(DiskException.Kind.SYNC_FAILED, "the log directory is offline", offline));
            }
            completeEarlierTasks(newest);
        }

        /** Takes the tasks submitted so far, and returns the newest. */
        private FlushTask takeTasks() {
            synchronized (Flusher.this) {
                var queued = Objects.requireNonNull(submitted.get(log));
                tasks.addAll(queued);
                queued.clear();
            }
            return tasks.get(tasks.size() - 1).flushTask();
        }

        private void completeEarlierTasks(FlushTask newest) {
            for (int i = 0; i < tasks.size() - 1; i++) {
                tasks.get(i).flushTask().completeWith(newest);
            }
            hasRun = true;
        }
    }
}
