package io.flotilla.broker.loop;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Bounds a loop's slow tasks whose work continues on other threads or brokers. Each member has at most one. Loop thread
 * only.
 */
public final class TaskWindow implements LoopMember {
    public static final int SIZE = 32;

    /** The window doubles if no task ends for this long, so that a stalled follower does not block the others. */
    public static final long STALL_NANOS = 500_000_000L;

    private final Loop loop;
    private final Set<Runnable> waiting = new LinkedHashSet<>();
    private final Set<Runnable> started = new HashSet<>();
    private int size = SIZE;
    private boolean progressed;
    private long progressedAtNanos;

    TaskWindow(Loop loop) {
        this.loop = loop;
    }

    /** Passes the task to {@link Loop#executeLater} once there is room. It takes that room until {@link #end}. */
    public void add(Runnable task) {
        progressed |= waiting.isEmpty();
        waiting.add(task);
        fill();
    }

    /** Starts the task if it is waiting, even if there is no room. */
    public void start(Runnable task) {
        if (waiting.remove(task)) {
            started.add(task);
            loop.executeLater(task);
        }
    }

    public void end(Runnable task) {
        progressed |= started.remove(task);
        fill();
    }

    private void fill() {
        while (started.size() < size && !waiting.isEmpty()) {
            start(waiting.iterator().next());
        }
        if (!waiting.isEmpty()) {
            loop.keepTicking(this);
        } else if (started.size() < SIZE) {
            size = SIZE;
        }
    }

    @Override
    public void afterIteration(long nowNanos) {}

    @Override
    public boolean onTick(long nowNanos) {
        if (progressed) {
            progressed = false;
            progressedAtNanos = nowNanos;
        } else if (nowNanos - progressedAtNanos >= STALL_NANOS) {
            progressedAtNanos = nowNanos;
            size = Math.max(SIZE, 2 * started.size());
            fill();
        }
        return !waiting.isEmpty();
    }
}
