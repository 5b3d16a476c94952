package io.flotilla.broker.loop;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * An executor whose threads run the work that they trigger. The first task that a worker submits is deferred until the
 * worker's current task returns, and then runs on the same thread. An append, its fsync and its completion thus need
 * one wake-up instead of three. A task that continues after submitting another must call {@link #handOff} first.
 * Thread-safe; needs no closing.
 */
public final class Workers implements Executor {
    private static final ThreadLocal<@Nullable Worker> CURRENT = new ThreadLocal<>();

    private final Executor threads;

    /** @param threads starts each task at once on a thread that may block; not owned */
    public Workers(Executor threads) {
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        Worker worker = CURRENT.get();
        if (worker != null && worker.threads == threads && worker.next == null) {
            worker.next = task;
        } else {
            start(threads, task);
        }
    }

    /** Starts the calling thread's deferred task, if any, on another thread. */
    public static void handOff() {
        Worker worker = CURRENT.get();
        Runnable deferred = worker == null ? null : worker.take();
        if (worker != null && deferred != null) {
            start(worker.threads, deferred);
        }
    }

    /**
     * Passes a failure to start a thread to the uncaught exception handler. Otherwise a loop or flusher would stop
     * forever while heartbeats continue: a network thread only logs the error, and -XX:+ExitOnOutOfMemoryError ignores
     * it.
     */
    private static void start(Executor threads, Runnable task) {
        try {
            threads.execute(new Worker(threads, task));
        } catch (OutOfMemoryError noThread) {
            report(noThread);
        }
    }

    /** Returns an executor that runs its tasks on these workers, one at a time and in order. */
    public Executor newSerialExecutor() {
        return new SerialExecutor();
    }

    /** Runs a task and its deferred successors. Confined to its thread once started. */
    private static final class Worker implements Runnable {
        private final Executor threads;
        private @Nullable Runnable next;

        Worker(Executor threads, Runnable first) {
            this.threads = threads;
            this.next = first;
        }

        @Nullable
        Runnable take() {
            Runnable task = next;
            next = null;
            return task;
        }

        @Override
        public void run() {
            CURRENT.set(this);
            try {
                for (Runnable task = take(); task != null; task = take()) {
                    runReportingFailure(task);
                }
            } finally {
                CURRENT.set(null);
            }
        }
    }

    private final class SerialExecutor implements Executor {
        private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

        /** Tasks that are queued or running; the thread that raises it from 0 starts the drain. */
        private final AtomicInteger pending = new AtomicInteger();

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (pending.getAndIncrement() == 0) {
                Workers.this.execute(this::drain);
            }
        }

        private void drain() {
            do {
                handOff();
                runReportingFailure(tasks.remove());
            } while (pending.decrementAndGet() > 0);
        }
    }

    /** Reports a failure instead of throwing it, so that later tasks still run and the broker can shut down. */
    private static void runReportingFailure(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error failure) {
            report(failure);
        }
    }

    private static void report(Throwable failure) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
    }
}
