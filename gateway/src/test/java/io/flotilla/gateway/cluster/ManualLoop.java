package io.flotilla.gateway.cluster;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.time.Clock;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;

/** A loop and a clock that advance only in {@link #pass}. */
public class ManualLoop implements ControlLoop, Clock {
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::order));
    private long nowNanos;
    private long suspendedMs;
    private long order;

    private record Task(long atNanos, long order, Runnable action) {}

    public void pass(long ms) {
        long untilNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(ms);
        while (!tasks.isEmpty() && tasks.element().atNanos() <= untilNanos) {
            nowNanos = tasks.element().atNanos();
            tasks.remove().action().run();
            afterTask();
        }
        nowNanos = untilNanos;
    }

    protected void afterTask() {}

    /** Advances only the wall clock, as when a machine is suspended. */
    public void suspend(long ms) {
        suspendedMs += ms;
    }

    public boolean hasTimers() {
        return !tasks.isEmpty();
    }

    @Override
    public void execute(Runnable action) {
        after(0, action);
    }

    @Override
    public ControlLoop.Timer after(long delayNanos, Runnable action) {
        Task task = new Task(nowNanos + delayNanos, order++, action);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    @Override
    public long nanos() {
        return nowNanos;
    }

    @Override
    public long wallMs() {
        return 1_000_000 + suspendedMs + TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }
}
