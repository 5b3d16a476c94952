package io.flotilla.client.internal.loop;

import io.flotilla.model.time.Clock;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that owns a client's state. It runs tasks from application threads and transport callbacks, and
 * advances its body after each batch of tasks and when a timer expires. Closed by the client that creates it.
 */
public final class ClientLoop implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(ClientLoop.class);
    private static final long PARK_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    /** What the loop drives. All calls come from the loop's thread. */
    public interface Body {
        /**
         * Runs all due work.
         *
         * @return nanoseconds until the next timer; 0 to be called again immediately; Long.MAX_VALUE to wait for an
         *     event
         */
        long advance(long nowNanos);

        /** Called once if the body or a task throws. Must fail all pending work; the body is not advanced again. */
        void crashed(Throwable cause);
    }

    private final Body body;
    private final Clock clock;
    private final Thread thread;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private volatile boolean woken;
    private volatile boolean parked;
    private volatile boolean stopped;

    public ClientLoop(ThreadFactory threads, Clock clock, Body body) {
        this.clock = clock;
        this.body = body;
        this.thread = threads.newThread(this::run);
    }

    public void start() {
        thread.start();
    }

    /** Runs a task on the loop's thread, or drops it if the loop has stopped. Thread-safe. */
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        wake();
    }

    /** Schedules an advance. Thread-safe. */
    public void wake() {
        woken = true;
        if (parked) {
            LockSupport.unpark(thread);
        }
    }

    public boolean isLoopThread() {
        return Thread.currentThread() == thread;
    }

    /** Whether the loop has stopped, so that a new task may never run. Thread-safe. */
    public boolean isStopped() {
        return stopped;
    }

    /** Stops the loop after its queued tasks. Thread-safe. */
    public void stop() {
        stopped = true;
        wake();
    }

    /** Waits for the loop's thread to exit, up to the timeout. Returns immediately on that thread. */
    public void join(long timeoutMs) throws InterruptedException {
        if (!isLoopThread()) {
            thread.join(Math.max(1, timeoutMs));
        }
    }

    private void run() {
        try {
            while (!stopped) {
                woken = false;
                runTasks();
                long waitNanos = body.advance(clock.nanos());
                park(waitNanos);
            }
        } catch (RuntimeException | Error e) {
            LOG.error("{} failed; the client is no longer usable", thread.getName(), e);
            stopped = true;
            body.crashed(e);
        }
        runTasks();
    }

    private void runTasks() {
        Runnable task = tasks.poll();
        while (task != null) {
            task.run();
            task = tasks.poll();
        }
    }

    private void park(long waitNanos) {
        if (waitNanos <= 0) {
            return;
        }
        parked = true;
        if (!woken && !stopped) {
            LockSupport.parkNanos(this, Math.min(waitNanos, PARK_NANOS_MAX));
        }
        parked = false;
    }
}
