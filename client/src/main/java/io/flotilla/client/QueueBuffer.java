package io.flotilla.client;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** What the loop of a {@link QueueConsumer} hands to the application's thread. Thread-safe. */
final class QueueBuffer {
    private final Clock clock;
    private final Deque<QueueRecord> records = new ArrayDeque<>();
    private @Nullable FlotillaError error;
    private @Nullable Throwable crash;
    private boolean wokenUp;

    QueueBuffer(Clock clock) {
        this.clock = clock;
    }

    synchronized void add(List<QueueRecord> received) {
        records.addAll(received);
        notifyAll();
    }

    synchronized void fail(FlotillaError cause) {
        error = cause;
        notifyAll();
    }

    synchronized void crash(Throwable cause) {
        crash = cause;
        notifyAll();
    }

    synchronized void wakeup() {
        wokenUp = true;
        notifyAll();
    }

    /** Makes {@link #await} check its condition again. */
    synchronized void signal() {
        notifyAll();
    }

    synchronized boolean isEmpty() {
        return records.isEmpty();
    }

    synchronized List<QueueRecord> take(int max) {
        List<QueueRecord> taken = new ArrayList<>(Math.min(max, records.size()));
        while (taken.size() < max && !records.isEmpty()) {
            taken.add(records.remove());
        }
        return taken;
    }

    /** Waits for records, or throws the stream's error once. */
    synchronized List<QueueRecord> poll(int max, long deadlineNanos) {
        await(() -> error != null || !records.isEmpty(), deadlineNanos);
        FlotillaError cause = error;
        error = null;
        if (cause != null) {
            throw cause.exception();
        }
        return take(max);
    }

    /** @throws WakeupException after {@link #wakeup}, or on an interrupt, whose flag stays set */
    synchronized void await(BooleanSupplier condition, long deadlineNanos) {
        try {
            while (crash == null && !wokenUp && !condition.getAsBoolean() && deadlineNanos - clock.nanos() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - clock.nanos());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new WakeupException();
        }
        if (crash != null) {
            throw new IllegalStateException("the consumer failed and is unusable", crash);
        } else if (wokenUp) {
            wokenUp = false;
            throw new WakeupException();
        }
    }
}
