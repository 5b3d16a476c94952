package io.flotilla.sim.world;

import java.util.PriorityQueue;
import java.util.Random;

/**
 * The single-threaded event queue and clock of a simulation. With the same seed and the same calls, two runs are
 * identical to the last event.
 */
public final class World {
    public static final long MS = 1_000_000L;
    public static final long SECOND = 1_000 * MS;

    private record Event(long atNanos, long order, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
        }
    }

    private final long seed;
    private final Trace trace;
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long nowNanos;
    private long order;
    private long ran;

    public World(long seed, Trace trace) {
        this.seed = seed;
        this.trace = trace;
    }

    public long seed() {
        return seed;
    }

    /** Simulated time since the start of the run. */
    public long nowNanos() {
        return nowNanos;
    }

    /** The number of events that have run. */
    public long events() {
        return ran;
    }

    public Trace trace() {
        return trace;
    }

    /** A separate random generator for each purpose, so that an extra draw from one does not change the others. */
    public Random random(String purpose) {
        long mixed = seed * 0x9E3779B97F4A7C15L;
        for (int i = 0; i < purpose.length(); i++) {
            mixed = (mixed ^ purpose.charAt(i)) * 0xBF58476D1CE4E5B9L;
        }
        return new Random(mixed ^ (mixed >>> 31));
    }

    /** Schedules an action after the delay, which may be 0. */
    public void at(long delayNanos, Runnable action) {
        events.add(new Event(nowNanos + Math.max(0, delayNanos), order++, action));
    }

    /** Runs the next event if it is due by {@code endNanos}. Otherwise advances to that time and returns false. */
    public boolean step(long endNanos) {
        Event next = events.peek();
        if (next == null || next.atNanos() > endNanos) {
            nowNanos = Math.max(nowNanos, endNanos);
            return false;
        }
        events.remove();
        nowNanos = next.atNanos();
        ran++;
        trace.event(next.atNanos(), next.order());
        next.action().run();
        return true;
    }
}
