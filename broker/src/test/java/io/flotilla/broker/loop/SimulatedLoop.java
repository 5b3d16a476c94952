package io.flotilla.broker.loop;

import io.flotilla.model.time.Clock;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** A control loop and clock that run and advance only when the test calls them. */
public final class SimulatedLoop implements ControlLoop, Clock {
    private static final long MS = 1_000_000L;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final PriorityQueue<Alarm> alarms =
            new PriorityQueue<>(Comparator.comparingLong(Alarm::atNanos).thenComparingLong(Alarm::order));
    private long nowNanos;
    private long order;

    private record Alarm(long atNanos, long order, Runnable task) {}

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        Alarm alarm = new Alarm(nowNanos + delayNanos, order++, task);
        alarms.add(alarm);
        return () -> alarms.remove(alarm);
    }

    /** Runs tasks until the queue is empty. */
    public SimulatedLoop run() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        return this;
    }

    /** Advances the clock, running each timer when it is due. */
    public SimulatedLoop pass(long ms) {
        long until = nowNanos + ms * MS;
        run();
        while (!alarms.isEmpty() && alarms.peek().atNanos() <= until) {
            Alarm alarm = alarms.remove();
            nowNanos = alarm.atNanos();
            alarm.task().run();
            run();
        }
        nowNanos = until;
        return this;
    }

    @Override
    public long nanos() {
        return nowNanos;
    }

    @Override
    public long wallMs() {
        return nowNanos / MS;
    }
}
