package io.flotilla.broker.remote.tiering;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.retry.Backoff;
import java.util.ArrayDeque;
import java.util.Queue;

/** Limits concurrent operations, and starts the waiting ones in arrival order. Confined to its loop. */
final class Permits {
    private final ControlLoop loop;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private final Backoff backoff;
    private int free;

    Permits(ControlLoop loop, int count, Backoff.Limits afterFailure) {
        this.loop = loop;
        this.free = count;
        this.backoff = new Backoff(afterFailure);
    }

    /** The operation must release its permit once. */
    void acquire(Runnable operation) {
        if (free > 0) {
            free--;
            loop.execute(operation);
        } else {
            waiting.add(operation);
        }
    }

    void releaseAfterSuccess() {
        backoff.reset();
        release();
    }

    /** Keeps the permit during a shared backoff, so that an outage costs the same with any number of partitions. */
    void releaseAfterFailure(Runnable then) {
        loop.after(backoff.nextNanos(), () -> {
            release();
            then.run();
        });
    }

    void release() {
        free++;
        if (!waiting.isEmpty()) {
            acquire(waiting.remove());
        }
    }
}
