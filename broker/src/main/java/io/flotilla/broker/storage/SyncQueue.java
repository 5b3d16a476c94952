package io.flotilla.broker.storage;

import io.flotilla.broker.loop.Workers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Starts the segment fsyncs of logs on a bounded number of threads, and holds no thread while it is empty. Its
 * {@link Flusher} queues each log at most once. Thread-safe; needs no closing.
 */
final class SyncQueue<T> {
    private final Executor threads;
    private final int threadsMax;
    private final int groupMax;
    private final Consumer<List<T>> sync;

    /** Guarded by this. */
    private final Queue<T> waiting = new ArrayDeque<>();

    /** Guarded by this: the flushes that can come by the thousand. The two queues take turns. */
    private final Queue<T> waitingBulk = new ArrayDeque<>();

    /** Guarded by this. */
    private boolean tookBulk;

    /** Guarded by this: drains that are scheduled or running. At least 1 while anything waits. */
    private int running;

    /** Guarded by this: bulk flushes in progress. The drain that ends one takes the next. */
    private int bulkRunning;

    /** Guarded by this. */
    private int bulkMax = Integer.MAX_VALUE;

    /** @param sync fsyncs a group of 1 to {@code groupMax} logs; must not throw */
    SyncQueue(Executor threads, int threadsMax, int groupMax, Consumer<List<T>> sync) {
        this.threads = threads;
        this.threadsMax = threadsMax;
        this.groupMax = groupMax;
        this.sync = sync;
    }

    synchronized void limitBulk(int flushes) {
        bulkMax = flushes;
    }

    void add(T flush, boolean isBulk) {
        synchronized (this) {
            (isBulk ? waitingBulk : waiting).add(flush);
            if (running == threadsMax || (isBulk && bulkRunning >= bulkMax)) {
                return;
            }
            running++;
        }
        threads.execute(this::drain);
    }

    private void drain() {
        for (var group = take(0); !group.flushes().isEmpty(); group = take(group.bulk())) {
            Workers.handOff(); // or the previous group's commit would wait for this group
            sync.accept(group.flushes());
        }
    }

    private record Group<T>(List<T> flushes, int bulk) {}

    private synchronized Group<T> take(int bulkEnded) {
        bulkRunning -= bulkEnded;
        int before = bulkRunning;
        var group = new ArrayList<T>(groupMax);
        while (group.size() < groupMax && (!waiting.isEmpty() || mayTakeBulk())) {
            tookBulk = mayTakeBulk() && (waiting.isEmpty() || !tookBulk);
            bulkRunning += tookBulk ? 1 : 0;
            group.add((tookBulk ? waitingBulk : waiting).remove());
        }
        if (group.isEmpty()) {
            running--;
        }
        return new Group<>(group, bulkRunning - before);
    }

    private boolean mayTakeBulk() {
        return !waitingBulk.isEmpty() && bulkRunning < bulkMax;
    }
}
