package io.flotilla.gateway.stream;

import io.flotilla.broker.loop.ControlLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs the tasks of one stream in order, each on one of two shared loops. While they are all short, it uses the event
 * loop of the stream's connection, which saves a hand-off for each response. Thread-safe.
 */
final class SessionLoop implements ControlLoop {
    private final ControlLoop gatewayLoop;
    private final Executor eventLoop;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    /** Includes the running task. A call of {@link #runNext} is queued or running while this is positive. */
    private final AtomicInteger unfinished = new AtomicInteger();

    private volatile Executor selected;

    SessionLoop(ControlLoop gatewayLoop, Executor eventLoop) {
        this.gatewayLoop = gatewayLoop;
        this.eventLoop = eventLoop;
        this.selected = gatewayLoop;
    }

    /** Applies from the next task on. Called by a task. */
    void select(boolean onEventLoop) {
        selected = onEventLoop ? eventLoop : gatewayLoop;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (unfinished.getAndIncrement() == 0) {
            selected.execute(this::runNext);
        }
    }

    private void runNext() {
        try {
            tasks.remove().run();
        } finally {
            if (unfinished.decrementAndGet() > 0) {
                selected.execute(this::runNext);
            }
        }
    }

    /** A task that is already due still runs after its timer is cancelled. */
    @Override
    public Timer after(long delayNanos, Runnable task) {
        return gatewayLoop.after(delayNanos, () -> execute(task));
    }
}
