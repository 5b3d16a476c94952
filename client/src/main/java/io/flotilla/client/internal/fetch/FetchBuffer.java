package io.flotilla.client.internal.fetch;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The queue of fetch events from the loop to the application thread. Thread-safe. It is bounded because the loop stops
 * fetching while too much is unconsumed.
 */
public final class FetchBuffer {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Deque<FetchEvent> events = new ArrayDeque<>();
    private boolean wakeup;
    private boolean signalled;

    void put(FetchEvent event) {
        lock.lock();
        try {
            events.addLast(event);
            changed.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the next event, or null if there is none. */
    public @Nullable FetchEvent take() {
        lock.lock();
        try {
            return events.pollFirst();
        } finally {
            lock.unlock();
        }
    }

    /** Returns events to the head of the queue, preserving their order. */
    public void putBack(List<FetchEvent> taken) {
        lock.lock();
        try {
            for (int i = taken.size() - 1; i >= 0; i--) {
                events.addFirst(taken.get(i));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Waits for an event, a signal, a wakeup or the timeout. Returns and clears the wakeup flag. */
    public boolean await(long nanos) throws InterruptedException {
        return await(() -> !events.isEmpty(), nanos);
    }

    /**
     * Waits for the condition, a signal, a wakeup or the timeout. Returns and clears the wakeup flag.
     *
     * @param condition must be followed by a signal when it becomes true
     */
    public boolean await(BooleanSupplier condition, long nanos) throws InterruptedException {
        lock.lock();
        try {
            long left = nanos;
            while (!condition.getAsBoolean() && !signalled && !wakeup && left > 0) {
                left = changed.awaitNanos(left);
            }
            boolean woken = wakeup;
            wakeup = false;
            signalled = false;
            return woken;
        } finally {
            lock.unlock();
        }
    }

    /** Ends the current or next wait, to report a state change that is not a fetch event. */
    public void signal() {
        lock.lock();
        try {
            signalled = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Returns and clears the wakeup flag. */
    public boolean takeWakeup() {
        lock.lock();
        try {
            boolean woken = wakeup;
            wakeup = false;
            return woken;
        } finally {
            lock.unlock();
        }
    }

    /** Ends the current or next wait, which returns true. */
    public void wakeup() {
        lock.lock();
        try {
            wakeup = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
