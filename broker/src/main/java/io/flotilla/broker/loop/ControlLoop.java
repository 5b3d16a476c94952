package io.flotilla.broker.loop;

import java.util.concurrent.Executor;

/**
 * A single-threaded executor with timers, for a broker's control plane. Tasks run in submission order. An interface, so
 * that the simulator can replace it. Thread-safe.
 */
public interface ControlLoop extends Executor {
    /** Schedules a task. */
    Timer after(long delayNanos, Runnable task);

    /** A scheduled task. */
    @FunctionalInterface
    interface Timer {
        /** Already cancelled, or never set. */
        Timer NONE = () -> {};

        /** Cancels the task, unless it has already started. */
        void cancel();
    }
}
