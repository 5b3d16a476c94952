package io.flotilla.server.runtime;

import java.util.concurrent.Callable;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * A single-threaded scheduler that passes task failures to the thread's uncaught exception handler. The JDK's scheduler
 * only stores them in the future, and silently stops a periodic task.
 *
 * <p>Tasks are wrapped because the future of a task that cancels itself while running drops the exception. Tasks still
 * waiting at shutdown do not run.
 */
final class FaultReportingScheduler extends ScheduledThreadPoolExecutor {
    FaultReportingScheduler(ThreadFactory threads) {
        super(1, threads);
        setRemoveOnCancelPolicy(true);
        setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return super.schedule(reportingFailures(task), delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        return super.schedule(reportingFailures(task), delay, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long initialDelay, long period, TimeUnit unit) {
        return super.scheduleAtFixedRate(reportingFailures(task), initialDelay, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long initialDelay, long delay, TimeUnit unit) {
        return super.scheduleWithFixedDelay(reportingFailures(task), initialDelay, delay, unit);
    }

    private static Runnable reportingFailures(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (Throwable e) {
                report(e);
                throw e;
            }
        };
    }

    private static <V> Callable<V> reportingFailures(Callable<V> task) {
        return () -> {
            try {
                return task.call();
            } catch (Throwable e) {
                report(e);
                throw e;
            }
        };
    }

    private static void report(Throwable failure) {
        Thread current = Thread.currentThread();
        current.getUncaughtExceptionHandler().uncaughtException(current, failure);
    }
}
