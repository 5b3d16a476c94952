package io.flotilla.server.runtime;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, names and stops the node's threads, except those that libraries own. An exception that escapes any task goes
 * to the fault handler. Thread-safe.
 */
public final class NodeThreads implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeThreads.class);
    private static final int SHUTDOWN_SECONDS_MAX = 5;
    private static final int IDLE_SECONDS = 5;

    private final Thread.UncaughtExceptionHandler faultHandler;
    private final Deque<ExecutorService> executors = new ArrayDeque<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<Runnable> closers = new CopyOnWriteArrayList<>();
    private @Nullable ExecutorService logWorkers;
    private volatile boolean rejectionsExpected;
    private volatile boolean closing;

    public NodeThreads(Thread.UncaughtExceptionHandler faultHandler) {
        this.faultHandler = faultHandler;
    }

    /** A single-threaded scheduler; tasks run in order. */
    public ScheduledExecutorService single(String name) {
        return register(new FaultReportingScheduler(named(name)));
    }

    /** An unbounded pool, for tasks that may block. */
    public ExecutorService pool(String name) {
        return register(Executors.newCachedThreadPool(named(name)));
    }

    /** The pool of the log flushers, partition loops and publish loops. {@code LogDirectories} shuts it down. */
    public synchronized ExecutorService logWorkers() {
        if (logWorkers == null || logWorkers.isShutdown()) {
            logWorkers = pool("log-worker");
        }
        return logWorkers;
    }

    public ExecutorService fixed(String name, int count) {
        return register(Executors.newFixedThreadPool(count, named(name)));
    }

    /** A bounded pool for occasional work; idle threads exit. */
    public ExecutorService onDemand(String name, int countMax) {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                countMax, countMax, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
        executor.allowCoreThreadTimeOut(true);
        return register(executor);
    }

    /** One thread on demand, for optional work. Of the tasks that arrive while it is busy, only the latest runs. */
    public ExecutorService latestOnly(String name) {
        return register(new ThreadPoolExecutor(
                0,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(1),
                named(name),
                new ThreadPoolExecutor.DiscardOldestPolicy()));
    }

    private synchronized <T extends ExecutorService> T register(T executor) {
        executors.push(executor);
        if (closing) {
            executor.shutdown(); // close() has already run
        }
        return executor;
    }

    /** Stops a client that has its own threads, before the executors that its callbacks use. */
    public void onClose(Runnable closer) {
        closers.add(closer);
    }

    /** Starts a dedicated thread for one task. */
    public Thread thread(String name, Runnable task) {
        Thread thread = named(name).newThread(task);
        synchronized (this) {
            threads.add(thread);
        }
        thread.start();
        return thread;
    }

    private ThreadFactory named(String name) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, name + "-" + count.incrementAndGet());
            thread.setDaemon(true);
            thread.setUncaughtExceptionHandler(this::failed);
            return thread;
        };
    }

    /** Call before closing the listeners and channels, whose event loops then reject the tasks of these threads. */
    public void expectRejections() {
        rejectionsExpected = true;
    }

    /** No failure is fatal once {@link #close} has begun, because it interrupts slow tasks. */
    private void failed(Thread thread, Throwable failure) {
        if (rejectionsExpected && failure instanceof RejectedExecutionException) {
            LOG.debug("{} submitted a task to an executor that has shut down", thread.getName(), failure);
        } else if (closing) {
            LOG.warn("{} failed during shutdown", thread.getName(), failure);
        } else {
            faultHandler.uncaughtException(thread, failure);
        }
    }

    /** Shuts down the executors in reverse order of creation, and waits briefly for running tasks. */
    @Override
    public void close() {
        expectRejections();
        closing = true;
        closers.forEach(Runnable::run);
        List<ExecutorService> present;
        List<Thread> single;
        synchronized (this) {
            present = List.copyOf(executors);
            single = List.copyOf(threads);
        }
        try {
            for (ExecutorService executor : present) {
                executor.shutdown();
            }
            for (ExecutorService executor : present) {
                if (!executor.awaitTermination(SHUTDOWN_SECONDS_MAX, TimeUnit.SECONDS)) {
                    executor.shutdownNow();
                }
            }
            for (Thread thread : single) {
                thread.join(TimeUnit.SECONDS.toMillis(SHUTDOWN_SECONDS_MAX));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            present.forEach(ExecutorService::shutdownNow);
        }
    }
}
